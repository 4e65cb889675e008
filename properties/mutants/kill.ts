/**
 * Tests a mutant in its own worker thread, so that its code is isolated from the tests' copy of the
 * product and a hanging mutant can be terminated.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import {
  describeFault,
  describeRequests,
  describeSwarm,
  type SwarmOptions,
} from '../../src/simulator';
import type { Kill, MutantWorkerMessage, MutantJob, MutantResult, Trial } from './hunt';
import { bundle } from './loader';
import type { Patch } from './mutant';
import type { StoredPlan } from './storedPlans';

export interface KillOptions {
  readonly seedsMax: number;
  /** The first seed to run. Default 1. */
  readonly firstSeed?: number | undefined;
  readonly swarm?: SwarmOptions | undefined;
  /** Maximum number of simulations spent on shrinking a failing plan. Default 200. */
  readonly shrinkRunsMax?: number;
  /** Stored simulator plans (regression cases), which run before the seeds. Default: none. */
  readonly plans?: readonly StoredPlan[];
  readonly signal?: AbortSignal | undefined;
}

const WORKER_ENTRY = 'properties/mutants/hunt.ts';
/** A seed or plan that takes longer counts as a hang, which kills the mutant. */
const SEED_MS_MAX = 120_000;
/** Timeouts count ticks of this interval, not wall time, so a suspended machine is not a hang. */
const TICK_MS = 1_000;

/** Runs plans and seeds against the patched sources, or the unmodified ones without a patch. */
export async function testMutant(
  patch: Patch | undefined,
  options: KillOptions,
): Promise<MutantResult> {
  const code = await bundle(WORKER_ENTRY, patch);
  options.signal?.throwIfAborted();
  const { firstSeed = 1, seedsMax, swarm = {}, shrinkRunsMax = 200, plans = [] } = options;
  const job: MutantJob = { plans, firstSeed, seedsMax, swarm, shrinkRunsMax };
  // Removing this directory also removes the files of a check that was terminated.
  const scratch = mkdtempSync(join(tmpdir(), 'crucible-mutant-'));
  const env = { ...process.env, TMPDIR: scratch };
  const worker = new Worker(code, { eval: true, workerData: job, env });
  try {
    return await resultOf(worker, firstSeed, options);
  } finally {
    await worker.terminate();
    rmSync(scratch, { recursive: true, force: true });
  }
}

function resultOf(worker: Worker, firstSeed: number, options: KillOptions): Promise<MutantResult> {
  const { signal } = options;
  return new Promise((resolve, reject) => {
    let trial: Trial = { seed: firstSeed };
    let spentMs = 0;
    const settle = (run: () => void): void => {
      clearInterval(clock);
      signal?.removeEventListener('abort', onAbort);
      run();
    };
    const onAbort = (): void => settle(() => reject(new Error('interrupted')));
    const clock = setInterval(() => {
      spentMs += TICK_MS;
      if (spentMs >= SEED_MS_MAX) settle(() => resolve(hangResult(trial, firstSeed)));
    }, TICK_MS);
    signal?.addEventListener('abort', onAbort);
    worker.on('message', (message: MutantWorkerMessage) => {
      if ('caught' in message) return settle(() => resolve(message));
      trial = message.trial;
      spentMs = 0;
    });
    worker.once('error', (error: Error) => settle(() => reject(error)));
    worker.once('exit', (code) => {
      settle(() => reject(new Error(`the worker exited with code ${code} and no result`)));
    });
  });
}

function hangResult(trial: Trial, firstSeed: number): MutantResult {
  const finding = {
    check: 'noHang',
    sentence: 'Every event is handled in a bounded time.',
    details: `${describeTrial(trial)} took more than ${SEED_MS_MAX} ms`,
  };
  const seeds = 'seed' in trial ? trial.seed - firstSeed + 1 : 0;
  return { seeds, caught: { trial, finding, simulated: undefined } };
}

function describeTrial(trial: Trial): string {
  return 'seed' in trial ? `seed ${trial.seed}` : `stored plan ${trial.storedPlan}`;
}

/** Formats how a mutant was killed: the failed check, and the shrunk plan that fails it. */
export function describeKill({ trial, finding, simulated }: Kill): string {
  const lines = [
    `${finding.check} (${describeTrial(trial)})`,
    `  claim: ${finding.sentence}`,
    `  fact:  ${finding.details.split('\n').join('\n         ')}`,
  ];
  if (simulated === undefined) return lines.join('\n');
  const { violation, plan } = simulated;
  return [
    ...lines,
    `  when:  ${violation.timeMs} ms, event ${violation.event}`,
    `  swarm: ${describeSwarm(plan)}`,
    ...plan.faults.map((fault) => `  fault: ${describeFault(fault)}`),
    ...describeRequests(plan).map(({ text }) => `  op:    ${text}`),
  ].join('\n');
}
