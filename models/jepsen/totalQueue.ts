/**
 * Jepsen's `total-queue` checker: every enqueued element must be dequeued, in any order.
 *
 * Duplicates are allowed; elements that nobody enqueued are not. An element is lost if the queue
 * was later reported empty and indeterminate dequeues cannot account for it. Jepsen also counts
 * elements that may still be queued as lost; here they make the result inconclusive.
 */

import { listed } from '../../src/base/helpers/words';
import { formatValue, type Operation } from '../../src/history';
import { NEVER, type Partition } from '../checker/decider';
import type { Conflict } from '../checker/conflict';
import { abbreviatedJson, describeQueueOperation } from '../objects/elements';
import type { Model } from '../model';
import { ModelError } from '../modelError';
import { registerValue, type RegisterValue } from '../registers/registerValue';
import { criterionModel, LISTED_ELEMENTS_MAX, type InconclusiveResult } from './criterion';

export function totalQueue(): Model<null> {
  return criterionModel({
    name: 'total-queue',
    operations: ['enqueue', 'dequeue', 'drain'],
    describeOperation: (operation) =>
      operation.f === 'drain'
        ? `drain() -> ${operation.outcome === 'ok' ? abbreviatedJson(operation.output) : 'unknown'}`
        : describeQueueOperation(operation),
    judge: checkQueue,
  });
}

/** Whether a dequeue without an element reports an empty queue rather than an error. */
function reportsEmpty({ outcome, error }: Operation): boolean {
  return outcome === 'ok' || error === undefined || /^no effect$|empty|exhausted/i.test(error);
}

/** Returns the elements that the operation removed from the queue. */
function dequeuedBy(operation: Operation): readonly unknown[] {
  const { f, output, outcome } = operation;
  if (f === 'enqueue' || outcome !== 'ok') return [];
  if (f === 'dequeue') return output === null || output === undefined ? [] : [output];
  if (!Array.isArray(output)) throw new ModelError(operation, 'a drain did not return a list');
  return output as readonly unknown[];
}

function checkQueue(part: Partition): Conflict | InconclusiveResult | undefined {
  const { operations, call, ret } = part;
  const enqueued = new Set<RegisterValue>();
  for (const { f, input } of operations) if (f === 'enqueue') enqueued.add(registerValue(input));
  const dequeueCounts = new Map<RegisterValue, number>();
  let emptyDequeue = -1;
  let indeterminateDequeues = 0;
  for (let i = 0; i < operations.length; i++) {
    const { f, outcome } = operations[i]!;
    if (f === 'enqueue') continue;
    const elements = dequeuedBy(operations[i]!);
    if (outcome === 'info') indeterminateDequeues += f === 'drain' ? NEVER : 1;
    else if (
      f === 'drain' ? outcome === 'ok' : elements.length === 0 && reportsEmpty(operations[i]!)
    ) {
      emptyDequeue = i;
    }
    for (const element of elements) {
      const value = registerValue(element);
      if (!enqueued.has(value)) {
        const why = `no client tried to enqueue ${formatValue(element)}`;
        return { culprit: i, involved: [], why };
      }
      dequeueCounts.set(value, (dequeueCounts.get(value) ?? 0) + 1);
    }
  }
  const missing: number[] = [];
  for (let i = 0; i < operations.length; i++) {
    const { f, input, outcome } = operations[i]!;
    if (f !== 'enqueue' || outcome !== 'ok') continue;
    const value = registerValue(input);
    const remaining = dequeueCounts.get(value) ?? 0;
    if (remaining > 0) dequeueCounts.set(value, remaining - 1);
    else missing.push(i);
  }
  if (missing.length === 0) return undefined;
  const lost = emptyDequeue === -1 ? [] : missing.filter((i) => ret[i]! < call[emptyDequeue]!);
  const textOf = (i: number): string => formatValue(operations[i]!.input);
  if (lost.length > indeterminateDequeues) {
    const verb = lost.length === 1 ? 'is' : 'are';
    const why =
      `${listed(lost.map(textOf), LISTED_ELEMENTS_MAX)} ${verb} lost: enqueued before this call, ` +
      'never dequeued, and the queue is empty';
    return { culprit: emptyDequeue, involved: lost.slice(0, indeterminateDequeues + 1), why };
  }
  const names = listed(missing.map(textOf), LISTED_ELEMENTS_MAX);
  const explanation =
    lost.length > 0
      ? 'dequeues without a response may have removed these elements'
      : 'these elements may still be queued, since no later dequeue found the queue empty';
  return { reason: `never dequeued: ${names}; ${explanation}` };
}
