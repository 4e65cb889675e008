/**
 * Checks linearizability of registers in which no value is written twice, in O(n log n).
 *
 * Gibbons and Korach, "Testing shared memories" (SIAM J. Comput. 26, 1997): a write and the reads
 * of its value form a cluster, which no other cluster may interrupt. A successful cas ties the
 * cluster of the value it found to that of the value it left, so clusters chain into *blocks*
 * whose inner order is given. Let f be the earliest return in a block and s its latest call. Block
 * A must precede B iff f(A) < s(B). With f < s the block fills the time from f to s (a forward
 * zone), else it fits into any moment of [s, f] (a backward zone); an order exists iff no two
 * forward zones overlap, no backward zone lies inside a forward one and every block is possible
 * in itself. Writes of unknown outcome count when their value was seen, else they are left out.
 *
 * A failed cas only shows which value was *not* present. Failed cas are inserted into the order
 * afterwards; if they do not fit, the general search takes over.
 */

import { formatValue, type Operation } from '../../src/history';
import type { Budget } from '../checker/budget';
import type { Decider, Partition } from '../checker/decider';
import { conflictDecision, type Conflict } from '../checker/conflict';
import { namesIn, type NameOf } from '../deciders';
import { casOf, registerValue, type RegisterValue } from './registerValue';
import { countWhile } from '../../src/base/helpers/countWhile';

/** The operations on one value: its writer and its readers. */
interface Cluster {
  readonly value: RegisterValue;
  /** Index of the writer; -1 for the initial value. */
  writer: number;
  readonly readers: number[];
  /** The cas that replaced the value; -1 when none did. */
  successor: number;
}

interface Block {
  readonly clusters: readonly Cluster[];
  /** Indexes of the block's operations, in the only order in which they can be linearized. */
  readonly order: readonly number[];
  /** Earliest return time in the block (operation `first`); `s` is the latest call (`last`). */
  readonly f: number;
  readonly first: number;
  readonly s: number;
  readonly last: number;
}

const METHOD = 'zones';
const NONE = -1;

export function zones(initial: RegisterValue, describe: (operation: Operation) => string): Decider {
  return (part, budget) => {
    const clusters = collectClusters(part, initial, budget);
    if (clusters === undefined) return undefined;
    if ('why' in clusters) return conflictDecision(METHOD, part, clusters, describe);
    const blocks = chainBlocks(part, clusters, initial, budget);
    if (blocks === undefined) return undefined;
    if ('why' in blocks) return conflictDecision(METHOD, part, blocks, describe);
    const name = namesIn(part, describe);
    const forwardZones = blocks.filter(({ f, s }) => f < s).sort((a, b) => a.f - b.f);
    const conflict = innerConflict(part, blocks, name) ?? findOverlap(blocks, forwardZones, name);
    if (conflict !== undefined) return conflictDecision(METHOD, part, conflict, describe);
    const order = insertFailedCas(part, initial, orderBlocks(blocks, forwardZones));
    if (order === undefined) return undefined;
    return { verdict: 'ok', method: METHOD, order: order.map((i) => part.operations[i]!) };
  };
}

/** Returns the value that an operation writes; undefined when it changes nothing. */
function writtenBy(operation: Operation): RegisterValue | undefined {
  if (operation.f === 'read' || operation.outcome === 'fail') return undefined;
  if (operation.f === 'write') return registerValue(operation.input);
  const [from, to] = casOf(operation);
  return from === to ? undefined : to;
}

/** Groups operations by value. Gives up on a value not written exactly once, or a full heap. */
function collectClusters(
  part: Partition,
  initial: RegisterValue,
  budget: Budget,
): ReadonlyMap<RegisterValue, Cluster> | Conflict | undefined {
  const { operations } = part;
  const clusters = new Map<RegisterValue, Cluster>();
  const addCluster = (value: RegisterValue, writer: number): void => {
    clusters.set(value, { value, writer, readers: [], successor: NONE });
  };
  addCluster(initial, NONE);
  for (let i = 0; i < operations.length; i++) {
    if (!budget.hasRoom(i)) return undefined;
    const value = writtenBy(operations[i]!);
    if (value === undefined) continue;
    if (clusters.has(value)) return undefined;
    addCluster(value, i);
  }
  for (let i = 0; i < operations.length; i++) {
    const { f, outcome, output } = operations[i]!;
    if (f === 'write' || outcome !== 'ok') continue;
    const [seen, written] =
      f === 'read' ? [registerValue(output), undefined] : casOf(operations[i]!);
    const cluster = clusters.get(seen);
    if (cluster === undefined) return undefined;
    if (written === undefined || written === seen) {
      cluster.readers.push(i);
    } else if (cluster.successor === NONE) {
      cluster.successor = i;
    } else {
      const why =
        `${formatValue(seen)} was written only once, but another cas ` +
        `by process ${operations[cluster.successor]!.process} already replaced it`;
      return { culprit: i, involved: [cluster.successor, i], why };
    }
  }
  return resolveIndeterminate(part, clusters);
}

