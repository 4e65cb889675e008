/**
 * Pairs events into operations while they stream past.
 *
 * Invariant: an operation's place in the result is the place of its invocation. An invocation
 * without a completion, and one completed with `info`, are the same thing: unknown for ever.
 * Times are exact: those that doubles cannot hold are put in place at the end. Events that are not
 * in the order of their times, as when files of several clients were joined, keep no position:
 * which of two equal times is the earlier is unknown then.
 * A failed line leaves the pairing unusable; readers turn it into an error with its place.
 */

import { argumentOf } from './normalize/fieldNames';
import { placeAll } from './longTimes';
import type { ExactTime } from './longTimes';
import { isArgumentOf } from './normalize/settled';
import { isMismatch, isMissing } from './normalize/storeErrors';
import type { HistoryEvent, Operation, Outcome } from './types';

interface Draft {
  id: number;
  process: number;
  f: string;
  key: string | undefined;
  input: unknown;
  output: unknown;
  call: ExactTime;
  return: ExactTime;
  outcome: Outcome;
  rev: number | undefined;
  mod: number | undefined;
  error: string | undefined;
  member: string | undefined;
  callIndex: number | undefined;
  returnIndex: number | undefined;
  line: number | undefined;
}

/** An operation whose values and times its reader may still put in order. */
export type PairedOperation = Omit<Operation, 'id' | 'call' | 'return'> &
  Pick<Draft, 'id' | 'key' | 'input' | 'output' | 'callIndex' | 'returnIndex'> & {
    call: number;
    return: number;
  };

/** What a process asks for. */
export interface Invocation {
  readonly process: number;
  readonly f: string;
  readonly key?: string;
  readonly value?: unknown;
  readonly member?: string;
}

/** The fields of a completion; the text formats have only some of them. */
export interface Completion {
  /** What was done in the end, where that is another operation. */
  readonly f?: string;
  readonly type: Outcome;
  readonly value?: unknown;
  readonly rev?: number | undefined;
  readonly mod?: number | undefined;
  readonly error?: string | undefined;
  readonly member?: string | undefined;
}

export class Pairing {
  /** The line that is being read, where there are lines. */
  line: number | undefined;
  private readonly drafts: Draft[] = [];
  /** By id; by process where the ids turn out to be of events or of single clients. */
  private open = new Map<number, Draft>();
  private isByProcess = false;
  private hasEnded = false;
  private eventCount = 0;
  private lastTime: ExactTime = -Infinity;
  private ordered = true;
  private hasLongTimes = false;

  /** `errorsTell`: whether an error of a read can say that there is nothing. */
  constructor(private readonly errorsTell = true) {}

  get events(): number {
    return this.eventCount;
  }

  /** Throws an Error with a reason, no place, when the event contradicts an earlier one. */
  add(event: HistoryEvent): void {
    const { id, process, time, type } = event;
    if (type === 'invoke') {
      const before = this.isByProcess ? undefined : this.open.get(id);
      if (before !== undefined && before.process !== process) this.pairByProcess();
      // Its last operation was never answered.
      if (this.isByProcess) this.open.delete(process);
      this.invoke(id, time, event, this.isByProcess ? process : id);
      return;
    }
    // As long as an id names one open operation it is right to go by it.
    if (!this.hasEnded && !this.open.has(id)) this.pairByProcess();
    this.hasEnded = true;
    const completion = event as HistoryEvent & { type: Outcome };
    this.complete(id, time, completion, this.isByProcess ? process : id);
  }

  /** For ids that cannot be those of operations: each client counts for itself, or each event. */
  private pairByProcess(): void {
    const open = [...this.open.values()];
    const byProcess = new Map(open.map((draft) => [draft.process, draft]));
    // Then these are no clients, and what was wrong with the ids is said.
    if (byProcess.size < open.length) return;
    this.open = byProcess;
    this.isByProcess = true;
  }

