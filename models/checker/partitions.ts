/**
 * Prepares a history for checking: numbers its events in time order and splits it by partition.
 *
 * Ranks replace times: event a happened before event b iff its rank is smaller. Intervals are
 * closed, so of two events with equal time and unknown order the call comes first. Operations that
 * neither change nor observe anything are dropped here, once for all deciders.
 */

import { addTo } from '../../src/base/helpers/lists';
import type { Operation } from '../../src/history';
import type { Model } from '../model';
import { ModelError } from '../modelError';
import { NEVER, type Partition } from './decider';

/** Whether the operation can be dropped from the history without changing any verdict. */
function isIrrelevant<State>(model: Model<State>, operation: Operation): boolean {
  switch (operation.outcome) {
    case 'ok':
      return false;
    case 'fail':
      return model.observesFailure?.(operation) !== true;
    case 'info':
      return model.effect?.(operation) === 'observe';
  }
}

/** Spare capacity for events that belong to no operation, such as faults. */
const EXTRA_POSITIONS = 256;

/** Up to this length, plain arrays are used: allocating a typed array costs more than it saves. */
const PLAIN_ARRAY_MAX = 512;

type Numbers = Float64Array | number[];

function nanArray(length: number): Numbers {
  return (length > PLAIN_ARRAY_MAX ? new Float64Array(length) : new Array<number>(length)).fill(
    NaN,
  );
}

interface Ranks {
  readonly call: Numbers;
  readonly ret: Numbers;
}

/** Orders events by their recorded `callIndex` and `returnIndex`, if those match the times. */
class Positions {
  private readonly call: Numbers;
  private readonly ret: Numbers;
  private readonly times: Numbers;
  private isUsable = true;

  constructor(count: number) {
    this.call = nanArray(count);
    this.ret = nanArray(count);
    // Most histories have two events per operation, plus a few fault events.
    this.times = nanArray(4 * count + EXTRA_POSITIONS);
  }

  record(i: number, operation: Operation): void {
    if (!this.isUsable) return;
    const { callIndex, returnIndex } = operation;
    const { times } = this;
    const end = operation.outcome === 'info' ? NEVER : returnIndex;
    if (callIndex === undefined || returnIndex === undefined || end === undefined) {
      this.isUsable = false;
    } else if (callIndex >= times.length || (end !== NEVER && end >= times.length)) {
      this.isUsable = false;
    } else {
      this.call[i] = callIndex;
      this.ret[i] = end;
      times[callIndex] = operation.call;
      if (end !== NEVER) times[end] = operation.return;
    }
  }

  /** Returns the event order; undefined if indexes are missing or contradict the timestamps. */
  ranks(): Ranks | undefined {
    if (!this.isUsable) return undefined;
    const { times } = this;
    let latestTime = -Infinity;
    for (let at = 0; at < times.length; at++) {
      const time = times[at]!;
      if (time < latestTime) return undefined;
      if (time > latestTime) latestTime = time;
    }
    return { call: this.call, ret: this.ret };
  }
}

/** Numbers all call and return events in chronological order, without ties. */
function ranksByTime(operations: readonly Operation[]): Ranks {
  const count = operations.length;
  const call = new Float64Array(count);
  const ret = new Float64Array(count).fill(NEVER);
  const hasPositions = operations.every(
    ({ callIndex, returnIndex }) => callIndex !== undefined && returnIndex !== undefined,
  );
  // Event 2i is the call of operation i, event 2i+1 its return.
  const events: number[] = [];
  for (let i = 0; i < count; i++) {
    events.push(2 * i);
    if (operations[i]!.outcome !== 'info') events.push(2 * i + 1);
  }
  const timeOf = (event: number): number => {
    const operation = operations[event >> 1]!;
    return event % 2 === 0 ? operation.call : operation.return;
  };
  const positionOf = (event: number): number => {
    const operation = operations[event >> 1]!;
    return (event % 2 === 0 ? operation.callIndex : operation.returnIndex)!;
  };
  events.sort(
    (a, b) =>
      timeOf(a) - timeOf(b) ||
      (hasPositions ? positionOf(a) - positionOf(b) : (a % 2) - (b % 2) || a - b),
  );
  events.forEach((event, rank) => {
    if (event % 2 === 0) call[event >> 1] = rank;
    else ret[event >> 1] = rank;
  });
  return { call, ret };
}

/**
 * Splits a history into partitions, smallest first, and rejects operations unknown to the model.
 * Makes a single pass, because a large history does not fit in the CPU cache.
 */
export function partitionHistory<State>(
  recorded: readonly Operation[],
  model: Model<State>,
): readonly Partition[] {
  const implicitOps = model.unasked?.(recorded) ?? [];
  const operations = implicitOps.length === 0 ? recorded : [...recorded, ...implicitOps];
  const positions = new Positions(operations.length);
  const groups = new Map<string | undefined, number[]>();
  const refused: Operation[] = [];
  const knownNames = model.operations === undefined ? undefined : new Set(model.operations);
  let lastName: string | undefined;
  for (let i = 0; i < operations.length; i++) {
    const operation = operations[i]!;
    if (operation.f !== lastName) {
      if (knownNames !== undefined && !knownNames.has(operation.f)) rejectUnknown(operation, model);
      lastName = operation.f;
    }
    positions.record(i, operation);
    if (isIrrelevant(model, operation)) {
      if (operation.outcome === 'fail') refused.push(operation);
      continue;
    }
    addTo(groups, model.partition?.(operation), i);
  }
  const ranks = positions.ranks() ?? ranksByTime(operations);
  const parts: Partition[] = [];
  for (const [key, indexes] of groups) parts.push(makePart(key, indexes, operations, ranks));
  if (parts.length === 1 && refused.length > 0) return [{ ...parts[0]!, refused }];
  return parts.sort((a, b) => a.operations.length - b.operations.length);
}

function rejectUnknown<State>(operation: Operation, model: Model<State>): never {
  const knownNames = model.operations!.join(', ');
  const reason = `the model ${model.name} has no operation "${operation.f}" (it has ${knownNames})`;
  throw new ModelError(operation, reason);
}

function makePart(
  key: string | undefined,
  indexes: number[],
  operations: readonly Operation[],
  ranks: Ranks,
): Partition {
  const isSorted = indexes.every(
    (i, at) => at === 0 || ranks.call[indexes[at - 1]!]! < ranks.call[i]!,
  );
  if (!isSorted) indexes.sort((a, b) => ranks.call[a]! - ranks.call[b]!);
  const count = indexes.length;
  const part = {
    key,
    operations: new Array<Operation>(count),
    call: new Float64Array(count),
    ret: new Float64Array(count),
  };
  for (let at = 0; at < count; at++) {
    part.operations[at] = operations[indexes[at]!]!;
    part.call[at] = ranks.call[indexes[at]!]!;
    part.ret[at] = ranks.ret[indexes[at]!]!;
  }
  return part;
}
