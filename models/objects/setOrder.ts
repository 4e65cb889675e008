/**
 * Checks linearizability of grow-only sets in time roughly linear in the size of their reads.
 *
 * Each element is absent and then present (`arrivalsOf`), so reads are ordered by inclusion,
 * and an element arrives between the last read without it and the first with it. This gives
 * alternating layers of arrivals and reads. The history is linearizable unless an operation
 * returned before one of an earlier layer was called.
 */

import { formatValue } from '../../src/history';
import { NEVER, type Partition } from '../checker/decider';
import type { Conflict } from '../checker/conflict';
import { deciderOf, type NameOf } from '../deciders';
import { getOrInsert } from '../lookups';
import { registerValue, type RegisterValue } from '../registers/registerValue';
import { describeSetOperation, elementSetOf, elementsOf } from './elements';

const LISTED_MAX = 8;

export const setOrder = deciderOf('set order', describeSetOperation, (part, name) => {
  if (part.operations.some(({ f }) => f === 'remove')) return undefined;
  const conflict = conflictIn(part, name);
  return conflict === undefined ? 'ok' : { ...conflict, isMinimal: true };
});

function conflictIn(part: Partition, name: NameOf): Conflict | undefined {
  const arrivals = arrivalsOf(part);
  if ('culprit' in arrivals) return arrivals;
  const reads = part.operations.flatMap(({ f }, i) => (f === 'read' ? [i] : []));
  const conflict = findInvalidRead(part, reads, arrivals, name);
  if (conflict !== undefined) return conflict;
  const layers = layersOf(part, reads, arrivals, name);
  if ('culprit' in layers) return layers;
  return findShrinkingRead(part, layers, name) ?? findReorder(layers, [...arrivals.values()], name);
}

/** Finds a read that contains an impossible element or misses one that was present. */
function findInvalidRead(
  part: Partition,
  reads: readonly number[],
  arrivals: Arrivals,
  name: NameOf,
): Conflict | undefined {
  const { operations, call, ret } = part;
  const deadlines = Float64Array.from(arrivals.values(), ({ until }) => until).sort();
  let requiredCount = 0;
  // `requiredCount` is the number of elements certainly added before the read; it only grows.
  for (const read of reads) {
    while (requiredCount < deadlines.length && deadlines[requiredCount]! < call[read]!)
      requiredCount++;
    let requiredSeen = 0;
    for (const element of elementsOf(operations[read]!)) {
      const arrival = arrivals.get(registerValue(element));
      if (arrival === undefined) {
        return { culprit: read, involved: [], why: `no operation adds ${formatValue(element)}` };
      }
      if (arrival.from > ret[read]!) {
        const why = `the read has ${arrival.element}, but ${name(arrival.fromBy)} adds it later`;
        return { culprit: read, involved: [arrival.fromBy], why };
      }
      if (arrival.lastRead === read) {
        return { culprit: read, involved: [], why: `it shows ${arrival.element} twice` };
      }
      arrival.lastRead = read;
      if (arrival.until < call[read]!) requiredSeen++;
    }
    if (requiredSeen < requiredCount) return missingIn(part, read, arrivals, name);
  }
  return undefined;
}

/** Builds the conflict for a read that misses elements that were present before its call. */
function missingIn(part: Partition, read: number, arrivals: Arrivals, name: NameOf): Conflict {
  const readElements = elementSetOf(part.operations[read]!);
  const missing: Arrival[] = [];
  for (const [element, arrival] of arrivals) {
    if (arrival.until < part.call[read]! && !readElements.has(element)) missing.push(arrival);
  }
  const [first, ...others] = missing;
  const { element, untilBy } = first!;
  const named = others.slice(0, LISTED_MAX).map((arrival) => arrival.element);
  const rest = others.length > LISTED_MAX ? ` and ${others.length - LISTED_MAX} more` : '';
  const alsoMissing = others.length === 0 ? '' : `; also missing: ${named.join(', ')}${rest}`;
  const evidence = `${name(untilBy)} had returned before the read was called`;
  const why = `${element} is missing, though ${evidence}${alsoMissing}`;
  return { culprit: read, involved: [untilBy], why };
}

