/**
 * Rules for etcd watches; some compare the events with the store's full change history.
 *
 * Nine are those of etcd's robustness suite: filter, ordered, unique, atomic, bookmarkable,
 * resumable, is-create, reliable, previous value. Three more follow from the API: no event is newer
 * than its response, below the compact revision, or after the watch was canceled.
 */

import type { WatchLog, WatchResponse } from '../../src/history';
import type { CheckDefinition } from '../check';
import { countWhile } from '../../src/base/helpers/countWhile';
import { findingKinds } from '../findingKinds';
import { getOrInsert } from '../lookups';
import { writerOf } from './durability';
import type { Replay } from '../etcd/replay';
import {
  causeKeyOf,
  defineRule,
  ruleResult,
  watchRuleOptions,
  type Rule,
  type RuleResult,
  type Violation,
} from './rule';
import { eventsOf, eventName, startOf, matchesWatch } from './watchExpectations';
import {
  findInEvents,
  isCreateCheck,
  prevKvChecks,
  reliableCheck,
  resumableCheck,
  valueCheck,
  versionCheck,
  type WatchCheck,
  type WatchContext,
  type WatchProblem,
  type WatchRuleOptions,
} from './watchHistory';
import { blameWatch, describeHistory, watchName } from './watchLines';

interface WatchRule {
  readonly rule: Rule;
  /** One for each cause, since a check stops at its first problem in a watch. */
  readonly checks: readonly WatchCheck[];
  /** Whether the rule needs the store's full change history. */
  readonly needsReplay: boolean;
}

const filter: WatchCheck = (log) =>
  findInEvents(log, (event) =>
    matchesWatch(log, event) ? undefined : `${eventName(event)} was not requested`,
  );

const ordered: WatchCheck = (log) => {
  let last = 1;
  return findInEvents(log, (event) => {
    if (event.rev < last) return `${eventName(event)} came after one at revision ${last}`;
    last = event.rev;
    return undefined;
  });
};

const unique: WatchCheck = (log, { options }) => {
  // Revisions that strictly increase rule out duplicates.
  if (eventsOf(log).every(({ rev }, i, all) => i === 0 || rev > all[i - 1]!.rev)) return undefined;
  const seen = new Set<string>();
  return findInEvents(log, ({ rev, key, type }) => {
    const identity = options.expectUniqueRevisions === true ? `${rev}` : `${rev} ${key}`;
    if (!seen.has(identity)) {
      seen.add(identity);
      return undefined;
    }
    return options.expectUniqueRevisions === true
      ? `revision ${rev} came twice, the second time with ${key}`
      : `${eventName({ type, key, rev })} came twice`;
  });
};

const atomic: WatchCheck = (log) => {
  let before: WatchResponse | undefined;
  for (const response of log.responses) {
    const [first] = response.events;
    const last = before?.events.at(-1);
    const isContinued = before?.isFragment === true;
    if (!isContinued && first !== undefined && last !== undefined && first.rev === last.rev) {
      return `the events of revision ${first.rev} came in two responses`;
    }
    if (first !== undefined) before = response;
  }
  return undefined;
};

const regression = (why: string): WatchProblem => ({ why, kind: findingKinds.regress });

/** The trait of a notification that the store may have made before it created the watch. */
export const BEFORE_CREATION = 'progress from before the creation';

const bookmarkable: WatchCheck = (log) => {
  let notified = 0;
  let delivered = 0;
  for (const { rev, events, isProgress } of log.responses) {
    for (const event of events) {
      if (event.rev <= notified) {
        const notification = `a progress notification at revision ${notified}`;
        const why = `${eventName(event)} came after ${notification}`;
        const isEarly = delivered === 0 && notified <= (log.created ?? 0);
        return isEarly ? { why, traits: [BEFORE_CREATION] } : why;
      }
      delivered = Math.max(delivered, event.rev);
    }
    if (isProgress === true) notified = Math.max(notified, rev);
  }
  return undefined;
};

