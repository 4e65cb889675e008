/**
 * Pairs a stream of events into operations.
 *
 * Operations are ordered by invocation. One without a completion is indeterminate, like `info`.
 * Times too large for doubles are shifted towards zero at the end. If events are out of time order,
 * as in concatenated client files, file order no longer breaks ties between equal times. After an
 * error the object is unusable. Errors have no line number; the caller adds it.
 */

import { argumentOf } from './normalize/fieldNames';
import { rebaseTimes, type ExactTime } from './longTimes';
import { isArgumentOf } from './normalize/normalizeOperations';
import { isMismatch, isMissing } from './normalize/storeErrors';
import type { HistoryEvent, Operation, Outcome, RawOperation, RecordedCompletion } from './types';

/** An operation whose times may still be too large for doubles. */
export type Draft = Omit<RawOperation, 'call' | 'return'> & Record<'call' | 'return', ExactTime>;

export interface Invocation {
  readonly process: number;
  readonly f: string;
  readonly key?: string;
  readonly value?: unknown;
  readonly member?: string;
}

/** The fields of a completion; the text formats have only some of them. */
export interface Completion extends RecordedCompletion {
  /** The operation that was actually performed, if it differs from the invocation. */
  readonly f?: string;
}

export class Pairing {
  /** The line being read, if the input has lines. */
  line: number | undefined;
  private readonly drafts: Draft[] = [];
  /** Open operations by id, or by process if the ids turn out not to identify operations. */
  private open = new Map<number, Draft>();
  private isByProcess = false;
  private hasCompletion = false;
  private eventCount = 0;
  private lastTime: ExactTime = -Infinity;
  private isOrdered = true;
  private hasLongTimes = false;

  /** With `interpretsErrors`, "key not found" and "cas mismatch" errors are definite outcomes. */
  constructor(public interpretsErrors = true) {}

  get events(): number {
    return this.eventCount;
  }

  /** Adds an event. Throws, without a file position, if it contradicts an earlier event. */
  add(event: HistoryEvent): void {
    const { id, process, time, type } = event;
    if (type === 'invoke') {
      const before = this.isByProcess ? undefined : this.open.get(id);
      if (before !== undefined && before.process !== process) this.pairByProcess();
      // A new invocation by this process means that its previous operation never got a response.
      if (this.isByProcess) this.open.delete(process);
      this.invoke(id, time, event, this.isByProcess ? process : id);
      return;
    }
    // Keep pairing by id as long as the id matches an open operation.
    if (!this.hasCompletion && !this.open.has(id)) this.pairByProcess();
    this.hasCompletion = true;
    const completion = event as HistoryEvent & { type: Outcome };
    this.complete(id, time, completion, this.isByProcess ? process : id);
  }

  /** Switches to pairing by process, for ids that are numbered per client or per event. */
  private pairByProcess(): void {
    const open = [...this.open.values()];
    const byProcess = new Map(open.map((draft) => [draft.process, draft]));
    // Pairing by process is impossible if a process has several open operations.
    if (byProcess.size < open.length) return;
    this.open = byProcess;
    this.isByProcess = true;
  }

  /** Opens an operation. `name` is the id or process by which its completion refers to it. */
  invoke(id: number, time: ExactTime, invocation: Invocation, name = id): void {
    if (this.open.has(name)) {
      throw new Error(
        `operation ${id} is invoked a second time: each attempt may take effect, so each needs ` +
          'an id of its own',
      );
    }
    const draft: Draft = {
      id,
      process: invocation.process,
      f: invocation.f,
      // Keys may be numbers in one place and strings in another, so normalize them.
      key: invocation.key === undefined ? undefined : String(invocation.key),
      input: argumentOf(invocation.f, invocation.value),
      output: undefined,
      call: this.tick(time),
      return: Infinity,
      outcome: 'info',
      rev: undefined,
      mod: undefined,
      error: undefined,
      member: invocation.member,
      callIndex: this.eventCount++,
      returnIndex: Infinity,
      line: this.line,
    };
    this.open.set(name, draft);
    this.drafts.push(draft);
  }

