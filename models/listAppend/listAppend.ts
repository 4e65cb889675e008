/**
 * Strict serializability of Jepsen's list-append workload, by the method of Elle (Kingsbury and
 * Alvaro, 2020). Reads reveal the order of each key's appends, and with it the dependencies
 * between transactions. A history passes exactly if these and real time form no cycle.
 */

import { countWhile } from '../../src/base/helpers/countWhile';
import { shortened } from '../../src/base/helpers/words';
import { formatValue, type Operation } from '../../src/history';
import type { FindingKind } from '../check';
import { conflictDecision } from '../checker/conflict';
import type { Decision, Partition } from '../checker/decider';
import { stateless } from '../jepsen/criterion';
import type { Model } from '../model';
import { DependencyGraph, type Edge } from './graph';
import {
  isAppend,
  isTransaction,
  listsOf,
  shortValue,
  type Anomaly,
  type Append,
  type List,
  type MicroOperation,
} from './lists';

const NAME = 'list-append';
const ELEMENTS_SHOWN_MAX = 6;
const CHARACTERS_MAX = 300;

const notSerializable: FindingKind = {
  kind: 'not-strictly-serializable',
  failureTitle: 'The transactions are not strictly serializable',
  category: 'other',
};

/** An edge has the list that orders its two transactions, or none if real time does. */
type Graph = DependencyGraph<List | undefined>;

/** Lists that transactions append to and read: `[["append", key, 1], ["r", key, null]]`. */
export function listAppend(): Model<null> {
  return { ...stateless, name: NAME, operations: ['txn'], describeOperation, criterion: decide };
}

export function isListAppendWorkload(operations: readonly Operation[]): boolean {
  const inputs = operations.map(({ input }) => input);
  if (!inputs.every(isTransaction)) return false;
  const readsList = ({ output }: Operation): boolean =>
    isTransaction(output) && output.some(([, , list]) => Array.isArray(list));
  return inputs.some((steps) => steps.some(isAppend)) || operations.some(readsList);
}

function decide(part: Partition): Decision {
  const lists = listsOf(part.operations);
  const ambiguous = lists.find(({ repeated }) => repeated !== undefined);
  if (ambiguous !== undefined) {
    const [element, key] = [ambiguous.repeated!.element, ambiguous.key].map(shortValue);
    const reason = `${element} is appended to key ${key} twice; a key's elements must be unique`;
    return { verdict: 'unknown', method: NAME, reason };
  }
  if (lists.every(({ reads }) => reads.length === 0))
    return { verdict: 'unknown', method: NAME, reason: 'no list was read', isUnseen: true };
  for (const list of lists) {
    const anomaly = list.findAnomaly();
    if (anomaly !== undefined) return failure(part, anomaly, true);
  }
  const cycle = graphOf(part, lists).shortestCycle();
  if (cycle === undefined) return { verdict: 'ok', method: NAME };
  const { edges, isShortest } = cycle;
  const reasons = edges.map((edge) => reasonFor(edge, part.operations));
  const members = edges.map(({ from }) => from).sort((a, b) => b - a);
  const involved = [...new Set([...members, ...reasons.flatMap(({ reader }) => reader ?? [])])];
  const why = reasons.map(({ text }) => text).join('; ');
  const name = `${isShortest ? 'shortest ' : ''}cycle of ${edges.length} transactions`;
  // Among more transactions, an indirect dependency may make one of them unnecessary.
  return failure(part, { name, involved, why }, involved.length === 2);
}

function failure(part: Partition, { name, involved, why }: Anomaly, isMinimal: boolean): Decision {
  const culprit = involved[0]!;
  const subject = nameOf(part.operations[culprit]!);
  const message = `${subject} violates strict serializability: ${name}: ${why}`;
  const details = { message, context: [], anomaly: notSerializable };
  const conflict = { culprit, involved, why, isMinimal };
  return conflictDecision(NAME, part, conflict, describeOperation, details);
}

function graphOf({ operations, call, ret }: Partition, lists: readonly List[]): Graph {
  const graph: Graph = new DependencyGraph(operations.length);
  // A transaction without a response counts only if a read shows one of its appends.
  const hasCommitted = operations.map(({ outcome }) => outcome === 'ok');
  for (const { order } of lists) for (const { by } of order) hasCommitted[by] = true;
  // The junction of a call leads to its transaction and to all later ones.
  const junctions = operations.map(() => graph.addJunction());
  for (const [at, junction] of junctions.entries()) {
    if (at > 0) graph.add(junction - 1, junction, undefined);
    if (!hasCommitted[at]) continue;
    graph.add(junction, at, undefined);
    const later = junctions[countWhile(call, (position) => position < ret[at]!)];
    if (later !== undefined) graph.add(at, later, undefined);
  }
  for (const list of lists) addDependencies(graph, list, hasCommitted);
  return graph;
}

