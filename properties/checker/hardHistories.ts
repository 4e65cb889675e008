/**
 * Generates large register histories that are linearizable by construction but hard to check: high
 * concurrency, few distinct values, crashed writes, many keys.
 *
 * A bug can then be planted: a read returns an older value (`stale`), an unwritten one (`phantom`),
 * or the whole response of an older revision (`staleRevision`).
 */

import { mulberry } from '../../src/base/helpers/mulberry';
import type { History, Operation, WatchedChange } from '../../src/history';

export interface HardHistoryOptions {
  readonly seed: number;
  readonly clients: number;
  readonly operations: number;
  /** Number of keys. Default 1. */
  readonly keys?: number;
  /** Weights of read, write and cas. */
  readonly mix: readonly [number, number, number];
  /** Number of distinct values; 0 makes every written value unique. */
  readonly domain: number;
  /** Fraction of the writes and cas operations that crash. Default 0. */
  readonly crash?: number;
  readonly bug?: 'stale' | 'phantom' | 'staleRevision';
}

interface ScheduledEvent {
  readonly time: number;
  readonly client: number;
  readonly phase: 'call' | 'effect' | 'end';
}

interface PendingOperation {
  readonly f: 'read' | 'write' | 'cas';
  readonly key: string;
  readonly input: unknown;
  readonly id: number;
  readonly process: number;
  readonly call: number;
  readonly callIndex: number;
  readonly fate: 'answered' | 'crashedAfter' | 'crashedBefore';
  response: Pick<Operation, 'outcome' | 'output' | 'rev' | 'mod'> | undefined;
}

/** Returns a seeded generator of numbers in [0, 1). */
export function randomFrom(seed: number): () => number {
  const next = mulberry(seed);
  return () => next() / 2 ** 32;
}

/** A min-heap of events by time. */
class EventQueue {
  private readonly heap: ScheduledEvent[] = [];

  push(event: ScheduledEvent): void {
    const { heap } = this;
    let index = heap.push(event) - 1;
    while (index > 0) {
      const parent = (index - 1) >>> 1;
      if (heap[parent]!.time <= event.time) break;
      heap[index] = heap[parent]!;
      index = parent;
    }
    heap[index] = event;
  }

  pop(): ScheduledEvent | undefined {
    const { heap } = this;
    const first = heap[0];
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return first;
    let index = 0;
    for (;;) {
      let child = 2 * index + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && heap[child + 1]!.time < heap[child]!.time) child++;
      if (heap[child]!.time >= last.time) break;
      heap[index] = heap[child]!;
      index = child;
    }
    heap[index] = last;
    return first;
  }
}

/** Creates a correct store; `apply` executes an operation and returns its response. */
function createRegisters() {
  const cells = new Map<string, { value: unknown; mod: number }>();
  const watch: WatchedChange[] = [];
  let revision = 1;
  const apply = ({ f, key, input }: PendingOperation): PendingOperation['response'] => {
    const cell = cells.get(key) ?? { value: null, mod: 0 };
    if (f === 'read') return { outcome: 'ok', output: cell.value, rev: revision, mod: cell.mod };
    const [from, to] = f === 'write' ? [cell.value, input] : (input as [unknown, unknown]);
    if (cell.value !== from)
      return { outcome: 'fail', output: input, rev: revision, mod: undefined };
    cells.set(key, { value: to, mod: ++revision });
    watch.push({ rev: revision, key, value: to });
    return { outcome: 'ok', output: input, rev: revision, mod: undefined };
  };

  return { cells, watch, take: apply };
}