  complete(id: number, time: ExactTime, completion: Completion, name = id): void {
    const draft = this.open.get(name);
    if (draft === undefined) {
      throw new Error(
        `operation ${id} completes without an open call: a call must come first and complete ` +
          'only once (info also completes it); check that the recorder does not swap the two',
      );
    }
    if (time < draft.call) {
      throw new Error(
        `operation ${id} returns at ${time}, before its call at ${draft.call}: use a monotonic ` +
          'clock, and check that call and return are not swapped',
      );
    }
    this.open.delete(name);
    this.tick(time);
    const index = this.eventCount++;
    if (completion.f !== undefined) draft.f = completion.f;
    // Some recorders write every completion as `ok`, with the error in a separate field.
    const { type, error, value } = completion;
    const isKeyMissing = this.interpretsErrors && type !== 'ok' && isMissing(draft.f, error);
    const isCasFail = this.interpretsErrors && isMismatch(draft.f, error);
    const isUnknown = type === 'ok' && error && value === undefined;
    draft.outcome = isKeyMissing ? 'ok' : isCasFail ? 'fail' : isUnknown ? 'info' : completion.type;
    if (!isCasFail) draft.error = completion.error;
    if (completion.member !== undefined) draft.member = completion.member;
    // Some recorders write the input only on the completion, so copy it from there.
    if (type !== 'ok' && (draft.input ?? null) === null && isArgumentOf(draft.f, value)) {
      draft.input = argumentOf(draft.f, value);
    }
    if (draft.outcome === 'info') return;
    // Many completions echo the input, so share it to save memory.
    draft.output = isKeyMissing ? null : isSamePair(draft.input, value) ? draft.input : value;
    draft.return = time;
    draft.returnIndex = index;
    draft.rev = completion.rev;
    draft.mod = completion.mod;
  }

  /** Returns a copy of the operations so far. Pairing can continue afterwards. */
  operations(): Operation[] {
    const copies = this.drafts.map((draft) => ({ ...draft }));
    return this.inOrder(copies, []);
  }

  /** Ends the pairing without copying. Also rebases the times of `others` on the same clock. */
  finish(others: readonly { time: ExactTime }[] = []): RawOperation[] {
    this.open.clear();
    return this.inOrder(this.drafts, others);
  }

  private tick(time: ExactTime): ExactTime {
    if (typeof time === 'bigint') this.hasLongTimes = true;
    if (time < this.lastTime) this.isOrdered = false;
    else this.lastTime = time;
    return time;
  }

  private inOrder(drafts: Draft[], others: readonly { time: ExactTime }[]): RawOperation[] {
    if (this.hasLongTimes || others.some(({ time }) => typeof time === 'bigint')) {
      rebaseTimes(drafts, others);
    }
    const operations = drafts as RawOperation[];
    if (this.isByProcess) for (const [at, operation] of operations.entries()) operation.id = at;
    if (this.isOrdered) return operations;
    requireOneRun(operations);
    for (const operation of operations) operation.callIndex = operation.returnIndex = undefined;
    return operations.sort((a, b) => a.call - b.call);
  }
}

function isSamePair(a: unknown, b: unknown): boolean {
  if (!Array.isArray(a) || !Array.isArray(b) || a.length !== 2 || b.length !== 2) return false;
  return a[0] === b[0] && a[1] === b[1];
}

/**
 * Makes V8 store operation times as doubles from the start. It would otherwise use small integers,
 * and convert a million objects when the first fractional time is assigned.
 */
function warmUpFieldTypes(): void {
  new Pairing().invoke(0, 0.5, { process: 0, f: '' });
}

warmUpFieldTypes();

/**
 * Throws if a process's times decrease, which indicates two concatenated runs or a clock reset. A
 * process with overlapping operations is not a real client, so it is exempt.
 */
function requireOneRun(operations: readonly RawOperation[]): void {
  const ids = new Set<number>();
  const endTimes = new Map<number, number>();
  for (const { id, process, call, return: end, line } of operations) {
    const before = endTimes.get(process);
    if (before !== undefined && call < before) {
      const text = `line ${line}: process ${process} goes back in time from ${before} to ${call}`;
      if (ids.has(id)) throw new Error(`${text}, and repeats operation ${id}: ${SECOND_RUN_HINT}`);
      if (!overlaps(operations, process)) {
        throw new Error(`${text}: use a monotonic clock`);
      }
    }
    ids.add(id);
    endTimes.set(process, end === Infinity ? call : end);
  }
}

export const SECOND_RUN_HINT =
  'is this a second run? Each run needs its own file or meta line, and clients whose files were ' +
  'concatenated need distinct ids and processes';

function overlaps(operations: readonly RawOperation[], process: number): boolean {
  const ownOps = operations.filter(
    (operation) => operation.process === process && operation.outcome !== 'info',
  );
  ownOps.sort((a, b) => a.call - b.call);
  return ownOps.some(({ call }, i) => i > 0 && call < ownOps[i - 1]!.return);
}
