/** Runs the generated plans of a Go node on worker threads, within the limits of the command. */
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { Shard } from '../../base/helpers/shard';
import type { GoNodeOptions, Plan } from '../../property';
import type { Sweep, SweptRun } from '../../property/cases';
import type { MeasuredNode } from '../../property/go/drawnNodes';
import { TestMistake } from '../../property/testMistake';
import { enlargeThreadHeaps } from '../../base/runtime/heapRoom';
import { resultsOnThreads } from '../../base/runtime/jobThreads';
import { without } from '../../../chaos/plans/format/shapes';

export interface SweepSetup {
  readonly node: MeasuredNode;
  readonly options: GoNodeOptions;
}

export interface PlanWorkerData extends SweepSetup {
  /** Shared with all threads: the index of a plan that is long, and its virtual milliseconds. */
  readonly longPlan: Float64Array;
}

export interface PlanJob {
  readonly index: number;
  readonly plan: Plan;
}

/** An error loses its class between threads, so a mistake in the test is sent as text. */
export type PlanOutcome = SweptRun | { readonly mistake: string };

interface SweepControl {
  readonly workers?: number | undefined;
  readonly shard?: Shard | undefined;
  readonly signal: AbortSignal;
  readonly onLongPlan: (index: number, virtualMs: number) => void;
}

const PROGRESS_INTERVAL_MS = 500;

export function sweepOnThreads(setup: SweepSetup, control: SweepControl): Sweep {
  const { numRuns = Infinity, timeLimitMs = Infinity } = setup.options;
  const { shard = { index: 1, count: 1 }, workers = availableParallelism(), signal } = control;
  const threads = Math.min(workers, Math.ceil(numRuns / shard.count));
  function* jobsOf(planAt: (index: number) => Plan): Generator<PlanJob> {
    const endMs = performance.now() + timeLimitMs;
    for (let index = shard.index - 1; index < numRuns; index += shard.count) {
      yield { index, plan: planAt(index) };
      if (performance.now() >= endMs) return;
    }
  }
  return async function* (planAt) {
    const longPlan = new Float64Array(new SharedArrayBuffer(2 * Float64Array.BYTES_PER_ELEMENT));
    // Arbitraries cannot cross threads. The node and each plan hold what was chosen for these.
    const fixed = without(setup.options, 'count', 'env', 'links');
    const workerData: PlanWorkerData = { ...setup, options: fixed, longPlan };
    const options = { threads, module: join(__dirname, 'planWorker'), workerData, signal };
    const timer = setInterval(() => {
      if (longPlan[1]! > 0) control.onLongPlan(longPlan[0]!, longPlan[1]!);
      longPlan.fill(0);
    }, PROGRESS_INTERVAL_MS);
    const restoreHeapLimits = enlargeThreadHeaps();
    try {
      for await (const outcome of resultsOnThreads<PlanJob, PlanOutcome>(jobsOf(planAt), options)) {
        if ('mistake' in outcome) throw new TestMistake(outcome.mistake);
        yield outcome;
      }
    } finally {
      restoreHeapLimits();
      clearInterval(timer);
    }
  };
}
