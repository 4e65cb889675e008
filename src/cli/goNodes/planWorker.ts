/** A thread of `simulate --node`: runs one plan per message, and posts the result. */
import { parentPort, workerData } from 'node:worker_threads';
import { goProperty } from '../../property/go/checkGoNode';
import { RunTrace } from '../../property/runTrace';
import { TestMistake } from '../../property/testMistake';
import type { PlanJob, PlanOutcome, PlanWorkerData } from './nodeSweep';

const { node, options, longPlan } = workerData as PlanWorkerData;
let currentIndex = 0;
const { runPlan, evidence } = goProperty(node, options, {
  onLongRun: (virtualMs) => longPlan.set([currentIndex, virtualMs]),
});

async function outcomeOf({ index, plan }: PlanJob): Promise<PlanOutcome> {
  currentIndex = index;
  try {
    const result = await runPlan(plan, new RunTrace(false));
    evidence.recordRun();
    return { index, result, reached: evidence.takeReached() };
  } catch (error) {
    if (error instanceof TestMistake) return { mistake: error.message };
    throw error;
  }
}

parentPort!.on('message', (job: PlanJob) => {
  void outcomeOf(job).then((outcome) => parentPort!.postMessage(outcome));
});
