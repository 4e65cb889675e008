/**
 * Splits a history into segments at each rollback, since the store reuses revisions afterwards.
 *
 * An operation that may lie on either side of a rollback becomes indeterminate. Each segment is
 * checked against the final watch history, but only up to the segment's last acknowledged put that
 * appears there unchanged: two logs that agree in one change agree in all earlier ones.
 */

import type { Operation, WatchLog, WatchResponse } from '../../../src/history';
import { parseJudgeOptions } from '../judgeOptions';
import { catalogue, type CatalogueEntry } from '../catalogue';
import type { RuleInput } from '../subject';
import type { Replay } from '../../etcd/replay';
import type { WatchContinuation } from '../watchLines';
import type { Rollback } from './rollbacks';
import { indeterminate } from '../rule';
import { attemptsOf, mayWrite } from './observations';
import { knownChangesOf } from './knownChanges';

/** Which segment of the history an operation is in (the number of rollbacks before it). */
interface SegmentPosition {
  readonly segment: number;
  readonly isCertain: boolean;
}

export function segmentsOf(
  subject: RuleInput,
  rollbacks: readonly Rollback[],
): readonly RuleInput[] {
  const positions = subject.operations.map((op) => positionOf(op, rollbacks));
  const logs = (subject.watches ?? []).flatMap((log) => piecesOf(log, rollbacks));
  const entries =
    parseJudgeOptions(subject.meta)?.rules.map((name): CatalogueEntry => catalogue[name]) ?? [];
  const keepsWrites = entries.some(({ needsEarlierWrites }) => needsEarlierWrites);
  const positionIn = (segment: number, i: number): SegmentPosition => {
    const place = positions[i]!;
    const maySurvive = keepsWrites && place.segment < segment && subject.operations[i]!.f === 'txn';
    return maySurvive ? { ...place, isCertain: false } : place;
  };
  const { meta, faults, options, isInUse, shapes } = subject;
  const common = { meta, faults, options, isInUse, shapes };
  const segments = Array.from({ length: rollbacks.length + 1 }, (_, segment): RuleInput => {
    const operations = subject.operations.flatMap((op, i) =>
      inSegment(op, positionIn(segment, i), segment),
    );
    const isLast = segment === rollbacks.length;
    const { facts } = subject;
    // The watch history was read at the end of the run, so only the last segment matches all of it.
    const isComplete = isLast && facts.hasWholePast === true;
    const replay = isComplete ? subject.replay : sharedPrefix(subject.replay, operations);
    const { readUpTo = Infinity } = facts;
    return {
      ...common,
      operations,
      watches: logs.filter((piece) => piece.segment === segment).map(({ log }) => log),
      replay,
      facts: {
        ...facts,
        ...(isLast ? {} : { openWatches: [] }),
        ...(isComplete ? {} : { readUpTo: Math.min(readUpTo, replay?.revision ?? 0) }),
      },
    };
  });
  return [...segments.slice(0, -1), withSurvivors(segments, subject, rollbacks)];
}

/**
 * Returns the last segment plus the earlier operations that survived the rollbacks, so that a model
 * can check it from an empty store. It also gets `watch`, which models assume is complete.
 */
function withSurvivors(
  segments: readonly RuleInput[],
  subject: RuleInput,
  rollbacks: readonly Rollback[],
) {
  const last = segments.at(-1)!;
  const { watch, facts, meta } = subject;
  const { valueModel, revisionModel } = parseJudgeOptions(meta) ?? {};
  if (watch === undefined || !facts.hasWholePast || !(valueModel ?? revisionModel)) return last;
  const { sightings } = knownChangesOf(subject);
  const isLogged = (op: Operation): boolean =>
    attemptsOf(op).some((attempt) =>
      sightings.sightingsOf(attempt)?.some(({ source }) => source === 'log'),
    );
  const survivors = segments.slice(0, -1).flatMap(({ operations, replay }, i) => {
    const keptTo = rollbacks.slice(i).reduce((lowest, { to }) => Math.min(lowest, to), Infinity);
    return operations.flatMap((op) => {
      const { rev = 0, outcome } = op;
      if (outcome === 'info') return [];
      // A header revision may be wrong, so keep any write that appears in the watch history.
      if (rev === 0 || rev > keptTo) return isLogged(op) ? [indeterminate(op)] : [];
      if (rev <= (replay?.revision ?? 0)) return [op];
      return outcome === 'ok' && mayWrite(op) ? [indeterminate(op)] : [];
    });
  });
  const operations = [...survivors, ...last.operations].sort((a, b) => a.call - b.call);
  return { ...last, operations, watch };
}

