/**
 * Checks list-then-watch as an API server's watch cache uses it: a list at revision R, then every
 * event from R + 1. The cache is never verified, so a missed event stays until the next list.
 *
 * Four rules: list and watch deliver each known change once and in order; no event is older than an
 * earlier progress notification; no notification is older than an earlier event; and events carry
 * the previous value, which Kubernetes needs as the object of a deletion.
 */

import { sum } from '../../../src/base/helpers/lists';
import {
  covers,
  type Operation,
  type WatchEvent,
  type WatchLog,
  type WatchResponse,
} from '../../../src/history';
import { missingPrevious, traitsOfWatchLog } from '../missingPrevious';
import {
  causeKeyOf,
  defineRule,
  type Rule,
  excusedIfLive,
  ruleResult,
  type RuleResult,
  type Violation,
} from '../rule';
import type { RuleInput } from '../subject';
import { absentFrom, eventName, eventsOf } from '../watchExpectations';
import { blameWatch, watchName } from '../watchLines';
import { describeLedgerChange, proofOf, type ObjectLedger } from './ledger';
import { findSnapshotMismatch } from './lists';
import { COMPACTION_KEY, type ObjectView } from './requests';
import { findingKinds } from '../../findingKinds';
import type { FindingKind } from '../../check';

const listWatchRule = defineRule({
  id: 'kubernetes-list-watch',
  title: 'A list and the watch that follows it deliver each change once, in order, and miss none',
  ...findingKinds.missed,
  needs: 'watches',
});
const progressRule = defineRule({
  id: 'kubernetes-progress',
  title: 'A watch delivers no older event after a progress notification',
  ...findingKinds.progress,
  needsLuck: true,
  needs: 'watches',
});
const progressOrderRule = defineRule({
  id: 'kubernetes-progress-order',
  title: 'A progress notification is never older than an event that the watch delivered',
  ...findingKinds.regress,
  needsLuck: true,
  needs: 'watches',
});
const eventsRule = defineRule({
  id: 'kubernetes-events',
  title: 'Events for an existing object include its previous value',
  ...findingKinds.previous,
  needs: 'watches',
});
const NO_PROGRESS = 'no watch received a progress notification';
const NO_EVENTS = 'no watch showed an event';

/** A violation in one watch, and the number of responses up to it. */
interface Problem {
  readonly why: string;
  readonly responses: number;
  /** The kind of finding. Default: that of the violated rule. */
  readonly kind?: FindingKind;
  readonly traits?: readonly string[];
  readonly operations?: readonly Operation[];
  /** Lines that show what other watches received. */
  readonly lines?: readonly string[];
}

type WatchTest = (log: WatchLog) => Problem | undefined | readonly (Problem | undefined)[];

/** `compactedBefore` gives the highest revision that may have been compacted before a time. */
export function checkWatchCache(
  { watches = [], facts, isInUse }: RuleInput,
  ledger: ObjectLedger,
  compactedBefore: (time: number) => number,
): readonly RuleResult[] {
  const logs = watches.filter(({ request }) => request.key !== COMPACTION_KEY);
  const listBefore = listFinder(ledger);
  const events = sum(logs.map((log) => eventsOf(log).length));
  const progress = sum(logs.map((log) => log.responses.filter((one) => one.isProgress).length));
  const gaps = problemsIn(listWatchRule, logs, (log) => [
    ...disordersIn(log),
    findSkipped(log, ledger, listBefore(log)),
  ]);
  const wrongPrevious = problemsIn(eventsRule, logs, (log) =>
    checkPrevValues(log, ledger, compactedBefore),
  );
  const open = logs.filter(({ name }) => facts.openWatches?.includes(name));
  const stalled = (log: WatchLog) =>
    findSkipped(log, ledger, listBefore(log))
      ? undefined
      : findStalled(log, ledger, facts.readUpTo ?? 0);
  const late = isInUse && gaps.length > 0 ? [] : problemsIn(listWatchRule, open, stalled);
  const listWatch = ruleResult(listWatchRule, events, [...gaps, ...late], NO_EVENTS);
  return [
    excusedIfLive(
      isInUse && gaps.length === 0,
      listWatch,
      'etcd sets no limit for the delay of a watch',
    ),
    ruleResult(progressRule, progress, problemsIn(progressRule, logs, findLateEvent), NO_PROGRESS),
    ruleResult(
      progressOrderRule,
      progress,
      problemsIn(progressOrderRule, logs, findOldProgress),
      NO_PROGRESS,
    ),
    ruleResult(eventsRule, events, wrongPrevious, NO_EVENTS),
  ];
}

