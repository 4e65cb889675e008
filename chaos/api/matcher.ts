/**
 * `await expect(clients).toHold()` and `await expect(cluster).toHold()`.
 *
 * An inconclusive result fails both the assertion and its negation, since it proves neither.
 */
import { inspect } from 'node:util';

import { defineCheck, findingOf } from '../../models';
import {
  causeLines,
  diagnose,
  failed,
  headline,
  overallVerdict,
  passed,
  type CheckResult,
} from '../../reports';
import type { FaultRecord, Operation } from '../../src/history';
import type { CheckSubject, TestState } from './testState';

/** The history passed to custom rules. Times are nanoseconds since the cluster became ready. */
export interface RuleHistory {
  /** Operations that completed as `ok` or `fail`. */
  readonly operations: readonly Operation[];
  /** Indeterminate operations. They may take effect at any time, so `return` is Infinity. */
  readonly unknown: readonly Operation[];
  readonly faults: readonly FaultRecord[];
}

/**
 * Custom rules by name. A rule passes if it returns `undefined`, `null`, `true` or an empty array.
 * Any other return value or exception is reported as the violation.
 */
export type Rules = Readonly<Record<string, (history: RuleHistory) => unknown>>;

export interface ChaosMatchers {
  /**
   * Runs the built-in checks and the given rules. It must be awaited, and an inconclusive check
   * fails both `toHold` and `not.toHold`.
   *
   * On clients, it stops them, reads the data back from each member and checks their history. Each
   * kind of operation of a custom workload must have succeeded at least once. For each fault,
   * writes that were acknowledged before it must have been read after it.
   *
   * On the cluster, it checks recovery and the memory limit. With etcd's API, it also checks that
   * the members' hashes match and that each bulk write was applied once. Memory growth is checked
   * once 384 MiB have been written; an unclear trend fails unless the test allows it.
   */
  toHold(rules?: Rules): Promise<void>;
}

/* oxlint-disable typescript/no-namespace, typescript/no-empty-object-type */
declare global {
  namespace jest {
    interface Matchers<R, T = {}> extends ChaosMatchers {}
  }
  // Vitest's assertions extend Chai's in every version. Augmenting the module `vitest` instead
  // would not reach ES modules from our CommonJS declarations.
  namespace Chai {
    interface Assertion extends ChaosMatchers {}
  }
}

// Declares `toHold` for the `expect` of `@jest/globals`.
declare module 'expect' {
  interface Matchers<R extends void | Promise<void>, T = unknown> extends ChaosMatchers {}
}
/* oxlint-enable typescript/no-namespace, typescript/no-empty-object-type */

const subjects = new WeakMap<object, readonly [TestState, CheckSubject]>();
const FINDINGS_MAX = 3;

/** Registers a cluster or a group of clients, so that `expect(subject).toHold()` accepts it. */
export function registerSubject<T extends object>(
  subject: T,
  state: TestState,
  source: CheckSubject,
): T {
  subjects.set(subject, [state, source]);
  return subject;
}

/**
 * Adds `toHold(rules?)`, which runs the checks on clients or a cluster. `withCluster` passes it to
 * `expect.extend` whenever it finds a global `expect`.
 */
export const chaosMatchers = {
  async toHold(this: { readonly isNot?: boolean | undefined }, subject: unknown, rules?: Rules) {
    const { verdict, message } = await checkSubject(subject, rules);
    subjects.get(subject as object)![0].vacuity.matcherCalls += 1;
    const pass = verdict === 'unknown' ? this.isNot === true : verdict === 'ok';
    return { pass, message: () => message };
  },
};

/** The same as `expect(subject).toHold(rules)`, for runners without `expect`. */
export async function assertHolds(subject: object, rules?: Rules): Promise<void> {
  const { verdict, message } = await checkSubject(subject, rules);
  if (verdict !== 'ok') throw new Error(message);
}

function checkSubject(subject: unknown, rules: Rules = {}) {
  const entry = subjects.get(subject as object);
  if (entry === undefined) {
    const actualText = inspect(subject, { depth: 0 });
    throw new TypeError(`toHold expects a withCluster cluster or its clients(), got ${actualText}`);
  }
  if (typeof rules !== 'object' || Object.values(rules).some((fn) => typeof fn !== 'function')) {
    throw new TypeError(`toHold takes { name: (history) => violation }, got ${inspect(rules)}`);
  }
  const [state, source] = entry;
  return state.step('toHold()', async () => {
    const properties = [...(await source.properties())];
    const { operations, faults } = source.history();
    const history = {
      operations: operations.filter(({ outcome }) => outcome !== 'info'),
      unknown: operations.filter(({ outcome }) => outcome === 'info'),
      faults,
    };
    for (const [title, rule] of Object.entries(rules))
      properties.push(await runRule(title, rule, history));
    state.checkResults.set(source.name, properties);
    const verdict = overallVerdict(properties);
    // A test that goes on after a check has not passed must have expected that.
    state.vacuity.hasOwnAssertions ||= Object.keys(rules).length > 0 || verdict !== 'ok';
    return { verdict, message: messageOf(properties, state) };
  });
}

async function runRule(
  name: string,
  rule: Rules[string],
  history: RuleHistory,
): Promise<CheckResult> {
  const evidence = { operations: history.operations.length };
  const check = defineCheck({
    id: `rule:${name}`,
    title: `The rule "${name}"`,
    failureTitle: `The rule "${name}" failed`,
    category: 'other',
    // Require no minimum number of operations, since a custom rule may check only the faults.
    evidence: { operations: 0 },
  });
  let ruleOutput: unknown;
  try {
    ruleOutput = (await rule(history)) ?? true;
  } catch (error) {
    return failed(check, evidence, findingOf(check, { observed: `rule threw ${String(error)}` }));
  }
  if (ruleOutput === true || (Array.isArray(ruleOutput) && ruleOutput.length === 0))
    return passed(check, evidence);
  const outputText = inspect(ruleOutput, { maxArrayLength: 3, breakLength: Infinity });
  return failed(check, evidence, findingOf(check, { observed: `rule returned ${outputText}` }));
}

/** Describes the results of one subject's checks, most severe finding first. */
export function messageOf(properties: readonly CheckResult[], { stage }: TestState): string {
  const verdict = overallVerdict(properties);
  if (verdict === 'ok') return `${headline(properties)}, but a failure was expected`;
  if (verdict === 'unknown') {
    const inconclusive = properties.filter((check) => check.verdict === 'unknown');
    // Many checks can be inconclusive for the same reason, so print each reason once.
    const byReason = new Map(inconclusive.toReversed().map(({ reason, title }) => [reason, title]));
    const lines = [...byReason].map(([reason, title]) => `  ${title}: ${reason}`);
    return [`inconclusive: ${headline(properties)}`, ...lines.toReversed()].join('\n');
  }
  const { target } = stage.result(properties);
  const findings = diagnose({ properties, target, histories: stage.histories() });
  const printed = findings
    .slice(0, FINDINGS_MAX)
    .map((check) => causeLines(check, { exampleLines: 8 }).join('\n'));
  const more = findings.length - printed.length;
  return [...printed, ...(more > 0 ? [`More findings in the report: ${more}.`] : [])].join('\n\n');
}
