/** A FIFO queue of non-null JSON values. `dequeue` returns null when the queue is empty. */

import { formatValue, type Operation } from '../../src/history';
import { describeQueueOperation } from './elements';
import { labelByValues, type Effect, type Model } from '../model';
import { queueOrder } from './queueOrder';
import { registerValue, type RegisterValue } from '../registers/registerValue';

/** The elements, the oldest first. */
export type QueueState = readonly RegisterValue[];

function step(state: QueueState, operation: Operation): QueueState | undefined {
  const { f, input, output, outcome } = operation;
  if (f === 'enqueue') return [...state, registerValue(input)];
  if (outcome === 'info') return state.slice(1);
  if (output === null || output === undefined) return state.length === 0 ? state : undefined;
  return state.length > 0 && state[0] === registerValue(output) ? state.slice(1) : undefined;
}

function effect({ f, output, outcome }: Operation): Effect {
  if (f === 'enqueue' || outcome === 'info') return 'update';
  return output === null || output === undefined ? 'observe' : 'any';
}

export function queue(): Model<QueueState> {
  return {
    name: 'queue',
    operations: ['enqueue', 'dequeue'],
    init: () => [],
    step,
    partition: (operation) => operation.key ?? '',
    effect,
    label: labelByValues,
    deciders: [queueOrder],
    brings: ({ f, input }, { output }) =>
      f === 'enqueue' && registerValue(input) === registerValue(output),
    describeOperation: describeQueueOperation,
    describeState: (state) => `[${state.map(formatValue).join(', ')}]`,
  };
}
