/**
 * Assigns an indeterminate write to each revision gap: a revision that no response reports.
 *
 * Revisions whose change was observed get a matching write first. Then each `Demand` (a key that
 * must have changed) gets a gap, latest gap first. The other gaps are matched with unconditional
 * writes of keys that may have changed there, or else with a cas whose condition holds. The result
 * is verified by replaying it, so this heuristic need not be trusted.
 *
 * If it fails, a relaxed matching checks whether every choice leaves some revision unassigned.
 */

import { countWhile } from '../../src/base/helpers/countWhile';
import { sameValue } from '../../src/history';
import type { Partition } from '../checker/decider';
import { getOrInsert } from '../lookups';
import { Candidates, GapMatching } from './revisionMatching';
import type { RevisionPlan } from './revisionPlan';
import {
  NONE,
  type KeyChange,
  type RevisionConflict,
  type RevisionedStore,
} from './revisionedStore';
import { isRuledOutByCas, OpenRangeIndex, OpenRanges } from './revisionRanges';
import {
  TimelineReader,
  type Demand,
  type GapRange,
  type Timelines,
  type ChosenWriter,
} from './revisionTimelines';
import {
  anyWriteOfKey,
  anyWriteOfValue,
  casFrom,
  DELETIONS,
  plainWriteOfKey,
  plainWriteOfValue,
  IndeterminateWrites,
} from './revisionUnknowns';

/** Work limit for matching writes to revision gaps: candidates visited per gap and operation. */
const VISITS_PER_ITEM = 64;
const VISITS_MIN = 1_000_000;
/** Maximum number of retries to fill all revision gaps, each after moving one write. */
const ATTEMPTS_MAX = 64;
/** Maximum length of a chain of indeterminate cas operations that explains one value. */
const CHAIN_MAX = 8;

/** Placeholder for an unknown value; it matches no cas's expected value. */
const unknownValue = Symbol('not known');

/** A change that no client observed but that must have happened, and the write chosen for it. */
interface ServedDemand {
  readonly operation: number;
  readonly release: number;
  readonly to: number;
  readonly demand: Demand;
}

export class GapAssignment {
  /** Revisions with no known writer and no observed change, in ascending order. */
  private readonly gaps: number[] = [];
  private readonly gapsUpTo: Int32Array;
  private readonly unknowns: IndeterminateWrites;
  private readonly used: Uint8Array;
  private readonly writers: Int32Array;
  private readonly visitsMax: number;

  constructor(
    private readonly part: Partition,
    private readonly store: RevisionedStore,
    private readonly plan: RevisionPlan,
    deadlines: Float64Array,
  ) {
    const { last, writers, traces } = plan;
    this.gapsUpTo = new Int32Array(last + 2);
    for (let rev = 0; rev <= last + 1; rev++) {
      const isGap = rev > store.initialRevision && rev <= last && writers[rev] === NONE;
      if (isGap && !traces.has(rev)) this.gaps.push(rev);
      this.gapsUpTo[rev] = this.gaps.length;
    }
    this.unknowns = new IndeterminateWrites(part, store, plan, deadlines, this.gapsUpTo);
    this.used = new Uint8Array(part.operations.length);
    this.writers = new Int32Array(last + 1).fill(NONE);
    this.visitsMax = VISITS_MIN + VISITS_PER_ITEM * (this.gaps.length + plan.unknown.length);
  }

  /** Returns the write chosen for each unexplained revision, or a conflict if none can exist. */
  assign(): Int32Array | RevisionConflict {
    const choose = this.writerOfObserved.bind(this);
    const reader = new TimelineReader(this.part, this.store, this.plan, choose);
    const timelines = reader.read();
    if ('why' in timelines) return timelines;
    if (!reader.hasUnknownChange && this.fillAllGaps(timelines)) return this.writers;
    const unfilled = this.impossibleRevision(timelines.widestRanges);
    if (unfilled !== undefined) return this.tooFewWritesConflict(unfilled);
    return this.writers.fill(NONE);
  }

  /** Picks the indeterminate write behind an observed change, preferring an unconditional one. */
  private writerOfObserved(
    rev: number,
    change: KeyChange,
    before: unknown,
    isAdjacent: boolean,
  ): ChosenWriter | undefined {
    const { unknowns, used } = this;
    // A list is ordered by gap, and `rev` is not a gap, so check each write's first revision too.
    const fits = (i: number): boolean => unknowns.firstRevision[i]! <= rev;
    const unused = (name: string, test = fits): number =>
      unknowns.list(name)?.latest(this.gapsUpTo[rev]!, used, test) ?? NONE;
    const writesIt = (i: number) => fits(i) && sameValue(this.changeOf(i).value, change.value);
    const cas = unused(casFrom({ key: change.key, value: before }), writesIt);
    const plain = isAdjacent && cas !== NONE ? NONE : unused(plainWriteOfValue(change));
    const chosen = [plain, cas].find((i) => i !== NONE) ?? unused(anyWriteOfValue(change));
    if (chosen === NONE) return undefined;
    this.used[chosen] = 1;
    this.writers[rev] = chosen;
    return { found: this.store.found?.(this.part.operations[chosen]!) };
  }