/** Reads grouped by their result; each group's result is a strict superset of the previous. */
type Layers = readonly (readonly number[])[];

/** Groups reads by result, smallest first, and records the first group with each element. */
function layersOf(
  part: Partition,
  reads: readonly number[],
  arrivals: Arrivals,
  name: NameOf,
): Layers | Conflict {
  const sizeOf = (read: number): number => elementsOf(part.operations[read]!).length;
  const layers: number[][] = [];
  let size = 0;
  for (const read of [...reads].sort((a, b) => sizeOf(a) - sizeOf(b))) {
    const before = layers.at(-1)?.[0];
    const elements = elementsOf(part.operations[read]!);
    const newArrivals: Arrival[] = [];
    for (const element of elements) {
      const arrival = arrivals.get(registerValue(element))!;
      if (arrival.layer === NEVER) newArrivals.push(arrival);
    }
    if (elements.length - newArrivals.length < size) {
      const [other, culprit] = [Math.min(before!, read), Math.max(before!, read)];
      const why =
        `the read has ${onlyIn(part, culprit, other)} but not ${onlyIn(part, other, culprit)}, ` +
        `and ${name(other)} has the reverse`;
      return { culprit, involved: [other], why };
    }
    if (before === undefined || newArrivals.length > 0) layers.push([]);
    for (const arrival of newArrivals) arrival.layer = layers.length - 1;
    layers.at(-1)!.push(read);
    size = elements.length;
  }
  return layers;
}

/** Returns an element that `read` contains and `other` does not. */
function onlyIn(part: Partition, read: number, other: number): string {
  const otherElements = elementSetOf(part.operations[other]!);
  const elements = elementsOf(part.operations[read]!);
  return formatValue(elements.find((element) => !otherElements.has(registerValue(element))));
}

/** Finds a read with fewer elements than one that returned before its call. */
function findShrinkingRead(part: Partition, layers: Layers, name: NameOf): Conflict | undefined {
  const { call, ret } = part;
  let latest = -1;
  for (const layer of layers) {
    for (const read of layer) {
      if (latest === -1 || ret[read]! > call[latest]!) continue;
      const element = onlyIn(part, read, latest);
      const why = `${element} is missing, though ${name(read)} had returned before its call`;
      return { culprit: latest, involved: [read], why };
    }
    for (const read of layer) if (latest === -1 || call[read]! > call[latest]!) latest = read;
  }
  return undefined;
}

/** Finds a read that contains an element but misses one that was added strictly earlier. */
function findReorder(
  layers: Layers,
  arrivals: readonly Arrival[],
  name: NameOf,
): Conflict | undefined {
  const byLayer = [...arrivals].sort((a, b) => (a.layer < b.layer ? -1 : 1));
  let latest: Arrival | undefined;
  for (let at = 0; at < byLayer.length;) {
    const { layer } = byLayer[at]!;
    let latestSoFar = latest;
    for (; at < byLayer.length && byLayer[at]!.layer === layer; at++) {
      const arrival = byLayer[at]!;
      if (latest !== undefined && arrival.until < latest.from) {
        const [read] = layers[latest.layer]!;
        const { element, untilBy } = arrival;
        const why =
          `the read has ${latest.element} but not ${element}, though ${name(untilBy)} had ` +
          `returned before ${name(latest.fromBy)} was called`;
        return { culprit: read!, involved: [untilBy, latest.fromBy], why };
      }
      if (latestSoFar === undefined || arrival.from > latestSoFar.from) latestSoFar = arrival;
    }
    latest = latestSoFar;
  }
  return undefined;
}

