/**
 * Finds impossible register reads in O(n log n), at any concurrency.
 *
 * Checks two necessary conditions that catch most real violations. A value that was read must have
 * a write called before the read returned. And no other write may lie strictly between all writes
 * of that value and the read.
 */

import { formatValue, type Operation } from '../../src/history';
import type { Budget } from '../checker/budget';
import type { Decider, Partition } from '../checker/decider';
import { deciderOf, type Describe } from '../deciders';
import { casOf, registerValue, type RegisterValue } from './registerValue';
import { countWhile } from '../../src/base/helpers/countWhile';

/** The writers of one value, in call order. */
interface Writers {
  readonly indexes: number[];
  /** latest[k]: the writer with the latest return among the first k + 1. */
  readonly latest: number[];
}

export function precheck(initial: RegisterValue, describe: Describe): Decider {
  return deciderOf('precheck', describe, (part, name, budget) => {
    const writers = collectWriters(part, budget);
    if (writers === undefined) return undefined;
    const earliest = earliestChanges(part);
    for (let i = 0; i < part.operations.length; i++) {
      const seen = observedValue(part.operations[i]!);
      if (seen === undefined) continue;
      const latest = latestWriter(part, writers.get(seen), part.ret[i]!);
      if (latest === undefined && seen !== initial) {
        const why = `no write of ${formatValue(seen)} was called before this operation returned`;
        return { culprit: i, involved: [], why };
      }
      const lastWriteEnd = latest === undefined ? -1 : part.ret[latest]!;
      if (lastWriteEnd > part.call[i]!) continue;
      const change = earliestAfter(part, earliest, lastWriteEnd);
      if (change === undefined || part.ret[change]! > part.call[i]!) continue;
      const value = formatValue(seen);
      const why =
        latest === undefined
          ? `${value} is the initial value, but ${name(change)} had already overwritten it`
          : `${name(change)} overwrote ${value}: it was called after every write of that value ` +
            'had returned, and it returned before this operation was called';
      return { culprit: i, involved: latest === undefined ? [change] : [latest, change], why };
    }
    return undefined;
  });
}

/** Returns the value that the operation certainly observed, if any. */
function observedValue(operation: Operation): RegisterValue | undefined {
  if (operation.outcome !== 'ok') return undefined;
  if (operation.f === 'read') return registerValue(operation.output);
  return operation.f === 'cas' ? casOf(operation)[0] : undefined;
}

/** Groups the writes by value; undefined if the heap is nearly full. */
function collectWriters(part: Partition, budget: Budget): Map<RegisterValue, Writers> | undefined {
  const byValue = new Map<RegisterValue, Writers>();
  for (let i = 0; i < part.operations.length; i++) {
    if (!budget.hasRoom(i)) return undefined;
    const operation = part.operations[i]!;
    if (operation.f === 'read' || operation.outcome === 'fail') continue;
    const value = operation.f === 'cas' ? casOf(operation)[1] : registerValue(operation.input);
    const writers = byValue.get(value);
    // Most values have one writer, and pushing to an empty array allocates 17 slots.
    if (writers === undefined) byValue.set(value, { indexes: [i], latest: [i] });
    else {
      const last = writers.latest.at(-1)!;
      writers.indexes.push(i);
      writers.latest.push(part.ret[i]! > part.ret[last]! ? i : last);
    }
  }
  return byValue;
}

/** Returns the last to return among the writers called before `moment`. */
function latestWriter(
  part: Partition,
  writers: Writers | undefined,
  moment: number,
): number | undefined {
  if (writers === undefined) return undefined;
  const before = countWhile(writers.indexes, (writer) => part.call[writer]! < moment);
  return writers.latest[before - 1];
}

/** earliest[i]: the first to return among the successful writes from index i on, or -1. */
function earliestChanges(part: Partition): Int32Array {
  const { operations, ret } = part;
  const earliest = new Int32Array(operations.length + 1).fill(-1);
  for (let i = operations.length - 1; i >= 0; i--) {
    const { f, outcome } = operations[i]!;
    const next = earliest[i + 1]!;
    const isChange = outcome === 'ok' && f !== 'read';
    earliest[i] = isChange && (next === -1 || ret[i]! < ret[next]!) ? i : next;
  }
  return earliest;
}

/** Returns the first to return among the successful writes called after `moment`. */
function earliestAfter(part: Partition, earliest: Int32Array, moment: number): number | undefined {
  const before = countWhile(part.call, (rank) => rank <= moment);
  const index = earliest[before]!;
  return index === -1 ? undefined : index;
}
