/**
 * Checks linearizability of queues in which no element is enqueued twice, in O(n log n).
 *
 * Henzinger, Sezgin and Vafeiadis, "Aspect-oriented linearizability proofs" (CONCUR 2013): such a
 * history is linearizable unless an element was dequeued without being enqueued, or twice, or out
 * of FIFO order, or the queue was reported empty while it was certainly non-empty throughout. An
 * indeterminate enqueue counts only if its element was dequeued.
 *
 * An indeterminate dequeue may have removed any unreturned element at any time after its call. When
 * an element must be gone (a later one was dequeued, or the queue was empty), so must all older
 * ones. It therefore suffices to check that enough indeterminate dequeues were called by then.
 */

import { counted } from '../../src/base/helpers/words';
import { formatValue, isNullish } from '../../src/history';
import { NEVER, type Partition } from '../checker/decider';
import type { Conflict } from '../checker/conflict';
import { deciderOf } from '../deciders';
import { highestBefore } from '../lookups';
import { registerValue, type RegisterValue } from '../registers/registerValue';
import { describeQueueOperation } from './elements';

const INVOLVED_MAX = 6;

/** The indexes of the operations that enqueued and dequeued one element. */
interface Element {
  readonly put: number;
  taken: number | undefined;
}

type Elements = ReadonlyMap<RegisterValue, Element>;

export const queueOrder = deciderOf('queue order', describeQueueOperation, (part) => {
  const puts = collectEnqueues(part);
  if (puts === undefined) return undefined;
  const disorder = matchDequeues(part, puts) ?? findFifoViolation(part, puts);
  return disorder ?? findSkippedElement(part, puts) ?? findFalseEmpty(part, puts) ?? 'ok';
});

/** Indexes the enqueues by element; undefined if an element is enqueued twice. */
function collectEnqueues({ operations }: Partition): Elements | undefined {
  const puts = new Map<RegisterValue, Element>();
  for (let i = 0; i < operations.length; i++) {
    if (operations[i]!.f !== 'enqueue') continue;
    const element = registerValue(operations[i]!.input);
    if (puts.has(element)) return undefined;
    puts.set(element, { put: i, taken: undefined });
  }
  return puts;
}

/** Matches each dequeue with the enqueue of its element. */
function matchDequeues({ operations, call, ret }: Partition, puts: Elements): Conflict | undefined {
  for (let i = 0; i < operations.length; i++) {
    const { f, outcome, output } = operations[i]!;
    if (f === 'enqueue' || outcome !== 'ok' || isNullish(output)) continue;
    const queued = puts.get(registerValue(output));
    if (queued === undefined || call[queued.put]! > ret[i]!) {
      const why = `no enqueue of ${formatValue(output)} was called before this dequeue returned`;
      return { culprit: i, involved: [], why };
    }
    if (queued.taken !== undefined) {
      const { process } = operations[queued.taken]!;
      const why = `${formatValue(output)} was enqueued once, and process ${process} dequeued it`;
      return { culprit: i, involved: [queued.put, queued.taken], why };
    }
    queued.taken = i;
  }
  return undefined;
}

/** Finds an element that was dequeued before one that was certainly ahead of it. */
function findFifoViolation(part: Partition, puts: Elements): Conflict | undefined {
  const { operations, call, ret } = part;
  const taken = [...puts.values()].filter((queued) => queued.taken !== undefined);
  // An element is in the queue once its enqueue or its dequeue has returned.
  const arrivedAt = (queued: Element): number => Math.min(ret[queued.put]!, ret[queued.taken!]!);
  const lastOutBefore = highestBefore(taken, arrivedAt, (queued) => call[queued.taken!]!);
  for (const queued of taken.sort((a, b) => call[a.put]! - call[b.put]!)) {
    const lastOut = lastOutBefore(call[queued.put]!);
    if (lastOut === undefined || call[lastOut.taken!]! < ret[queued.taken!]!) continue;
    const why =
      `${formatValue(operations[lastOut.put]!.input)} was ahead of this element in the queue, ` +
      `but was dequeued only by ${describeQueueOperation(operations[lastOut.taken!]!)}, ` +
      'called later';
    return { culprit: queued.taken!, involved: [lastOut.put, queued.put, lastOut.taken!], why };
  }
  return undefined;
}

/** Returns the acknowledged elements that no dequeue returned, oldest first. */
function leftoverElements({ ret }: Partition, puts: Elements): readonly Element[] {
  return [...puts.values()]
    .filter(({ put, taken }) => taken === undefined && ret[put] !== NEVER)
    .sort((a, b) => ret[a.put]! - ret[b.put]!);
}