/** Returns the first violation of each cause. */
function problemsIn(rule: Rule, logs: readonly WatchLog[], check: WatchTest): readonly Violation[] {
  const all = logs.flatMap((log) =>
    [check(log)].flat().flatMap((problem) => (problem ? { log, problem } : [])),
  );
  const byCause = Map.groupBy(all, ({ problem }) => causeKeyOf(rule, problem));
  return [...byCause.values()].map(([first]) => {
    const { log, problem } = first!;
    const { why, responses, kind, traits, operations = [], lines = [] } = problem;
    const shown = { ...log, responses: log.responses.slice(0, responses) };
    const violation = blameWatch(`${watchName(log)} ${why}`, shown, ...operations);
    return {
      ...violation,
      kind,
      ...(traits && { traits }),
      lines: [...violation.lines!, ...lines],
    };
  });
}

function disordersIn({ request, responses }: WatchLog): readonly Problem[] {
  const { revision = 0 } = request;
  const { split, unasked, duplicates, wrongStart, disorder } = findingKinds;
  const problems = new Map<FindingKind, Problem>();
  const seen = new Set<string>();
  let last = revision - 1;
  let before: WatchResponse | undefined;
  for (const [i, response] of responses.entries()) {
    const add = (kind: FindingKind, why: string): unknown =>
      problems.has(kind) || problems.set(kind, { why, responses: i + 1, kind });
    const [earliest] = response.events;
    const isContinued = earliest !== undefined && before?.events.at(-1)?.rev === earliest.rev;
    const isSplit = isContinued && !before!.isFragment;
    if (isSplit && !seen.has(`${earliest.rev} ${earliest.key}`))
      add(split, `shows revision ${earliest.rev} in two responses`);
    if (earliest !== undefined) before = response;
    for (const event of response.events) {
      const { key, rev } = event;
      const identity = `${rev} ${key}`;
      if (!covers(request, key)) add(unasked, `shows ${key}, which it did not request`);
      else if (seen.has(identity)) add(duplicates, `shows ${eventName(event)} twice`);
      else if (rev < revision)
        add(wrongStart, `from revision ${revision} shows ${eventName(event)}`);
      else if (rev < last) add(disorder, `shows ${eventName(event)} after one at revision ${last}`);
      else last = rev;
      seen.add(identity);
    }
  }
  return [...problems.values()];
}

/** Finds a change that the watch skipped, or that its list had already missed. */
function findSkipped(log: WatchLog, ledger: ObjectLedger, list?: ObjectView): Problem | undefined {
  const { request, responses } = log;
  const { revision = 0 } = request;
  if (revision === 0) return undefined;
  // Count late events as delivered, since other rules report events that are out of order.
  const isMissed = absentFrom(log);
  let passed = revision - 1;
  for (const [i, { events, rev, isProgress, isFragment }] of responses.entries()) {
    const lastRev = events.at(-1)?.rev ?? (isProgress === true ? rev : 0);
    const upTo = isFragment === true ? lastRev - 1 : lastRev;
    if (upTo <= passed) continue;
    const lost = ledger.changes.between(passed, upTo).find(isMissed);
    passed = upTo;
    if (lost === undefined) continue;
    const afterList = list === undefined ? '' : `, after the list at revision ${list.revision},`;
    const change = `${lost.key} was ${describeLedgerChange(lost)}${afterList}`;
    const why = `never showed that ${change} and went on to revision ${upTo}`;
    const { operations: proof, lines = [] } = proofOf(lost);
    return { why, responses: i + 1, operations: list ? [list.operation, ...proof] : proof, lines };
  }
  return list && findStaleList(log, list, ledger);
}

