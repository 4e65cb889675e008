/**
 * Rules that compare watches with acknowledged writes, compactions and the end of the run.
 *
 * - complete: the full watch, which other rules trust, has every acknowledged change;
 * - live: a watch that was still open at the end has delivered all expected events;
 * - refused: a watch from a revision that its member had compacted is canceled, unless a fault
 *   came in between, since a restarted member may lag for a moment.
 *
 * On a live cluster the last two are at worst `unknown`: etcd sets no limit for the delay of a
 * watch, and a load balancer hides which member was used.
 */

import { counted } from '../../src/base/helpers/words';
import {
  jsonOf,
  type CompactInput,
  type FaultRecord,
  type Operation,
  type WatchLog,
} from '../../src/history';
import { attemptsOf } from './causes/observations';
import { acknowledgedChangesOf, writerOf } from './durability';
import type { Replay, ReplayedEvent } from '../etcd/replay';
import {
  blame,
  checkEach,
  defineRule,
  excusedIfLive,
  opName,
  ruleResult,
  watchRuleOptions,
  type RuleResult,
} from './rule';
import type { RuleInput } from './subject';
import { eventName, missedBy } from './watchExpectations';
import {
  blameWatch,
  describeHistory,
  describeReceipt,
  describeWatch,
  watchName,
} from './watchLines';
import { findingKinds } from '../findingKinds';

const completeRule = defineRule({
  id: 'watch-complete',
  title: 'A watch on all keys delivers each acknowledged change at its revision',
  ...findingKinds.missed,
  ...watchRuleOptions,
});
const causalRule = defineRule({
  id: 'watch-early',
  title: 'No watch delivers a change before a client has requested that change',
  category: 'events',
  failureTitle: 'A watch delivered a change before any client had requested it',
  ...watchRuleOptions,
});
const livenessRule = defineRule({
  id: 'watch-live',
  title: 'A watch that stays open eventually delivers every event',
  ...findingKinds.stalled,
  ...watchRuleOptions,
  needsLuck: true,
});
const compactRule = defineRule({
  id: 'watch-refused',
  title: 'A watch from a compacted revision is canceled, and reports the compaction revision',
  category: 'events',
  failureTitle: 'A watch from a compacted revision was not canceled as compacted',
  ...watchRuleOptions,
  evidence: { watches: 1 },
  needsLuck: true,
});

const NO_HISTORY_REASON = 'no watch saw the full history';

export function checkWatchComplete(
  operations: readonly Operation[],
  replay: Replay | undefined,
): RuleResult {
  if (replay === undefined) return ruleResult(completeRule, 0, undefined, NO_HISTORY_REASON);
  const keys = [...new Set(replay.events.map(({ key }) => key))];
  let checked = 0;
  for (const operation of operations) {
    const { outcome, rev = 0 } = operation;
    // Skip changes made after the watch ended. Also skip range deletes, whose keys are unknown.
    if (outcome !== 'ok' || rev <= 1 || rev > replay.revision) continue;
    const deletesRange = attemptsOf(operation).some(({ end }) => end !== undefined);
    for (const { key, value } of acknowledgedChangesOf(operation, keys)) {
      if (deletesRange && value === null) continue;
      checked++;
      const why = mismatchOf(replay.change(key, rev), value);
      if (why === undefined) continue;
      const change = `changed ${key} at revision ${rev}, which the watch ${why}`;
      const message = `${opName(operation)} ${change}`;
      const lines = [describeHistory(replay.near(rev))];
      const violation = { message, operations: [operation], lines, culprit: undefined };
      return ruleResult(completeRule, checked, violation, '');
    }
  }
  return ruleResult(completeRule, checked, undefined, 'no acknowledged change has a revision');
}

/** Describes how an event differs from a write's `value` (null: deletion, undefined: unknown). */
function mismatchOf(event: ReplayedEvent | undefined, value: unknown): string | undefined {
  if (event === undefined) return 'does not show';
  if (value === undefined) return undefined;
  if ((value === null) !== (event.type === 'delete')) return `shows as a ${event.type}`;
  const text = typeof value === 'string' ? value : jsonOf(value);
  if (value === null || event.value === text) return undefined;
  return `shows with the value ${JSON.stringify(event.value)} instead of ${JSON.stringify(text)}`;
}

