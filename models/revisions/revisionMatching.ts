/**
 * Bipartite matching of revision gaps with indeterminate operations (Kuhn 1955).
 *
 * Operations are kept in lists sorted by the first gap that they can fill. A gap may take any
 * operation that was called in time from certain lists. Augmenting paths move earlier assignments,
 * so a matching is found whenever one exists.
 */

import { countWhile } from '../../src/base/helpers/countWhile';
import { NONE } from './revisionedStore';

/** Indeterminate writes that are interchangeable, sorted by the first revision gap each fits. */
export class Candidates {
  readonly firstGap: Int32Array;
  /** Union-find links that skip used entries: the nearest possibly unused index at or below. */
  private readonly skipLinks: Int32Array;

  constructor(
    readonly operations: Int32Array,
    firstGapOf: Int32Array,
  ) {
    this.firstGap = operations.map((i) => firstGapOf[i]!);
    this.skipLinks = Int32Array.from(operations, (_, at) => at);
  }

  /** Returns how many of the writes were called early enough to fill this revision gap. */
  countEligible(gap: number): number {
    return countWhile(this.firstGap, (first) => first <= gap);
  }

  /** Returns the last unused write that can fill the gap and `fits`, or NONE. */
  latest(gap: number, used: Uint8Array, fits: (operation: number) => boolean): number {
    let at = this.lastUnused(this.countEligible(gap), used);
    while (at >= 0 && !fits(this.operations[at]!)) at = this.lastUnused(at, used);
    return at < 0 ? NONE : this.operations[at]!;
  }

  /** The last unused entry before `end`; -1 when there is none. */
  private lastUnused(end: number, used: Uint8Array): number {
    const { skipLinks: below, operations } = this;
    let at = end - 1;
    while (at >= 0 && (below[at] !== at || used[operations[at]!] === 1)) {
      // A used operation stays used, so its entry can be skipped permanently.
      if (below[at] === at) below[at] = at - 1;
      const next = below[at]!;
      if (next >= 0 && below[next] !== next) below[at] = below[next]!;
      at = next;
    }
    return at;
  }
}

/** Says which indeterminate writes may have caused each gap in the observed revisions. */
export interface GapConstraints {
  listsOf(gap: number): readonly Candidates[];
  isExcluded?(gap: number, operation: number): boolean;
}

export class GapMatching {
  /** The write assigned to each revision gap. */
  readonly writeOfGap: Int32Array;
  /** The revision gap of each assigned write that may still be reassigned. */
  private readonly gapOf: Int32Array;
  private readonly visitedInRound: Int32Array;
  private round = 0;

  constructor(
    gapCount: number,
    private readonly used: Uint8Array,
    private readonly constraints: GapConstraints,
    private visitsLeft: number,
  ) {
    this.writeOfGap = new Int32Array(gapCount).fill(NONE);
    this.gapOf = new Int32Array(used.length).fill(NONE);
    this.visitedInRound = new Int32Array(gapCount);
  }

  /** Whether the search budget ran out, in which case a failure proves nothing. */
  get isBudgetExhausted(): boolean {
    return this.visitsLeft <= 0;
  }

  /** Makes the write assigned to this revision gap permanent, so that it is never reassigned. */
  pin(gap: number): void {
    this.gapOf[this.writeOfGap[gap]!] = NONE;
  }

  /** Finds a write for a revision gap, reassigning others if needed; false if there is none. */
  fill(gap: number): boolean {
    const free = this.findUnused(gap);
    if (free !== NONE) {
      this.assign(gap, free);
      return true;
    }
    return this.augment(gap);
  }

  /** Assigns a write to a revision gap for now; it may be reassigned to make room for another. */
  assign(gap: number, operation: number): void {
    this.writeOfGap[gap] = operation;
    this.gapOf[operation] = gap;
    this.used[operation] = 1;
  }

  private findUnused(gap: number): number {
    for (const list of this.constraints.listsOf(gap)) {
      const found = list.latest(gap, this.used, (i) => !this.constraints.isExcluded?.(gap, i));
      if (found !== NONE) return found;
    }
    return NONE;
  }

  /** Searches breadth first for an augmenting path that ends at a free operation. */
  private augment(start: number): boolean {
    const round = ++this.round;
    const queue = [start];
    const from = new Map<number, number>();
    this.visitedInRound[start] = round;
    for (let head = 0; head < queue.length; head++) {
      const gap = queue[head]!;
      for (const list of this.constraints.listsOf(gap)) {
        const end = list.countEligible(gap);
        for (let at = 0; at < end; at++) {
          if (--this.visitsLeft <= 0) return false;
          const operation = list.operations[at]!;
          const other = this.gapOf[operation]!;
          if (other === NONE || this.visitedInRound[other] === round) continue;
          if (this.constraints.isExcluded?.(gap, operation) === true) continue;
          this.visitedInRound[other] = round;
          from.set(other, gap);
          const free = this.findUnused(other);
          if (free !== NONE) {
            this.shift(start, other, from, free);
            return true;
          }
          queue.push(other);
        }
      }
    }
    return false;
  }

  /** Shifts writes along the augmenting path; its last gap gets the unassigned write `free`. */
  private shift(start: number, last: number, from: Map<number, number>, free: number): void {
    let gap = last;
    let operation = free;
    while (gap !== start) {
      const displaced = this.writeOfGap[gap]!;
      this.assign(gap, operation);
      operation = displaced;
      gap = from.get(gap)!;
    }
    this.assign(start, operation);
  }
}
