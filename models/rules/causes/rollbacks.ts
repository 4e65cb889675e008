/**
 * Finds rollbacks, where a store returned to an older state and reuses revisions.
 *
 * A decreasing revision is only a hint: wrong headers, stale reads and lagging members look the
 * same. It is a rollback only if no change above that revision is ever seen again, and the store
 * either reuses one of their revisions or ends without them.
 */

import type { Operation } from '../../../src/history';
import { countWhile } from '../../../src/base/helpers/countWhile';
import { isLinearizable } from '../revisions';
import type { RuleInput } from '../subject';
import { missingFromFinalReads } from './finalReads';
import { knownChangesOf, type KnownChange, type KnownChanges } from './knownChanges';
import { guardOf } from './observations';

/** A moment at which a client learned that the store had reached a revision. */
interface ObservedRevision {
  readonly rev: number;
  readonly time: number;
  readonly operation?: Operation;
}

export interface Rollback {
  /** The first operation whose response shows the rolled-back state. */
  readonly after: Operation;
  /** The store went back to this revision or an older one. */
  readonly to: number;
  /** The time at which a client last observed the state that the rollback discarded. */
  readonly from: number;
  /** The changes that the rollback discarded, in revision order. */
  readonly lost: readonly KnownChange[];
  /** One change that the rollback discarded, with the observation that proves it. */
  readonly evidence: RollbackEvidence;
}

export type RollbackEvidence =
  /** `change` was lost, because the later write `reuse` got the same or a lower revision. */
  | { readonly change: KnownChange; readonly reuse: KnownChange }
  | { readonly change: KnownChange; readonly finalRead: Operation };

export function findRollbacks(subject: RuleInput): readonly Rollback[] {
  const known = knownChangesOf(subject);
  const writers = new Set(known.changes.all.map(({ writer }) => writer?.operation));
  let atEnd: ReturnType<typeof missingFromFinalReads> | undefined;
  const finalReadWithout = (change: KnownChange): Operation | undefined =>
    (atEnd ??= missingFromFinalReads(subject)).get(change)?.views[0]!.operation;
  const rollbacks: Rollback[] = [];
  /** The running maximum of the observed revisions, in time order. */
  let peaks: ObservedRevision[] = [];
  // Revisions already shown not to be rollbacks; saves rechecking each read of a stuck member.
  const refuted = new Set<number>();
  for (const observed of sightingsOf(subject, known)) {
    const { operation: after, rev } = observed;
    const before = after && peaks[countWhile(peaks, ({ time }) => time < after.call) - 1];
    // A write's response has the new revision, so before the write the store was one lower.
    const to = writers.has(after) ? rev - 1 : rev;
    if (after !== undefined && before !== undefined && before.rev > to && !refuted.has(to)) {
      const { time: from, rev: top } = peaks.at(-1)!;
      const since = rollbacks.at(-1)?.from ?? -Infinity;
      const changes = known.changes.between(to, top);
      const lost = changes.filter(({ knownAt, writer }) => {
        return knownAt <= from && knownAt > since && writer?.operation !== after;
      });
      const evidence = evidenceOf(lost, changes, after, finalReadWithout);
      if (evidence !== undefined) {
        // A watch may deliver a rolled-back change later than any response has shown it.
        const events = lost.flatMap((change) => eventTimesOf(change, known));
        const last = events.reduce((max, at) => (at < after.call ? Math.max(max, at) : max), from);
        rollbacks.push({ after, to, from: last, lost, evidence });
        peaks = [observed];
        refuted.clear();
        continue;
      }
      refuted.add(to);
    }
    if (rev >= (peaks.at(-1)?.rev ?? 0)) peaks.push(observed);
  }
  return rollbacks;
}

/** Returns the times at which watches delivered a change. */
function eventTimesOf({ writer, rev }: KnownChange, known: KnownChanges): readonly number[] {
  const sightings = (writer && known.sightings.sightingsOf(writer)) ?? [];
  return sightings.filter((seen) => seen.watch && seen.rev === rev).map(({ to }) => to);
}

/** Lists observed revisions in time order. Skips watch events that precede their write's call. */
function sightingsOf({ operations }: RuleInput, known: KnownChanges): readonly ObservedRevision[] {
  const responses = operations
    .filter((op) => op.outcome === 'ok' && isLinearizable(op) && known.revisionOf(op) > 0)
    .map((operation) => ({ rev: known.revisionOf(operation), time: operation.return, operation }));
  const events = known.changes.all
    .filter(({ knownBy, knownAt, writer }) => !knownBy && knownAt >= (writer?.operation.call ?? 0))
    .map(({ rev, knownAt: time }) => ({ rev, time }));
  return [...responses, ...events.filter(({ time }) => time < Infinity)].sort(
    (a, b) => a.time - b.time,
  );
}

function evidenceOf(
  lost: readonly KnownChange[],
  changes: readonly KnownChange[],
  after: Operation,
  finalReadWithout: (change: KnownChange) => Operation | undefined,
): RollbackEvidence | undefined {
  // A put observed again later rules out a rollback. A delete does not: it may recur by chance.
  if (lost.some(({ value, heldAt }) => value !== null && heldAt > after.return)) return undefined;
  const earlier = lost.filter(({ knownAt, writer }) => {
    return knownAt < after.call && knownAt >= (writer?.operation.call ?? 0);
  });
  // One header could be wrong, so require a lost put that was observed, or several revisions.
  const isCertain =
    earlier.some(({ isConfirmed, value }) => isConfirmed && value !== null) ||
    new Set(earlier.map(({ rev }) => rev)).size > 1;
  if (!isCertain) return undefined;
  const candidates = earlier.toReversed().sort((a, b) => rankOf(a) - rankOf(b));
  for (const change of candidates) {
    const finalRead = finalReadWithout(change);
    if (finalRead !== undefined) return { change, finalRead };
  }
  const lostChanges = new Set(lost);
  const later = changes.filter((change) => change.writer !== undefined && !lostChanges.has(change));
  for (const change of candidates) {
    const reuse = later.find((other) => other.rev <= change.rev && ignoresChange(other, change));
    if (reuse !== undefined) return { change, reuse };
  }
  return undefined;
}

/** Ranks lost changes as evidence: an acknowledged put (0) is the clearest counterexample. */
function rankOf({ writer, value }: KnownChange): number {
  return writer?.outcome === 'done' ? Number(value === null) : 2;
}

/** Whether data, not just header revisions, shows that `later` ran on a state without `change`. */
function ignoresChange(later: KnownChange, change: KnownChange): boolean {
  const { operation } = later.writer!;
  if (operation.call <= change.knownAt || later.value === null) return false;
  if (later.isConfirmed) return true;
  const guard = later.key === change.key ? guardOf(operation) : undefined;
  return guard !== undefined && guard < change.rev && change.value !== null;
}