/** Keeps indeterminate writes whose value was observed, and drops the others. */
function resolveIndeterminate(
  { operations }: Partition,
  clusters: Map<RegisterValue, Cluster>,
): Map<RegisterValue, Cluster> | Conflict | undefined {
  // If an indeterminate cas took effect, so did the write of the value that it replaced.
  const isSeen = ({ readers, successor }: Cluster): boolean =>
    readers.length > 0 || successor !== NONE;
  const isUnknown = ({ writer }: Cluster): boolean =>
    writer !== NONE && operations[writer]!.outcome === 'info';
  const pending = [...clusters.values()].filter((cluster) => isUnknown(cluster) && isSeen(cluster));
  for (let cluster = pending.pop(); cluster !== undefined; cluster = pending.pop()) {
    const { writer } = cluster;
    if (operations[writer]!.f !== 'cas') continue;
    const [from] = casOf(operations[writer]!);
    const replaced = clusters.get(from);
    if (replaced === undefined) return undefined;
    if (replaced.successor !== NONE) {
      const involved = [replaced.successor, writer];
      const why = `two cas operations replaced ${formatValue(from)}, which was written only once`;
      return { culprit: replaced.successor, involved, why };
    }
    const wasSeen = isSeen(replaced);
    replaced.successor = writer;
    if (isUnknown(replaced) && !wasSeen) pending.push(replaced);
  }
  for (const cluster of [...clusters.values()]) {
    if (isUnknown(cluster) && !isSeen(cluster)) clusters.delete(cluster.value);
  }
  return clusters;
}

/** Links values that a cas replaced by one another into blocks; undefined if the heap is full. */
function chainBlocks(
  part: Partition,
  clusters: ReadonlyMap<RegisterValue, Cluster>,
  initial: RegisterValue,
  budget: Budget,
): Block[] | Conflict | undefined {
  const { operations, call, ret } = part;
  const blocks: Block[] = [];
  for (const start of clusters.values()) {
    const isStart = start.writer === NONE || operations[start.writer]!.f === 'write';
    if (!isStart) continue;
    if (!budget.hasRoom(blocks.length)) return undefined;
    const order: number[] = [];
    const members: Cluster[] = [];
    for (let cluster: Cluster | undefined = start; cluster !== undefined;) {
      members.push(cluster);
      if (cluster.writer !== NONE) order.push(cluster.writer);
      order.push(...cluster.readers);
      const { successor }: Cluster = cluster;
      cluster = successor === NONE ? undefined : clusters.get(casOf(operations[successor]!)[1]);
    }
    // The initial value precedes every operation.
    const isInitial = start.value === initial && start.writer === NONE;
    let [f, first, s, last] = [isInitial ? -1 : Infinity, NONE, -1, NONE];
    for (const i of order) {
      if (ret[i]! < f) {
        f = ret[i]!;
        first = i;
      }
      if (call[i]! > s) {
        s = call[i]!;
        last = i;
      }
    }
    // Copy to trim spare capacity: pushing to an empty array allocates 17 slots.
    blocks.push({ clusters: members.slice(), order: order.slice(), f, first, s, last });
  }
  const chained = new Set<Cluster>();
  for (const block of blocks) for (const cluster of block.clusters) chained.add(cluster);
  if (chained.size === clusters.size) return blocks;
  // The unchained values were each written by a cas that replaced another of them: a cycle.
  const cycle = [...clusters.values()].filter((cluster) => !chained.has(cluster));
  const involved = cycle.map(({ writer }) => writer);
  return { culprit: involved[0]!, involved, why: 'these cas operations form a cycle' };
}

/** Finds a real-time violation in a chain of values. Reads of one value may be in any order. */
function innerConflict(
  { operations, call, ret }: Partition,
  blocks: readonly Block[],
  nameOf: NameOf,
): Conflict | undefined {
  for (const { clusters } of blocks) {
    let latest = NONE;
    const trackLatest = (i: number): void => {
      if (latest === NONE || call[i]! > call[latest]!) latest = i;
    };
    for (const { writer, readers } of clusters) {
      const members = writer === NONE ? readers : [writer, ...readers];
      for (const i of members) {
        if (latest !== NONE && ret[i]! < call[latest]!) {
          const [culprit, other] = operations[latest]!.f === 'read' ? [latest, i] : [i, latest];
          const name = nameOf(other);
          const why =
            culprit === latest
              ? `it must be ordered before ${name}, but started after that had returned`
              : `it must be ordered after ${name}, but returned before that started`;
          return { culprit, involved: [other, culprit], why };
        }
        if (i === writer) trackLatest(i);
      }
      readers.forEach(trackLatest);
    }
  }
  return undefined;
}

