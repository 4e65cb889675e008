/**
 * Pairs events in Jepsen's formats, where an event has a process but no operation id.
 *
 * A process has one open operation at a time, so a completion belongs to its latest invocation.
 * After an indeterminate outcome, the process number may or may not be reused; both pair the same
 * way. Until `finish`, an event's position serves as its time.
 */

import { plainOf, convertToPlainData } from './ednKinds';
import { splitByKey } from './independent';
import { EventClock } from './jepsenClock';
import { rejectUnsupportedReads, rejectTransactions } from './otherWorkloads';
import { Pairing, type Completion } from '../../pairing';
import { completeArgument, normalizeOperations } from '../../normalize/normalizeOperations';
import type { FaultRecord, History, HistoryMeta, RawOperation, TornLine } from '../../types';

/** Error recorded for a Jepsen `fail` without details. It does not imply that a cas mismatched. */
export const NO_EFFECT = 'no effect';

export interface JepsenOptions {
  /** Whether values are `[key value]` pairs of independent keys. Default: detected. */
  readonly independent?: boolean | undefined;
  /** Whether to read rw-register transactions instead of rejecting them. Default false. */
  readonly keepsTransactions?: boolean | undefined;
  readonly hasOwnModel?: boolean | undefined;
  /** Whether an error like "not found" counts as a read of the state. Default false (Jepsen). */
  readonly errorsRevealState?: boolean | undefined;
}

interface OpenOperation {
  readonly id: number;
  readonly f: string;
}

export class ProcessPairing {
  private readonly pairing: Pairing;
  private readonly faults: (Omit<FaultRecord, 'time'> & { time: number })[] = [];
  private readonly clock = new EventClock();
  private readonly openByProcess = new Map<number, OpenOperation>();
  /** Pending queue drains by process. Older tests record the dequeues inside the drain. */
  private readonly drains = new Map<number, OpenOperation>();
  private readonly finalReads = new Set<number>();
  private nextId = 0;
  /** The `:time` and `:index` fields of the event to be added next; undefined if it has none. */
  time: unknown;
  index: unknown;

  /** `file` is the name used in error messages. */
  constructor(
    private readonly file: string,
    private readonly options: JepsenOptions = {},
  ) {
    this.pairing = new Pairing(options.errorsRevealState === true);
  }

  /** Number of operations invoked so far. */
  get count(): number {
    return this.nextId;
  }

  /** The line that is being read. */
  set line(line: number) {
    this.pairing.line = line;
  }

  invoke(process: number, f: string, key: string | undefined, value: unknown): void {
    const pending = this.openByProcess.get(process);
    if (pending !== undefined) {
      if (pending.f !== 'drain' || f !== 'dequeue') {
        throw new Error(`process ${process} invokes an operation while its last one is open`);
      }
      this.drains.set(process, pending);
    }
    const id = this.nextId++;
    this.openByProcess.set(process, { id, f });
    const time = this.pairing.events;
    this.pairing.invoke(id, time, { process, f, value, ...(key === undefined ? {} : { key }) });
    this.clock.note(this.time, this.index);
  }

  /** Marks the process's pending operation as `:final?`, a read at the end of the test. */
  markFinal(process: number): void {
    this.finalReads.add(this.openByProcess.get(process)!.id);
  }

  complete(process: number, { f, ...completion }: Completion): void {
    const isOpen = this.openByProcess.has(process);
    const operation = isOpen ? this.openByProcess.get(process) : this.drains.get(process);
    if (operation === undefined) {
      throw new Error(
        `process ${process} completes without an invocation: a history must start ` +
          'with no open operations',
      );
    }
    (isOpen ? this.openByProcess : this.drains).delete(process);
    const end = operation.f === 'drain' ? endOfDrain(f, completion) : completion;
    this.pairing.complete(operation.id, this.pairing.events, end);
    this.clock.note(this.time, this.index);
  }

  /** Records an event of the `:nemesis` process. */
  fault(fault: string, detail: unknown, at?: unknown): void {
    const time = this.pairing.events;
    this.faults.push({ fault, phase: 'injected', targets: [], time, detail });
    this.clock.noteFault(at);
  }

  finish(meta: HistoryMeta, torn: TornLine | undefined): History {
    const paired = this.pairing.finish();
    const clockNotice = this.clock.place(paired, this.faults);
    // In workloads with `add`, reads return all elements as a set or a list; treat both alike.
    convertToPlainData(
      paired,
      paired.some(({ f }) => f === 'add'),
    );
    for (const operation of paired) completeArgument(operation);
    if (this.options.keepsTransactions !== true) rejectTransactions(paired, this.file);
    const keyNotice = splitByKey(paired, this.options.independent, this.file);
    if (this.options.hasOwnModel !== true) rejectUnsupportedReads(paired, this.file);
    const notices = normalizeOperations(paired);
    const operations = this.withoutNonFinalReads(paired);
    const dropped = operations === paired ? undefined : 'only the reads marked :final? are checked';
    const readings = [clockNotice, keyNotice, ...notices, dropped].filter(
      (reading) => reading !== undefined,
    );
    return {
      meta: { recorder: 'jepsen', ...(dropped === undefined ? {} : { reads: 'final' }), ...meta },
      operations,
      faults: this.faults,
      ...(torn === undefined ? {} : { torn }),
      ...(readings.length === 0 ? {} : { readings }),
    };
  }

  /** Drops the non-final reads of an eventually consistent counter, which may return anything. */
  private withoutNonFinalReads(operations: RawOperation[]): RawOperation[] {
    const isCounter = operations.every(({ f, input, output, outcome }) => {
      if (f === 'read' && outcome !== 'ok') return true;
      const amount = f === 'add' ? input : output;
      return /^(?:add|read)$/.test(f) && /^(?:number|bigint)$/.test(typeof amount);
    });
    const { finalReads } = this;
    if (finalReads.size === 0 || !isCounter) return operations;
    return operations.filter(({ f, id }) => f === 'add' || finalReads.has(id));
  }
}

/** Normalizes a queue drain's result to a list, which is empty if dequeues were logged singly. */
function endOfDrain(f: string | undefined, completion: Omit<Completion, 'f'>): Completion {
  if (completion.type === 'ok' && f === 'dequeue') return { ...completion, f };
  if (completion.type !== 'ok') return completion;
  const value = plainOf(completion.value);
  return { ...completion, value: Array.isArray(value) ? value : [] };
}
