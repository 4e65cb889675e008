/**
 * A sweep simulates and checks many seeds, and reruns each failure and every 20th success. It keeps
 * only totals, coverage counters and failures, so memory stays flat. It yields to the event loop
 * between seeds, so that it can be interrupted and still report its results.
 */
import { join } from 'node:path';
import { enlargeThreadHeaps } from '../../base/runtime/heapRoom';
import { resultsOnThreads } from '../../base/runtime/jobThreads';
import {
  addMarks,
  missedMarks,
  noMarks,
  swarmPlan,
  type CoverageMark,
  type MarkCounts,
  type SimPlan,
  type SwarmOptions,
} from '..';
import type { Shard } from '../../base/helpers/shard';
import { runSeed, type SeedJob, type SeedRecord, type SeedResult } from './runSeed';

export type { SeedRecord };

export interface SweepSummary {
  readonly seeds: number;
  readonly failed: readonly SeedRecord[];
  readonly undecided: readonly SeedRecord[];
  readonly events: number;
  readonly operations: number;
  readonly simulatedMs: number;
  /** Wall clock time of the whole sweep. */
  readonly ms: number;
  /** Number of seeds that were run twice to check determinism. */
  readonly repeated: number;
  readonly marks: MarkCounts;
  /** The coverage counters that are still zero: states that no seed reached. */
  readonly missed: readonly CoverageMark[];
  readonly interrupted: boolean;
}

export interface RunSeedsOptions {
  /** Number of seeds. By default the sweep runs until `budgetMs` has elapsed. */
  readonly seeds?: number;
  /** Starts no new seed after this time. Default: no limit. */
  readonly budgetMs?: number;
  /** Number of the first seed. Default 1. */
  readonly from?: number;
  /** Runs exactly these seeds, ignoring `seeds` and `from`. */
  readonly names?: readonly string[];
  readonly swarm?: SwarmOptions;
  /** Runs only every nth seed: the share of one machine among several. */
  readonly shard?: Shard;
  /** Number of threads that run seeds in parallel. Default 1: the current thread. */
  readonly threads?: number;
  /** Called when a seed finishes, with the coverage counters of all seeds so far. */
  readonly onSeed?: (record: SeedRecord, plan: () => SimPlan, marks: MarkCounts) => void;
  readonly signal?: AbortSignal;
}

/** Every nth seed is run twice to check determinism; failed seeds always are. */
const REPEAT_EVERY = 20;

export async function runSeeds(options: RunSeedsOptions): Promise<SweepSummary> {
  const startMs = performance.now();
  const failed: SeedRecord[] = [];
  const undecided: SeedRecord[] = [];
  const totals = { seeds: 0, events: 0, operations: 0, simulatedMs: 0, repeated: 0 };
  let marks = noMarks();
  const collect = ({ record, marks: seedMarks }: SeedResult): void => {
    totals.seeds++;
    totals.events += record.events;
    totals.operations += record.operations;
    totals.simulatedMs += record.simulatedMs;
    if (record.repeated) totals.repeated++;
    marks = addMarks(marks, seedMarks);
    if (record.verdict === 'violation') failed.push(record);
    if (record.verdict === 'undecided') undecided.push(record);
    options.onSeed?.(record, () => swarmPlan(record.seed, options.swarm), marks);
  };
  const jobs = jobsOf(options, startMs);
  const threads = options.threads ?? 1;
  const restoreHeapLimits = enlargeThreadHeaps();
  try {
    const module = join(__dirname, 'seedWorker');
    const results =
      threads > 1
        ? resultsOnThreads<SeedJob, SeedResult>(jobs, { threads, module })
        : resultsOnThisThread(jobs);
    for await (const result of results) collect(result);
  } finally {
    restoreHeapLimits();
  }
  return {
    ...totals,
    failed,
    undecided,
    ms: performance.now() - startMs,
    marks,
    missed: missedMarks(marks),
    interrupted: options.signal?.aborted ?? false,
  };
}

async function* resultsOnThisThread(jobs: Iterable<SeedJob>): AsyncGenerator<SeedResult> {
  for (const job of jobs) {
    yield runSeed(job);
    await new Promise<void>((resolve) => setImmediate(resolve));
  }
}

/** Yields jobs until the seeds or the time run out, or the sweep is interrupted. */
function* jobsOf(options: RunSeedsOptions, startMs: number): Generator<SeedJob> {
  let jobCount = 0;
  for (const seed of seedNames(options)) {
    const outOfTime = performance.now() - startMs >= (options.budgetMs ?? Infinity);
    if (options.signal?.aborted === true || outOfTime) return;
    yield { seed, swarm: options.swarm, repeat: jobCount++ % REPEAT_EVERY === 0 };
  }
}

function* seedNames(options: RunSeedsOptions): Generator<string> {
  if (options.names !== undefined) {
    yield* options.names;
    return;
  }
  const from = options.from ?? 1;
  const { index, count } = options.shard ?? { index: 1, count: 1 };
  for (let i = index - 1; i < (options.seeds ?? Infinity); i += count) {
    yield String(from + i);
  }
}
