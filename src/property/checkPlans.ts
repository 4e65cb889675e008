/**
 * Runs test plans until one fails, shrinks that plan and reports the failure.
 *
 * Invariant: a property passes only with evidence. An inconclusive history, an operation that never
 * succeeded or a state that was never reached each fail it with an explanation.
 *
 * Invariant: the time limit acts only between plans. A plan that has begun runs to its end, so its
 * faults are healed and its failure counts.
 */

import fc from 'fast-check';

import { counted } from '../base/helpers/words';
import { CaseRunner, type PropertyUnderTest, type Sweep, type SweptRun } from './cases';
import { formatCoverage } from './evidence';
import { TestMistake } from './testMistake';
import type { PropertyRunOptions } from './options';
import { calmPlan, type Plan } from './plan';
import { firstRandomNumber } from './randomNumbers';
import { turnOfEventLoop } from './settled';
import { withUnhandledRejections } from './strayErrors';
import { completePlan, type WrittenPlan } from './writtenPlan';

/** Number of plans that run twice, to detect a store that uses the real clock or randomness. */
const REPLAYS_MAX = 3;
/** A short property goes on for up to this many runs, so that it lacks no evidence by chance. */
const runsForEvidence = { virtual: 300, real: 30 };

export async function checkPlans<State>(property: PropertyUnderTest<State>): Promise<void> {
  const { run, evidence } = property;
  const cases = new CaseRunner(property);
  // Let work that was scheduled before the test finish, so that it cannot spill into a run.
  await turnOfEventLoop();
  try {
    await withUnhandledRejections(() => search(cases));
  } finally {
    if (run.report === true) console.log(formatCoverage(evidence.reached));
    else if (typeof run.report === 'function') run.report(evidence.reached);
  }
}

/**
 * Runs the examples separately from generated plans. Otherwise adding an example would shift the
 * generated plans, and a failure's path would lead to a different plan.
 */
async function search<State>(cases: CaseRunner<State>): Promise<void> {
  const { run, evidence, operationNames, faultNames, isDeterministic, sweep } = cases.property;
  const complete = (plan: WrittenPlan): Plan =>
    cases.property.plans.withCluster(completePlan(plan, operationNames, faultNames));
  if (run.path?.startsWith('{') === true)
    return void (await tryExamples(cases, [complete(parsePlan(run.path))]));
  const examples = run.path === undefined ? (run.examples ?? []).map(complete) : [];
  const examplesRun = examples.length > 0 ? await tryExamples(cases, examples) : 0;
  let plansRun = 0;
  const numRuns = run.numRuns - examples.length;
  if (run.path !== undefined) {
    if (numRuns > 0) plansRun = await tryPlans(cases, { numRuns, path: run.path });
    warnIfCutShort(run, plansRun, numRuns, 'plan');
    return;
  }
  if (numRuns > 0) {
    const replays = isDeterministic && !sweep ? Math.min(REPLAYS_MAX, numRuns >> 2) : 0;
    cases.replaysLeft = replays;
    const endMs = performance.now() + (run.timeLimitMs ?? Infinity);
    if (sweep) await trySweep(cases, sweep);
    else plansRun = await tryPlans(cases, { numRuns: numRuns - replays });
    // A plan that ran twice counts twice, as it does in `numRuns`.
    plansRun += replays - cases.replaysLeft;
    const runsMax = runsForEvidence[isDeterministic ? 'virtual' : 'real'];
    for (let runs = numRuns; runs < runsMax && performance.now() < endMs; runs++) {
      const gap = evidence.shortfall ?? evidence.untestedFault;
      if (gap === undefined || evidence.neverSucceeded.length > 0) break;
      await tryPlans(cases, { numRuns: 1, path: String(runs - replays) });
    }
    if (isDeterministic && evidence.needsCalmRuns)
      await tryExamples(cases, cases.firstPlans.map(calmPlan));
  }
  try {
    cases.requireEvidence(numRuns > 0);
  } catch (error) {
    // A store that waits for a real timer never responds, and that cause is the better message.
    for (const plan of cases.firstPlans.slice(0, 1)) await cases.requireVirtualTimers(plan);
    throw error;
  }
  warnIfCutShort(run, examplesRun, examples.length, 'example');
  if (!sweep) warnIfCutShort(run, plansRun, numRuns, 'plan');
}

