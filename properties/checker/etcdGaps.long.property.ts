/** Etcd histories without a watch, in which the checker must find the writers of revision gaps. */

import { checkLinearizable, etcd } from '../../models';
import { partitionHistory } from '../../models/checker/partitions';
import { mulberry } from '../../src/base/helpers/mulberry';
import type { Operation, RangeOutput } from '../../src/history';
import { linearizationError } from './linearizationError';
import { longHistory, longWorkloads, type LongWorkload } from './longHistories';
import { etcdSubject } from './sequentialObjects';

/** Adds lists, repeated values, and transactions whose effect on one key depends on another. */
const mixed: LongWorkload = {
  subject: etcdSubject,
  request: (draw, key, number) => {
    const put = { f: 'put', key, value: { value: draw(2) === 0 ? 'same' : `v${number}` } };
    const kind = draw(10);
    if (kind === 0) return { f: 'range', key: 'k', input: { end: 'l' } };
    if (kind < 4) return { f: 'range', key, input: {} };
    if (kind < 6) return { f: 'delete', key, input: {} };
    if (kind < 8) return { f: 'put', key, input: put.value };
    const compare = [{ key: `k${draw(3)}`, target: 'mod', result: 'equal', value: 0 }];
    const other = { f: draw(2) === 0 ? 'range' : 'delete', key: `k${draw(3)}`, value: {} };
    return { f: 'txn', input: { compare, success: [put], failure: [other] } };
  },
};

type Corruption = (kvs: RangeOutput['kvs']) => RangeOutput['kvs'];

const corruptions: readonly Corruption[] = [
  (kvs) => kvs.slice(1),
  (kvs) => kvs.map((kv) => ({ ...kv, version: kv.version! + 1 })),
  (kvs) => kvs.map((kv) => ({ ...kv, create: kv.mod, version: 1 })),
  (kvs) => kvs.map((kv) => ({ ...kv, create: kv.create! - 1 })),
];

const isFoundRead = ({ f, outcome, output }: Operation): boolean =>
  f === 'range' && outcome === 'ok' && (output as RangeOutput).kvs.length > 0;

function withCorrupted(
  operations: readonly Operation[],
  read: Operation | undefined,
  corrupt: Corruption,
) {
  return operations.map((operation) => {
    if (operation !== read) return operation;
    const kvs = corrupt((read.output as RangeOutput).kvs);
    return { ...read, output: { kvs, count: kvs.length, more: false } };
  });
}

/** Removes the fields that a recorder may omit, so that a read says less about its key. */
function withoutVersions(operations: readonly Operation[], share: number): readonly Operation[] {
  return operations.map((operation) => {
    if (!isFoundRead(operation) || operation.id % share !== 0) return operation;
    const output = operation.output as RangeOutput;
    const kvs = output.kvs.map(({ key, value, mod }) => ({ key, value, mod }));
    return { ...operation, output: { ...output, kvs } };
  });
}

test.each([
  ['puts and deletes', longWorkloads.etcd],
  ['transactions and lists', mixed],
])('the verdict on %s with many gaps is that of the general search', (_, workload) => {
  const counts = { ok: 0, fail: 0, unknown: 0 };
  for (let seed = 0; seed < 400; seed++) {
    const next = mulberry(seed);
    const correct = longHistory(workload, { seed, operations: 26, keys: 3, unansweredPercent: 25 });
    const reads = correct.filter(isFoundRead);
    const corrupt = corruptions[next() % corruptions.length]!;
    const corrupted = withCorrupted(correct, reads[next() % (reads.length + 2)], corrupt);
    const operations = seed % 3 === 0 ? withoutVersions(corrupted, 1 + (seed % 2)) : corrupted;
    const { verdict, partitions } = checkLinearizable(operations, etcd());
    const searched = checkLinearizable(operations, etcd(), { deciders: false });
    expect([seed, verdict, partitions[0]!.method]).toEqual([seed, searched.verdict, 'revisions']);
    counts[verdict]++;
    if (verdict !== 'ok') continue;
    const [part] = partitionHistory(operations, etcd());
    expect(linearizationError(part!, etcd(), partitions[0]!.order!)).toBeUndefined();
  }
  expect(Math.min(counts.ok, counts.fail)).toBeGreaterThan(60);
});

test.each([
  { keys: 10, unansweredPercent: 1 },
  { keys: 10, unansweredPercent: 10 },
  { keys: 200, unansweredPercent: 1 },
])('a long history is decided in a few passes: %o', (shape) => {
  const operations = longHistory(longWorkloads.etcd, { ...shape, operations: 20_000 });
  const limits = { nodesMax: 4 * operations.length };
  const passed = checkLinearizable(operations, etcd(), limits);
  expect(passed.partitions).toMatchObject([{ verdict: 'ok', method: 'revisions' }]);
  const read = operations.findLast((operation) => {
    return (
      isFoundRead(operation) && (operation.output as RangeOutput).kvs[0]!.mod === operation.rev
    );
  });
  const failed = checkLinearizable(
    withCorrupted(operations, read, corruptions[0]!),
    etcd(),
    limits,
  );
  expect(failed.partitions).toMatchObject([{ verdict: 'fail', method: 'revisions' }]);
  expect(failed.explanation!.operation.id).toBe(read!.id);
});