export function hardHistory(options: HardHistoryOptions): History {
  const random = randomFrom(options.seed);
  const [reads, writes, swaps] = options.mix;
  const eventQueue = new EventQueue();
  const drafts: (PendingOperation | undefined)[] = [];
  const processes = Array.from({ length: options.clients }, (_, i) => i);
  const operations: Operation[] = [];
  const { cells, watch, take: apply } = createRegisters();
  let startedCount = 0;
  let eventCount = 0;
  let nextProcess = options.clients;
  const duration = (): number => 1000 + Math.floor(random() * 100_000);
  const randomValue = (): unknown => Math.floor(random() * options.domain);

  const plan = (client: number, time: number): PendingOperation => {
    const id = startedCount++;
    const key = `k${Math.floor(random() * (options.keys ?? 1))}`;
    const weight = random() * (reads + writes + swaps);
    const f = weight < reads ? 'read' : weight < reads + writes ? 'write' : 'cas';
    const newValue = options.domain === 0 ? id : randomValue();
    const from = options.domain === 0 ? (cells.get(key)?.value ?? null) : randomValue();
    const input = f === 'read' ? null : f === 'write' ? newValue : [from, newValue];
    const crashes = f !== 'read' && random() < (options.crash ?? 0);
    const fate = !crashes ? 'answered' : random() < 0.6 ? 'crashedAfter' : 'crashedBefore';
    const process = processes[client]!;
    const request = { f, key, input, id, process, call: time, callIndex: eventCount++ } as const;
    return { ...request, fate, response: undefined };
  };

  const finish = (draft: PendingOperation, client: number, time: number): void => {
    const { f, key, input, id, process, call, callIndex, response } = draft;
    const request = { id, process, f, key, input, call, callIndex };
    if (draft.fate === 'answered') {
      const end = { return: time, returnIndex: eventCount++ };
      operations[id] = { ...request, ...end, ...response! };
    } else {
      const noReturn = { return: Infinity, returnIndex: Infinity };
      operations[id] = { ...request, ...noReturn, outcome: 'info', output: undefined };
      processes[client] = nextProcess++;
      eventCount++;
    }
  };

  for (let client = 0; client < options.clients; client++) {
    eventQueue.push({ time: duration(), client, phase: 'call' });
  }
  for (let event = eventQueue.pop(); event !== undefined; event = eventQueue.pop()) {
    const { time, client, phase } = event;
    const draft = drafts[client];
    if (phase === 'call') {
      if (startedCount >= options.operations) continue;
      drafts[client] = plan(client, time);
      eventQueue.push({ time: time + duration(), client, phase: 'effect' });
    } else if (phase === 'effect') {
      if (draft!.fate !== 'crashedBefore') draft!.response = apply(draft!);
      eventQueue.push({ time: time + duration(), client, phase: 'end' });
    } else {
      finish(draft!, client, time);
      eventQueue.push({ time: time + duration() / 4, client, phase: 'call' });
    }
  }
  if (options.bug !== undefined) plantBug(operations, watch, options.bug, random);
  return { meta: { valid: options.bug === undefined }, operations, faults: [], watch };
}

/** Corrupts one read in the last quarter of the history, so that it is no longer linearizable. */
function plantBug(
  operations: Operation[],
  watch: readonly WatchedChange[],
  bug: NonNullable<HardHistoryOptions['bug']>,
  random: () => number,
): void {
  const reads = operations.filter(
    ({ f, outcome, mod }) => f === 'read' && outcome === 'ok' && mod! > 0,
  );
  const from = Math.floor(reads.length * (0.75 + random() / 5));
  for (const read of reads.slice(from)) {
    const corrupted = corruptRead(read, operations, watch, bug);
    if (corrupted === undefined) continue;
    operations[read.id] = { ...read, ...corrupted };
    return;
  }
  throw new Error(`cannot plant the bug "${bug}": this history has no suitable read`);
}

/** Returns response fields that make the read non-linearizable; undefined if none surely do. */
function corruptRead(
  read: Operation,
  operations: readonly Operation[],
  watch: readonly WatchedChange[],
  bug: NonNullable<HardHistoryOptions['bug']>,
): Partial<Operation> | undefined {
  if (bug === 'phantom') return { output: 1_000_000 + read.id };
  const changes = operations.filter(
    ({ key, f, outcome, call }) =>
      key === read.key && f !== 'read' && outcome !== 'fail' && call < read.return,
  );
  const olderChanges = watch.filter(({ rev, key }) => key === read.key && rev < read.mod!);
  for (const { rev, value } of olderChanges.slice(-OLD_VALUES_MAX).reverse()) {
    // An old value is surely stale only if it was overwritten after its last write and before the
    // read. For `staleRevision`, any completed write with a higher revision is enough.
    let lastWriteReturn = -Infinity;
    for (const change of changes) {
      if (valueOf(change) === value) lastWriteReturn = Math.max(lastWriteReturn, change.return);
    }
    const isReplaced = changes.some(
      (change) =>
        change.outcome === 'ok' &&
        change.return < read.call &&
        (bug === 'staleRevision' ? change.rev! > rev : change.call > lastWriteReturn),
    );
    if (!isReplaced) continue;
    const headerRevision = bug === 'stale' ? read.rev : rev;
    return { output: value, mod: rev, rev: headerRevision };
  }
  return undefined;
}

/** Maximum number of older values tried for each read. */
const OLD_VALUES_MAX = 200;

function valueOf({ f, input }: Operation): unknown {
  return f === 'cas' ? (input as readonly unknown[])[1] : input;
}
