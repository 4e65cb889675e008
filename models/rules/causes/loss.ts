/**
 * What was lost when the revision of a store fell: acknowledged changes whose revisions it gives a
 * second time. The final reads alone may miss that: by then newer changes lie over it.
 */

import type { Operation } from '../../../src/history';
import type { Subject } from '../subject';
import { changesOf, finalStates } from '../durability';
import type { Change } from '../durability';
import { textOf } from '../replay';
import { faultBetween, isLinearizable } from '../revisions';
import { nameOf } from '../rule';
import type { RuleResult, Violation } from '../rule';
import { describeReceipt } from '../watchLines';
import type { Fall } from './falls';

interface Loss {
  readonly fall: Fall;
  readonly changes: readonly Change[];
}

/** A rule about what is durable, for a store that fell; `whole` is what it says by itself. */
export function withLoss(subject: Subject, falls: readonly Fall[], whole: RuleResult): RuleResult {
  const changes = subject.operations.flatMap((one) =>
    one.outcome === 'ok' && isLinearizable(one) ? changesOf(one, subject.facts.keys ?? []) : [],
  );
  const losses = falls.flatMap((fall, i): readonly Loss[] => {
    const since = falls[i - 1]?.after.return ?? -Infinity;
    const lost = changes.filter(({ operation, rev }) => {
      const isOfThisTime = operation.return <= fall.from && operation.return >= since;
      return isOfThisTime && rev > fall.to;
    });
    const gone = lost.filter((change) => !isKept(change, subject));
    return gone.length === 0 ? [] : [{ fall, changes: gone }];
  });
  if (losses.length === 0) return whole;
  return { ...whole, verdict: 'fail', violation: violationOf(losses, subject, whole) };
}

/** Where the store showed its past in the end, that decides: then only a header was wrong. */
function isKept({ key, rev, value }: Change, { facts, replay }: Subject): boolean {
  if (facts.hasWholePast !== true || replay === undefined) return false;
  const there = replay.change(key, rev);
  if (there === undefined || value === undefined) return there !== undefined;
  return there.value === (value === null ? undefined : textOf(value));
}

function violationOf(losses: readonly Loss[], subject: Subject, whole: RuleResult): Violation {
  const [{ fall, changes }, ...others] = losses as [Loss, ...Loss[]];
  const were = changes.length === 1 ? 'change was' : 'changes were';
  const later = others.reduce((sum, loss) => sum + loss.changes.length, 0);
  const more = later === 0 ? '' : `, and ${later} more later`;
  const what = `${whenOf(fall, subject)}, ${changes.length} acknowledged ${were} gone${more}`;
  // Lists of objects show what they lack.
  if (whole.violation !== undefined && !whole.seesOnlyTheEnd) {
    return { ...whole.violation, message: `${what}: ${whole.violation.message}` };
  }
  const [change, answer] = witnessOf(losses[0]!, subject);
  const message =
    `${what}: ${nameOf(change)} was acknowledged at revision ${change.rev}, and ` +
    `${nameOf(answer)} is of revision ${answer.rev}`;
  return { message, operations: [change, answer] };
}

function whenOf({ before, after, to }: Fall, { faults }: Subject): string {
  const fault = faultBetween(faults, before, after);
  if (fault === undefined) return `when the revision fell from ${before.rev} to ${to}`;
  return `after ${fault.fault} at ${(fault.time / 1e9).toFixed(1)} s`;
}

/** A fall that no two answers show: a watch had received what was gone then. */
export function violationOfFall(fall: Fall, subject: Subject): Violation {
  const { before, after } = fall;
  const { operation, received } = before;
  const message =
    `${whenOf(fall, subject)}, ${nameOf(after)} is of revision ${after.rev}, and revision ` +
    `${before.rev} had been seen`;
  const operations = operation === undefined ? [after] : [operation, after];
  if (received === undefined) return { message, operations };
  return {
    message,
    operations,
    lines: [describeReceipt(received.log, before.return, received.event)],
  };
}

/** A lost change with the first read that lacks it, else with the answer that shows the fall. */
function witnessOf(
  { fall, changes }: Loss,
  { operations, facts }: Subject,
): readonly [Operation, Operation] {
  const lost = new Map<string, Change>();
  for (const change of changes) lost.set(change.key, change);
  const keys = facts.keys ?? [];
  for (const operation of operations) {
    if (operation.call <= fall.from || operation.outcome !== 'ok') continue;
    // What is written anew says nothing of what was there.
    for (const { key } of changesOf(operation, keys)) lost.delete(key);
    if (!/^(?:read|get|range)$/.test(operation.f) || !isNewest(operation)) continue;
    for (const [key, states] of finalStates([operation], keys)) {
      const change = lost.get(key);
      const isGone = change?.value !== null && states.some(({ value }) => value === null);
      if (change !== undefined && isGone) return [change.operation, operation];
    }
  }
  return [changes.at(-1)!.operation, fall.after];
}

function isNewest(operation: Operation): boolean {
  const { revision = 0, countOnly = false } = (operation.input ?? {}) as Record<string, never>;
  return isLinearizable(operation) && !(revision > 0) && !countOnly;
}
