/**
 * Records a workload's events as they happen, one line per event.
 *
 * Invariant: every event reaches the sink before the recording call returns, so a killed run loses
 * at most its last line. Events are also kept in memory. The clock and the sink are injected.
 */

import { normalizeOutputs } from './normalize/outputs';
import { deepCopy } from './values';
import { HistoryError } from './errors';
import {
  encodeEvent,
  encodeFault,
  encodeMeta,
  encodeMoreMeta,
  encodeWatch,
  encodeWatchLog,
} from './jsonl/jsonlWriter';
import { Pairing, type Invocation } from './pairing';
import {
  LIVE_RECORDER,
  type FaultPhase,
  type FaultRecord,
  type History,
  type HistoryMeta,
  type RecordedCompletion,
  type WatchedChange,
} from './types';
import type { WatchLog } from './watches';
import { wrapClient, type WrappedMethods } from './wrapClient';

/** The destination of a recorder's output. Each call receives one line, with its newline. */
export interface HistorySink {
  write(line: string): unknown;
}

export interface HistoryRecorderOptions {
  /**
   * Returns the monotonic time in nanoseconds.
   *
   * If the clock goes backwards, the latest time is used instead.
   */
  readonly clock: () => number | bigint;
  /** Object whose `write(line)` receives each event as JSONL. Default: none. */
  readonly sink?: HistorySink;
  /** Metadata to write as the first line. Default: empty. */
  readonly meta?: HistoryMeta;
  /** Skips copying values. Faster, but safe only if they are never mutated. Default false. */
  readonly keepsReferences?: boolean;
  /** Maximum events kept in memory; the sink gets all. Default 4,000,000 (about 2 GiB). */
  readonly eventsKeptMax?: number;
}

export interface RecordedFault {
  readonly fault: string;
  readonly phase: FaultPhase;
  readonly targets: readonly string[];
  readonly detail?: unknown;
}

const EVENTS_KEPT_MAX_DEFAULT = 4_000_000;
const outcomes: readonly unknown[] = ['ok', 'fail', 'info'];

/** Rejects `input` and `output`, which belong to operations; an event has only `value`. */
function requireOneValue(event: object, subject: string): void {
  const { value, input, output } = event as Readonly<Record<string, unknown>>;
  if (value !== undefined || (input === undefined && output === undefined)) return;
  throw new HistoryError('misuse', `${subject} goes into "value", not into "input" or "output"`);
}

/** Records the operations of concurrent clients as a history. */
export class HistoryRecorder {
  private meta: HistoryMeta;
  private readonly sink: HistorySink | undefined;
  private readonly clock: () => number | bigint;
  private readonly eventsKeptMax: number;
  private readonly keepsReferences: boolean;
  /** The caller states each outcome. An error such as "404" may come from a proxy. */
  private readonly pairing = new Pairing(false);
  private readonly faults: FaultRecord[] = [];
  private readonly watched: WatchedChange[] = [];
  private readonly watches: WatchLog[] = [];
  private readonly open = new Map<number, Invocation>();
  private nextId = 0;
  private nextProcess = 0;
  private lastTime = 0;
  private isClosed = false;

  constructor(options: HistoryRecorderOptions) {
    if (typeof options?.clock !== 'function') {
      throw new HistoryError('misuse', 'a recorder needs a clock: { clock: () => nanoseconds }');
    }
    this.clock = options.clock;
    this.sink = options.sink;
    this.meta = { recorder: LIVE_RECORDER, ...options.meta };
    this.keepsReferences = options.keepsReferences ?? false;
    this.eventsKeptMax = options.eventsKeptMax ?? EVENTS_KEPT_MAX_DEFAULT;
    this.sink?.write(encodeMeta(this.meta));
  }

  /** Number of operations invoked but not completed. */
  get openCount(): number {
    return this.open.size;
  }

  /** Records an invocation and returns the id to pass to `complete`. */
  invoke(invocation: Invocation): number {
    if (this.isClosed) throw new HistoryError('misuse', 'invoke() was called after close()');
    requireOneValue(invocation, 'the argument');
    const id = this.nextId++;
    this.nextProcess = Math.max(this.nextProcess, invocation.process + 1);
    const time = this.now();
    this.open.set(id, invocation);
    this.sink?.write(encodeEvent({ id, type: 'invoke', time, ...invocation }));
    if (this.hasCapacity()) this.pairing.invoke(id, time, this.withCopiedValue(invocation));
    return id;
  }

