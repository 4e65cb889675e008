/** Explains failures by removing known watch, lease and lock defects, then checking again. */

import type {
  Operation,
  PutInput,
  WatchEvent,
  WatchLog,
  WatchResponse,
} from '../../../src/history';
import { checkFencing } from '../fencing';
import type { RuleInput } from '../subject';
import { eventsOf, matchesWatch } from '../watchExpectations';
import { reliableCheck } from '../watchHistory';
import { mapResponses, mapEvents } from './responses';
import {
  SYSTEMATIC_MIN,
  mapFullHistory,
  withoutResponses,
  type ProvenDefect,
  type Detector,
  type Proof,
  type Suspect,
} from './defect';
import { knownChangesOf } from './knownChanges';
import { withoutCompactions } from './wrongReads';

type Repair = (subject: RuleInput) => RuleInput;

/** Builds a detector that rewrites the history with `repair` if one of `kinds` is reported. */
function whenReported(kinds: readonly string[], repair: Repair): Detector {
  return ({ segments, failing }) => {
    const reports = [...failing].filter(([, { kind }]) => kinds.includes(kind.kind));
    const proof = reports[0]?.[1];
    if (proof === undefined) return [];
    const checks = reports.map(([{ check }]) => check.id);
    return [{ proof, checks, repaired: segments.map(repair) }];
  };
}

function withResponses(
  subject: RuleInput,
  change: (log: WatchLog) => readonly WatchResponse[],
): RuleInput {
  const watches = (subject.watches ?? []).map((log) => ({ ...log, responses: change(log) }));
  return { ...subject, watches };
}

function withoutEvents(log: WatchLog, matches: (event: WatchEvent) => boolean): WatchResponse[] {
  return log.responses.flatMap((response) => {
    const events = response.events.filter((event) => !matches(event));
    return events.length === 0 && response.events.length > 0 ? [] : [{ ...response, events }];
  });
}

function duplicateDetector(): (change: { readonly rev: number; readonly key: string }) => boolean {
  const seen = new Set<string>();
  return ({ rev, key }) => seen.size === seen.add(`${rev} ${key}`).size;
}

function withoutDuplicates(subject: RuleInput): RuleInput {
  const watched = withResponses(subject, (log) => withoutEvents(log, duplicateDetector()));
  const isRepeated = duplicateDetector();
  return mapFullHistory(watched, (changes) => changes.filter((change) => !isRepeated(change)));
}

/** Drops events that a watch did not request, and those of keys that are not in the history. */
function withoutUnrequestedEvents(subject: RuleInput): RuleInput {
  const { watches = [], replay } = subject;
  const logged = new Set(replay?.events.map(({ key }) => key));
  const extra = watches.flatMap((log) =>
    eventsOf(log).filter((event) => !matchesWatch(log, event)),
  );
  const unknownKeys = new Set(extra.flatMap(({ key }) => (replay && !logged.has(key) ? key : [])));
  return withResponses(subject, (log) =>
    withoutEvents(log, (event) => !matchesWatch(log, event) || unknownKeys.has(event.key)),
  );
}

/** Drops progress notifications. If they often overtook events, open watches may also lag. */
function withoutProgress(subject: RuleInput): RuleInput {
  const isOvertaken = ({ responses }: WatchLog): boolean =>
    responses.some(
      ({ isProgress, rev }, i) =>
        isProgress && (responses[i + 1]?.events[0]?.rev ?? Infinity) <= rev,
    );
  const isSystematic = (subject.watches ?? []).filter(isOvertaken).length >= SYSTEMATIC_MIN;
  const rest = withResponses(subject, ({ responses }) =>
    responses.filter((reply) => !reply.isProgress),
  );
  return isSystematic ? { ...rest, facts: { ...rest.facts, openWatches: [] } } : rest;
}

/** Moves each event into the first response that has an event of its revision or a later one. */
function regrouped({ responses }: WatchLog, isForLateEvents: boolean): readonly WatchResponse[] {
  const groups: WatchEvent[][] = responses.map(() => []);
  const peaks: { readonly rev: number; readonly at: number }[] = [];
  for (const [i, { events }] of responses.entries()) {
    for (const event of events) {
      const maxRev = peaks.at(-1)?.rev ?? 0;
      if (event.rev > maxRev) peaks.push({ rev: event.rev, at: i });
      const isMoved = isForLateEvents ? event.rev < maxRev : event.rev === maxRev;
      const first = peaks.findLastIndex(({ rev }) => rev < event.rev) + 1;
      groups[isMoved ? (peaks[first]?.at ?? i) : i]!.push(event);
    }
  }
  return responses.flatMap((response, i) => {
    const events = groups[i]!.sort((a, b) => (isForLateEvents ? a.rev - b.rev : 0));
    return events.length === 0 && response.events.length > 0 ? [] : [{ ...response, events }];
  });
}

/** Joins split revisions. The last one is dropped, since the client may have left in its middle. */
function withoutSplits(log: WatchLog): readonly WatchResponse[] {
  const last = log.responses.at(-1)?.events.at(-1)?.rev;
  return regrouped({ ...log, responses: withoutEvents(log, ({ rev }) => rev === last) }, false);
}

