/**
 * A check of one part of a member: a seed in, what is false out. Tests run it on sound code, and
 * the hunt of mutants on code with a known bug.
 */
import fc from 'fast-check';

export interface Finding {
  /** Name of the check or invariant, as `expectedKillers` names it. */
  readonly check: string;
  /** What a sound program would keep. */
  readonly sentence: string;
  readonly details: string;
}

export type Check = (seed: number) => Finding | undefined;
/** Of what dials, listens or has the engine of the state on disk: it takes as long as they do. */
export type AsyncCheck = (seed: number) => Promise<Finding | undefined>;

export function describeError(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

/** A run that throws when something is false, as a check. */
export function checkRun(
  claim: Pick<Finding, 'check' | 'sentence'>,
  run: () => void,
): Finding | undefined {
  try {
    run();
    return undefined;
  } catch (error) {
    return { ...claim, details: describeError(error) };
  }
}

/** A property of fast-check as a check: so many random inputs a seed, and the first that fails. */
export function propertyCheck<Input>(
  claim: Pick<Finding, 'check' | 'sentence'>,
  inputs: fc.Arbitrary<Input>,
  holds: (input: Input) => void,
  numRuns: number,
): Check {
  const property = fc.property(inputs, holds);
  return (seed) => findingOf(claim, fc.check(property, { seed, numRuns, endOnFailure: true }));
}

/** Some hundred times what an input takes. */
const ASYNC_LIMIT_MS = 20_000;

export function asyncPropertyCheck<Input>(
  claim: Pick<Finding, 'check' | 'sentence'>,
  inputs: fc.Arbitrary<Input>,
  holds: (input: Input) => Promise<void>,
  numRuns: number,
): AsyncCheck {
  const property = fc.asyncProperty(inputs, holds);
  const limits = { numRuns, endOnFailure: true, timeout: ASYNC_LIMIT_MS };
  return async (seed) => findingOf(claim, await fc.check(property, { ...limits, seed }));
}

function findingOf(
  claim: Pick<Finding, 'check' | 'sentence'>,
  { failed, errorInstance }: { readonly failed: boolean; readonly errorInstance: unknown },
): Finding | undefined {
  return failed ? { ...claim, details: describeError(errorInstance) } : undefined;
}
