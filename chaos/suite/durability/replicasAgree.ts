/** Checks after overlapping faults that all members have the same, complete data. */
import { findingKinds, type FindingKind } from '../../../models';
import { prefixEnd } from '../../../src/client';
import { compareMembers, type MemberComparison } from '../../checks/readBack/memberComparison';
import { differingKeys } from '../../checks/readBack/memberDifference';
import {
  violation,
  pass,
  suspiciousVerdict,
  noVerdict,
  type TestVerdict,
  type Stage,
} from '../../stage';
import { wholeStoreScope } from '../../storeScope';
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
  const { client, signal } = stage;
  // Write a new revision to compare at: a restarted etcd loses the hash of the compacted one.
  const put = () => client.put({ key: 'newest', value: '' }, { endpoint });
  const { revision } = await stage.retried(put);
  const options = {
    client,
    scope: wholeStoreScope,
    revision,
    mayHash: true,
    limitMs: 20_000,
    signal,
  };
  const comparison = await compareMembers(options);
  const difference = differenceIn(stage, comparison);
  if (difference?.verdict === 'fail') return difference;
  const missing = await missingKeys(stage, written, difference === undefined);
  return missing ?? difference ?? pass({ revisions: revision });
}

function differenceIn({ names }: Stage, comparison: MemberComparison): TestVerdict | undefined {
  const { by, revision } = comparison;
  const members = comparison.members.map((state, i) => ({ ...state, member: names[i]! }));
  const diverged = members.find(({ divergedAt }) => divergedAt !== undefined);
  if (diverged !== undefined) {
    const actual = `${diverged.member} ${diverged.reason}`;
    return violation(actual, 'the same revision at every member', { traits: ['revisions'] });
  }
  const read = members.filter(({ fingerprint }) => fingerprint !== undefined);
  if (new Set(read.map(({ fingerprint }) => fingerprint)).size > 1) {
    const [key] = differingKeys(read.flatMap(({ member, keys }) => (keys ? { member, keys } : [])));
    const hashes = read.map(({ member, fingerprint }) => `${member} has ${fingerprint}`).join('; ');
    const actual = `${by} differs at revision ${revision}: ${key ?? hashes}`;
    // Members that compacted to different revisions have different hashes even for the same data.
    const isSkew = key === undefined && new Set(read.map(({ compacted }) => compacted)).size > 1;
    const details = isSkew ? { kind: compactionMismatch } : { traits: ['data'] };
    return violation(actual, 'the same data at every member', details);
  }
  const unreadMember = members.find(({ fingerprint }) => fingerprint === undefined);
  if (unreadMember === undefined) return undefined;
  const reason = `${unreadMember.member} could not be compared: ${unreadMember.reason}`;
  return unreadMember.stuckAt === undefined ? noVerdict(reason) : suspiciousVerdict(reason);
}

/** Fails if a member lacks acknowledged keys. They count as lost only if all members agree. */
async function missingKeys(
  stage: Stage,
  { prefix, count }: FillOptions,
  hashesMatch: boolean,
): Promise<TestVerdict | undefined> {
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
    const details = { step: long, title: 'A member returned more keys than were written' };
    return long && violation(`${sizeOf(long)} keys`, `${count} keys`, details);
  }
  const isLost = hashesMatch && shortReads.length === reads.length;
  const actual = `${sizeOf(step)} keys${isLost ? ', and no member has them all' : ''}`;
  const kind = isLost ? findingKinds.lost : findingKinds.missing;
  return violation(actual, `the ${count} keys that were acknowledged`, { step, kind });
}
