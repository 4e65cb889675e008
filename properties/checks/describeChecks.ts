/** Runs component checks on unmodified code, where a failure is a real bug or a false positive. */
import fc from 'fast-check';
import {
  ASYNC_LIMIT_MS,
  type AsyncComponentCheck,
  type ComponentCheck,
  type CheckProperty,
} from './check';
import { inOwnTurn } from './settle';

/** After this time, shrinking stops and the smallest failing input so far is reported. */
const SHRINK_LIMIT_MS = 30_000;

/** Declares one test per check. Each tries `seedCounts[name]` times the check's inputs per seed. */
export function describeChecks<Name extends string>(
  component: string,
  checks: Readonly<Record<Name, ComponentCheck | AsyncComponentCheck>>,
  seedCounts: Readonly<Record<Name, number>>,
): void {
  describe(component, () => {
    it.each(Object.keys(checks) as Name[])('the check %s passes on random inputs', (name) =>
      assertCheck(checks[name], seedCounts[name]),
    );
  });
}

/** Rejects with the shrunk counterexample, its seed and its path if the check fails. */
export async function assertCheck(
  check: ComponentCheck | AsyncComponentCheck,
  seedCount: number,
): Promise<void> {
  const { property, numRuns } = 'asProperty' in check ? check.asProperty() : seedProperty(check);
  const run = (parameters: fc.Parameters<unknown>) =>
    inOwnTurn(() => fc.check(property, { timeout: ASYNC_LIMIT_MS, ...parameters }));
  const firstRun = await run({ numRuns: seedCount * numRuns, endOnFailure: true });
  if (!firstRun.failed) return;
  // Shrink in a second run, so that the time limit applies only to shrinking.
  const replay = { seed: firstRun.seed, path: firstRun.counterexamplePath ?? '', numRuns: 1 };
  const shrinkRun = await run({ ...replay, interruptAfterTimeLimit: SHRINK_LIMIT_MS });
  // Fall back to the first run: a failure on real sockets may not reproduce during shrinking.
  const result = shrinkRun.counterexample === null ? firstRun : shrinkRun;
  throw new Error(fc.defaultReportMessage(result), { cause: result.errorInstance });
}

/** Turns a check without an arbitrary into a property over seeds, which are not worth shrinking. */
function seedProperty(check: ComponentCheck): CheckProperty {
  const run = (seed: number): void => expect(check(seed)).toBeUndefined();
  return { property: fc.property(fc.noShrink(fc.nat()), run), numRuns: 1 };
}
