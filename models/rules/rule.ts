/** Types and helpers for rules about etcd histories. A rule with nothing to check is `unknown`. */

import type { Operation } from '../../src/history';
import {
  rankOf,
  type RequiredEvidence,
  type Check,
  type CheckDefinition,
  type FindingDetails,
  type FindingKind,
} from '../check';

/** A response of a watch, as the offending step of a violation. */
export interface WatchStep {
  readonly watch: string;
  readonly member: string | undefined;
  /** Nanoseconds on the clock of the history, if the recorder noted the time. */
  readonly time: number | undefined;
  readonly text: string;
  /** The one of the violation's `lines` that shows this response. */
  readonly line?: string;
}

export interface Violation extends Pick<
  FindingDetails,
  'counts' | 'expected' | 'actual' | 'traits'
> {
  /** One sentence with the values that contradict each other. */
  readonly message: string;
  /** The operations that prove the violation, in time order; may be empty. */
  readonly operations: readonly Operation[];
  /** The operation or watch response that is wrong; undefined where no single one is. */
  readonly culprit: Operation | WatchStep | undefined;
  /** Further evidence as lines of text, such as a watch's request and last responses. */
  readonly lines?: readonly string[];
  /** The kind of defect that the violation proves. Default: that of the rule. */
  readonly kind?: FindingKind | undefined;
  /** The wrong operations of the later violations with the same cause. Default: not known. */
  readonly alike?: readonly Operation[];
}

/** What a rule has found: nothing, one violation, or any number of them in their order. */
export type Violations = Violation | undefined | readonly (Violation | undefined)[];

/** A rule's check, with hints for reports and root cause analysis. */
export interface Rule {
  readonly check: Check;
  /** The id of the check: `watch-ordered`, `lease-alive`, ... */
  readonly rule: string;
  /** The title of the check. */
  readonly promise: string;
  /** The feature (`watches` or an operation) without which the rule is skipped. */
  readonly needs?: string;
  /** Whether to skip the rule if it has nothing to check, which can happen in a correct run. */
  readonly needsLuck?: true;
  /** Whether the rule's evidence is the number of watches and of their events. */
  readonly isAboutWatches?: true;
  /** Whether the rule is independent of the workload, so several runs share one result. */
  readonly isSameInAllRuns?: true;
  /**
   * How lost writes affect the rule: it `counts` them, `shows` them as a decreasing revision, or
   * fails as a `consequence`. By default, the parts before and after a loss are checked separately.
   */
  readonly onLoss?: 'counts' | 'shows' | 'shows at a member' | 'consequence';
  /** Whether the rule examines only the final state, so later writes can hide a loss. */
  readonly seesOnlyTheEnd?: true;
}

type RuleOptions = Omit<Rule, 'check' | 'rule' | 'promise'>;

type RuleDefinition = Omit<CheckDefinition, 'evidence'> & Partial<RequiredEvidence> & RuleOptions;

/** Defines a rule. Without `evidence`, it needs `responseEvidence` in order to pass. */
export function defineRule(definition: RuleDefinition): Rule {
  const { id, title, kind = id, category, failureTitle, effect, ...rest } = definition;
  const { evidence, needsResponses, ...options } = rest;
  const needed = evidence
    ? { evidence, ...(needsResponses && { needsResponses }) }
    : responseEvidence;
  const check = { kind, id, title, category, failureTitle, ...(effect && { effect }), ...needed };
  return { check, rule: id, promise: title, ...options };
}

/** Minimum evidence for a pass: one checked response. */
export const responseEvidence = { evidence: { operations: 1 }, needsResponses: true } as const;

/** The options that all rules about watches share. */
export const watchRuleOptions = {
  evidence: { watches: 1, 'watched events': 1 },
  needsResponses: true,
  needs: 'watches',
  isAboutWatches: true,
  isSameInAllRuns: true,
} as const;

export interface RuleResult extends Rule {
  readonly verdict: 'ok' | 'fail' | 'unknown';
  /** Number of responses, events or changes that were checked. */
  readonly looked: number;
  /** Further named counts of what was checked, for reports. */
  readonly counts?: Readonly<Record<string, number>>;
  /** For `fail`: the first violation of the most severe cause. */
  readonly violation?: Violation;
  /** The first violation of each other cause. `judge` gives each a result of its own. */
  readonly others?: readonly Violation[];
  /** For `unknown`: why the rule was inconclusive. */
  readonly reason?: string;
  /** For the result of a further cause: the id of the rule that has found it. */
  readonly partOf?: string;
  /** For a `fail` that is a symptom: the id of the failed check that explains it. */
  readonly follows?: string;
}