const steadyProgress: WatchCheck = (log) => {
  let notified = 0;
  let delivered = 0;
  for (const { rev, events, isProgress } of log.responses) {
    for (const event of events) delivered = Math.max(delivered, event.rev);
    // A notification with revision 0 carries no information.
    if (isProgress !== true || rev === 0) continue;
    if (rev < notified) return regression(`progress went back from revision ${notified} to ${rev}`);
    if (rev < delivered) {
      return regression(`progress at revision ${rev} came after an event at revision ${delivered}`);
    }
    notified = rev;
  }
  return undefined;
};

const noFutureEvents: WatchCheck = (log) =>
  findInEvents(log, (event, { rev }) =>
    rev > 0 && event.rev > rev
      ? `${eventName(event)} came in a response with header revision ${rev}`
      : undefined,
  );

const noEarlyEvents: WatchCheck = (log) => {
  const start = startOf(log) ?? 0;
  const early = findInEvents(log, (event) => (event.rev < start ? event : undefined));
  const why = early && `${eventName(early)} came to a watch that starts at revision ${start}`;
  return why && { why, kind: findingKinds.wrongStart };
};

const COMPACTED_ERROR = /revision has been compacted/;

const notCompacted: WatchCheck = (log, { options: { compactedMax = Infinity } }) => {
  let compacted = 0;
  for (const response of log.responses) {
    for (const event of response.events) {
      if (event.rev < compacted) {
        return `${eventName(event)} was delivered after revision ${compacted} had been compacted`;
      }
    }
    compacted = Math.max(compacted, response.compacted ?? 0);
    const { isCanceled, error = '', compacted: at = 0 } = response;
    const start = startOf(log);
    if (isCanceled !== true || start === undefined) continue;
    const was = `a watch from revision ${start} was`;
    if (COMPACTED_ERROR.test(error) && start >= compactedMax) {
      const limit = `no client asked to compact more than revision ${compactedMax}`;
      return `${was} rejected as compacted, and ${limit}`;
    }
    if (at > 0 && start >= at)
      return `${was} canceled because of compaction at ${at}, which does not affect that revision`;
  }
  return undefined;
};

const ended: WatchCheck = (log) => {
  let isOver = false;
  for (const { events, isCanceled } of log.responses) {
    if (isOver && events.length > 0)
      return `${eventName(events[0]!)} came after the watch had ended`;
    isOver ||= isCanceled === true;
  }
  return undefined;
};

type Definition = Omit<CheckDefinition, 'evidence'>;

function watchRule(check: WatchCheck | readonly WatchCheck[], definition: Definition): WatchRule {
  const rule = defineRule({ ...definition, ...watchRuleOptions });
  return { rule, checks: [check].flat(), needsReplay: false };
}

/** Defines a rule that compares a watch with the store's full change history. */
function replayRule(check: WatchCheck | readonly WatchCheck[], definition: Definition): WatchRule {
  return { ...watchRule(check, definition), needsReplay: true };
}

