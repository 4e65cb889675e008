/**
 * Sequential consistency of one key: one order of all accesses explains every response, and keeps
 * the accesses of each session in their order.
 *
 * With repeated values the problem is NP-complete. If the linear checks find no violation, a search
 * builds the order from the front, trying the oldest operations first. Most stores order their
 * writes by real time and only serve old reads, so a much smaller search tries such orders first.
 */
import type { Budget } from '../checker/budget';
import { getOrInsert } from '../lookups';
import {
  INITIAL,
  NONE,
  sessionsOf,
  withSources,
  writeCountOf,
  writersOf,
  type Access,
  type SessionCheck,
  type Writer,
  type Writers,
} from './accesses';
import { checkBlockOrder } from './sequentialGraph';

/** Counts, for one value, the accesses that are not in the order yet. */
interface Remaining {
  writes: number;
  reads: number;
  certainReads: number;
}

class Interleaving {
  private value = INITIAL;
  private certainLeft = 0;
  /** For each session, its accesses with a response, and how many of them are in the order. */
  private readonly lanes = new Map<number, { readonly accesses: Access[]; done: number }>();
  private readonly uncertain: readonly Access[];
  private readonly usedUncertain = new Set<Access>();
  private readonly remaining = new Map<number, Remaining>();

  /** With `isTimely`, no write goes before an access that returned before its call. */
  constructor(
    accesses: readonly Access[],
    private readonly isTimely: boolean,
  ) {
    for (const session of sessionsOf(accesses)) {
      const certain = session.filter(({ isCertain }) => isCertain);
      if (certain.length > 0) this.lanes.set(session[0]!.session, { accesses: certain, done: 0 });
    }
    for (const access of accesses) this.count(access, 1);
    this.uncertain = accesses.filter(
      ({ isCertain, writes }) => !isCertain && this.remainingOf(writes).reads > 0,
    );
  }

  isSolved(): boolean {
    return this.certainLeft === 0;
  }

  /** The accesses to try next, best first. Equal states give equal lists. */
  moves(): readonly Access[] {
    const { value } = this;
    const writes: Access[] = [];
    /** For each value that a session waits for, the index of the oldest such access. */
    const awaited = new Map<number, number>();
    let deadline = Infinity;
    for (const { accesses, done } of this.lanes.values()) {
      const next = accesses[done];
      if (next === undefined) continue;
      // A read changes nothing, so it never hurts to take it as soon as possible.
      if (next.reads === value && next.writes === NONE) return [next];
      if (this.isTimely) deadline = Math.min(deadline, next.ret);
      if (next.reads === value || next.reads === NONE) writes.push(next);
      else awaited.set(next.reads, Math.min(next.at, awaited.get(next.reads) ?? Infinity));
    }
    const possible = [...writes, ...this.usefulUncertain(awaited)].filter(
      ({ call }) => call < deadline,
    );
    const { certainReads, writes: writesLeft } = this.remainingOf(value);
    // The last write of a value must stay in place until all its readers have read it.
    if (certainReads > 0 && writesLeft === 0)
      return certainReads > 1
        ? []
        : possible.filter(({ reads, isCertain }) => isCertain && reads === value);
    // A write that nobody reads can go before any other plain write.
    const unread = possible.find((write) => this.remainingOf(write.writes).reads === 0);
    if (unread && possible.every(({ reads }) => reads === NONE)) return [unread];
    const ageOf = ({ at, writes: written, isCertain }: Access): number =>
      Math.min(isCertain ? at : Infinity, Math.max(at, awaited.get(written) ?? Number.MAX_VALUE));
    return possible.sort((a, b) => ageOf(a) - ageOf(b));
  }

  /** Appends the access to the order, and returns a function that takes it back. */
  make(access: Access): () => void {
    const { value } = this;
    const lane = access.isCertain ? this.lanes.get(access.session) : undefined;
    if (lane) lane.done++;
    else this.usedUncertain.add(access);
    if (access.writes !== NONE) this.value = access.writes;
    this.count(access, -1);
    return () => {
      if (lane) lane.done--;
      else this.usedUncertain.delete(access);
      this.value = value;
      this.count(access, 1);
    };
  }

  /** Identifies the current state among those that take the same number of moves to reach. */
  key(): string {
    const done = [...this.lanes.values()].map((lane) => lane.done);
    const used = [...this.usedUncertain].map(({ at }) => at).sort((a, b) => a - b);
    return [this.value, ...done, ...used].join();
  }

  /** The writes without a response that can take effect now, and whose value can be read next. */
  private usefulUncertain(awaited: ReadonlyMap<number, number>): readonly Access[] {
    const useful = new Map<string, Access>();
    for (const access of this.uncertain) {
      const { at, session, reads, writes } = access;
      if ((reads !== NONE && reads !== this.value) || this.usedUncertain.has(access)) continue;
      const { reads: readsLeft, certainReads } = this.remainingOf(writes);
      if (!awaited.has(writes) && readsLeft === certainReads) continue;
      // Once their sessions have reached them, equal writes are interchangeable.
      const kind = `${reads} ${writes}`;
      const lane = this.lanes.get(session);
      if (at < (lane?.accesses[lane.done]?.at ?? Infinity) && !useful.has(kind))
        useful.set(kind, access);
    }
    return [...useful.values()];
  }