function warnIfCutShort(run: PropertyRunOptions, done: number, wanted: number, noun: string): void {
  if (run.timeLimitMs === undefined || done >= wanted) return;
  const share = wanted === Infinity ? counted(done, noun) : `${done} of ${counted(wanted, noun)}`;
  console.warn(`linearizable(): only ${share} ran within timeLimitMs (${run.timeLimitMs} ms)`);
}

function parsePlan(path: string): WrittenPlan {
  try {
    return JSON.parse(path) as WrittenPlan;
  } catch (error) {
    throw new TestMistake(`"path" is not a valid plan: ${(error as Error).message}`);
  }
}

/** Each plan has a seed of its own, so it is the same on any number of threads and shards. */
async function trySweep<State>(cases: CaseRunner<State>, sweep: Sweep): Promise<void> {
  const { plans, run } = cases.property;
  const { seed = 0 } = run;
  const firstSeed = Math.floor(firstRandomNumber(seed) * 2 ** 31);
  const drawOf = (index: number) => {
    const planSeed = Math.floor(firstRandomNumber(firstSeed + index) * 2 ** 31);
    return { seed: planSeed, numRuns: 1, unbiased: true };
  };
  const planAt = (index: number): Plan => fc.sample(plans, drawOf(index))[0]!;
  let failed: SweptRun | undefined;
  for await (const swept of sweep(planAt)) {
    if (await cases.passes(swept.result.plan, swept)) continue;
    failed = swept;
    break;
  }
  if (cases.usageError !== undefined) throw cases.usageError.error;
  if (failed === undefined) return;
  // fast-check draws the same plan again, now with what it needs to shrink the arguments.
  let isKnown = true;
  const property = fc.asyncProperty(plans, async (plan) => {
    if (!isKnown) return cases.passes(plan);
    return (isKnown = false);
  });
  const details = await fc.check(property, {
    ...drawOf(failed.index),
    endOnFailure: run.shrinks === false,
  });
  const { usageError } = cases as CaseRunner<unknown>;
  if (usageError !== undefined) throw usageError.error;
  const search = { seed, path: undefined, cases: failed.index + 1, shrinks: details.numShrinks };
  throw await cases.failure(details.counterexample![0], search);
}

function tryExamples<State>(cases: CaseRunner<State>, plans: readonly Plan[]): Promise<number> {
  const examples = plans.map((plan): [Plan] => [plan]);
  return tryPlans(cases, { numRuns: plans.length, examples });
}

/** Returns the number of plans that ran and passed, and throws if one failed. */
async function tryPlans<State>(
  cases: CaseRunner<State>,
  parameters: Pick<fc.Parameters<[Plan]>, 'numRuns' | 'path' | 'examples'>,
): Promise<number> {
  const { plans, run } = cases.property;
  const endMs = performance.now() + (run.timeLimitMs ?? Infinity);
  // fast-check's own time limit would abandon the running plan, and with it any failure.
  const property = fc.asyncProperty(plans, (plan) => {
    if (performance.now() < endMs) return cases.passes(plan);
    if (cases.hasFailed) cases.shrinkingEnd ??= `timeLimitMs (${run.timeLimitMs} ms) had passed`;
    const endsSearch = true;
    throw new fc.PreconditionFailure(endsSearch);
  });
  const details = await fc.check(property, {
    ...parameters,
    endOnFailure: run.shrinks === false,
    ...(run.seed === undefined ? {} : { seed: run.seed }),
  });
  if (cases.usageError !== undefined) throw cases.usageError.error;
  if (details.counterexample === null) return details.numRuns;
  const { counterexamplePath, seed, numRuns, numShrinks } = details;
  const [plan] = details.counterexample;
  // A replay path into `examples` breaks when that list changes, so do not report one.
  const path = parameters.examples === undefined ? (counterexamplePath ?? '') : undefined;
  throw await cases.failure(plan, { seed, path, cases: numRuns, shrinks: numShrinks });
}