/** Finds two value chains (blocks) whose time spans force each to precede the other. */
function findOverlap(blocks: Block[], forwardZones: Block[], name: NameOf): Conflict | undefined {
  for (let i = 1; i < forwardZones.length; i++) {
    if (forwardZones[i]!.f < forwardZones[i - 1]!.s) {
      return conflictOf(forwardZones[i - 1]!, forwardZones[i]!, name);
    }
  }
  for (const zone of blocks) {
    if (zone.f < zone.s || zone.order.length === 0) continue;
    const around = zoneBefore(forwardZones, zone.s);
    if (around !== undefined && zone.f < around.s) return conflictOf(around, zone, name);
  }
  return undefined;
}

/** Returns the last of the sorted forward zones (Gibbons-Korach) that starts before `moment`. */
function zoneBefore(forwardZones: readonly Block[], moment: number): Block | undefined {
  const before = countWhile(forwardZones, (block) => block.f < moment);
  return forwardZones[before - 1];
}

/** Builds the conflict for two blocks of operations that would each have to precede the other. */
function conflictOf(a: Block, b: Block, nameOf: NameOf): Conflict {
  const [early, late] = a.s > b.s ? [b, a] : [a, b];
  const name = (i: number): string => (i === NONE ? 'the start' : nameOf(i));
  const starts = [early.order[0], late.order[0]].filter((i) => i !== undefined);
  const involved = [...starts, early.first, early.last, late.first, late.last];
  return {
    culprit: late.last,
    involved: [...new Set(involved)].filter((i) => i !== NONE).sort((x, y) => x - y),
    why:
      `the value it saw was present before ${name(early.last)} was called (${name(late.first)} ` +
      `had returned), another value replaced it (${name(early.first)} had returned before), ` +
      `and no value is written twice`,
  };
}

/** Sorts blocks by start time. A block that fits at any instant takes the first free instant. */
function orderBlocks(blocks: readonly Block[], forwardZones: readonly Block[]): number[] {
  const placed = blocks.map((block) => {
    if (block.f < block.s) return { block, at: block.f };
    const around = zoneBefore(forwardZones, block.s);
    const isCovered = around !== undefined && around.s > block.s;
    return { block, at: isCovered ? around.s : block.s };
  });
  return placed.sort((a, b) => a.at - b.at).flatMap(({ block }) => block.order);
}

/**
 * Returns the order with the failed cas operations in it; undefined if one does not fit.
 *
 * A failed cas fits wherever real time allows and the value differs from the expected one. Placing
 * them in call order, each as early as possible, also preserves real time among them.
 */
function insertFailedCas(
  part: Partition,
  initial: RegisterValue,
  order: readonly number[],
): readonly number[] | undefined {
  const { operations, call, ret } = part;
  const failed = [...operations.keys()].filter((i) => operations[i]!.outcome === 'fail');
  if (failed.length === 0) return order;
  const count = order.length;
  // values[k] is the value of the register after the first k operations.
  const values: RegisterValue[] = [initial];
  const latestCall = new Float64Array(count + 1).fill(-Infinity);
  const earliestReturn = new Float64Array(count + 1).fill(Infinity);
  for (let k = 0; k < count; k++) {
    const written = writtenBy(operations[order[k]!]!);
    values.push(written === undefined ? values[k]! : written);
    latestCall[k + 1] = Math.max(latestCall[k]!, call[order[k]!]!);
  }
  for (let k = count - 1; k >= 0; k--) {
    earliestReturn[k] = Math.min(earliestReturn[k + 1]!, ret[order[k]!]!);
  }
  const inserted: number[][] = Array.from({ length: count + 1 }, () => []);
  // Preserve real-time order among the failed cas operations themselves.
  const byReturn = [...failed].sort((a, b) => ret[a]! - ret[b]!);
  const placeOf = new Map<number, number>();
  let returnedCount = 0;
  let minPlace = 0;
  for (const i of failed) {
    while (returnedCount < byReturn.length && ret[byReturn[returnedCount]!]! < call[i]!) {
      minPlace = Math.max(minPlace, placeOf.get(byReturn[returnedCount++]!)!);
    }
    const [from] = casOf(operations[i]!);
    const afterReturned = countWhile(earliestReturn, (earliest) => earliest < call[i]!);
    let place = Math.max(minPlace, afterReturned);
    while (place <= count && latestCall[place]! <= ret[i]! && values[place] === from) place++;
    if (place > count || latestCall[place]! > ret[i]!) return undefined;
    placeOf.set(i, place);
    inserted[place]!.push(i);
  }
  return inserted.flatMap((group, k) => (k < count ? [...group, order[k]!] : group));
}