function addDependencies(graph: Graph, list: List, hasCommitted: readonly boolean[]): void {
  const { order, reads, appends } = list;
  for (let i = 1; i < order.length; i++) graph.add(order[i - 1]!.by, order[i]!.by, list);
  const lastReaders = new Set<number>();
  for (const { by, startLength } of reads) {
    if (startLength > 0) graph.add(order[startLength - 1]!.by, by, list);
    if (startLength < order.length) graph.add(by, order[startLength]!.by, list);
    else lastReaders.add(by);
  }
  // The appends that no read shows follow all others, and all reads, in an unknown order.
  const unseen = [...appends.values()].filter(
    ({ by, isSeen, previous }) => hasCommitted[by] && !isSeen && previous === undefined,
  );
  // Through a junction, a transaction that both reads and appends would precede itself.
  const hub = unseen.find(({ by }) => lastReaders.has(by))?.by ?? graph.addJunction();
  for (const by of lastReaders) graph.add(by, hub, list);
  for (const { by } of unseen) {
    graph.add(hub, by, list);
    if (order.length > 0) graph.add(order.at(-1)!.by, by, list);
  }
}

/** Explains an edge. The order of two appends also needs the `reader` that has seen it. */
function reasonFor(
  edge: Edge<List | undefined>,
  operations: readonly Operation[],
): { readonly text: string; readonly reader?: number } {
  const { from, to, label: list } = edge;
  const [first, second] = [from, to].map((at) => nameOf(operations[at]!));
  if (list === undefined) return { text: `${first} ended before ${second} began (real time)` };
  const { order, reads, appends, key } = list;
  const [earlier, later] = [
    order.findLast(({ by }) => by === from),
    [...appends.values()].find(({ by, previous }) => by === to && previous === undefined),
  ];
  const textOf = ({ element }: Append): string =>
    `${shortValue(element)} to key ${shortValue(key)}`;
  const hasRead = (reader: number, test: (length: number) => boolean): boolean =>
    reads.some(({ by, startLength }) => by === reader && test(startLength));
  if (earlier && hasRead(to, (length) => order[length - 1] === earlier))
    return { text: `${first} appended ${textOf(earlier)}, which ${second} read (wr)` };
  const position = later!.isSeen ? order.indexOf(later!) : order.length;
  if (hasRead(from, (length) => length === position))
    return { text: `${first} did not see that ${second} appended ${textOf(later!)} (rw)` };
  const next = `${second} appended ${shortValue(later!.element)}`;
  const reader = reads.find(({ elements }) => elements.length === order.length)!.by;
  const text = `${first} appended ${textOf(earlier!)} before ${next} (ww)`;
  if (operations[from]!.outcome === 'ok') return { text, reader };
  // Only wr and ww edges leave a transaction without a response, and a wr edge names its read.
  const proof = `${nameOf(operations[reader]!)} read ${shortValue(earlier!.element)}`;
  return { text: `${text}; ${first} had no response, but committed, because ${proof}`, reader };
}

const nameOf = ({ id }: Operation): string => `T${id}`;

function describeOperation(operation: Operation): string {
  const { input, output, outcome } = operation;
  const steps = outcome === 'ok' && isTransaction(output) ? output : input;
  const describeStep = (step: MicroOperation): string => {
    const [, key, value] = step;
    if (isAppend(step)) return `append(${shortValue(key)}, ${shortValue(value)})`;
    const elements = (value ?? []) as readonly unknown[];
    const shown = elements.slice(-ELEMENTS_SHOWN_MAX).map(shortValue).join(' ');
    const result = ` -> [${elements.length > ELEMENTS_SHOWN_MAX ? '... ' : ''}${shown}]`;
    return `read(${shortValue(key)})${outcome === 'ok' ? result : ''}`;
  };
  const text = isTransaction(steps) ? steps.map(describeStep).join(', ') : formatValue(steps);
  const suffix = { ok: '', fail: ' -> failed', info: ' -> unknown' }[outcome];
  return `${nameOf(operation)}: ${shortened(text, CHARACTERS_MAX)}${suffix}`;
}
