/**
 * Constructors for check results. These functions are the only way to create a result, so a failure
 * always has a finding, and a pass always states the evidence that it requires.
 */
import type { Check, Finding, RequiredEvidence } from '../../models/check';
import type { Counterexample, CounterexampleStep, Evidence, PropertyResult } from './runReport';

/** A check result with the fields that its verdict requires. Older stored results lack them. */
export type CheckResult = PropertyResult &
  (
    | { readonly verdict: 'ok'; readonly required: RequiredEvidence }
    | { readonly verdict: 'fail'; readonly finding: Finding }
    | { readonly verdict: 'unknown' | 'skipped'; readonly reason: string; readonly summary: string }
  );

type CheckName = Pick<Check, 'id' | 'title'>;

/** Creates a passed result, which `requireEvidence` may later downgrade to inconclusive. */
export function passed(check: CheckName & RequiredEvidence, evidence: Evidence): CheckResult {
  const { id, title, needsResponses } = check;
  const required = { evidence: check.evidence, ...(needsResponses && { needsResponses }) };
  return { id, title, verdict: 'ok', evidence, required };
}

export function failed(
  { id, title }: CheckName,
  evidence: Evidence,
  finding: Finding,
  counterexample?: Counterexample,
): CheckResult {
  const base = { id, title, verdict: 'fail', evidence, reason: finding.observed } as const;
  return {
    ...base,
    finding,
    ...(counterexample && {
      counterexample: { ...withSteps(counterexample.lines), ...counterexample },
    }),
  };
}

export function inconclusive(
  { id, title }: CheckName,
  evidence: Evidence,
  reason: string,
): CheckResult {
  return { id, title, verdict: 'unknown', evidence, reason, summary: reason };
}

/** Creates a skipped result. `summary` is the short form of the reason, for the terminal. */
export function skipped({ id, title }: CheckName, reason: string, summary = reason): CheckResult {
  const text = `skipped, because ${reason}`;
  return { id, title, verdict: 'skipped', evidence: {}, reason: text, summary };
}

/** Downgrades a pass or failure that turned out to prove nothing to an inconclusive result. */
export function asInconclusive(result: PropertyResult, reason: string): CheckResult {
  const { id, title, evidence, counterexample, promise } = result;
  const keptFields = { ...(counterexample && { counterexample }), ...(promise && { promise }) };
  return { ...inconclusive({ id, title }, evidence, reason), ...keptFields };
}

/** Ends the offending line of a trace. Stored runs contain it, so it must not change. */
export const OFFENDING_MARK = '  <-- offending step';

/** A step of a counterexample, or only the text of an ordinary one. */
export type TraceLine = CounterexampleStep | string;

/** Returns the steps of a counterexample, and their printed form. */
export function withSteps(
  trace: readonly TraceLine[],
): Required<Pick<Counterexample, 'lines' | 'steps'>> {
  const steps = trace.map((line) => (typeof line === 'string' ? { text: line } : line));
  const lines = steps.map(({ text, role, operationId }: CounterexampleStep) => {
    // For an operation of a history, the title already says which one is wrong.
    return role === 'offending' && operationId === undefined ? text + OFFENDING_MARK : text;
  });
  return { lines, steps };
}

/** Marks one of these lines as the offending step. */
export function offendingAt(lines: readonly string[], index: number): readonly TraceLine[] {
  return lines.map((text, i) => (i === index ? { text, role: 'offending' } : text));
}

/** The last steps of a counterexample that compares two values. */
export function comparisonLines(actual: string, expected: string): readonly TraceLine[] {
  const texts = [`actual:   ${actual}`, `expected: ${expected}`];
  return texts.map((text) => ({ text, role: 'comparison' }));
}