  private count({ reads, writes, isCertain }: Access, change: number): void {
    this.remainingOf(writes).writes += change;
    this.remainingOf(reads).reads += change;
    if (!isCertain) return;
    this.remainingOf(reads).certainReads += change;
    this.certainLeft += change;
  }

  private remainingOf(value: number): Remaining {
    return getOrInsert(this.remaining, value, () => ({ writes: 0, reads: 0, certainReads: 0 }));
  }
}

const TIMELY_NODES_PER_ACCESS = 200;

export const checkSequential: SessionCheck = (accesses, budget) => {
  const byBlocks = checkBlockOrder(accesses);
  if (byBlocks !== 'unknown') return byBlocks;
  const bySession = checkOlderReads(accesses, budget);
  if (bySession !== 'ok') return bySession;
  const timely = budget.attempt(TIMELY_NODES_PER_ACCESS * accesses.length, (attemptBudget) =>
    backtrack(new Interleaving(accesses, true), attemptBudget),
  );
  const verdict = timely === 'ok' ? timely : backtrack(new Interleaving(accesses, false), budget);
  return verdict === 'fail' ? accesses : verdict;
};

/** What one session knows about the order of the writes. */
class Knowledge {
  private lastWrite: Access | undefined;
  private readonly ownUncertain = new Map<number, readonly Access[]>();
  /** For each other writer, the rank below which its acknowledged writes precede `lastWrite`. */
  private readonly floors = new Map<number, number>();
  /** The writes without a response that precede `lastWrite`. */
  private readonly olderUncertain = new Set<Access>();
  /** The writers that reads since `lastWrite` have certainly read from. */
  private seen: Writer[] = [];

  constructor(
    private readonly session: number,
    private readonly writers: Writers,
  ) {}

  write(write: Access): void {
    if (!write.isCertain) {
      this.ownUncertain.set(write.writes, [...(this.ownUncertain.get(write.writes) ?? []), write]);
      return;
    }
    this.lastWrite = write;
    for (const writer of this.seen) {
      const { session, certain, uncertain } = writer;
      const floor = Math.min((certain[0]?.rank ?? Infinity) + 1, uncertain[0]?.rank ?? Infinity);
      this.floors.set(session, Math.max(floor, this.floors.get(session) ?? 0));
      if (writeCountOf(writer) === 1 && uncertain[0]) this.olderUncertain.add(uncertain[0]);
    }
    this.seen = [];
  }

  /** Returns whether the session may read this value now. */
  read(value: number): boolean {
    const { session, lastWrite } = this;
    if (value === (lastWrite?.writes ?? INITIAL)) return true;
    const uncertain = this.ownUncertain.get(value);
    const writers = [
      ...(this.writers.get(value) ?? []).filter((writer) => writer.session !== session),
      ...(uncertain === undefined ? [] : [{ session, certain: [], uncertain }]),
    ];
    if (writers.length === 1) this.seen.push(writers[0]!);
    return writers.some((writer) => this.mayBeNewer(writer));
  }

  private mayBeNewer({ session, certain, uncertain }: Writer): boolean {
    if ((certain.at(-1)?.rank ?? -1) >= (this.floors.get(session) ?? 0)) return true;
    return uncertain.some((write) => !this.olderUncertain.has(write));
  }
}

/**
 * A quick test that sequential consistency implies: after its write, no session reads an older one.
 *
 * Without a clock, a write is older only if the session knew of it when it wrote: the initial
 * value, its own earlier writes, the writes that it had read, and the earlier writes of their
 * writers. A read is correct if any write of its value is not among those. One pass decides this.
 */
const checkOlderReads: SessionCheck = (accesses) => {
  const writers = writersOf(accesses);
  for (const session of sessionsOf(accesses)) {
    const knowledge = new Knowledge(session[0]!.session, writers);
    for (const [i, access] of session.entries()) {
      if (access.writes !== NONE) knowledge.write(access);
      else if (!knowledge.read(access.reads)) return withSources(session.slice(0, i + 1), writers);
    }
  }
  return 'ok';
};

const BYTES_PER_DEAD_END = 64;

/** A depth-first search that keeps one mutable state and remembers its dead ends. */
function backtrack(order: Interleaving, budget: Budget): 'ok' | 'fail' | 'unknown' {
  const path: { readonly choice: number; readonly undo: () => void }[] = [];
  // Keys are long, so they are only built at the depths that have a dead end.
  const deadEnds = new Map<number, Set<string>>();
  let bytes = 0;
  let choice = 0;
  while (!order.isSolved()) {
    if (!budget.spend()) return 'unknown';
    const moves = order.moves();
    const isBranch = moves.length > 1;
    const isKnown = isBranch && choice === 0 && deadEnds.get(path.length)?.has(order.key());
    if (!isKnown && choice < moves.length) {
      path.push({ choice, undo: order.make(moves[choice]!) });
      choice = 0;
      continue;
    }
    if (isBranch && !isKnown) {
      const key = order.key();
      deadEnds.set(path.length, (deadEnds.get(path.length) ?? new Set<string>()).add(key));
      bytes += key.length + BYTES_PER_DEAD_END;
      if (bytes > budget.bytesMax) {
        budget.limit = 'bytes';
        return 'unknown';
      }
    }
    const last = path.pop();
    if (last === undefined) return 'fail';
    last.undo();
    choice = last.choice + 1;
  }
  return 'ok';
}
