/**
 * What every rule about an etcd store says: how much it looked at, and the first thing wrong.
 *
 * A rule that found nothing to look at is `unknown`, never `ok`: silence is no evidence.
 */

import type { Operation } from '../../src/history';

export interface Violation {
  /** One sentence with the values that contradict each other. */
  readonly message: string;
  /** The operations that show it, by time; empty when no operation does. */
  readonly operations: readonly Operation[];
  /** What else shows it, line by line: of a watch its request and its last responses. */
  readonly lines?: readonly string[];
}

/** A rule, and how reports and the search for causes treat it. */
export interface Rule {
  /** `watch-ordered`, `lease-alive`, ... */
  readonly rule: string;
  /** What the rule promises, for a report. */
  readonly promise: string;
  /** `watches`, or the operation it looks at: a run skips it on a store that refuses these. */
  readonly needs?: string;
  /** A sound run may give it nothing to look at: then it is skipped, not undecided. */
  readonly needsLuck?: true;
  /** Its evidence is the number of watches and of their events. */
  readonly isAboutWatches?: true;
  /** It does not depend on the workload, so a report of several runs has one line for it. */
  readonly isSameInAllRuns?: true;
  /**
   * Its part when the store loses acknowledged data: it `counts` what is gone, `shows` that the
   * revision fell, or breaks as a `consequence`. Default: it is judged between the losses.
   */
  readonly onLoss?: 'counts' | 'shows' | 'shows at a member' | 'consequence';
  /** It looks at the final state alone, so a loss is shown by a lost change, not its violation. */
  readonly seesOnlyTheEnd?: true;
}

/** The fields that all rules about watches share. */
export const aboutWatches = {
  needs: 'watches',
  isAboutWatches: true,
  isSameInAllRuns: true,
} as const;

export interface RuleResult extends Rule {
  readonly verdict: 'ok' | 'fail' | 'unknown';
  /** How many answers, events or changes were looked at. */
  readonly looked: number;
  /** What else says how much was looked at, by name, for a report. */
  readonly counts?: Readonly<Record<string, number>>;
  /** Of a `fail`: the first violation. */
  readonly violation?: Violation;
  /** Of an `unknown`. */
  readonly reason?: string;
  /** Of a `fail`: the broken rule that explains it, so that it says nothing new. */
  readonly follows?: string;
}

/** The result of a rule that looked at so much and found this, if anything. */
export function ruleResult(
  rule: Rule,
  looked: number,
  violation: Violation | undefined,
  nothing: string,
): RuleResult {
  const base = { ...rule, looked };
  if (violation !== undefined) return { ...base, verdict: 'fail', violation };
  return looked === 0
    ? { ...base, verdict: 'unknown', reason: nothing }
    : { ...base, verdict: 'ok' };
}

/** Whether one operation had certainly ended before the other one began. */
export function precedes(a: Operation, b: Operation): boolean {
  if (a.outcome === 'info') return false;
  if (a.return !== b.call) return a.return < b.call;
  // Of equal times positions decide; without them the two count as overlapping.
  return (a.returnIndex ?? Infinity) < (b.callIndex ?? -Infinity);
}

/** How an operation is named in a sentence. */
export function nameOf({ f, key, process, member }: Operation): string {
  const target = key === undefined ? '' : ` of ${key}`;
  return `the ${f}${target} by process ${process}${member === undefined ? '' : ` at ${member}`}`;
}

export function firstViolation<Item>(
  items: Iterable<Item>,
  check: (item: Item) => Violation | undefined,
): Violation | undefined {
  for (const item of items) {
    const violation = check(item);
    if (violation !== undefined) return violation;
  }
  return undefined;
}