  /**
   * Records an operation's outcome: `ok`, `fail` (no effect) or `info` (indeterminate). After
   * `info`, the client must continue with a new process number. Calls after `close` are ignored.
   */
  complete(id: number, completion: RecordedCompletion): void {
    if (this.isClosed) return;
    const open = this.open.get(id);
    if (open === undefined) {
      throw new HistoryError('misuse', `operation ${id} completes without being open`);
    }
    if (!outcomes.includes(completion.type)) {
      const actual = JSON.stringify(completion.type);
      throw new HistoryError('misuse', `"type" must be "ok", "fail" or "info", got ${actual}`);
    }
    if (completion.value instanceof Promise) {
      throw new HistoryError('misuse', 'the result is a promise: await it first');
    }
    requireOneValue(completion, 'the result');
    this.open.delete(id);
    const time = this.now();
    if (this.sink !== undefined) {
      const { process, f, key } = open;
      const identity = key === undefined ? { process, f } : { process, f, key };
      this.sink.write(encodeEvent({ id, time, ...identity, ...completion }));
    }
    if (this.hasCapacity()) this.pairing.complete(id, time, this.withCopiedValue(completion));
  }

  /**
   * Returns a proxy that records a client's calls: `wrap(client, { get: (key) => ({ key }) })`. An
   * error is recorded as an indeterminate outcome. The proxy uses new process numbers.
   */
  wrap<Client extends object>(client: Client, methods: WrappedMethods<Client>): Client {
    return wrapClient(this, client, methods, () => this.nextProcess++);
  }

  fault(fault: RecordedFault): void {
    if (this.isClosed) return;
    const record: FaultRecord = { ...fault, time: this.now() };
    this.sink?.write(encodeFault(record));
    this.faults.push(record);
  }

  /**
   * Records changes that a watcher saw. All calls together must give every change since the first
   * revision, in order, because checkers assume that an unrecorded change never happened.
   */
  watch(changes: readonly WatchedChange[]): void {
    if (this.isClosed || changes.length === 0) return;
    this.sink?.write(encodeWatch(changes));
    for (const change of changes) this.watched.push(change);
  }

  /** Adds fields to the history's metadata, replacing fields with the same name. */
  addMeta(fields: HistoryMeta): void {
    if (this.isClosed) return;
    this.sink?.write(encodeMoreMeta(fields));
    this.meta = { ...this.meta, ...fields };
  }

  /** Records everything that one watch delivered. Call it after the watch has ended. */
  watcher(log: WatchLog): void {
    if (this.isClosed) return;
    this.sink?.write(encodeWatchLog(log));
    this.watches.push(log);
  }

  /** Ends the recording. Operations that are still open remain indeterminate. */
  close(): void {
    this.isClosed = true;
  }

  /** Returns the history recorded so far. Throws if `eventsKeptMax` was reached. */
  history(): History {
    if (this.pairing.events >= this.eventsKeptMax) {
      throw new HistoryError(
        'limit',
        `more than ${this.eventsKeptMax} events: only the sink has the whole history`,
      );
    }
    const operations = this.isClosed ? this.pairing.finish() : this.pairing.operations();
    normalizeOutputs(operations, this.meta);
    const history: History = {
      meta: this.meta,
      operations,
      faults: [...this.faults],
    };
    return {
      ...history,
      ...(this.watched.length > 0 ? { watch: [...this.watched] } : {}),
      ...(this.watches.length > 0 ? { watches: [...this.watches] } : {}),
    };
  }

  private withCopiedValue<Event extends { readonly value?: unknown }>(event: Event): Event {
    const { value } = event;
    if (this.keepsReferences || typeof value !== 'object' || value === null) return event;
    return { ...event, value: deepCopy(value) };
  }

  private hasCapacity(): boolean {
    return this.pairing.events < this.eventsKeptMax;
  }

  private now(): number {
    const time = Math.round(Number(this.clock()));
    if (Number.isNaN(time)) throw new HistoryError('misuse', 'the clock did not return a number');
    if (time > this.lastTime) this.lastTime = time;
    return this.lastTime;
  }
}
