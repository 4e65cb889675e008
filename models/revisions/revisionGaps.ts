/**
 * During the replay, assigns indeterminate writes to the revisions whose writer is unknown.
 *
 * If a watch event or later read shows a revision's change (its "trace"), pick a write that makes
 * that change. Conditional writes come first, as they may fit nowhere else. Without a trace, pick
 * the first possible write, which is a guess if there are several.
 */

import { sameValue, valueKey } from '../../src/history';
import type { Partition } from '../checker/decider';
import { getOrInsert } from '../lookups';
import type { RevisionPlan } from './revisionPlan';
import { NONE, type KeyChange, type Replica, type RevisionedStore } from './revisionedStore';

/** Maximum total number of writes examined for revisions whose change was never observed. */
const VISITS_MAX = 200_000;

/** Interchangeable operations in call order, and the index of the first unused one. */
interface InterchangeableGroup {
  readonly operations: number[];
  next: number;
}

/** The indeterminate operations that can write one value to one key. */
class Writers {
  /** Writes grouped by the value that they expect; those in one group are interchangeable. */
  readonly groups = new Map<unknown, InterchangeableGroup>();
  /** Writes that fit no group: they change several keys, or depend on other keys. */
  readonly others: number[] = [];
}

/** Key in `Writers.groups` for unconditional writes, which have no expected value. */
const unconditional = Symbol('plain');

function scalar(value: unknown): unknown {
  return value === undefined ? undefined : valueKey(value);
}

export class GapFiller {
  /** Whether some revision's writer was chosen arbitrarily among several candidates. */
  guessed: boolean;
  private visits = 0;
  private readonly used = new Set<number>();
  /** The indeterminate operations by key and new value, where undefined means a deletion. */
  private readonly writers = new Map<string, Map<unknown, Writers>>();
  /** Operations that delete keys. Any of them may explain the deletion of any key. */
  private readonly deletions: number[] = [];

  /** `assigned` has the writer of each revision, as far as it was determined in advance. */
  constructor(
    private readonly part: Partition,
    private readonly store: RevisionedStore,
    private readonly plan: RevisionPlan,
    private readonly replica: Replica,
    private readonly deadlines: Float64Array,
    private readonly assigned: Int32Array | undefined,
  ) {
    this.guessed = assigned?.some((writer) => writer !== NONE) ?? false;
    for (const i of plan.traces.size > 0 ? plan.unknown : []) this.index(i);
  }

  /** Returns the writer of a revision; undefined when no operation fits. */
  fill(rev: number): number | undefined {
    const assigned = this.assigned?.[rev] ?? NONE;
    if (assigned !== NONE) return assigned;
    const trace = this.plan.traces.get(rev);
    const found = trace === undefined ? this.guess(rev) : this.matchTrace(rev, trace);
    if (found !== undefined) this.used.add(found);
    return found;
  }

  /** Whether no indeterminate write was called in time to make this revision's known change. */
  isImpossible(rev: number): boolean {
    const trace = this.plan.traces.get(rev);
    if (trace === undefined) return false;
    const { groups, others } = this.writersOf(trace[0]!);
    const deletions = trace[0]!.value === undefined ? this.deletions : [];
    const lists = [...groups.values()].map(({ operations }) => operations);
    return [...lists, others, deletions].every((list) =>
      list.every((i) => this.part.call[i]! > this.deadlines[rev]!),
    );
  }

  private writersOf({ key, value }: KeyChange): Writers {
    const byValue = getOrInsert(this.writers, key, () => new Map<unknown, Writers>());
    return getOrInsert(byValue, scalar(value), () => new Writers());
  }

  private index(i: number): void {
    const operation = this.part.operations[i]!;
    const changes = this.store.possibleChanges(operation);
    const found = this.store.found?.(operation);
    const isGrouped = changes.length === 1 && (found ?? !this.store.isConditional(operation));
    const group = found === undefined ? unconditional : scalar(found.value);
    for (const { groups, others } of changes.map((change) => this.writersOf(change))) {
      if (!isGrouped) others.push(i);
      else getOrInsert(groups, group, () => ({ operations: [], next: 0 })).operations.push(i);
    }
    if (changes.some(({ value }) => value === undefined)) this.deletions.push(i);
  }

  /** Returns writes that were called early enough and can make the change, one per group. */
  private candidates(rev: number, trace: readonly KeyChange[]): readonly number[] {
    const deadline = this.deadlines[rev]!;
    const isInTime = (i: number): boolean => this.part.call[i]! <= deadline;
    const { groups, others } = this.writersOf(trace[0]!);
    const found = new Set<number>();
    for (const peers of groups.values()) {
      const { operations } = peers;
      while (peers.next < operations.length && this.used.has(operations[peers.next]!)) peers.next++;
      const first = operations[peers.next];
      if (first !== undefined && isInTime(first)) found.add(first);
    }
    for (const i of others) if (isInTime(i)) found.add(i);
    if (trace[0]!.value === undefined) {
      for (const i of this.deletions) if (isInTime(i)) found.add(i);
    }
    return [...found];
  }

  private matchTrace(rev: number, trace: readonly KeyChange[]): number | undefined {
    const isComplete = rev <= this.plan.watchedRev;
    let best: number | undefined;
    for (const i of this.candidates(rev, trace)) {
      if (this.used.has(i)) continue;
      const operation = this.part.operations[i]!;
      const changes = this.replica.changes(operation);
      if (!explains(changes, trace) || (isComplete && changes.length !== trace.length)) continue;
      if (best === undefined) {
        best = i;
        continue;
      }
      if (!this.areEquivalent(best, i)) this.guessed = true;
      const isBestConditional = this.store.isConditional(this.part.operations[best]!);
      if (!isBestConditional && this.store.isConditional(operation)) best = i;
    }
    return best;
  }

  /**
   * Whether the choice between two candidates cannot matter later. It can for a delete, which may
   * cover other keys, and for a write with a condition on other keys.
   */
  private areEquivalent(a: number, b: number): boolean {
    const { store, part } = this;
    const [one, other] = [part.operations[a]!, part.operations[b]!];
    if (one.f === other.f && one.key === other.key && sameValue(one.input, other.input))
      return true;
    return [one, other].every((operation) => {
      const changes = store.possibleChanges(operation);
      const dependsOnOwnKey = store.found?.(operation) ?? !store.isConditional(operation);
      return changes.length === 1 && changes[0]!.value !== undefined && dependsOnOwnKey;
    });
  }

  private guess(rev: number): number | undefined {
    let best: number | undefined;
    for (const i of this.plan.unknown) {
      if (this.used.has(i) || this.part.call[i]! > this.deadlines[rev]!) continue;
      if (++this.visits > VISITS_MAX) {
        this.guessed = true;
        return best;
      }
      if (this.replica.changes(this.part.operations[i]!).length === 0) continue;
      if (best !== undefined) {
        this.guessed = true;
        break;
      }
      best = i;
    }
    return best;
  }
}

/** Whether the changes include all those that were observed. */
export function explains(changes: readonly KeyChange[], trace: readonly KeyChange[]): boolean {
  return trace.every(({ key, value }) =>
    changes.some((change) => change.key === key && sameValue(change.value, value)),
  );
}
