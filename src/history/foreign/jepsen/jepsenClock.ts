/**
 * Assigns times to the operations of a Jepsen history, from `:index`, `:time` or line order.
 *
 * Jepsen numbers events in the order they happened and timestamps them slightly earlier, so if all
 * have an index, the times are only for display. In concatenated client files the line order means
 * nothing, so the times decide, and equal times are concurrent. If a process would go back in time,
 * the clock is wrong and the line order is used after all.
 */

import { isTime, timeRebaserOf, type ExactTime } from '../../longTimes';
import { SECOND_RUN_HINT } from '../../pairing';
import type { RawOperation } from '../../types';

export class EventClock {
  private readonly times: ExactTime[] = [];
  private readonly faultTimes: ExactTime[] = [];
  /** The `:index` of each event, as long as every event has one. */
  private readonly indexes: number[] = [];
  private hasIndexes = true;
  private isAscending = true;
  private hasAllTimes = true;
  private lastIndex = -1;
  private hasIndexRestarted = false;

  /** Records the time of the next event, and its index if it has one. */
  note(time: unknown, index: unknown): void {
    this.push(this.times, time);
    if (typeof index !== 'number') {
      this.hasIndexes = false;
      return;
    }
    if (this.hasIndexes) this.indexes.push(index);
    if (index <= this.lastIndex) this.isAscending = false;
    if (index < this.lastIndex) this.hasIndexRestarted = true;
    this.lastIndex = index;
  }

  noteFault(time: unknown): void {
    this.push(this.faultTimes, time);
  }

  /** Assigns times to operations and faults. Returns a user notice if the times conflict. */
  place(operations: RawOperation[], faults: readonly { time: number }[]): string | undefined {
    const { times, faultTimes } = this;
    if (operations.length === 0) return undefined;
    const indexOrder = this.sortByIndex(operations);
    if (indexOrder !== undefined) {
      if (this.hasAllTimes) this.assignDisplayTimes(operations, faults, indexOrder);
      return undefined;
    }
    if (!this.hasAllTimes) return undefined;
    if (!this.isMonotonicPerProcess(operations)) {
      if (this.hasIndexRestarted) throw new Error(`the event indexes restart: ${SECOND_RUN_HINT}`);
      return 'the timestamps of a process decrease, so events were ordered by line instead';
    }
    const place = timeRebaserOf([...times, ...faultTimes]) ?? Number;
    const isOrdered = times.every((time, i) => i === 0 || times[i - 1]! <= time);
    for (const operation of operations) {
      const { callIndex, returnIndex } = operation;
      operation.call = place(times[callIndex!]!);
      if (returnIndex !== Infinity) operation.return = place(times[returnIndex!]!);
      if (!isOrdered) operation.callIndex = operation.returnIndex = undefined;
    }
    for (const [i, fault] of faults.entries()) fault.time = place(faultTimes[i]!);
    if (isOrdered) return undefined;
    operations.sort((a, b) => a.call - b.call);
    return 'the events were out of order and have been sorted by :time';
  }

  /** Sorts events by `:index` if all are unique. Returns the order, or `asRead` if unchanged. */
  private sortByIndex(operations: RawOperation[]): readonly number[] | 'asRead' | undefined {
    if (!this.hasIndexes) return undefined;
    if (this.isAscending) return 'asRead';
    const { indexes } = this;
    if (new Set(indexes).size < indexes.length) return undefined;
    const order = indexes.map((_, at) => at).sort((a, b) => indexes[a]! - indexes[b]!);
    const ranks = new Array<number>(order.length);
    for (const [rank, at] of order.entries()) ranks[at] = rank;
    for (const operation of operations) {
      operation.call = operation.callIndex = ranks[operation.callIndex!]!;
      if (operation.returnIndex === Infinity) continue;
      operation.return = operation.returnIndex = ranks[operation.returnIndex!]!;
    }
    operations.sort((a, b) => a.call - b.call);
    return order;
  }

  /** Assigns display times, clamped so that they never decrease. */
  private assignDisplayTimes(
    operations: readonly RawOperation[],
    faults: readonly { time: number }[],
    order: readonly number[] | 'asRead',
  ): void {
    const { times, faultTimes } = this;
    const hasBigInt = [times, faultTimes].some((list) =>
      list.some((time) => typeof time === 'bigint'),
    );
    const place = (hasBigInt ? timeRebaserOf([...times, ...faultTimes]) : undefined) ?? Number;
    let latest = -Infinity;
    const clamped = new Float64Array(times.length);
    for (let rank = 0; rank < times.length; rank++) {
      latest = Math.max(latest, place(times[order === 'asRead' ? rank : order[rank]!]!));
      clamped[rank] = latest;
    }
    for (const operation of operations) {
      operation.call = clamped[operation.callIndex!]!;
      if (operation.returnIndex !== Infinity) operation.return = clamped[operation.returnIndex!]!;
    }
    for (const [i, fault] of faults.entries()) fault.time = place(faultTimes[i]!);
  }

  /** Whether no process goes back in time. */
  private isMonotonicPerProcess(operations: readonly RawOperation[]): boolean {
    const latest = new Map<number, ExactTime>();
    return operations.every(({ process, callIndex, returnIndex }) => {
      const call = this.times[callIndex!]!;
      const end = returnIndex === Infinity ? call : this.times[returnIndex!]!;
      const previousEnd = latest.get(process) ?? -Infinity;
      latest.set(process, end);
      return previousEnd <= call && call <= end;
    });
  }

  private push(times: ExactTime[], time: unknown): void {
    if (isTime(time)) times.push(time);
    else this.hasAllTimes = false;
  }
}