/** Finds a change that a watch never delivered, although it stayed open long enough. */
function findStalled(log: WatchLog, ledger: ObjectLedger, upTo: number): Problem | undefined {
  const { request, responses } = log;
  const lost = ledger.changes
    .between((request.revision ?? Infinity) - 1, upTo)
    .find(absentFrom(log));
  if (lost === undefined) return undefined;
  const why = `stayed open but never reported that ${lost.key} was ${describeLedgerChange(lost)}`;
  return { why, responses: responses.length, kind: findingKinds.stalled, ...proofOf(lost) };
}

/** Finds a change that a stale list missed, so that neither list nor watch has it. */
function findStaleList(log: WatchLog, list: ObjectView, ledger: ObjectLedger): Problem | undefined {
  if (!log.responses.some((one) => one.isProgress || one.events.length > 0)) return undefined;
  const { change, violation } = findSnapshotMismatch(list, ledger) ?? {};
  if (change === undefined || violation === undefined) return undefined;
  const why =
    `begins after a list that does not show that ` +
    `${change.key} was ${describeLedgerChange(change)}: ${violation.message}`;
  const { operations, lines = [] } = violation;
  return { why, responses: 1, operations, lines };
}

/** Returns a lookup of the list that a client made before it started a watch. */
function listFinder({ views }: ObjectLedger): (log: WatchLog) => ObjectView | undefined {
  const lists = views.filter(({ end }) => end !== undefined);
  const byStart = Map.groupBy(lists, ({ revision, end }) => `${revision + 1} ${end}`);
  return ({ request: { key, end, revision = 0 }, call = Infinity }) =>
    byStart
      .get(`${revision} ${end}`)
      ?.find((one) => one.key === key && one.operation.return <= call);
}

function findLateEvent({ responses }: WatchLog): Problem | undefined {
  let notified = 0;
  for (const [i, { events, rev, isProgress }] of responses.entries()) {
    const late = events.find((event) => event.rev <= notified);
    if (late !== undefined) {
      const why = `shows ${eventName(late)} after progress was notified up to revision ${notified}`;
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
      const why = `is notified of progress up to revision ${rev} after ${eventName(shown)}`;
      return { why, responses: i + 1 };
    }
    shown = events.at(-1) ?? shown;
  }
  return undefined;
}

function checkPrevValues(
  log: WatchLog,
  ledger: ObjectLedger,
  compactedBefore: (time: number) => number,
): readonly Problem[] {
  if (log.request.prevKv !== true) return [];
  const problems = new Map<FindingKind, Problem>();
  for (const [i, { events, time = 0 }] of log.responses.entries()) {
    for (const event of events) {
      // A store reads an event's previous value at send time, when it may already be compacted.
      if (compactedBefore(time) >= event.rev) continue;
      const why = prevValueError(event, ledger, time);
      if (why === undefined) continue;
      const ofPrevious = event.prev ? findingKinds.previous : missingPrevious;
      const kind = event.isCreate === true ? findingKinds.creations : ofPrevious;
      if (problems.has(kind)) continue;
      problems.set(kind, {
        why: `shows ${eventName(event)} ${why}`,
        responses: i + 1,
        kind,
        ...(kind === missingPrevious && { traits: traitsOfWatchLog(log) }),
        ...proofOf(ledger.changes.last(event.key, event.rev - 1)),
      });
    }
  }
  return [...problems.values()];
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