function positionOf(operation: Operation, rollbacks: readonly Rollback[]): SegmentPosition {
  const { call, return: end } = operation;
  let segment = 0;
  for (const { after, from } of rollbacks) {
    const isAfter = operation.id === after.id || (call > from && end >= after.return);
    if (!isAfter || end === Infinity) return { segment, isCertain: end <= from };
    segment++;
  }
  return { segment, isCertain: true };
}

function inSegment(
  operation: Operation,
  { segment: first, isCertain }: SegmentPosition,
  segment: number,
): readonly Operation[] {
  const { outcome } = operation;
  if (isCertain && outcome !== 'info') return first === segment ? [operation] : [];
  if (outcome === 'fail' || first > segment) return [];
  return [indeterminate(operation)];
}

interface WatchPiece {
  readonly segment: number;
  readonly log: WatchLog;
}

/**
 * Splits a watch into one piece per segment. Drops responses whose segment is unknown, because
 * their revision decreases or the watch was created during a rollback.
 */
function piecesOf(log: WatchLog, rollbacks: readonly Rollback[]): readonly WatchPiece[] {
  const { responses } = log;
  // If the start of the watch was not recorded, use its first response.
  const call = log.call ?? responses[0]?.time ?? Infinity;
  const first = rollbacks.filter(({ from }) => call > from).length;
  const pieces = new Map<number, WatchResponse[]>([[first, []]]);
  let segment = first;
  let last = 0;
  for (const response of responses) {
    const { time = Infinity, rev } = response;
    const before = segment;
    while (segment < rollbacks.length && time >= rollbacks[segment]!.after.return) segment++;
    if (segment === before && time > (rollbacks[segment]?.from ?? Infinity) && rev < last) continue;
    if (segment !== before) pieces.set(segment, []);
    pieces.get(segment)!.push(response);
    last = rev;
  }
  const rollbackEnd = rollbacks[first - 1]?.after.return ?? 0;
  const isKnown = call >= rollbackEnd || responses.some(({ time = 0 }) => time >= rollbackEnd);
  return [...pieces].flatMap(([at, shown]): readonly WatchPiece[] => {
    if (at === first) return isKnown ? [{ segment: at, log: { ...log, responses: shown } }] : [];
    // The part of the watch after a rollback has no start revision that could be checked.
    const request = { ...log.request, revision: 0 };
    const piece: WatchContinuation = { ...log, request, created: 0, responses: shown, whole: log };
    return [{ segment: at, log: piece }];
  });
}

/** Returns the longest prefix of the watch history that agrees with these operations' puts. */
function sharedPrefix(
  replay: Replay | undefined,
  operations: readonly Operation[],
): Replay | undefined {
  if (replay === undefined) return undefined;
  const puts = operations.flatMap(attemptsOf).flatMap(({ key, text, outcome, operation }) => {
    const { rev = 0, f } = operation;
    return outcome === 'done' && text !== null && f !== 'append' && rev > 0
      ? { key, text, rev }
      : [];
  });
  const isLogged = ({ key, rev, text }: (typeof puts)[number]): boolean =>
    replay.change(key, rev)?.value === text;
  // Stop at the first mismatch: later matches are coincidental, e.g. the same value put again.
  const mismatch = puts.reduce(
    (min, put) => (isLogged(put) ? min : Math.min(min, put.rev)),
    Infinity,
  );
  const lastShared = puts.reduce((max, { rev }) => (rev < mismatch ? Math.max(max, rev) : max), 0);
  return lastShared > 0 ? replay.upTo(lastShared) : undefined;
}
