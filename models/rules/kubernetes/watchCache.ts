/**
 * Checks list-then-watch as an API server's watch cache uses it: a list at revision R, then every
 * event from R + 1. The cache is never verified, so a missed event stays until the next list.
 *
 * Four rules: list and watch deliver each known change once and in order; no event is older than an
 * earlier progress notification; no notification is older than an earlier event; and events carry
 * the previous value, which Kubernetes needs as the object of a deletion.
 */

import { addTo } from '../../../src/basics/lists';
import { covers } from '../../../src/history';
import type { Operation, WatchEvent, WatchLog, WatchResponse } from '../../../src/history';
import { downgradeViolation } from '../liveCluster';
import { defineRule, ruleResult, responseEvidence, type RuleResult, type Violation } from '../rule';
import { describeWatch, lastStepOf } from '../watchLines';
import { describeLedgerChange, proofOf, type LedgerChange, type ObjectLedger } from './ledger';
import { COMPACTION_KEY, type ObjectView } from './requests';
import { findSnapshotMismatch } from './snapshot';
import { findingKinds } from '../../findingKinds';
import type { FindingKind } from '../../check';

const listWatchRule = defineRule(
  {
    id: 'kubernetes-list-watch',
    title: 'A list and the watch that follows it deliver each change once, in order, and miss none',
    ...findingKinds.missed,
    ...responseEvidence,
  },
  { needs: 'watches' },
);
const progressRule = defineRule(
  {
    id: 'kubernetes-progress',
    title: 'A watch delivers no older event after a progress notification',
    ...findingKinds.progress,
    ...responseEvidence,
  },
  { needs: 'watches' },
);
const progressOrderRule = defineRule(
  {
    id: 'kubernetes-progress-order',
    title: 'A progress notification is never older than an event that the watch delivered',
    ...findingKinds.regress,
    ...responseEvidence,
  },
  { needs: 'watches' },
);
const eventsRule = defineRule(
  {
    id: 'kubernetes-events',
    title: 'Events for an existing object include its previous value',
    ...findingKinds.previous,
    ...responseEvidence,
  },
  { needs: 'watches' },
);
const NO_PROGRESS = 'no watch received a progress notification';
const NO_EVENTS = 'no watch showed an event';

/** A violation in one watch, and the number of responses up to it. */
interface Problem {
  readonly why: string;
  readonly responses: number;
  /** The kind of finding. Default: that of the violated rule. */
  readonly kind?: FindingKind;
  readonly operations?: readonly Operation[];
  /** Lines that show what other watches received. */
  readonly lines?: readonly string[];
}

type WatchTest = (log: WatchLog) => Problem | undefined;

export interface WatchCheckInput {
  /** Whether the event's previous value may have been compacted when it was sent. */
  readonly isPrevCompacted: (event: WatchEvent, time: number) => boolean;
  /** Names of the watches that stayed open long enough to reach revision `upTo`. */
  readonly open: readonly string[];
  readonly upTo: number;
  readonly isInUse: boolean;
}

export function checkWatchCache(
  watches: readonly WatchLog[],
  ledger: ObjectLedger,
  input: WatchCheckInput,
): readonly RuleResult[] {
  const logs = watches.filter(({ request }) => request.key !== COMPACTION_KEY);
  const lists = new ListIndex(ledger);
  const events = logs.reduce((sum, log) => sum + countOf(log), 0);
  const progress = logs.flatMap(({ responses }) => responses.filter((reply) => reply.isProgress));
  const gap = firstProblem(logs, (log) => findDisorder(log) ?? findSkipped(log, ledger, lists));
  const early = firstProblem(logs, findLateEvent);
  const wrongPrevious = firstProblem(logs, (log) =>
    checkPrevValues(log, ledger, input.isPrevCompacted),
  );
  const open = logs.filter(({ name: watch }) => input.open.includes(watch));
  const late =
    gap === undefined ? firstProblem(open, (log) => findStalled(log, ledger, input.upTo)) : gap;
  const listWatch = ruleResult(listWatchRule, events, late, NO_EVENTS);
  const isInconclusive = gap === undefined && input.isInUse;
  return [
    isInconclusive
      ? downgradeViolation(listWatch, 'etcd sets no limit for the delay of a watch')
      : listWatch,
    ruleResult(progressRule, progress.length, early, NO_PROGRESS),
    ruleResult(
      progressOrderRule,
      progress.length,
      firstProblem(logs, findOldProgress),
      NO_PROGRESS,
    ),
    ruleResult(eventsRule, events, wrongPrevious, NO_EVENTS),
  ];
}

