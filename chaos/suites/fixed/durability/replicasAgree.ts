/** Checks after overlapping faults that all members have the same, complete data. */
import { findingKinds, type FindingKind } from '../../../../models';
import { prefixEnd } from '../../../../src/etcd/client';
import {
  allOf,
  violation,
  pass,
  suspiciousVerdict,
  noVerdict,
  type FailVerdict,
  type TestVerdict,
  type Stage,
} from '../../../stage';
import { findDifference, type Difference } from '../../../stage/sameState';
import type { FillOptions } from '../filling';

const compactionMismatch: FindingKind = {
  kind: 'compacted-apart',
  failureTitle: 'Members disagree on the revision up to which they have compacted',
  category: 'data',
  effect: 'Whether an old revision can be read or watched depends on the member.',
};

/** Checks that all members have the same data, including all acknowledged keys in `written`. */
export async function checkReplicasAgree(
  stage: Stage,
  endpoint: number,
  written: FillOptions,
): Promise<TestVerdict> {
  const { client } = stage;
  // Write a new revision to compare at: a restarted etcd loses the hash of the compacted one.
  const put = () => client.put({ key: 'newest', value: '' }, { endpoint });
  const { revision } = await stage.retried(put);
  const difference = await findDifference(stage, { revision, limitMs: 20_000 });
  const verdict = difference && verdictOf(difference);
  // Members that differ only in a revision may have lost keys as well.
  const isOfRevision = difference?.type === 'revisions' || difference?.type === 'compaction';
  if (verdict?.verdict === 'fail' && !isOfRevision) return verdict;
  const missing = await missingKeys(stage, written, difference === undefined);
  if (verdict?.verdict === 'fail') return allOf([missing, verdict])!;
  return missing ?? verdict ?? pass({ revisions: revision });
}

function verdictOf({ type, text, lines = [] }: Difference): TestVerdict {
  if (type === 'unread') return noVerdict(text);
  if (type === 'stuck') return suspiciousVerdict(text);
  const cause = type === 'revisions' ? type : undefined;
  const details = type === 'compaction' ? { kind: compactionMismatch } : { traits: [type], cause };
  const expected = `the same ${type === 'revisions' ? 'revision' : 'data'} at every member`;
  return violation([text, ...lines.slice(0, 3)].join('; '), expected, details);
}

/** Fails if a member lacks acknowledged keys. They count as lost only if all members agree. */
async function missingKeys(
  stage: Stage,
  { prefix, count }: FillOptions,
  hashesMatch: boolean,
): Promise<FailVerdict | undefined> {
  const range = { key: prefix, end: prefixEnd(prefix) };
  const reads = await Promise.all(
    stage.names.map((_, endpoint) => stage.retried(() => stage.client.range(range, { endpoint }))),
  );
  // If the response is truncated, use its `count` instead of the number of keys returned.
  const sizeOf = ({ value }: (typeof reads)[number]): number =>
    value.more ? value.count : value.kvs.length;
  const shortReads = reads.filter((read) => !(sizeOf(read) >= count));
  const [step] = shortReads;
  if (step === undefined) {
    const long = reads.find((read) => sizeOf(read) > count);
    const title = 'A member returned more keys than were written';
    const details = { step: long, title, cause: 'extra-keys' };
    return long && violation(`${sizeOf(long)} keys`, `${count} keys`, details);
  }
  const isLost = hashesMatch && shortReads.length === reads.length;
  const actual = `${sizeOf(step)} keys${isLost ? ', and no member has them all' : ''}`;
  const kind = isLost ? findingKinds.lost : findingKinds.missing;
  return violation(actual, `the ${count} keys that were acknowledged`, { step, kind });
}
