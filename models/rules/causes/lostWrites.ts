/**
 * Detects acknowledged writes that were lost although the revision never decreased.
 *
 * A missing write may be only a stale read or a dropped event. It counts as lost only if nothing
 * shows it later, and either all final reads miss it, a later write built on the state before it,
 * or it is missing from an otherwise complete watch history.
 */

import { addTo } from '../../../src/base/helpers/lists';
import type { Operation, WatchedChange } from '../../../src/history';
import { countWhile } from '../../../src/base/helpers/countWhile';
import { opName } from '../rule';
import type { RuleInput } from '../subject';
import { eventsOf } from '../watchExpectations';
import {
  SYSTEMATIC_MIN,
  mapFullHistory,
  withoutResponses,
  type SegmentDefect,
  type Proof,
} from './defect';
import { missingFromFinalReads } from './finalReads';
import {
  knownChangesOf,
  type KnownChange,
  type KnownChanges,
  type MissedChange,
} from './knownChanges';
import { lossOf } from './loss';
import { guardOf, type ReadView } from './observations';
import { describeKnownChange, operationsProving, proofOfMiss } from './messages';
import { ValueProofs } from './valueProofs';

interface MissingRead extends MissedChange {
  readonly view: ReadView;
}

interface Loss {
  readonly change: KnownChange;
  readonly absences: readonly MissingRead[];
  /** The evidence that the write was lost, not merely missed by a stale read, as a clause. */
  readonly because: string;
  readonly others: readonly Operation[];
}

export function findLostWrites(subject: RuleInput): SegmentDefect | undefined {
  const known = knownChangesOf(subject);
  const absences = new Map<KnownChange, MissingRead[]>();
  for (const view of known.sightings.currentViews) {
    for (const miss of known.missedBefore(view)) addTo(absences, miss.change, { ...miss, view });
  }
  const atEnd = missingFromFinalReads(subject);
  const replacedBy = previousRevisions(subject);
  const proveByFullHistory = fullHistoryProver(subject, known);
  const suspected = known.changes.all.flatMap((change): readonly Loss[] => {
    if (change.writer?.outcome !== 'done' || isSeenElsewhere(change, known)) return [];
    const later = (absences.get(change) ?? []).filter(({ view }) => {
      return view.operation.call > change.heldAt;
    });
    const isFinalRead = ({ view }: MissingRead): boolean => atEnd.get(change)?.views[0] === view;
    const loss = { change, absences: later, others: [] };
    const final = later.find(isFinalRead);
    if (final !== undefined) {
      const because = 'the final reads do not return it, and nothing replaced it';
      return [{ ...loss, absences: [final, ...later], because }];
    }
    const next =
      later.length > 0
        ? (findOverwriteProof(change, replacedBy, known) ?? findRevisionReuse(change, known))
        : undefined;
    if (next !== undefined) return [{ ...loss, ...next }];
    const because = proveByFullHistory(change, later.length > 0);
    return because === undefined ? [] : [{ ...loss, because }];
  });
  const values = new ValueProofs(subject);
  const losses = suspected.flatMap((loss) => {
    const proof = values.proofOf(loss.change.writer);
    return proof === undefined ? [] : { ...loss, others: [...loss.others, ...proof] };
  });
  if (losses.length === 0) return undefined;
  return { proof: proofOf(losses), repaired: repairLosses(subject, suspected, known) };
}

/** Whether the value was seen at another revision, in which case it is not lost. */
function isSeenElsewhere({ writer, rev }: KnownChange, { sightings }: KnownChanges): boolean {
  return sightings.sightingsOf(writer!)?.some((seen) => seen.rev !== rev && seen.rev > 0) ?? false;
}

/** Maps each event (by revision and key) to the revision of its previous value. */
function previousRevisions({ watches = [] }: RuleInput): ReadonlyMap<string, number> {
  return new Map(
    watches.flatMap(eventsOf).flatMap(({ rev, key, prev }) => {
      return prev?.mod ? [[`${rev} ${key}`, prev.mod] as const] : [];
    }),
  );
}

/** Finds proof that the key's next write was applied as if `change` had never happened. */
function findOverwriteProof(
  change: KnownChange,
  replacedBy: ReadonlyMap<string, number>,
  known: KnownChanges,
): Pick<Loss, 'because' | 'others'> | undefined {
  const { key, rev, knownAt, value } = change;
  const changes = known.changes.ofKey(key);
  let at = countWhile(changes, (other) => other.rev < rev);
  while (at < changes.length && (changes[at]!.writer?.operation.call ?? 0) <= knownAt) at++;
  const next = changes[at];
  if (next === undefined || value === null) return undefined;
  const { operation } = next.writer!;
  const replaced = replacedBy.get(`${next.rev} ${key}`);
  const guard = next.writer!.outcome === 'done' ? guardOf(operation) : undefined;
  const base = replaced ?? guard;
  if (base === undefined || base >= rev) return undefined;
  // A base of 0 is also correct after a deletion, or after the key's lease has expired.
  if (base === 0 && !known.mustExist(operation, change, next.rev - 1)) return undefined;
  const state = base === 0 ? 'as if it did not exist' : `as it was at revision ${base}`;
  return { because: `${opName(operation)} then changed ${key} ${state}`, others: [operation] };
}