/** Returns when each indeterminate dequeue was called, as a position in event order. */
function indeterminateCalls({ operations, call }: Partition): readonly number[] {
  return operations.flatMap(({ f, outcome }, i) =>
    f !== 'enqueue' && outcome === 'info' ? [call[i]!] : [],
  );
}

/** Finds a dequeue that skipped more elements than indeterminate dequeues can have removed. */
function findSkippedElement(part: Partition, puts: Elements): Conflict | undefined {
  const { operations, call, ret } = part;
  const indeterminate = indeterminateCalls(part);
  const taken = [...puts.values()].filter((queued) => queued.taken !== undefined);
  taken.sort((a, b) => call[b.put]! - call[a.put]!);
  const leftover = leftoverElements(part, puts);
  // For each undequeued element, newest first, find the earliest dequeue of a newer element.
  let next = 0;
  let first: Element | undefined;
  for (let k = leftover.length - 1; k >= 0; k--) {
    const { put } = leftover[k]!;
    for (; next < taken.length && call[taken[next]!.put]! > ret[put]!; next++) {
      if (first === undefined || ret[taken[next]!.taken!]! < ret[first.taken!]!) {
        first = taken[next];
      }
    }
    if (first === undefined || (indeterminate[k] ?? NEVER) < ret[first.taken!]!) continue;
    const element = formatValue(operations[put]!.input);
    const called = indeterminate.filter((at) => at < ret[first!.taken!]!).length;
    const detail =
      called === 0
        ? ''
        : `: ${k + 1} elements were skipped, with only ${counted(called, 'indeterminate dequeue')}`;
    const before = `${element} was ahead of this element in the queue`;
    const others = leftover.slice(Math.max(0, k + 2 - INVOLVED_MAX), k).map((older) => older.put);
    return {
      culprit: first.taken!,
      involved: [...others, put, first.put],
      why: `${before}, but was never dequeued${detail}`,
    };
  }
  return undefined;
}

/** Finds a dequeue that reported an empty queue although it was non-empty throughout. */
function findFalseEmpty(part: Partition, puts: Elements): Conflict | undefined {
  const { operations, call, ret } = part;
  const intervals = nonEmptyIntervals(part, puts);
  let next = 0;
  for (let i = 0; i < operations.length; i++) {
    const { f, output, outcome } = operations[i]!;
    if (f === 'enqueue' || outcome !== 'ok' || !isNullish(output)) continue;
    // Only the last non-empty interval that began before this dequeue can contain it.
    while (next < intervals.length && intervals[next]![0] < call[i]!) next++;
    if (next === 0 || intervals[next - 1]![1] < ret[i]!) continue;
    const involved = [...puts.values()]
      .filter(
        ({ put, taken }) => ret[put]! < ret[i]! && (taken === undefined || call[taken]! > call[i]!),
      )
      .map(({ put }) => put);
    const why = 'the queue was never empty between its call and its return';
    return { culprit: i, involved: involved.slice(0, INVOLVED_MAX), why };
  }
  return undefined;
}

/** Returns the intervals in which the queue was certainly non-empty. */
function nonEmptyIntervals(
  part: Partition,
  puts: Elements,
): readonly (readonly [from: number, until: number])[] {
  const { call, ret } = part;
  // Changes of the queue size, counted separately for elements that are dequeued and that are not.
  const changes: (readonly [at: number, claimed: number, left: number])[] = [];
  for (const { put, taken } of puts.values()) {
    if (taken === undefined) {
      if (ret[put] !== NEVER) changes.push([ret[put]!, 0, 1]);
    } else if (ret[put]! < call[taken]!) {
      changes.push([ret[put]!, 1, 0], [call[taken]!, -1, 0]);
    }
  }
  for (const at of indeterminateCalls(part)) changes.push([at, 0, -1]);
  changes.sort((a, b) => a[0] - b[0]);
  const intervals: (readonly [number, number])[] = [];
  let from: number | undefined;
  let dequeuedLater = 0;
  let left = 0;
  for (const [at, claimedDelta, leftDelta] of changes) {
    dequeuedLater += claimedDelta;
    left += leftDelta;
    if (dequeuedLater > 0 || left > 0) from ??= at;
    else if (from !== undefined) {
      intervals.push([from, at]);
      from = undefined;
    }
  }
  return from === undefined ? intervals : [...intervals, [from, NEVER]];
}