  /** `name`: what its completion names it by. */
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
      // A program that iterates over the keys of an object gets texts for numbers.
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
        `operation ${id} completes without being open: its call must come before, once, and some ` +
          'recorders swap the two; an operation ends once, and after info nothing is known of it',
      );
    }
    if (time < draft.call) {
      throw new Error(
        `operation ${id} returns at ${time}, before its call at ${draft.call}: the clock went ` +
          'back, and times of one that never does are needed, or the recorder swaps the two',
      );
    }
    this.open.delete(name);
    this.tick(time);
    const index = this.eventCount++;
    if (completion.f !== undefined) draft.f = completion.f;
    // Some recorders write every end as `ok`, and what went wrong beside it.
    const { type, error, value } = completion;
    const isNothing = this.errorsTell && type !== 'ok' && isMissing(draft.f, error);
    const isRefusal = this.errorsTell && isMismatch(draft.f, error);
    const isUnknown = type === 'ok' && error && value === undefined;
    draft.outcome = isNothing ? 'ok' : isRefusal ? 'fail' : isUnknown ? 'info' : completion.type;
    if (!isRefusal) draft.error = completion.error;
    if (completion.member !== undefined) draft.member = completion.member;
    // What the client chose itself may stand on the last line only.
    if (type !== 'ok' && (draft.input ?? null) === null && isArgumentOf(draft.f, value)) {
      draft.input = argumentOf(draft.f, value);
    }
    if (draft.outcome === 'info') return;
    // Many repeat what was asked for, which needs no place of its own.
    draft.output = isNothing ? null : isSamePair(draft.input, value) ? draft.input : value;
    draft.return = time;
    draft.returnIndex = index;
    draft.rev = completion.rev;
    draft.mod = completion.mod;
  }

  /** The operations so far; the pairing may go on afterwards and owns nothing of the copy. */
  operations(): Operation[] {
    const copies = this.drafts.map((draft) => ({ ...draft }));
    return this.inOrder(copies, []);
  }

  /** The operations without a copy: the pairing ends here. */
  finish(): PairedOperation[] {
    return this.finishWith([]);
  }

  /** The same for a caller with more on the same clock, whose times it puts in place too. */
  finishWith(others: readonly { time: ExactTime }[]): PairedOperation[] {
    this.open.clear();
    return this.inOrder(this.drafts, others);
  }

  private tick(time: ExactTime): ExactTime {
    if (typeof time === 'bigint') this.hasLongTimes = true;
    if (time < this.lastTime) this.ordered = false;
    else this.lastTime = time;
    return time;
  }

  private inOrder(
    drafts: Draft[],
    others: readonly { time: ExactTime }[],
  ): (PairedOperation & Draft)[] {
    if (this.hasLongTimes || others.some(({ time }) => typeof time === 'bigint')) {
      placeAll(drafts, others);
    }
    const operations = drafts as (PairedOperation & Draft)[];
    if (this.isByProcess) for (const [at, operation] of operations.entries()) operation.id = at;
    if (this.ordered) return operations;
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
 * V8 keeps the numbers of a field as small integers until one is a fraction, and then converts all
 * objects at once. Positions become times at the end, so this spares a million conversions.
 */
function settleRepresentation(): void {
  new Pairing().invoke(0, 0.5, { process: 0, f: '' });
}

settleRepresentation();

/**
 * A process can't go back in time. A second run in the same file has the same ids and processes;
 * else the clock was set back. Where operations of one process overlap, it is no client at all, and
 * its number says nothing.
 */
function requireOneRun(operations: readonly PairedOperation[]): void {
  const ids = new Set<number>();
  const ended = new Map<number, number>();
  for (const { id, process, call, return: end, line } of operations) {
    const before = ended.get(process);
    if (before !== undefined && call < before) {
      const text = `line ${line}: process ${process} was at ${before} and goes on at ${call}`;
      if (ids.has(id)) throw new Error(`${text}, with operation ${id} once more: ${secondRun}`);
      if (!overlaps(operations, process)) {
        throw new Error(`${text}: times of a clock that never goes back are needed`);
      }
    }
    ids.add(id);
    ended.set(process, end === Infinity ? call : end);
  }
}

export const secondRun =
  'is this a second run? Each needs a file, or a meta line in front; clients whose files were ' +
  'joined need ids and processes of their own';

function overlaps(operations: readonly PairedOperation[], process: number): boolean {
  const own = operations.filter((one) => one.process === process && one.outcome !== 'info');
  own.sort((a, b) => a.call - b.call);
  return own.some(({ call }, i) => i > 0 && call < own[i - 1]!.return);
}
