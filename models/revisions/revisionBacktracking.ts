/**
 * Searches for the writers of unreported revisions (gaps) by replaying with backjumping.
 *
 * There is one mutable replica, which is rewound on a failure, so memory is linear in the history.
 * A failure yields a `Nogood`: the keys whose state caused it. While the replay is rewound, a key
 * leaves the nogood at a response that fixes its state, and a gap is retried only with writes that
 * touch the remaining keys (conflict-directed backjumping, Prosser 1993). An empty nogood proves
 * that no choice of writers helps, usually a few revisions before the failure.
 */

import type { Budget } from '../checker/budget';
import type { Partition } from '../checker/decider';
import { explains } from './revisionGaps';
import type { RevisionPlan } from './revisionPlan';
import { NONE, type GapReplica, type RevisionedStore } from './revisionedStore';
import { WriteClasses, type WriteClass } from './revisionWriteClasses';

/** Work limit, in revisions replayed or rewound and writes considered, per operation. */
const STEPS_PER_OPERATION = 16;
const STEPS_MIN = 200_000;

/** The replay fails from every state that agrees on `keys` and has used as many of `spent`. */
class Nogood {
  readonly keys = new Set<string>();
  readonly spent = new Set<WriteClass>();
  /** Whether the failure may depend on any key. */
  hasAllKeys = false;

  get isEmpty(): boolean {
    return !this.hasAllKeys && this.keys.size + this.spent.size === 0;
  }

  /** Adds keys; undefined stands for all of them. */
  addKeys(keys: Iterable<string> | undefined): this {
    if (keys === undefined) this.hasAllKeys = true;
    else for (const key of keys) this.keys.add(key);
    return this;
  }

  add({ keys, spent, hasAllKeys }: Nogood): void {
    this.addKeys(hasAllKeys ? undefined : keys);
    for (const writes of spent) this.spent.add(writes);
  }

  isTouchedBy({ keys }: WriteClass): boolean {
    return this.hasAllKeys || (keys?.some((key) => this.keys.has(key)) ?? this.keys.size > 0);
  }
}

/** A gap on the current path of the search. */
interface Gap {
  readonly rev: number;
  choice: WriteClass | undefined;
  /** The writes that were tried here, each with the reason why it failed. */
  readonly tried: Map<WriteClass, Nogood>;
  /** Failures that recur with every write that leaves their keys alone, the latest first. */
  readonly demands: Nogood[];
}

/** The furthest point that any replay reached. */
export interface DeadEnd {
  readonly rev: number;
  /** The operation whose response is impossible, and why; undefined if no write fits the gap. */
  readonly rejected: { readonly culprit: number; readonly why: string } | undefined;
}

export interface BacktrackingResult {
  /** The writer of each revision, up to the dead end if there is one. */
  readonly writers: Int32Array;
  /** Set if no choice of writers explains the history. */
  readonly deadEnd?: DeadEnd;
}

export class GapBacktracking {
  private readonly classes: WriteClasses;
  private readonly gaps: Gap[] = [];
  private readonly writers: Int32Array;
  /** The last choice at each gap. Trying it first keeps the work that a backjump passed over. */
  private readonly lastChoices = new Map<number, WriteClass>();
  private stepsLeft: number;
  private deadEnd: DeadEnd = { rev: NONE, rejected: undefined };
  private readonly deadEndWriters: Int32Array;
  /** The lowest revision at which `writers` may differ from `deadEndWriters`. */
  private changedFrom = 0;

  constructor(
    private readonly part: Partition,
    private readonly store: RevisionedStore,
    private readonly plan: RevisionPlan,
    private readonly replica: GapReplica,
    deadlines: Float64Array,
    /** The reads of past revisions, by the revision that they read. */
    private readonly pastReads: ReadonlyMap<number, readonly number[]>,
  ) {
    this.classes = new WriteClasses(part, store, plan, replica, deadlines);
    this.writers = plan.writers.slice();
    this.deadEndWriters = plan.writers.slice();
    this.stepsLeft = STEPS_MIN + STEPS_PER_OPERATION * part.operations.length;
  }

  /** Returns undefined if the work limit or the budget is exceeded. */
  run(budget: Budget): BacktrackingResult | undefined {
    let rev = this.store.initialRevision;
    while (this.stepsLeft-- > 0 && budget.spend()) {
      let nogood = this.observe(rev);
      const isObserved = nogood === undefined;
      if (isObserved && rev === this.plan.last) return { writers: this.writers };
      nogood ??= this.create(rev + 1);
      rev = nogood === undefined ? rev + 1 : this.backjump(nogood, rev, isObserved);
      if (rev === NONE) return { writers: this.deadEndWriters, deadEnd: this.deadEnd };
    }
    return undefined;
  }

