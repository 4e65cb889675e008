/**
 * Checks a property of simulator plans with fast-check. A failing plan is shrunk, saved and
 * reported as by `crucible simulate`, whose shrinker needs seconds where that of fast-check would
 * need minutes.
 */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import fc from 'fast-check';
import { shellWord } from '../../src/base/helpers/shell';
import {
  addMarks,
  noMarks,
  simulate,
  type CoverageMark,
  type SimOutcome,
  type SimPlan,
} from '../../src/simulator';
import { describeFailure, minimize, saveFailure } from '../../src/simulator/sweep/failure';
import { judgeHistory } from '../../src/simulator/sweep/judge';
import { propertyCase, propertyRuns } from '../setup/propertyRuns';

export interface PlanProperty {
  /** The name that selects the test file in `npm test -- NAME`. */
  readonly file: string;
  readonly plans: fc.Arbitrary<SimPlan>;
  /** The number of cases, unless PROPERTY_RUNS sets it. */
  readonly runs: number;
  /** The states that so many cases must reach for their pass to mean something. */
  readonly reaches: readonly CoverageMark[];
}

/** Enough simulations for nearly every failure to become minimal. */
const SHRINK_RUNS_MAX = 10_000;

/** Throws unless `check` accepts the outcome of every plan. */
export function forAllPlans(
  { file, plans, runs, reaches }: PlanProperty,
  check: (outcome: SimOutcome) => void,
): void {
  let reached = noMarks();
  const property = fc.property(fc.noBias(plans), (plan) => {
    const outcome = simulate(plan);
    check(outcome);
    reached = addMarks(reached, outcome.marks);
  });
  const onlyCase = propertyCase();
  const cases = onlyCase === undefined ? { numRuns: propertyRuns(runs) } : onlyOne(onlyCase);
  const run = fc.check(property, { ...cases, endOnFailure: true });
  if (run.failed) {
    const failedCase = Number(run.counterexamplePath) + 1;
    const command = `PROPERTY_SEED=${run.seed} PROPERTY_CASE=${failedCase} npm test -- ${file}`;
    const report = reportOf(run.counterexample![0], run.errorInstance);
    throw new Error(`${report}\n\nTo reproduce: ${command}`);
  }
  const missed = reaches.filter((mark) => reached[mark] === 0);
  if (cases.numRuns >= runs && missed.length > 0) {
    throw new Error(`none of ${run.numRuns} cases reached these states: ${missed.join(', ')}`);
  }
}

/** fast-check skips to a case without generating those before it. */
function onlyOne(caseNumber: number): { readonly numRuns: number; readonly path: string } {
  return { numRuns: 1, path: String(caseNumber - 1) };
}

function reportOf(plan: SimPlan, error: unknown): string {
  const violation = violationOf(plan);
  if (violation === undefined) return error instanceof Error ? error.stack! : String(error);
  const failure = minimize(plan, violation, { runsMax: SHRINK_RUNS_MAX });
  const parent = process.env['CRUCIBLE_OUT'] || tmpdir();
  const path = saveFailure(failure, mkdtempSync(join(parent, 'crucible-simulation-')));
  return `${describeFailure(failure)}\nsaved: ${shellWord(dirname(path))}`;
}

/** Returns undefined if the simulator cannot name the failure, for example because it throws. */
function violationOf(plan: SimPlan): SimOutcome['violation'] {
  try {
    return simulate(plan, { judge: judgeHistory }).violation;
  } catch {
    return undefined;
  }
}
