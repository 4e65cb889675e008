/** A worker thread that checks one partition at a time. */
import { parentPort } from 'node:worker_threads';
import {
  Budget,
  modelNamed,
  withOriginals,
  type Partition,
  type PartVerdict,
  type SearchProgress,
} from '../../models';
import type { Operation } from '../history';
import { heapUse } from '../base/runtime/heapUse';
import { loadModel } from './modelModule';

/** A task for a worker: one partition to check, with its limits. */
export interface PartitionTask {
  /** Name of a registered model. */
  readonly model: string;
  /** The file that exports the model, if it is not built in. */
  readonly module?: string;
  readonly part: Partition;
  readonly useDeciders: boolean;
  readonly nodesMax: number;
  readonly bytesMax: number;
  readonly budgetMs: number;
  readonly spentMs: number;
}

/** A message from a worker. Cloning is slow, so each operation has only its index, as `id`. */
export type PartitionReply =
  | { readonly progress: SearchProgress }
  | { readonly verdict: PartVerdict };

async function decide({
  model,
  module,
  part,
  useDeciders,
  ...limits
}: PartitionTask): Promise<void> {
  const reply = (message: PartitionReply): void => parentPort!.postMessage(message);
  const budget = new Budget({
    ...limits,
    now: () => performance.now(),
    heap: heapUse,
    onProgress: (progress) => reply({ progress }),
  });
  const registered = module === undefined ? modelNamed(model)! : await loadModel(module);
  const verdict = registered.divide([]).decide(part, budget, useDeciders);
  const indexes = new Map(part.operations.map((operation, i) => [operation, i]));
  reply({ verdict: withOriginals(verdict, (op) => ({ id: indexes.get(op) }) as Operation) });
}

// An unhandled rejection ends the thread with its error, which the check reports.
parentPort!.on('message', (task: PartitionTask) => void decide(task));
