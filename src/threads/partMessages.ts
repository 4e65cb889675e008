/** Messages to and from checker threads. Operations are sent as indexes to keep their identity. */

import type { Operation } from '../history';
import type { Partition, PartVerdict, SearchProgress } from '../../models';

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

interface EncodedExplanation {
  readonly message: string;
  readonly operation: number;
  readonly involved: readonly number[];
  readonly context: readonly number[] | undefined;
  readonly linearized: readonly number[];
  readonly state: string;
  readonly rejected: readonly { readonly operation: number; readonly why: string }[];
}

export interface EncodedVerdict {
  readonly facts: Omit<PartVerdict, 'order' | 'explanation'>;
  readonly order: readonly number[] | undefined;
  readonly explanation: EncodedExplanation | undefined;
}

/** A message from a worker. */
export type PartitionReply =
  | { readonly progress: SearchProgress }
  | { readonly verdict: EncodedVerdict };

export function encodeVerdict({ operations }: Partition, verdict: PartVerdict): EncodedVerdict {
  const { order, explanation, ...facts } = verdict;
  const indexes = new Map(operations.map((operation, i) => [operation, i]));
  const indexOf = (operation: Operation): number => indexes.get(operation)!;
  return {
    facts,
    order: order?.map(indexOf),
    explanation: explanation && {
      ...explanation,
      operation: indexOf(explanation.operation),
      involved: explanation.involved.map(indexOf),
      context: explanation.context?.map(indexOf),
      linearized: explanation.linearized.map(indexOf),
      rejected: explanation.rejected.map((item) => ({
        ...item,
        operation: indexOf(item.operation),
      })),
    },
  };
}

export function decodeVerdict({ operations }: Partition, encoded: EncodedVerdict): PartVerdict {
  const { facts, order, explanation } = encoded;
  const at = (index: number): Operation => operations[index]!;
  return {
    ...facts,
    ...(order === undefined ? {} : { order: order.map(at) }),
    ...(explanation === undefined
      ? {}
      : {
          explanation: {
            ...explanation,
            operation: at(explanation.operation),
            involved: explanation.involved.map(at),
            context: explanation.context?.map(at),
            linearized: explanation.linearized.map(at),
            rejected: explanation.rejected.map((item) => ({
              ...item,
              operation: at(item.operation),
            })),
          },
        }),
  };
}