function countOf({ responses }: WatchLog): number {
  return responses.reduce((sum, { events }) => sum + events.length, 0);
}

function firstProblem(logs: readonly WatchLog[], check: WatchTest): Violation | undefined {
  for (const log of logs) {
    const problem = check(log);
    if (problem === undefined) continue;
    const place = log.member === undefined ? '' : ` at ${log.member}`;
    const shown = { ...log, responses: log.responses.slice(0, problem.responses) };
    return {
      message: `watch ${log.name}${place} ${problem.why}`,
      operations: problem.operations ?? [],
      culprit: lastStepOf(shown),
      kind: problem.kind,
      lines: [...describeWatch(shown), ...(problem.lines ?? [])],
    };
  }
  return undefined;
}

function nameOf({ type, key, rev }: WatchEvent): string {
  return `the ${type} of ${key} at revision ${rev}`;
}

function findDisorder({ request, responses }: WatchLog): Problem | undefined {
  const { revision = 0 } = request;
  const { split, unasked, duplicates, wrongStart, disorder } = findingKinds;
  const seen = new Set<string>();
  let last = revision - 1;
  let before: WatchResponse | undefined;
  for (const [i, response] of responses.entries()) {
    const problem = (kind: FindingKind, why: string): Problem => ({ why, responses: i + 1, kind });
    const [earliest] = response.events;
    const isContinued = earliest !== undefined && before?.events.at(-1)?.rev === earliest.rev;
    const isSplit = isContinued && !before!.isFragment;
    if (isSplit && !seen.has(`${earliest.rev} ${earliest.key}`)) {
      return problem(split, `shows revision ${earliest.rev} in two responses`);
    }
    if (earliest !== undefined) before = response;
    for (const event of response.events) {
      const { key, rev } = event;
      const identity = `${rev} ${key}`;
      if (!covers(request, key)) return problem(unasked, `shows ${key}, which it did not request`);
      if (seen.has(identity)) return problem(duplicates, `shows ${nameOf(event)} twice`);
      if (rev < revision)
        return problem(wrongStart, `from revision ${revision} shows ${nameOf(event)}`);
      if (rev < last)
        return problem(disorder, `shows ${nameOf(event)} after one at revision ${last}`);
      seen.add(identity);
      last = event.rev;
    }
  }
  return undefined;
}

/** Returns the revision and key of each event of a watch. */
function deliveredEventsOf({ responses }: WatchLog): ReadonlySet<string> {
  const events = responses.flatMap((response) => response.events);
  return new Set(events.map(({ rev, key }) => `${rev} ${key}`));
}

/** Finds a change that the watch skipped, or that its list had already missed. */
function findSkipped(log: WatchLog, ledger: ObjectLedger, lists: ListIndex): Problem | undefined {
  const { request, responses } = log;
  const { revision = 0 } = request;
  if (revision === 0) return undefined;
  // Count late events as delivered, since other rules report events that are out of order.
  const seen = deliveredEventsOf(log);
  let passed = revision - 1;
  for (const [i, { events, rev, isProgress, isFragment }] of responses.entries()) {
    const lastRev = events.at(-1)?.rev ?? (isProgress === true ? rev : 0);
    const upTo = isFragment === true ? lastRev - 1 : lastRev;
    if (upTo <= passed) continue;
    const lost = ledger.changes
      .between(passed, upTo)
      .find(({ key, rev: at }) => covers(request, key) && !seen.has(`${at} ${key}`));
    if (lost !== undefined) return skippedChange(lost, upTo, i + 1, lists.before(log));
    passed = upTo;
  }
  return findStaleList(log, lists, ledger);
}

/** Finds a change that a watch never delivered, although it stayed open long enough. */
function findStalled(log: WatchLog, ledger: ObjectLedger, upTo: number): Problem | undefined {
  const { request, responses } = log;
  const seen = deliveredEventsOf(log);
  const lost = ledger.changes
    .between((request.revision ?? Infinity) - 1, upTo)
    .find(({ key, rev }) => covers(request, key) && !seen.has(`${rev} ${key}`));
  if (lost === undefined) return undefined;
  const why =
    `stayed open but never reported that ` + `${lost.key} was ${describeLedgerChange(lost)}`;
  return { why, responses: responses.length, kind: findingKinds.stalled, ...proofOf(lost) };
}

