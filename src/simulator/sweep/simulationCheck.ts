/** The simulator part of `verify`: runs seeds of the reference store and gives one verdict. */
import { join, relative } from 'node:path';
import { defineCheck, findingOf, type Check } from '../../../models';
import {
  failed,
  inconclusive,
  needing,
  passed,
  type CheckResult,
  type Counterexample,
  type Evidence,
} from '../../../reports';
import { counted } from '../../base/helpers/words';
import { simulate, type SimPlan } from '..';
import { renderRunLog, describeFailure, minimize, saveFailure } from './failure';
import { judgeHistory } from './judge';
import { runSeeds, type SeedRecord, type SweepSummary } from './runSeeds';

export interface SimulationRequest {
  /** The number of seeds, or the time for as many as fit. */
  readonly amount: { readonly count: number } | { readonly seconds: number };
  readonly seed: string;
  /** Where a failure's replay file goes. */
  readonly directory: string;
  readonly progress: { update(text: string): void; line(text: string): void };
  readonly signal: AbortSignal;
}

const check = defineCheck({
  id: 'simulation',
  title: 'In simulation, the reference store keeps every invariant and recovers from all faults',
  failureTitle: 'In simulation, the reference store violated an invariant',
  category: 'data',
  evidence: { operations: 1, seeds: 1 },
});
/** The number of seed names to generate when the simulation is limited by time. */
const SEEDS_MAX = 100_000;
/** Time for shrinking: enough for nearly every failure, but well under a minute. */
const SHRINK_MS = 20_000;
const LOG_LINES_MAX = 40;

export async function simulationCheck(request: SimulationRequest): Promise<CheckResult> {
  const { amount, progress, signal, seed } = request;
  const isTimed = 'seconds' in amount;
  const count = isTimed ? SEEDS_MAX : amount.count;
  let failure: { readonly record: SeedRecord; readonly plan: SimPlan } | undefined;
  let seedsDone = 0;
  const summary = await runSeeds({
    names: Array.from({ length: count }, (_, i) => `${seed}-${i + 1}`),
    ...(isTimed && { budgetMs: amount.seconds * 1_000 }),
    signal,
    onSeed: (record, plan) => {
      seedsDone++;
      if (record.verdict === 'violation') failure ??= { record, plan: plan() };
      progress.update(`simulator: ${seedsDone} seeds`);
    },
  });
  const seconds = (summary.ms / 1_000).toFixed(1);
  progress.line(`simulator: ${counted(summary.seeds, 'seed')} checked in ${seconds} s`);
  const evidence = evidenceOf(summary);
  if (failure !== undefined) {
    progress.update('simulator: shrinking the failure ...');
    return failedResult(request, failure.plan, failure.record, evidence);
  }
  if (summary.undecided.length > 0) {
    const { seed: first, reason } = summary.undecided[0]!;
    return inconclusive(check, evidence, `seed ${first}: ${reason}`);
  }
  return seedsResult(check, amount, evidence);
}

/** Returns a pass only if all seeds were simulated. */
export function seedsResult(
  simulated: Check,
  amount: SimulationRequest['amount'],
  evidence: Evidence,
): CheckResult {
  const seeds = 'count' in amount ? amount.count : 1;
  return passed(needing(simulated, { seeds }), evidence);
}

function evidenceOf(summary: SweepSummary): Evidence {
  return {
    operations: summary.operations,
    seconds: summary.ms / 1_000,
    counts: {
      seeds: summary.seeds,
      'simulated seconds': Math.round(summary.simulatedMs / 1_000),
    },
  };
}

function failedResult(
  request: SimulationRequest,
  plan: SimPlan,
  record: SeedRecord,
  evidence: Evidence,
): CheckResult {
  const { violation } = record;
  if (violation === undefined) throw new Error(`seed ${record.seed} failed without a violation`);
  const failure = minimize(plan, violation, { budgetMs: SHRINK_MS, signal: request.signal });
  const path = saveFailure(failure, join(request.directory, 'simulation'));
  const outcome = simulate(failure.plan, { judge: judgeHistory });
  const runLog = renderRunLog(failure.plan, outcome, LOG_LINES_MAX);
  const counterexample: Counterexample = {
    title: `${failure.violation.invariant}: ${failure.violation.sentence}`,
    lines: [...describeFailure(failure).split('\n'), ...runLog.split('\n')],
    replay: `crucible replay ${relative(process.cwd(), path)} --log`,
  };
  const finding = findingOf(check, {
    signature: `${check.id}:${failure.violation.invariant}`,
    observed: `seed ${record.seed}: ${failure.violation.details}`,
  });
  return failed(check, evidence, finding, counterexample);
}