/** Checks that no watch event arrives before its write was sent. Needs a single clock. */
export function checkWatchEarly(
  operations: readonly Operation[],
  logs: readonly WatchLog[],
): RuleResult {
  const changes = new Map<number, Operation>();
  let first = Infinity;
  for (const operation of operations) {
    const { rev = 0, outcome, call } = operation;
    first = Math.min(first, call);
    if (outcome === 'ok' && acknowledgedChangesOf(operation, []).length > 0)
      changes.set(rev, operation);
  }
  let checked = 0;
  for (const log of logs) {
    for (const { events, time } of log.responses) {
      // Some recorders write time zero when they do not know the time.
      if (time === undefined || time <= first) continue;
      for (const event of events) {
        const { rev, type, key } = event;
        const change = changes.get(rev);
        if (change === undefined) continue;
        checked++;
        if (change.call <= time) continue;
        const message =
          `watch ${log.name} showed the ${type} of ${key} at revision ${rev} before ` +
          `${opName(change)} was called`;
        const lines = [describeReceipt(log, time, event)];
        const violation = { message, operations: [change], lines, culprit: undefined };
        return ruleResult(causalRule, checked, violation);
      }
    }
  }
  return ruleResult(causalRule, checked, undefined, 'no watch saw an acknowledged write');
}

/** Checks that the watches that were still open delivered everything up to `revision`. */
export function checkWatchLive(
  open: readonly WatchLog[],
  replay: Replay | undefined,
  revision: number,
  { isInUse = false, operations = [] }: Partial<RuleInput> = {},
): RuleResult {
  if (replay === undefined) return ruleResult(livenessRule, 0, undefined, NO_HISTORY_REASON);
  const result = checkEach(livenessRule, open, 'no watch was open at the end', (log) => {
    const [first, ...others] = missedBy(log, replay, revision);
    if (first === undefined) return undefined;
    const more = others.length === 0 ? '' : ` and ${counted(others.length, 'later event')}`;
    const message = `${watchName(log)} was open to the end and never showed ${eventName(first)}`;
    const lines = [...describeWatch(log), describeHistory([first])];
    return { ...blame(message + more, writerOf(first, operations)), culprit: undefined, lines };
  });
  return excusedIfLive(isInUse, result, 'etcd sets no limit for the delay of a watch');
}

export function checkCompactedWatch(
  logs: readonly WatchLog[],
  operations: readonly Operation[],
  faults: readonly FaultRecord[],
  { isInUse = false }: Partial<RuleInput> = {},
): RuleResult {
  const compactions = operations.filter(({ f, outcome }) => f === 'compact' && outcome === 'ok');
  let checked = 0;
  for (const log of logs) {
    const { call, member, request, responses } = log;
    const { revision = 0 } = request;
    const delivered = responses.some(({ events }) => events.length > 0);
    const canceled = responses.some(({ isCanceled }) => isCanceled === true);
    // Skip watches whose stream may have broken before any event or cancellation.
    if (revision === 0 || call === undefined || !(delivered || canceled)) continue;
    if (member === undefined) continue;
    const isCompacted = responses.some(({ compacted = 0 }) => compacted > 0);
    // Skip a watch that the client canceled before the store could reject it.
    if (!delivered && !isCompacted && log.cancelCall !== undefined) continue;
    const before = compactions.find(
      (op) =>
        op.return < call &&
        op.member === member &&
        (op.input as CompactInput).revision > revision &&
        !faults.some(({ time }) => time >= op.return && time <= call),
    );
    if (before === undefined) continue;
    checked++;
    if (!delivered && isCompacted) continue;
    const message =
      `watch ${log.name} at ${member} from revision ${revision} was ` +
      `${delivered ? 'served' : 'canceled without a compact revision'}, although ` +
      `${opName(before)} had compacted revision ${(before.input as CompactInput).revision}`;
    const kind = delivered ? findingKinds.compactionIgnored : undefined;
    const result = ruleResult(compactRule, checked, { ...blameWatch(message, log, before), kind });
    const why = 'a load balancer may have chosen a member that had not compacted yet';
    return excusedIfLive(isInUse, result, why);
  }
  return ruleResult(compactRule, checked, undefined, 'no watch began at a compacted revision');
}