  private fillAllGaps(timelines: Timelines): boolean {
    const jobs: ServedDemand[] = [];
    const index: Demand[] = [];
    for (const demand of timelines.demands) {
      // Changes to a specific value get their writes first, since any write can explain the rest.
      if (demand.value === undefined) index.push(demand);
      else if (!this.assignWrite(demand, jobs, 0)) {
        const { to, until } = demand;
        if (until === to) return false;
        // Try a chain of cas operations that starts before the failed cas, then an extra change.
        if (this.assignChain({ ...demand, to: until, end: until }, to, jobs, 0)) continue;
        const late = { ...demand, from: to, to: until, end: until, start: unknownValue };
        if (!this.assignWrite(late, jobs, 0)) return false;
        index.push({ ...demand, value: undefined });
      }
    }
    if (index.some((demand) => !this.assignWrite(demand, jobs, 0))) return false;
    const usedBefore = this.used.slice();
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      this.used.set(usedBefore);
      this.unknowns.reset();
      const gap = this.fillGaps(jobs, timelines.ranges);
      if (gap === NONE) return true;
      if (gap === this.gaps.length || !this.unblockGap(gap, jobs, usedBefore)) return false;
    }
    return false;
  }

  /** Moves or replaces a write that was already chosen, so that an unfilled gap gets one. */
  private unblockGap(gap: number, jobs: ServedDemand[], usedBefore: Uint8Array): boolean {
    // First try to move an assigned write that also fits the unfilled gap.
    const movable = jobs.findIndex(
      ({ release, to }) => release <= gap && gap < to && to - release > 1,
    );
    if (movable !== NONE) {
      jobs[movable] = { ...jobs[movable]!, release: gap, to: gap + 1 };
      return true;
    }
    // Otherwise, take this gap's write from a change that another write can explain as well.
    const first = this.unknowns.firstGap;
    for (let at = 0; at < jobs.length; at++) {
      const { operation, demand } = jobs[at]!;
      const coversGap = demand.from <= gap && gap < demand.end && first[operation]! <= gap;
      if (demand.value !== undefined || !coversGap) continue;
      this.used.set(usedBefore);
      this.unknowns.reset();
      const others: ServedDemand[] = [];
      const misses = demand.misses.filter((miss) => miss.gaps <= gap);
      if (!this.assignWrite({ ...demand, misses }, others, 0)) continue;
      jobs[at] = { ...others[0]!, demand };
      usedBefore[operation] = 0;
      usedBefore[jobs[at]!.operation] = 1;
      return true;
    }
    return false;
  }

  /** Assigns writes to the revision gaps; returns the first gap that stays empty, or NONE. */
  private fillGaps(jobs: readonly ServedDemand[], initialRanges: readonly GapRange[]): number {
    const ranges = initialRanges.map((range) => ({ ...range }));
    const openRanges = new OpenRanges(this.unknowns);
    const matching = new GapMatching(this.gaps.length, this.used, openRanges, this.visitsMax);
    if (!this.schedule(jobs, matching, ranges)) return this.gaps.length;
    openRanges.open(ranges, this.gaps.length);
    for (let gap = 0; gap < this.gaps.length; gap++) {
      if (matching.writeOfGap[gap] !== NONE || matching.fill(gap)) continue;
      if (!this.insertCas(gap, openRanges, matching)) return gap;
    }
    this.gaps.forEach((rev, gap) => (this.writers[rev] = matching.writeOfGap[gap]!));
    return NONE;
  }

  /** Assigns an indeterminate write to a required change. Returns false if no write fits. */
  private assignWrite(demand: Demand, jobs: ServedDemand[], depth: number): boolean {
    const { key, to, start, value, misses } = demand;
    // If a failed cas expected this value, the value must be written after that cas.
    const missed =
      value === undefined ? [] : misses.filter((miss) => sameValue(miss.value, value.is));
    const from = Math.max(demand.from, ...missed.map((miss) => miss.gaps));
    if (to <= from || depth > CHAIN_MAX) return false;
    const isExcluded = (i: number): boolean => {
      const written = this.changeOf(i).value;
      return value === undefined
        ? isRuledOutByCas(misses, from, written) || sameValue(start, written)
        : !sameValue(written, value.is);
    };
    const plain = this.unknowns.list(
      value === undefined ? plainWriteOfKey(key) : plainWriteOfValue({ key, value: value.is }),
    );
    const cas = this.unknowns.list(casFrom({ key, value: start }));
    for (const list of [plain, cas]) {
      const i = this.findEarliest(list, from, to, isExcluded);
      if (i === NONE) continue;
      this.used[i] = 1;
      const release = Math.max(from, this.unknowns.firstGap[i]!);
      jobs.push({ operation: i, release, to, demand });
      return true;
    }
    return value !== undefined && this.assignChain(demand, to, jobs, depth);
  }

  /** Explains a change with a cas, whose expected value must be written before gap `byGap`. */
  private assignChain(demand: Demand, byGap: number, jobs: ServedDemand[], depth: number): boolean {
    const { key, to, value } = demand;
    const i = this.findEarliest(
      this.unknowns.list(anyWriteOfValue({ key, value: value!.is })),
      demand.from,
      to,
      (other) => this.store.found?.(this.part.operations[other]!) === undefined,
    );
    if (i === NONE) return false;
    this.used[i] = 1;
    const found = this.store.found!(this.part.operations[i]!)!;
    const jobCount = jobs.length;
    // If a failed cas expected the same value, this cas comes entirely after it or before it.
    const missed = demand.misses.find((miss) => sameValue(miss.value, found.value));
    for (const limit of missed === undefined || missed.gaps >= to ? [to] : [to, missed.gaps]) {
      const end = Math.min(limit - 1, byGap);
      const misses = demand.misses.filter((miss) => limit === to || miss.gaps < limit);
      const before = { ...demand, to: end, end, until: end, value: { is: found.value }, misses };
      if (this.assignWrite(before, jobs, depth + 1)) {
        const release = Math.max(jobs.at(-1)!.release + 1, this.unknowns.firstGap[i]!);
        jobs.push({ operation: i, release, to: limit, demand: { ...demand, from: to } });
        if (release < limit) return true;
      }
      for (const { operation } of jobs.splice(jobCount)) this.used[operation] = 0;
      this.unknowns.reset();
      this.used[i] = 1;
    }
    this.used[i] = 0;
    this.unknowns.reset();
    return false;
  }

  /** Returns an unused write that can fill gap `from`, or else the earliest one before `to`. */
  private findEarliest(
    list: Candidates | undefined,
    from: number,
    to: number,
    isExcluded: (i: number) => boolean,
  ): number {
    if (list === undefined) return NONE;
    const ready = list.latest(from, this.used, (i) => !isExcluded(i));
    if (ready !== NONE) return ready;
    for (
      let at = list.countEligible(from);
      at < list.operations.length && list.firstGap[at]! < to;
      at++
    ) {
      const i = list.operations[at]!;
      if (this.used[i] === 0 && !isExcluded(i)) return i;
    }
    return NONE;
  }

  /** Places each chosen write in a gap, last gap first. Other writes may use the remaining gaps. */
  private schedule(
    jobs: readonly ServedDemand[],
    matching: GapMatching,
    ranges: GapRange[],
  ): boolean {
    const byEnd = [...jobs].sort((a, b) => b.to - a.to);
    const waiting: ServedDemand[] = [];
    let next = 0;
    for (let gap = this.gaps.length - 1; gap >= 0; gap--) {
      for (; next < byEnd.length && byEnd[next]!.to > gap; next++) waiting.push(byEnd[next]!);
      if (waiting.length === 0) {
        if (next === byEnd.length) break;
        continue;
      }
      let latest = 0;
      for (let at = 1; at < waiting.length; at++) {
        if (waiting[at]!.release > waiting[latest]!.release) latest = at;
      }
      const job = waiting[latest]!;
      waiting[latest] = waiting.at(-1)!;
      waiting.pop();
      if (job.release > gap) return false;
      matching.assign(gap, job.operation);
      matching.pin(gap);
      this.openAround(job, gap, ranges);
    }
    return waiting.length === 0 && next === byEnd.length;
  }

  private openAround({ operation, demand }: ServedDemand, gap: number, ranges: GapRange[]): void {
    const { key, from, end, start, misses, value } = demand;
    const isPlain = this.store.found?.(this.part.operations[operation]!) === undefined;
    if (isPlain && from < gap) {
      const before = misses.filter((miss) => miss.gaps <= gap);
      ranges.push({ key, from, to: gap, value: start, misses: before });
    }
    if (gap + 1 >= end) return;
    const written = this.changeOf(operation).value;
    const after = { key, from: gap + 1, to: end, value: written, misses };
    ranges.push(value === undefined ? after : { ...after, only: value });
  }

  /**
   * Fills a gap by inserting a cas into a key's range of gaps, at the start or after a write of its
   * expected value. Later writes shift by one gap, and the range then starts after the cas.
   */
  private insertCas(gap: number, openRanges: OpenRanges, matching: GapMatching): boolean {
    for (const range of openRanges.rangesAt(gap)) {
      if (range.only !== undefined) continue;
      // The gaps in this range that are, or will be, filled by writes to its key.
      const gaps: number[] = [];
      for (let at = range.from; at < range.to; at++) {
        const writer = matching.writeOfGap[at]!;
        const changesKey = writer !== NONE && this.changeOf(writer).key === range.key;
        if (at === gap || changesKey) gaps.push(at);
      }
      const writers = gaps
        .map((at) => matching.writeOfGap[at]!)
        .filter((writer) => writer !== NONE);
      for (let place = writers.length; place >= 0; place--) {
        const value = place === 0 ? range.value : this.changeOf(writers[place - 1]!).value;
        const cas = this.casExpecting(range, value, gaps[place]!);
        if (cas === NONE) continue;
        const order = writers.toSpliced(place, 0, cas);
        const fitsGap = (i: number, at: number): boolean =>
          this.unknowns.firstGap[i]! <= gaps[at]! &&
          !isRuledOutByCas(range.misses, gaps[at]!, this.changeOf(i).value);
        if (!order.every(fitsGap)) continue;
        order.forEach((i, at) => matching.assign(gaps[at]!, i));
        for (let at = 0; at <= place; at++) matching.pin(gaps[at]!);
        range.value = this.changeOf(cas).value;
        range.from = gaps[place]! + 1;
        return true;
      }
    }
    return false;
  }

  private changeOf(operation: number): KeyChange {
    return this.unknowns.changesOf[operation]![0]!;
  }

  private casExpecting(range: GapRange, value: unknown, gap: number): number {
    const list = this.unknowns.list(casFrom({ key: range.key, value }));
    const fits = (i: number): boolean =>
      !isRuledOutByCas(range.misses, gap, this.changeOf(i).value);
    return list?.latest(gap, this.used, fits) ?? NONE;
  }

  /** Returns a revision that no indeterminate write can have created, if there is one. */
  private impossibleRevision(widest: readonly GapRange[]): number | undefined {
    const { plan, store } = this;
    const revisions: number[] = [];
    for (let rev = store.initialRevision + 1; rev <= plan.last; rev++) {
      if (plan.writers[rev] === NONE) revisions.push(rev);
    }
    const first = this.unknowns.firstRevision;
    const lists = new Map<string, Candidates>();
    const firstPosition = first.map((rev) => countWhile(revisions, (other) => other < rev));
    const listNamed = (name: string): Candidates | [] => {
      const { operations } = this.unknowns.list(name) ?? {};
      if (operations === undefined) return [];
      return getOrInsert(lists, name, () => new Candidates(operations, firstPosition));
    };
    const index = new OpenRangeIndex(widest);
    const listsOf = (at: number): Candidates[] => {
      const rev = revisions[at]!;
      const change = plan.traces.get(rev)?.[0];
      const names = change
        ? [anyWriteOfValue(change)]
        : index.at(this.gapsUpTo[rev]! - 1).map(({ key }) => anyWriteOfKey(key));
      if (change ? change.value === undefined : store.hasDeletes) names.push(DELETIONS);
      return names.flatMap(listNamed);
    };
    const used = new Uint8Array(this.part.operations.length);
    const matching = new GapMatching(revisions.length, used, { listsOf }, this.visitsMax);
    const unfilled = revisions.findIndex((_, at) => !matching.fill(at));
    return unfilled === -1 || matching.isBudgetExhausted ? undefined : revisions[unfilled];
  }

  private tooFewWritesConflict(rev: number): RevisionConflict {
    const { operations } = this.part;
    let culprit = NONE;
    for (let i = 0; i < operations.length; i++) {
      const { rev: carried, outcome } = operations[i]!;
      if (outcome === 'info' || carried === undefined || carried < rev) continue;
      if (culprit === NONE || this.part.ret[i]! < this.part.ret[culprit]!) culprit = i;
    }
    const trace = this.plan.traces.get(rev);
    const detail =
      trace === undefined ? 'whose change was never observed' : 'which no acknowledged write made';
    const why =
      `it requires revision ${rev}, ${detail}, but too few indeterminate operations were ` +
      `called in time to create that revision and the earlier ones`;
    return { culprit, involved: [], why };
  }
}
