/** Detects lost and diverged data from the final reads, which a run makes on every member. */

import type { Operation } from '../../../src/history';
import { findingKinds } from '../../findingKinds';
import type { RuleInput } from '../subject';
import { SYSTEMATIC_MIN, withoutResponses, type SegmentDefect } from './defect';
import { knownChangesOf, type KnownChange, type MissedChange } from './knownChanges';
import { coversKey, type ReadView } from './observations';
import { describeKey } from './messages';

export interface FinalReadMiss extends MissedChange {
  /** The final reads that cover the key. */
  readonly views: readonly ReadView[];
}

/** Maximum member count. Each member's final reads use one of this many process numbers. */
const MEMBERS_MAX = 100;

export function isFinalRead({ process }: Operation, { facts }: RuleInput): boolean {
  const { firstFinalProcess: first = Infinity } = facts;
  return process >= first && process < first + MEMBERS_MAX;
}

function finalViewsOf(subject: RuleInput): readonly ReadView[] {
  const { currentViews } = knownChangesOf(subject).sightings;
  return currentViews.filter(({ operation }) => isFinalRead(operation, subject));
}

function lastAtEachMember(views: readonly ReadView[], key: string): readonly ReadView[] {
  const covering = views.filter((view) => coversKey(view, key));
  return [...Map.groupBy(covering, ({ operation }) => operation.member).values()].map(
    (memberViews) => memberViews.at(-1)!,
  );
}

/**
 * Returns the changes that no final read shows, although nothing overwrote them. If the
 * store served stale reads, two final reads must agree; if it often did, nothing is returned.
 */
export function missingFromFinalReads(subject: RuleInput): ReadonlyMap<KnownChange, FinalReadMiss> {
  const known = knownChangesOf(subject);
  const views = finalViewsOf(subject);
  const misses = views.flatMap((view) => known.missedBefore(view));
  const stale = misses.length === 0 ? 0 : known.staleReads;
  const agreeingReadsMin = stale >= SYSTEMATIC_MIN ? Infinity : stale > 0 ? 2 : 1;
  const missing = new Map<KnownChange, FinalReadMiss>();
  for (const miss of misses) {
    const { change } = miss;
    if (missing.has(change)) continue;
    const covering = views.filter((view) => coversKey(view, change.key));
    const isMissing = (view: ReadView): boolean =>
      known.missedBefore(view).some((other) => other.change === change);
    if (covering.length >= agreeingReadsMin && covering.every(isMissing))
      missing.set(change, { ...miss, views: covering });
  }
  return missing;
}

/** Finds two members whose final reads have the same revision but different data. */
export function findDivergence(subject: RuleInput): SegmentDefect | undefined {
  const views = finalViewsOf(subject).filter(({ operation }) => (operation.rev ?? 0) > 0);
  for (const key of new Set(views.flatMap(({ kvs }) => kvs.map((kv) => kv.key)))) {
    const lastViews = lastAtEachMember(views, key);
    // A keys-only read can be compared with the others only by its revision.
    const lacksValue = lastViews.some(({ kvs }) => kvs.length > 0 && kvs[0]!.value === undefined);
    const shownBy = ({ kvs }: ReadView) => {
      const shown = kvs.find((kv) => kv.key === key);
      return shown && lacksValue ? { ...shown, value: undefined } : shown;
    };
    const isAtOneRevision = new Set(lastViews.map(({ operation }) => operation.rev)).size === 1;
    const sides = [...Map.groupBy(lastViews, (view) => JSON.stringify(shownBy(view))).values()];
    if (!isAtOneRevision || sides.length < 2) continue;
    const known = knownChangesOf(subject);
    const staleness = ([view]: readonly ReadView[]): number =>
      Number(known.missedBefore(view!).length > 0);
    sides.sort((a, b) => staleness(a) - staleness(b) || b.length - a.length);
    const [good, bad] = [sides[0]![0]!, sides[1]![0]!];
    const [expected, actual] = [good, bad].map((view) => describeKey(key, shownBy(view)));
    const [a, b] = [good.operation, bad.operation];
    const message = `at revision ${a.rev}, ${a.member} has ${expected}, ${b.member} has ${actual}`;
    const others = sides.slice(1).flatMap((side) => side.map(({ operation }) => operation.member));
    const proof = { message, operations: [a, b], culprit: b, actual: actual!, expected: expected! };
    return {
      proof: { ...proof, kind: findingKinds.diverged },
      repaired: withoutMembers(subject, others),
    };
  }
  return undefined;
}

/** Removes all responses and watches of these members from the history. */
export function withoutMembers<T extends Pick<RuleInput, 'operations' | 'watches'>>(
  history: T,
  members: readonly (string | undefined)[],
): T {
  const rest = withoutResponses(history, ({ member }) => members.includes(member));
  const watches = history.watches?.filter(({ member }) => !members.includes(member));
  return { ...rest, ...(watches && { watches }) };
}