/** Builds a result: `fail` with a violation, `unknown` if nothing was checked, else `ok`. */
export function ruleResult(
  rule: Rule,
  looked: number,
  found: Violations,
  emptyReason = '',
): RuleResult {
  const base = { ...rule, looked };
  const [violation, ...others] = oneOfEachCause(rule, found);
  if (violation !== undefined)
    return { ...base, verdict: 'fail', violation, ...(others.length > 0 && { others }) };
  return looked === 0
    ? { ...base, verdict: 'unknown', reason: emptyReason }
    : { ...base, verdict: 'ok' };
}

/** Returns what is the same in two violations of a rule if one finding can stand for both. */
export function causeKeyOf(
  { check }: Pick<Rule, 'check'>,
  { kind = check, traits = [] }: Pick<Violation, 'kind' | 'traits'>,
): string {
  return [kind.kind, kind.cause, ...traits].join();
}

function oneOfEachCause(rule: Rule, found: Violations): readonly Violation[] {
  const all = [found].flat().filter((violation) => violation !== undefined);
  const firsts = [...Map.groupBy(all, (one) => causeKeyOf(rule, one)).values()].map((same) => {
    const alike = same
      .slice(1)
      .flatMap(({ culprit }) => (culprit && 'id' in culprit ? culprit : []));
    return alike.length > 0 ? { ...same[0]!, alike } : same[0]!;
  });
  // Traits name a known defect, so a violation without any comes before its like.
  const orderOf = ({ kind = rule.check, traits = [] }: Violation): number =>
    2 * rankOf(kind.category) + Math.sign(traits.length);
  return firsts.sort((a, b) => orderOf(a) - orderOf(b));
}

export function violationsOf({ violation, others = [] }: RuleResult): readonly Violation[] {
  return violation === undefined ? [] : [violation, ...others];
}

/** Checks all items, so that a mild violation cannot hide a later and worse one. */
export function checkEach<Item>(
  rule: Rule,
  items: readonly Item[],
  emptyReason: string,
  find: (item: Item) => Violations,
): RuleResult {
  return ruleResult(
    rule,
    items.length,
    items.flatMap((item) => find(item) ?? []),
    emptyReason,
  );
}

/** Builds a violation from the operations that prove it. The last one is the wrong one. */
export function blame(message: string, ...proof: readonly (Operation | undefined)[]): Violation {
  const operations = proof.filter((operation) => operation !== undefined);
  return { message, operations, culprit: operations.at(-1) };
}

export function withCause(
  kind: FindingKind,
  violation: Violation | undefined,
): Violation | undefined {
  return violation && { ...violation, kind };
}

/** Whether one operation had certainly ended before the other one began. */
export function precedes(a: Operation, b: Operation): boolean {
  if (a.outcome === 'info') return false;
  if (a.return !== b.call) return a.return < b.call;
  // On equal times, event positions decide; without them the two count as overlapping.
  return (a.returnIndex ?? Infinity) < (b.callIndex ?? -Infinity);
}

/** Describes an operation for use in a sentence. */
export function opName({ f, key, process, member }: Operation): string {
  const target = key === undefined ? '' : ` of ${key}`;
  return `the ${f}${target} by process ${process}${member === undefined ? '' : ` at ${member}`}`;
}

/** Returns the operation without its response: it may take effect any time after its call. */
export function indeterminate(operation: Operation): Operation {
  const response = { output: undefined, rev: undefined, mod: undefined, return: Infinity };
  return { ...operation, ...response, outcome: 'info' };
}

/**
 * A live cluster has other writers and compactions, and may be behind a proxy. A violation is
 * inconclusive there if etcd sets no limit for it or a proxy can explain it, as `why` says.
 */
export function excusedIfLive(isInUse: boolean, result: RuleResult, why: string): RuleResult {
  const { violation, others = [], ...rest } = result;
  if (!isInUse || violation === undefined) return result;
  const messages = [violation, ...others].map(({ message }) => message);
  return { ...rest, verdict: 'unknown', reason: [...messages, why].join('; ') };
}

/** Returns the result for a further cause of a rule. Its id is numbered from 2. */
export function furtherResult(check: Check, number: number, violation: Violation): RuleResult {
  const names = { rule: `${check.id}-${number}`, promise: `${check.title} (${number})` };
  return { check, ...names, verdict: 'fail', looked: 1, violation };
}

/** Gives each cause of a failed rule a result of its own. */
export function byCause({ others = [], ...first }: RuleResult): readonly RuleResult[] {
  const further = others.map((violation, i) => furtherResult(first.check, i + 2, violation));
  return [first, ...further.map((one) => ({ ...first, ...one, partOf: first.rule }))];
}
