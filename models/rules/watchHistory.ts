/** The watch rules that compare delivered events with the full history of the store. */

import { firstResult } from '../../src/base/helpers/lists';
import type { Operation, WatchEvent, WatchLog, WatchResponse } from '../../src/history';
import { causeOfKind, type FindingKind } from '../check';
import { findingKinds } from '../findingKinds';
import { missingPrevious, traitsOfWatchLog } from './missingPrevious';
import type { Replay, ReplayedEvent } from '../etcd/replay';
import {
  deliveredUpTo,
  eventName,
  eventsOf,
  expectedEvents,
  expectedStart,
  startOf,
} from './watchExpectations';

export interface WatchRuleOptions {
  /** Whether no revision changes more than one key, as in Kubernetes. Default false. */
  readonly expectUniqueRevisions?: boolean;
  /** Whether nothing was compacted, so every previous value is available. Default false. */
  readonly expectPreviousValues?: boolean;
  /** The newest revision that any client asked to compact. Default: unknown. */
  readonly compactedMax?: number;
  /** The store's changes are known up to this revision; later events are ignored. Default: all. */
  readonly knownUpTo?: number;
  /** The operations of the history, to name the write behind a missed event. Default: none. */
  readonly operations?: readonly Operation[];
}

/** A violation of a watch rule. A string stands for one with only `why`. */
export interface WatchProblem {
  readonly why: string;
  /** The event from the store's full history that proves the violation. */
  readonly evidence?: ReplayedEvent | undefined;
  /** Set if the violation proves a different kind of defect than the rule's own. */
  readonly kind?: FindingKind;
  readonly traits?: readonly string[];
}

export type WatchCheck = (
  log: WatchLog,
  context: WatchContext,
) => string | WatchProblem | undefined;

export interface WatchContext {
  readonly replay: Replay | undefined;
  readonly options: WatchRuleOptions;
}

/** Returns the first result that `check` gives for an event of the watch. */
export function findInEvents<Found>(
  log: WatchLog,
  check: (event: WatchEvent, response: WatchResponse) => Found | undefined,
): Found | undefined {
  return firstResult(log.responses, (response) =>
    firstResult(response.events, (event) => check(event, response)),
  );
}

export const resumableCheck: WatchCheck = (log, { replay, options: { knownUpTo = Infinity } }) => {
  const start = startOf(log);
  const first = eventsOf(log)[0];
  if (start === undefined || first === undefined || first.rev > knownUpTo) return undefined;
  const [expected] = expectedEvents(log, replay!, start, Infinity, 1);
  if (expected === undefined) return `${eventName(first)} is not in the full history`;
  if (expected.rev === first.rev && expected.key === first.key) return undefined;
  const description = `a watch from revision ${start} began with ${eventName(first)}`;
  return { why: `${description}, not with ${eventName(expected)}`, evidence: expected };
};

export const isCreateCheck: WatchCheck = (log, { replay, options: { knownUpTo = Infinity } }) =>
  findInEvents(log, (event) => {
    if (event.isCreate === undefined || event.type === 'delete') return undefined;
    if (event.rev > knownUpTo) return undefined;
    const before = replay!.before(event);
    if (event.isCreate === (before === undefined)) return undefined;
    const why = event.isCreate
      ? `${eventName(event)} says it created the key, ` +
        `which existed since revision ${before!.create}`
      : `${eventName(event)} does not say that it created the key, which was missing`;
    return { why, evidence: lastBefore(replay!, event) };
  });

export const reliableCheck: WatchCheck = (log, { replay, options: { knownUpTo = Infinity } }) => {
  const delivered = eventsOf(log).filter(({ rev }) => rev <= knownUpTo);
  const start = expectedStart(log);
  if (start === undefined) return undefined;
  const expected = expectedEvents(log, replay!, start, Math.min(deliveredUpTo(log), knownUpTo));
  for (let i = 0; i < Math.max(expected.length, delivered.length); i++) {
    const [want, got] = [expected[i], delivered[i]];
    if (got === undefined)
      return { why: `${eventName(want!)} was never delivered`, evidence: want };
    if (want === undefined) return unexpectedEvent(got, replay!);
    if (want.rev !== got.rev || want.key !== got.key || want.type !== got.type) {
      const isMissing = want.rev < got.rev || (want.rev === got.rev && want.key !== got.key);
      if (!isMissing) return unexpectedEvent(got, replay!);
      return { why: `${eventName(want)} is missing before ${eventName(got)}`, evidence: want };
    }
  }
  return undefined;
};

