/**
 * The worker thread that tests one mutant. It runs saved simulator plans, then seeds in order,
 * until a check fails, and shrinks the failing plan. Limits are counts, not times, so every machine
 * gets the same result. It announces each seed or plan, so that the parent can detect a hang.
 */
import { readFileSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import {
  companionKinds,
  companionSeed,
  simulate,
  swarmPlan,
  type SimPlan,
  type SwarmOptions,
  type SimViolation,
} from '../../src/simulator';
import { minimize } from '../../src/simulator/sweep/failure';
import { judgeHistory } from '../../src/simulator/sweep/judge';
import { checkOnSockets, checkWithoutClients } from './checks';
import { describeError, type ComponentFinding } from '../checks/check';
import { inOwnTurn } from '../checks/settle';
import type { StoredPlan } from './storedPlans';

export interface MutantJob {
  /** Stored simulator plans (regression cases), which run before the seeds. */
  readonly plans: readonly Pick<StoredPlan, 'name' | 'plan'>[];
  readonly firstSeed: number;
  readonly seedsMax: number;
  readonly swarm: SwarmOptions;
  /** Maximum number of simulations spent on shrinking a failing plan. */
  readonly shrinkRunsMax: number;
}

/** One attempt to kill the mutant: a random seed, or the name of a saved simulator plan. */
export type Trial = { readonly seed: number } | { readonly storedPlan: string };

/** The failure that killed the mutant. It includes a plan if the simulator found it. */
export interface Kill {
  readonly trial: Trial;
  readonly finding: ComponentFinding;
  readonly simulated: { readonly violation: SimViolation; readonly plan: SimPlan } | undefined;
}

/** The result of testing a mutant. `seeds` is the number of seeds that were run. */
export interface MutantResult {
  readonly seeds: number;
  readonly caught: Kill | undefined;
  /** CPU time of the worker thread; undefined if it was terminated or the OS does not report it. */
  readonly cpuSeconds?: number | undefined;
}

export type MutantWorkerMessage = { readonly trial: Trial } | MutantResult;

const judge = judgeHistory;

async function runTrials(job: MutantJob, begin: (trial: Trial) => void): Promise<MutantResult> {
  const { plans, firstSeed, seedsMax } = job;
  for (const { name, plan } of plans) {
    const trial = { storedPlan: name };
    begin(trial);
    const caught = tryPlan(plan, trial, job);
    if (caught !== undefined) return { seeds: 0, caught };
  }
  for (let seeds = 1; seeds <= seedsMax; seeds++) {
    const seed = firstSeed + seeds - 1;
    begin({ seed });
    const caught = (await inOwnTurn(() => trySeed(seed, job))) ?? (await trySocketCheck(seed));
    if (caught !== undefined) return { seeds, caught };
  }
  return { seeds: seedsMax, caught: undefined };
}

function trySeed(seed: number, job: MutantJob): Kill | undefined {
  // Run the checks of single components first, because they are cheaper than a simulation.
  const finding = attempt(() => checkWithoutClients(seed));
  if (finding !== undefined) return { trial: { seed }, finding, simulated: undefined };
  const name = `mutant ${seed}`;
  let kill = tryPlan(swarmPlan(name, job.swarm), { seed }, job);
  for (const kind of companionKinds) {
    kill ??= tryPlan(swarmPlan(companionSeed(name, kind)), { seed }, job);
  }
  return kill;
}

function tryPlan(plan: SimPlan, trial: Trial, job: MutantJob): Kill | undefined {
  const { violation } = simulate(plan, { judge });
  if (violation === undefined) return undefined;
  const { shrinkRunsMax: runsMax } = job;
  const shrunk = runsMax > 0 ? minimize(plan, violation, { runsMax }) : { plan, violation };
  const { invariant: check, sentence, details } = shrunk.violation;
  return { trial, finding: { check, sentence, details }, simulated: shrunk };
}

async function trySocketCheck(seed: number): Promise<Kill | undefined> {
  const finding = await checkOnSockets(seed).catch(failure);
  return finding && { trial: { seed }, finding, simulated: undefined };
}

function attempt(run: () => ComponentFinding | undefined): ComponentFinding | undefined {
  try {
    return run();
  } catch (error) {
    return failure(error);
  }
}

function failure(error: unknown): ComponentFinding {
  const sentence = 'No check throws, whatever the store returns.';
  return { check: 'noFailure', sentence, details: describeError(error) };
}

/** Returns this thread's CPU time, which Linux tracks regardless of other load. */
function cpuSeconds(): number | undefined {
  try {
    return Number(readFileSync('/proc/thread-self/schedstat', 'utf8').split(' ')[0]) / 1e9;
  } catch {
    return undefined;
  }
}

const port = parentPort;
// This listener keeps the thread alive, so that its last message does not race with its exit.
port?.on('message', () => undefined);
void runTrials(workerData as MutantJob, (trial) => port?.postMessage({ trial })).then((result) => {
  port?.postMessage({ ...result, cpuSeconds: cpuSeconds() } satisfies MutantResult);
});
