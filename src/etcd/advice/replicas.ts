/**
 * Decides whether the members of a live cluster hold different data, and which of them do.
 *
 * Invariant: a member is named only if a majority of all voters agree with each other, and not with
 * it. The CORRUPT alarm is no evidence of that: a corrupt leader raises it on healthy followers.
 */
import { amountText, countText } from './text';

/**
 * One member, from four requests for its status in a row. A single status is not consistent in
 * itself, since the member applies entries while it fills in the fields.
 */
export interface Replica {
  readonly url: string;
  /** The member's id in hex, as etcdctl takes it. */
  readonly id: string;
  /** It had reached this revision before it knew of any entry after this index. */
  readonly early: { readonly revision: number; readonly index: number };
  /** It had no later revision than this after it had applied the entries up to this index. */
  readonly late: { readonly revision: number; readonly index: number };
  /** Its number of keys at its late revision, if they were counted. */
  readonly keys?: number | undefined;
  /** The hash of its data at that revision. Only hashes with the same `basis` are comparable. */
  readonly hash?: { readonly value: number; readonly basis: string } | undefined;
}

export interface ListedMember {
  readonly id: string;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
}

export interface Replicas {
  readonly all: readonly Replica[];
  /** The whole cluster, which may have more members than were named. Empty if it is unknown. */
  readonly listed: readonly ListedMember[];
}

export interface Agreement {
  readonly hasDiverged: boolean;
  /** Whether every voter has the same hash, and nothing else differs. */
  readonly isIdentical: boolean;
  /** The voters that agree, if they are a majority of the cluster. */
  readonly majority: readonly Replica[];
  /** The members that differ from that majority. */
  readonly outliers: readonly Replica[];
}

/** Whether `one` has applied all that `other` had, and still has a lower revision. */
function lacksRevisions(one: Replica, other: Replica): boolean {
  return one.late.index >= other.early.index && one.late.revision < other.early.revision;
}

function differ(one: Replica, other: Replica): boolean {
  if (lacksRevisions(one, other) || lacksRevisions(other, one)) return true;
  if (one.late.revision !== other.late.revision) return false;
  const areCounted = one.keys !== undefined && other.keys !== undefined;
  const areHashed = one.hash !== undefined && one.hash.basis === other.hash?.basis;
  return (
    (areCounted && one.keys !== other.keys) || (areHashed && one.hash.value !== other.hash.value)
  );
}

export function agreementOf({ all, listed }: Replicas): Agreement {
  const hasDiverged = all.some((one) => all.some((other) => differ(one, other)));
  const voterIds = listed.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
  const voters = all.filter(({ id }) => voterIds.includes(id));
  const stateOf = ({ late, keys, hash }: Replica): string =>
    JSON.stringify([late.revision, keys, hash]);
  const groups = [...Map.groupBy(voters, stateOf).values()];
  const majority = groups.find((group) => 2 * group.length > voterIds.length) ?? [];
  const isOutlier = (one: Replica): boolean =>
    majority.length > 0 && majority.every((other) => differ(one, other));
  const isIdentical = !hasDiverged && majority.length === voterIds.length && !!majority[0]?.hash;
  return { hasDiverged, isIdentical, majority, outliers: all.filter(isOutlier) };
}

export function replicaText({ url, late, keys, hash }: Replica): string {
  const facts = [
    `revision ${countText(late.revision)} at Raft index ${countText(late.index)}`,
    keys !== undefined && amountText(keys, 'key'),
    hash && `the hash ${hash.value}`,
  ];
  return `${url} has ${facts.filter(Boolean).join(', ')}`;
}
