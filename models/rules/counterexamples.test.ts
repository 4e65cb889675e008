/** Each violation includes its evidence: watch events, and the write that made a change. */
import type { Operation } from '../../src/history';
import { watchPods, podKv, list, pod, results } from './kubernetes/testing';
import { checkAttached, checkLeases } from './leases';
import { Replay } from '../etcd/replay';
import type { RuleResult } from './rule';
import { checkSerializable } from './serializable';
import { operation, put, response, watch } from './testing';
import { checkWatches } from './watch';
import { checkWatchComplete } from './watchGuarantees';

const NS_PER_MS = 1e6;
const violationIn = (ruleResults: readonly RuleResult[], rule: string) =>
  ruleResults.find((result) => result.rule === rule)?.violation;

const changes = ['1', '2'].map((value, i) => ({ rev: i + 2, key: 'a', value }));
const replay = new Replay(changes);
const puts = changes.map(({ key, rev, value }, i): Operation =>
  operation('put', [10 * i, 10 * i + 5], { key, input: { value }, output: {}, rev }),
);

it('the counterexample for an incomplete list shows the event of the missing object', () => {
  const event = { ...put(2, pod('a'), 'a1'), isCreate: true };
  const log = watchPods(2, { ...response(event), time: 5 * NS_PER_MS });
  const empty = list([10, 11], { rev: 3, kvs: [] });
  const ruleResults = results([empty], [{ ...log, name: 'informer 1', member: 'm1' }]);
  for (const rule of ['kubernetes-pages', 'kubernetes-durable']) {
    expect(violationIn(ruleResults, rule)).toMatchObject({
      operations: [empty],
      lines: [`0.005000 s  watch informer 1 at m1 received: put ${pod('a')} = "a1" at 2`],
    });
  }
  expect(
    violationIn(
      results([list([10, 11], { rev: 3, kvs: [podKv('a', 2, 'a1')] })], [log]),
      'kubernetes-pages',
    ),
  ).toBeUndefined();
});

it('the counterexample for a missed event shows the write that made the change', () => {
  const incomplete = watch({ key: 'a', revision: 2 }, response(put(3, 'a', '2')));
  const options = { operations: puts };
  const { lines, operations } = violationIn(
    checkWatches([incomplete], replay, options),
    'watch-reliable',
  )!;
  expect(operations).toEqual([puts[0]]);
  expect(lines!.at(-1)).toBe('the full history has put a = "1" at 2');
});

it("the counterexample for a spurious event shows the store's real changes near it", () => {
  const later = new Replay([{ rev: 4, key: 'a', value: '2' }]);
  const spurious = watch({ key: 'a', revision: 2 }, response(put(3, 'a', 'x')));
  const { message, lines } = violationIn(checkWatches([spurious], later), 'watch-reliable')!;
  expect(message).toBe('watch w: the put of a at revision 3 is not in the full history');
  expect(lines!.at(-1)).toBe('the full history has put a = "2" at 4');
});

it('the counterexample for a wrong read shows the last change before it', () => {
  const kvs = [{ key: 'a', value: '1', mod: 2, create: 2, version: 1 }];
  const output = { kvs, count: 1, more: false };
  const read = operation('range', [20, 25], { key: 'a', input: {}, output, rev: 3 });
  expect(checkSerializable([...puts, read], replay).violation).toMatchObject({
    operations: [puts[1], read],
    lines: ['the full history has put a = "1" at 2; put a = "2" at 3'],
  });
});

it('the counterexample for a write that no watch event shows lists the nearby events', () => {
  const lost = operation('put', [20, 25], { key: 'b', input: { value: 'x' }, output: {}, rev: 3 });
  expect(checkWatchComplete([lost], replay).violation).toMatchObject({
    operations: [lost],
    lines: ['the full history has put a = "1" at 2; put a = "2" at 3'],
  });
});

it('the counterexample for a key that outlives its lease includes the put of that key', () => {
  const lease = { lease: '7' };
  const grant = operation('leaseGrant', [0, 1], { output: { ...lease, ttlSeconds: 1 } });
  const attach = operation('put', [2, 3], {
    key: 'a',
    input: { value: 'v', ...lease },
    output: {},
    rev: 2,
  });
  const revoke = operation('leaseRevoke', [4, 5], { input: lease, output: {} });
  const kvs = [{ key: 'a', value: 'v', mod: 2, create: 2, version: 1 }];
  const seen = operation('range', [6, 7], { key: 'a', output: { kvs, count: 1, more: false } });
  const operations = [grant, attach, revoke, seen];
  expect(checkAttached(operations).violation?.operations).toEqual([attach, seen]);
  expect(violationIn(checkLeases(operations), 'lease-revoked')?.operations).toEqual([
    attach,
    revoke,
    seen,
  ]);
});