/** Adds missing changes to the full watch history, since it shares the defects of watches. */
function withCompleteLog(subject: RuleInput): RuleInput {
  const { replay } = subject;
  if (replay === undefined) return subject;
  const known = knownChangesOf(subject).changes.between(0, replay.revision);
  const written = known.flatMap(({ key, rev, value, writer }) => {
    const logged = replay.change(key, rev);
    // Skip range deletions, since the keys in the range may not have existed.
    if (writer === undefined || value === undefined || writer.end) return [];
    const isRight = logged !== undefined && logged.value === (value ?? undefined);
    return isRight
      ? []
      : [{ key, rev, value: writer.operation.f === 'append' ? value : writer.value }];
  });
  const delivered = (subject.watches ?? [])
    .flatMap(eventsOf)
    .filter(({ type, rev }) => type === 'delete' && rev <= replay.revision)
    .filter(({ key, rev }) => !replay.change(key, rev) && replay.at(key, rev) !== undefined)
    .map(({ key, rev }) => ({ key, rev, value: null }));
  const isRepeated = duplicateDetector();
  return mapFullHistory(subject, (changes) =>
    [...written, ...delivered, ...changes].filter((change) => !isRepeated(change)),
  );
}

/** Moves each requested start revision to the first event. Without events, the start is unknown. */
function fromFirstEvent(subject: RuleInput): RuleInput {
  const watches = (subject.watches ?? []).flatMap((log) => {
    const { request } = log;
    if (!request.revision) return [log];
    const revision = eventsOf(log)[0]?.rev;
    return revision === undefined ? [] : [{ ...log, request: { ...request, revision } }];
  });
  return withCompleteLog({ ...subject, watches });
}

/** Blames a wrong start revision only if correcting it accounts for all missed events. */
const wrongStarts: Detector = (investigation) => {
  const explainsAllMisses = ({ repaired }: ProvenDefect): boolean =>
    [...investigation.failing].every(([suspect, { kind }]) => {
      if (kind.kind !== 'missed') return true;
      const remaining = suspect.recheck(repaired);
      return remaining === undefined || (remaining.kind ?? suspect.check).kind !== 'missed';
    });
  return whenReported(['wrongStart'], fromFirstEvent)(investigation).filter(explainsAllMisses);
};

/** Detects gaps in the store's watch history, which make every check based on it fail. */
const incompleteLogs: Detector = (investigation) => {
  const isHistoryCheck = ([{ check }]: readonly [Suspect, Proof]): boolean =>
    check.id === 'watch-complete' || check.id === 'full-history';
  const relevant = new Map([...investigation.failing].filter(isHistoryCheck));
  return whenReported(['missed'], withCompleteLog)({ ...investigation, failing: relevant });
};

/** Removes the watches that missed events, or all watches if the loss is systematic. */
function withoutLossyWatches(original: RuleInput): RuleInput {
  const subject = withCompleteLog(original);
  const { replay, watches = [], facts } = subject;
  const context = { replay, options: { knownUpTo: facts.readUpTo ?? replay?.revision ?? 0 } };
  const intact = replay ? watches.filter((log) => reliableCheck(log, context) === undefined) : [];
  return { ...subject, watches: watches.length - intact.length < SYSTEMATIC_MIN ? intact : [] };
}

function withoutPreviousValues(subject: RuleInput): RuleInput {
  const watches = mapEvents(subject.watches, ({ prev: _, ...event }) => event).map((log) => {
    return { ...log, request: { ...log.request, prevKv: false } };
  });
  return { ...subject, watches };
}

/** Sets an acquire's TTL to 0, so that the lock is not guaranteed to be held for any time. */
function withZeroTtl(operation: Operation): Operation {
  const { f, output } = operation;
  if (f !== 'acquire' || typeof output !== 'object' || output === null) return operation;
  return { ...operation, output: { ...output, ttlSeconds: 0 } };
}

/** Ignores responses on locks that had two holders, since their fencing tokens may be unordered. */
function withoutSharedLocks(subject: RuleInput): RuleInput {
  const keyIfShared = ([key, operations]: readonly [string | undefined, readonly Operation[]]) =>
    checkFencing(operations, subject.options.lock)[0]!.verdict === 'fail' ? [key] : [];
  const shared = [...Map.groupBy(subject.operations, ({ key }) => key)].flatMap(keyIfShared);
  return withoutResponses(subject, ({ key }) => shared.includes(key));
}

function withoutLeasesOfKeys(subject: RuleInput): RuleInput {
  const withoutLeases = mapResponses(subject.operations, { mapKey: ({ lease: _, ...kv }) => kv });
  const operations = withoutLeases.map((op) => {
    const isPut = op.f === 'put' && typeof op.input === 'object';
    return isPut ? { ...op, input: { value: (op.input as PutInput).value } } : op;
  });
  return { ...subject, operations };
}

/** Detectors for defects in event delivery, which do not depend on the stored data. */
export const deliveryDetectors: readonly Detector[] = [
  whenReported(['watch-ended'], (subject) =>
    withResponses(subject, ({ responses }) => responses.filter((reply) => !reply.isCanceled)),
  ),
  whenReported(['duplicates'], withoutDuplicates),
  whenReported(['unasked'], withoutUnrequestedEvents),
  whenReported(['disorder'], (subject) =>
    mapFullHistory(withResponses(subject, (log) => regrouped(log, true))),
  ),
  whenReported(['split'], (subject) => withResponses(subject, withoutSplits)),
  whenReported(['progress', 'regress'], withoutProgress),
];

/** Detectors of missing events. They run first, or `wrongFields` would blame wrong fields. */
export const gapDetectors: readonly Detector[] = [
  whenReported(['compactionIgnored'], withoutCompactions),
  wrongStarts,
  incompleteLogs,
];

export const contentDetectors: readonly Detector[] = [
  whenReported(['previous'], withoutPreviousValues),
  whenReported(['missed'], withoutLossyWatches),
  whenReported(['unattached'], withoutLeasesOfKeys),
  whenReported(['earlyExpiry'], (subject) => {
    return { ...subject, operations: subject.operations.map(withZeroTtl) };
  }),
  whenReported(['twoHolders'], withoutSharedLocks),
];