/** Finds a later write that got the same revision as `change`, which no client ever observed. */
function findRevisionReuse(
  change: KnownChange,
  known: KnownChanges,
): Pick<Loss, 'because' | 'others'> | undefined {
  const competitors = change.isConfirmed || change.value === null ? [] : known.rivalsOf(change);
  const later = competitors
    .flatMap(({ writer }) => writer?.operation ?? [])
    .find((op) => op.call > change.knownAt);
  if (later === undefined) return undefined;
  return { because: `${opName(later)} was then assigned revision ${change.rev}`, others: [later] };
}

/** Returns a function that proves a write lost by its absence from a complete watch history. */
function fullHistoryProver(
  { replay }: RuleInput,
  known: KnownChanges,
): (change: KnownChange, isMissedByRead: boolean) => string | undefined {
  if (replay === undefined || replay.problem !== undefined) return () => undefined;
  const isLogged = ({ key, rev, value }: KnownChange): boolean =>
    replay.change(key, rev)?.value === (value ?? undefined) && !!replay.change(key, rev);
  const dropsChanges = known.changes.between(0, replay.revision).some((change) => {
    return change.isConfirmed && !isLogged(change);
  });
  return (change, isMissedByRead) => {
    const { rev, writer, value, isConfirmed } = change;
    if (dropsChanges || isConfirmed || rev > replay.revision) return undefined;
    const isUnique = value === null || known.sightings.sightingsOf(writer!) !== undefined;
    const others = known.rivalsOf(change);
    const isGap = replay.eventsAt(rev).length === 0;
    if (isUnique && isMissedByRead && (isGap || others.length > 0)) {
      return 'the write is missing from the full history too';
    }
    // Only a watch history without gaps rules out that the write has another revision.
    const hasNoGaps = known.completeUpTo === replay.revision;
    const mayFollowHistory =
      known.ceilingOf(writer!.operation) > replay.revision && rev === replay.revision;
    if (!isUnique || value === null || others.length === 0 || !hasNoGaps || mayFollowHistory)
      return undefined;
    return `the full history lacks this write, and has another change at revision ${rev}`;
  };
}

function proofOf(losses: readonly Loss[]): Proof {
  const loss = lossOf(losses.map(({ change }) => change));
  const { change, absences, because, others } =
    losses.find((candidate) => candidate.absences.length > 0) ?? losses[0]!;
  const [absence] = absences;
  if (absence === undefined) {
    const message = `${describeKnownChange(change)}, but ${because}`;
    const operations = [...new Set([...operationsProving(change), ...others])];
    return { ...loss, message, operations, culprit: change.writer!.operation };
  }
  const { message, operations, ...rest } = proofOfMiss(loss.kind, absence.view, absence);
  const involved = [...new Set([...operations, ...others])];
  return { ...rest, ...loss, message: `${message}; ${because}`, operations: involved };
}

/** Sorts before every key that a workload uses. */
const UNUSED_KEY = '\0';

/**
 * Removes the lost writes' effects from the history. An unobserved write is dropped, or moved to an
 * unused key to fill its revision. For an observed write, the reads that miss it are dropped.
 */
function repairLosses(subject: RuleInput, losses: readonly Loss[], known: KnownChanges): RuleInput {
  const unseen = losses.filter(({ change }) => !change.isConfirmed).map(({ change }) => change);
  // Find other puts that nobody observed and whose revision was reused: they may be lost too.
  const similar = known.changes.all.filter((change) => {
    const isUnseenPut =
      !change.isConfirmed && change.value !== null && !isSeenElsewhere(change, known);
    return isUnseenPut && known.rivalsOf(change).length > 0;
  });
  if (similar.length >= SYSTEMATIC_MIN) unseen.push(...similar);
  const neverApplied = new Map(unseen.map((change) => [change.writer!.operation, change]));
  const placeholders = new Map<Operation, WatchedChange>();
  for (const [operation, { rev }] of neverApplied) {
    const isTaken = known.changes.at(rev).some(({ isConfirmed }) => isConfirmed);
    if (!isTaken) placeholders.set(operation, { rev, key: UNUSED_KEY, value: `${rev}` });
  }
  const operations = subject.operations.flatMap((op): readonly Operation[] => {
    const filler = placeholders.get(op);
    if (filler === undefined) return neverApplied.has(op) ? [] : [op];
    const { key, value } = filler;
    const isEtcd = op.f === 'txn' || (op.f !== 'cas' && typeof op.input === 'object');
    const f = isEtcd || /^(?:append|put)$/.test(op.f) ? 'put' : 'write';
    const written = isEtcd ? { input: { value }, output: {} } : { input: value, output: value };
    return [{ ...op, f, key, ...written }];
  });
  const reads = new Set(
    losses
      .filter(({ change }) => change.isConfirmed)
      .flatMap(({ absences }) => absences.map(({ view }) => view.operation)),
  );
  const rest = withoutResponses({ ...subject, operations }, (op) => reads.has(op));
  return mapFullHistory(rest, (changes) => [...changes, ...placeholders.values()]);
}