function skippedChange(
  lost: LedgerChange,
  upTo: number,
  responses: number,
  list: ObjectView | undefined,
): Problem | undefined {
  const { key } = lost;
  const afterList = list === undefined ? '' : `, after the list at revision ${list.revision},`;
  const change = `${key} was ${describeLedgerChange(lost)}${afterList}`;
  const why = `never showed that ${change} and went on to revision ${upTo}`;
  const { operations, lines = [] } = proofOf(lost);
  return { why, responses, operations: [...(list ? [list.operation] : []), ...operations], lines };
}

/** Finds a change that a stale list missed, so that neither list nor watch has it. */
function findStaleList(log: WatchLog, lists: ListIndex, ledger: ObjectLedger): Problem | undefined {
  if (countOf(log) === 0 && !log.responses.some(({ isProgress }) => isProgress)) return undefined;
  const list = lists.before(log);
  const mismatch = list === undefined ? undefined : findSnapshotMismatch(list, ledger);
  if (list === undefined || mismatch?.change === undefined) return undefined;
  const { change, violation } = mismatch;
  const why =
    `begins after a list that does not show that ` +
    `${change.key} was ${describeLedgerChange(change)}: ` +
    `${violation.message}`;
  const { operations, lines = [] } = violation;
  return { why, responses: 1, operations, lines };
}

/** Index of list responses, to find the list that a client made before it started a watch. */
class ListIndex {
  private readonly byPlace = new Map<string, ObjectView[]>();

  constructor(ledger: ObjectLedger) {
    for (const view of ledger.views) {
      if (view.end === undefined) continue;
      const place = `${view.revision} ${view.end}`;
      addTo(this.byPlace, place, view);
    }
  }

  before({ request, call = Infinity }: WatchLog): ObjectView | undefined {
    const views = this.byPlace.get(`${(request.revision ?? 0) - 1} ${request.end}`) ?? [];
    return views.find(({ key, operation }) => key === request.key && operation.return <= call);
  }
}

function findLateEvent({ responses }: WatchLog): Problem | undefined {
  let notified = 0;
  for (const [i, { events, rev, isProgress }] of responses.entries()) {
    const late = events.find((event) => event.rev <= notified);
    if (late !== undefined) {
      const why = `shows ${nameOf(late)} after progress was notified up to revision ${notified}`;
      return { why, responses: i + 1 };
    }
    if (isProgress === true) notified = Math.max(notified, rev);
  }
  return undefined;
}

function findOldProgress({ responses }: WatchLog): Problem | undefined {
  let shown: WatchEvent | undefined;
  for (const [i, { events, rev, isProgress }] of responses.entries()) {
    if (isProgress === true && shown !== undefined && rev < shown.rev) {
      const why = `is notified of progress up to revision ${rev} after ${nameOf(shown)}`;
      return { why, responses: i + 1 };
    }
    shown = events.at(-1) ?? shown;
  }
  return undefined;
}

function checkPrevValues(
  { request, responses }: WatchLog,
  ledger: ObjectLedger,
  isPrevCompacted: (event: WatchEvent, time: number) => boolean,
): Problem | undefined {
  if (request.prevKv !== true) return undefined;
  for (const [i, { events, time = 0 }] of responses.entries()) {
    for (const event of events) {
      const why = isPrevCompacted(event, time) ? undefined : prevValueError(event, ledger, time);
      if (why === undefined) continue;
      const before = ledger.changes.last(event.key, event.rev - 1);
      const kind = event.isCreate === true ? findingKinds.creations : findingKinds.previous;
      return { why: `shows ${nameOf(event)} ${why}`, responses: i + 1, kind, ...proofOf(before) };
    }
  }
  return undefined;
}

function prevValueError(event: WatchEvent, ledger: ObjectLedger, time: number): string | undefined {
  const { key, rev, isCreate, prev } = event;
  const before = ledger.changes.last(key, rev - 1);
  if (isCreate === true) {
    if (before === undefined || before.value === null) return undefined;
    if (ledger.mayBeGone(before, time)) return undefined;
    return `as a creation, but it was ${describeLedgerChange(before)} and never deleted`;
  }
  const mayBeNew = isCreate === undefined && (before === undefined || before.value === null);
  if (prev === undefined) return mayBeNew ? undefined : 'without its previous value';
  const { mod = 0 } = prev;
  if (mod >= rev) return `with a previous value of revision ${mod}`;
  if (before === undefined || mod === 0 || before.rev <= mod) return undefined;
  return `with the previous value of revision ${mod}, but it was ${describeLedgerChange(before)}`;
}