  /** Checks the reads of a revision. */
  private observe(rev: number): Nogood | undefined {
    const { starts, observers } = this.plan;
    for (const i of this.pastReads.get(rev) ?? []) {
      const operation = this.part.operations[i]!;
      const why = this.replica.checkPastRead(operation);
      if (why === undefined) continue;
      this.noteDeadEnd(rev, { culprit: i, why: `at revision ${rev} ${why}` });
      return new Nogood().addKeys(this.replica.keysAgainst(operation, true));
    }
    for (let at = starts[rev]!; at < starts[rev + 1]!; at++) {
      const nogood = this.apply(observers[at]!, rev);
      if (nogood !== undefined) return nogood;
    }
    return undefined;
  }

  private apply(i: number, rev: number): Nogood | undefined {
    const operation = this.part.operations[i]!;
    const why = this.replica.apply(operation);
    if (why === undefined) return undefined;
    this.noteDeadEnd(rev, { culprit: i, why });
    return new Nogood().addKeys(this.replica.keysAgainst(operation, false));
  }

  /** Applies the writer of a revision, choosing one if the revision is a gap. */
  private create(rev: number): Nogood | undefined {
    const known = this.plan.writers[rev]!;
    if (known !== NONE) return this.apply(known, rev);
    const gap: Gap = { rev, choice: undefined, tried: new Map(), demands: [] };
    const nogood = this.choose(gap);
    if (nogood !== undefined) this.noteDeadEnd(rev, undefined);
    return nogood;
  }

  /** Applies the next untried write at a gap. Returns the combined reasons if none is left. */
  private choose(gap: Gap): Nogood | undefined {
    const { rev, tried, demands } = gap;
    const [demand] = demands;
    const reasons = new Set(demands.slice(0, 1));
    for (const writes of this.classes.candidates(rev, demand?.keys, this.lastChoices.get(rev))) {
      this.stepsLeft--;
      const reason =
        demands.find((other) => !other.isTouchedBy(writes)) ??
        tried.get(writes) ??
        this.obstacle(writes, rev);
      if (reason !== undefined) {
        reasons.add(reason);
        continue;
      }
      gap.choice = writes;
      this.gaps.push(gap);
      this.lastChoices.set(rev, writes);
      this.writers[rev] = writes.operations[writes.used++]!;
      this.changedFrom = Math.min(this.changedFrom, rev);
      this.replica.apply(this.part.operations[this.writers[rev]]!);
      return undefined;
    }
    const combined = new Nogood();
    for (const reason of reasons) combined.add(reason);
    return combined;
  }

  /** Returns the reason why none of these writes can create the revision in the current state. */
  private obstacle(writes: WriteClass, rev: number): Nogood | undefined {
    const changes = this.replica.changes(this.part.operations[writes.operations[0]!]!);
    if (changes.length === 0 || !explains(changes, this.plan.traces.get(rev) ?? [])) {
      return new Nogood().addKeys(writes.keys);
    }
    if (this.classes.hasUnused(writes, rev)) return undefined;
    const nogood = new Nogood();
    nogood.spent.add(writes);
    return nogood;
  }

  /**
   * Rewinds from revision `from` to the latest gap where another write may avoid the failure, and
   * applies that write. Returns the gap's revision, or NONE if there is no such gap.
   */
  private backjump(failure: Nogood, from: number, isObserved: boolean): number {
    const { starts, observers, writers } = this.plan;
    let nogood = failure;
    for (let rev = from; rev > this.store.initialRevision && !nogood.isEmpty; rev--) {
      this.stepsLeft--;
      // Only a response that the replay has accepted fixes a key at its current state.
      if (isObserved || rev < from) {
        for (let at = starts[rev]!; at < starts[rev + 1]!; at++) this.fix(nogood, observers[at]!);
      }
      if (writers[rev] !== NONE) {
        this.fix(nogood, writers[rev]!);
        continue;
      }
      const exhausted = this.choose(this.retract(nogood));
      if (exhausted === undefined) return rev;
      nogood = exhausted;
    }
    return NONE;
  }

  private fix({ keys }: Nogood, i: number): void {
    for (const key of keys) if (this.replica.fixes(this.part.operations[i]!, key)) keys.delete(key);
  }

  /** Undoes the choice at the latest gap, and records which writes the failure rules out there. */
  private retract(nogood: Nogood): Gap {
    const gap = this.gaps.pop()!;
    const writes = gap.choice!;
    this.replica.rewind(gap.rev - 1);
    writes.used--;
    const isTouched = nogood.isTouchedBy(writes);
    if (isTouched) nogood.addKeys(writes.keys);
    if (isTouched || nogood.spent.has(writes)) gap.tried.set(writes, nogood);
    else gap.demands.unshift(nogood);
    if (writes.used === 0) nogood.spent.delete(writes);
    return gap;
  }

  private noteDeadEnd(rev: number, rejected: DeadEnd['rejected']): void {
    const isFurther =
      rev > this.deadEnd.rev || (rev === this.deadEnd.rev && !this.deadEnd.rejected);
    if (!isFurther) return;
    this.deadEnd = { rev, rejected };
    const from = Math.min(this.changedFrom, rev);
    this.deadEndWriters.set(this.writers.subarray(from, rev + 1), from);
    this.changedFrom = rev;
  }
}