/** Describes an unexpected event. Duplicate and unrequested events also fail their own rules. */
function unexpectedEvent(event: WatchEvent, replay: Replay): WatchProblem {
  const recorded = replay.change(event.key, event.rev);
  const isRecorded = recorded?.type === event.type;
  const why = isRecorded ? 'was not expected here' : 'is not in the full history';
  return { why: `${eventName(event)} ${why}`, evidence: recorded };
}

const wrongVersions = causeOfKind(findingKinds.missed, 'versions', {
  failureTitle: 'An event had a wrong version or creation revision',
  category: 'api',
});

/** Checks the puts of the full history that a watch has delivered. */
function putCheck(
  check: (got: WatchEvent, replay: Replay) => Omit<WatchProblem, 'evidence'> | undefined,
): WatchCheck {
  return (log, { replay, options: { knownUpTo = Infinity } }) =>
    findInEvents(log, (got) => {
      const evidence =
        got.type === 'put' && got.rev <= knownUpTo ? replay!.change(got.key, got.rev) : undefined;
      const problem = evidence?.type === 'put' ? check(got, replay!) : undefined;
      return problem && { ...problem, evidence };
    });
}

export const valueCheck = putCheck((got, replay) => {
  const { value } = replay.change(got.key, got.rev)!;
  if (got.value === undefined || got.value === value) return undefined;
  return { why: `${eventName(got)} has the value ${show(got.value)}, not ${show(value)}` };
});

export const versionCheck = putCheck((got, replay) => {
  if (got.version === undefined && got.create === undefined) return undefined;
  const after = replay.at(got.key, got.rev)!;
  const field = (['version', 'create'] as const).find(
    (one) => got[one] !== undefined && got[one] !== after[one],
  );
  const why =
    field && `${eventName(got)} has ${show(got[field])} as ${field}, not ${show(after[field])}`;
  return why === undefined ? undefined : { why, kind: wrongVersions };
});

function show(value: unknown): string {
  return JSON.stringify(value) ?? 'none';
}

/** Checks events' previous values. After a cancel, etcd may omit them from events in flight. */
export const prevKvChecks = [false, true].map(
  (isMissing): WatchCheck =>
    (log, { replay, options }) =>
      findInEvents(log, (event, response) => {
        if ((event.prev === undefined) !== isMissing) return undefined;
        const why = wrongPrevious(log, event, response, { replay, options });
        if (why === undefined) return undefined;
        const cause = isMissing && { kind: missingPrevious, traits: traitsOfWatchLog(log) };
        return {
          why: `${eventName(event)} ${why}`,
          evidence: lastBefore(replay!, event),
          ...cause,
        };
      }),
);

function wrongPrevious(
  log: WatchLog,
  event: WatchEvent,
  { time = 0 }: WatchResponse,
  { replay, options }: WatchContext,
): string | undefined {
  const { prev, rev } = event;
  if (rev > (options.knownUpTo ?? Infinity)) return undefined;
  const before = replay!.before(event);
  if (prev === undefined) {
    const isWanted = log.request.prevKv === true && time < (log.cancelCall ?? Infinity);
    const isRequired = options.expectPreviousValues === true && isWanted;
    if (!isRequired || before === undefined) return undefined;
    return `has no previous value, although it was requested and is ${show(before.value)}`;
  }
  if (!before) return `has the previous value ${show(prev.value)} of a key that was missing`;
  for (const field of ['value', 'mod', 'version'] as const) {
    if (prev[field] === undefined || prev[field] === before[field]) continue;
    const [actual, expected] = [show(prev[field]), show(before[field])];
    return `has ${actual} as ${field} of the previous value, which was ${expected}`;
  }
  return undefined;
}

/** The last change of a key before an event. */
function lastBefore(replay: Replay, { key, rev }: WatchEvent): ReplayedEvent | undefined {
  return replay.events.findLast((event) => event.key === key && event.rev < rev);
}