interface Arrival {
  /** The element, formatted for messages. */
  readonly element: string;
  /** Earliest event at which the element can have been added; `fromBy` is the operation. */
  readonly from: number;
  readonly fromBy: number;
  /** Event by which the element must be in the set, or NEVER; `untilBy` is the operation. */
  readonly until: number;
  readonly untilBy: number;
  /** With reads ordered by result size, the first group that has the element; NEVER if none. */
  layer: number;
  /** Index of the last read that returned the element; used to detect duplicates in a read. */
  lastRead: number;
}

const NONE = -1;

/** Indexes of the operations that bound the time at which one element was added. */
interface Evidence {
  /** The first `add` operation that may have inserted the element. */
  add: number;
  /** The add that reported inserting the element. */
  inserter: number;
  /** The earliest-returning operation that proves the element present. */
  presentBy: number;
  /** The last-called `contains` that did not find the element. */
  absentBy: number;
}

const noEvidence = (): Evidence => ({ add: NONE, inserter: NONE, presentBy: NONE, absentBy: NONE });

type Arrivals = ReadonlyMap<RegisterValue, Arrival>;

/**
 * Returns when each element can have been added, or a conflict about a single element. That is
 * between the first call and the first return of its adds. Adds that report whether they changed
 * the set, and `contains` operations, narrow that interval.
 */
function arrivalsOf(part: Partition): Arrivals | Conflict {
  const evidenceByElement = new Map<RegisterValue, Evidence>();
  for (let i = 0; i < part.operations.length; i++) {
    const { f, input } = part.operations[i]!;
    if (f === 'read') continue;
    const evidence = getOrInsert(evidenceByElement, registerValue(input), noEvidence);
    const conflict = record(part, evidence, i);
    if (conflict !== undefined) return conflict;
  }
  const arrivals = new Map<RegisterValue, Arrival>();
  for (const [element, evidence] of evidenceByElement) {
    const arrival = arrivalOf(part, evidence);
    if (arrival === undefined) continue;
    if ('culprit' in arrival) return arrival;
    arrivals.set(element, arrival);
  }
  return arrivals;
}

function record(
  { operations, ret }: Partition,
  evidence: Evidence,
  i: number,
): Conflict | undefined {
  const { f, input, output, outcome } = operations[i]!;
  if (f === 'contains' && typeof output !== 'boolean') {
    return { culprit: i, involved: [], why: 'its response is neither true nor false' };
  }
  if (f === 'contains' && output === false) {
    evidence.absentBy = i;
    return undefined;
  }
  if (ret[i] !== NEVER && (evidence.presentBy === NONE || ret[i]! < ret[evidence.presentBy]!))
    evidence.presentBy = i;
  if (f === 'contains' || (outcome === 'ok' && output === false)) return undefined;
  if (evidence.add === NONE) evidence.add = i;
  if (outcome !== 'ok' || output !== true) return undefined;
  if (evidence.inserter !== NONE) {
    const why = `${formatValue(input)} had already been added and was never removed`;
    return { culprit: i, involved: [evidence.inserter], why };
  }
  evidence.inserter = i;
  return undefined;
}

/** Returns when the element can have been added; undefined if it was never added or seen. */
function arrivalOf(part: Partition, evidence: Evidence): Arrival | Conflict | undefined {
  const { operations, call, ret } = part;
  const { add, inserter, presentBy, absentBy } = evidence;
  const until = presentBy === NONE ? NEVER : ret[presentBy]!;
  const first = inserter === NONE ? add : inserter;
  if (first === NONE) {
    if (presentBy === NONE) return undefined;
    const why = `no operation adds ${formatValue(operations[presentBy]!.input)}`;
    return { culprit: presentBy, involved: [], why };
  }
  const element = formatValue(operations[first]!.input);
  const fromBy = absentBy !== NONE && call[absentBy]! > call[first]! ? absentBy : first;
  const from = call[fromBy]!;
  if (from > until) {
    return fromBy === add
      ? { culprit: presentBy, involved: [add], why: `${element} was added only later` }
      : { culprit: fromBy, involved: [presentBy], why: `${element} was present before its call` };
  }
  return { element, from, fromBy, until, untilBy: presentBy, layer: NEVER, lastRead: NONE };
}