const rules: readonly WatchRule[] = [
  watchRule(filter, {
    id: 'watch-filter',
    title: 'A watch delivers only the keys and kinds of events it asked for',
    ...findingKinds.unasked,
  }),
  watchRule(ordered, {
    id: 'watch-ordered',
    title: 'The revisions of the events of a watch never decrease',
    ...findingKinds.disorder,
  }),
  watchRule(unique, {
    id: 'watch-unique',
    title: 'No event is delivered twice',
    ...findingKinds.duplicates,
  }),
  watchRule(atomic, {
    id: 'watch-atomic',
    title: 'The events of a revision come in one response',
    ...findingKinds.split,
  }),
  watchRule([bookmarkable, steadyProgress], {
    id: 'watch-bookmarkable',
    title: 'Only newer events follow a progress notification',
    ...findingKinds.progress,
  }),
  replayRule(resumableCheck, {
    id: 'watch-resumable',
    title: 'A watch begins with the first event at or after its start revision',
    ...findingKinds.wrongStart,
  }),
  replayRule(isCreateCheck, {
    id: 'watch-is-create',
    title: 'An event is marked as a creation if and only if it created its key',
    ...findingKinds.creations,
  }),
  replayRule([reliableCheck, valueCheck, versionCheck], {
    id: 'watch-reliable',
    title: 'A watch misses no event and delivers no spurious one',
    ...findingKinds.missed,
  }),
  replayRule(prevKvChecks, {
    id: 'watch-prev-kv',
    title: 'The previous value of an event is what the key held before it',
    ...findingKinds.previous,
  }),
  watchRule([noFutureEvents, noEarlyEvents], {
    id: 'watch-not-future',
    title: 'Every event lies between the start revision and the revision in its response header',
    category: 'events',
    failureTitle: 'A watch event had a higher revision than the header of its response',
  }),
  watchRule(notCompacted, {
    id: 'watch-compacted',
    title: 'No watch is wrongly canceled as compacted, and none delivers compacted events',
    category: 'events',
    failureTitle: 'A watch was wrongly canceled as compacted, or delivered compacted events',
  }),
  watchRule(ended, {
    id: 'watch-ended',
    title: 'A canceled watch delivers no more events',
    category: 'events',
    failureTitle: 'A watch delivered events after it had been canceled',
  }),
];

/** Checks recorded watches against the watch rules, and returns one result per rule. */
export function checkWatches(
  logs: readonly WatchLog[],
  replay: Replay | undefined,
  options: WatchRuleOptions = {},
): readonly RuleResult[] {
  const context = { replay, options };
  const events = logs.reduce((sum, log) => sum + eventsOf(log).length, 0);
  const count = logs.reduce((sum, { responses }) => sum + responses.length, 0);
  const usable = rules.filter(({ needsReplay }) => !needsReplay || replay !== undefined);
  const violations = new Map(usable.map(({ rule }) => [rule, new Map<string, Violation>()]));
  // Going watch by watch keeps the events in the CPU cache.
  for (const log of logs) {
    for (const { rule, checks, needsReplay } of usable) {
      for (const check of checks) {
        const problem = check(log, context);
        if (problem === undefined) continue;
        const key = causeKeyOf(rule, typeof problem === 'string' ? {} : problem);
        getOrInsert(violations.get(rule)!, key, () =>
          violationOf(log, check, needsReplay, context),
        );
      }
    }
  }
  return rules.map(({ rule, needsReplay }) => {
    if (needsReplay && replay === undefined) {
      return ruleResult(rule, 0, undefined, 'no watch saw the full history');
    }
    const found = [...violations.get(rule)!.values()];
    return ruleResult(rule, Math.max(events, count), found, 'no watch delivered anything');
  });
}

function violationOf(
  log: WatchLog,
  check: WatchCheck,
  needsReplay: boolean,
  context: WatchContext,
): Violation {
  const shortest = shortestViolating(log, check, context);
  const problem = check(shortest, context)!;
  const { why, kind, evidence } = typeof problem === 'string' ? { why: problem } : problem;
  // The responses after the violation can show which defect it is.
  const inFull = check(log, context)!;
  const traits = typeof inFull === 'string' ? undefined : inFull.traits;
  const blamed = blameWatch(`${watchName(log)}: ${why}`, shortest);
  const violation = { ...blamed, kind, ...(traits && { traits }) };
  if (!needsReplay) return violation;
  const writer = evidence && writerOf(evidence, context.options.operations ?? []);
  const nearby = evidence ? [evidence] : context.replay!.near(eventsOf(shortest).at(-1)?.rev ?? 0);
  const lines = [...violation.lines!, describeHistory(nearby)];
  return { ...violation, operations: writer ? [writer] : [], lines };
}

/** Truncates the watch after the first response that violates the rule. */
function shortestViolating(log: WatchLog, check: WatchCheck, context: WatchContext): WatchLog {
  const upTo = (last: number): WatchLog => ({
    ...log,
    responses: log.responses.slice(0, last + 1),
  });
  return upTo(
    countWhile([...log.responses.keys()], (last) => check(upTo(last), context) === undefined),
  );
}
