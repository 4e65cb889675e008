/**
 * Derives, for each key, at which gaps (revisions that no response reports) it may have changed.
 *
 * An unobserved change may lie between two known changes of a key, but only after the last response
 * that saw the first one. This gives each key *ranges* of gaps. If a cas outcome contradicts the
 * last known value, an unobserved change is required there: a *demand*. A demand with no gap to
 * use, or a response that contradicts a known change, is a violation.
 */

import { addTo } from '../../src/base/helpers/lists';
import { sameValue, formatValue } from '../../src/history';
import type { Partition } from '../checker/decider';
import type { RevisionPlan } from './revisionPlan';
import {
  NONE,
  type KeyChange,
  type RevisionConflict,
  type RevisionedStore,
  type KeyObservation,
} from './revisionedStore';

/** A failed cas, with the value that it expected and the number of earlier unreported revisions. */
export interface FailedCas {
  readonly operation: number;
  readonly value: unknown;
  readonly gaps: number;
}

/** A range [from, to) of unreported revisions (gaps) at which a key may have changed. */
export interface GapRange {
  readonly key: string;
  from: number;
  readonly to: number;
  /** The value of the key at the start of the range. */
  value: unknown;
  /** Failed cas operations. When each one ran, the key cannot have had its expected value. */
  readonly misses: readonly FailedCas[];
  /** If set, the only value that may be written in this range: the next known cas expected it. */
  readonly only?: { readonly is: unknown };
}

/** A required unobserved change of a key, in gaps [from, to). No other may occur before `end`. */
export interface Demand {
  readonly key: string;
  readonly from: number;
  readonly to: number;
  readonly end: number;
  /** The upper bound to use instead of `to` if another change of the key precedes this one. */
  readonly until: number;
  /** The value of the key before the change. */
  readonly start: unknown;
  /** The value that must be written. If undefined, any value that no later failed cas expected. */
  readonly value: { readonly is: unknown } | undefined;
  readonly misses: readonly FailedCas[];
}

export interface Timelines {
  readonly ranges: GapRange[];
  readonly demands: Demand[];
  /** The ranges in which each key may have changed unobserved, if cas outcomes are ignored. */
  readonly widestRanges: GapRange[];
}

interface KeyState {
  readonly key: string;
  value: unknown;
  /** Revision of the last known change, and its writer if known. */
  rev: number;
  writer: number;
  /** Number of unreported revisions that precede the latest read of the key's known value. */
  gaps: number;
  misses: FailedCas[];
}

/** The indeterminate write that was chosen as the author of an observed change. */
export interface ChosenWriter {
  /** The value that the chosen operation expected, if it is conditional. */
  readonly found: KeyChange | undefined;
}

/** Chooses the write behind an observed change, given the old value; undefined if none fits. */
export type ChooseWriter = (
  rev: number,
  change: KeyChange,
  before: unknown,
  isAdjacent: boolean,
) => ChosenWriter | undefined;

/** Replays revisions in order, recording where each key may have had an unobserved change. */
export class TimelineReader {
  private readonly keys = new Map<string, KeyState>();
  private readonly timelines: Timelines = { ranges: [], demands: [], widestRanges: [] };
  private gapsSoFar = 0;
  /** Whether some change could not be determined, so that the result of `read` is unreliable. */
  hasUnknownChange = false;

  constructor(
    private readonly part: Partition,
    private readonly store: RevisionedStore,
    private readonly plan: RevisionPlan,
    private readonly choose: ChooseWriter,
  ) {}

  read(): Timelines | RevisionConflict {
    const { plan, store } = this;
    const past = new Map<number, [operation: number, read: KeyObservation][]>();
    for (const i of store.pastRevision === undefined ? [] : plan.observers) {
      for (const read of store.observations(this.part.operations[i]!))
        if (read.at !== undefined) addTo(past, read.at, [i, read]);
    }
    for (let rev = store.initialRevision; rev <= plan.last; rev++) {
      if (rev > store.initialRevision) {
        const conflict = this.change(rev);
        if (conflict !== undefined) return conflict;
      }
      for (let at = plan.starts[rev]!; at < plan.starts[rev + 1]!; at++) {
        const conflict = this.observe(plan.observers[at]!, rev);
        if (conflict !== undefined) return conflict;
      }
      for (const [operation, read] of past.get(rev) ?? []) {
        const conflict = this.applyRead(operation, read, rev);
        if (conflict !== undefined) return conflict;
      }
    }
    for (const i of plan.unknown) {
      // Include keys without known changes: they may have changed in any revision gap.
      for (const { key } of store.possibleChanges(this.part.operations[i]!)) this.stateOf(key);
    }
    for (const state of this.keys.values()) this.close(state, undefined);
    return this.timelines;
  }

  private stateOf(key: string): KeyState {
    let state = this.keys.get(key);
    if (state === undefined) {
      const { initialRevision, missingValue } = this.store;
      const start = { value: missingValue, rev: initialRevision, gaps: 0 };
      this.keys.set(key, (state = { key, ...start, writer: NONE, misses: [] }));
    }
    return state;
  }

  private change(rev: number): RevisionConflict | undefined {
    const writer = this.plan.writers[rev]!;
    if (writer === NONE) {
      const trace = this.plan.traces.get(rev);
      if (trace === undefined) {
        this.gapsSoFar++;
        return undefined;
      }
      // A transaction may have made further changes that were not observed.
      if (trace.length > 1) this.hasUnknownChange = true;
      for (const change of trace) this.applyObservedChange(rev, change);
      return undefined;
    }
    const operation = this.part.operations[writer]!;
    const changes = this.store.definiteChanges(operation);
    if (changes === undefined) {
      this.hasUnknownChange = true;
      return undefined;
    }
    for (const change of changes) {
      const conflict = this.applyChange(rev, writer, change, this.store.found?.(operation));
      if (conflict !== undefined) return conflict;
    }
    return undefined;
  }

  private applyObservedChange(rev: number, change: KeyChange): void {
    const state = this.stateOf(change.key);
    const isAdjacent = state.gaps === this.gapsSoFar;
    const writer = this.choose(rev, change, state.value, isAdjacent);
    if (writer === undefined) this.hasUnknownChange = true;
    const conflict = this.applyChange(rev, NONE, change, writer?.found);
    // A conflict is no violation here: the chosen write is a guess, and another may fit.
    if (conflict !== undefined) {
      this.hasUnknownChange = true;
      this.resetKey(state, rev, NONE, change.value);
    }
  }

  private applyChange(
    rev: number,
    writer: number,
    { key, value }: KeyChange,
    found: KeyChange | undefined,
  ): RevisionConflict | undefined {
    const state = this.stateOf(key);
    if (found !== undefined && !sameValue(found.value, state.value)) {
      if (state.gaps === this.gapsSoFar) {
        const why =
          `it found ${formatValue(found.value)}, but ${this.describeValue(state)} at revision ` +
          `${rev - 1}, and no unobserved write can have changed it`;
        return { culprit: writer, involved: this.lastWriterOf(state), why };
      }
    }
    this.close(state, found);
    this.resetKey(state, rev, writer, value);
    return undefined;
  }

  private resetKey(state: KeyState, rev: number, writer: number, value: unknown): void {
    state.value = value;
    state.rev = rev;
    state.writer = writer;
    state.gaps = this.gapsSoFar;
    state.misses = [];
  }

  private describeValue({ key, value, rev }: KeyState): string {
    const name = key === '' ? 'the register' : key;
    return `${name} held ${formatValue(value)} (written at revision ${rev})`;
  }

  private lastWriterOf({ writer }: KeyState): number[] {
    return writer === NONE ? [] : [writer];
  }

  private observe(index: number, rev: number): RevisionConflict | undefined {
    const operation = this.part.operations[index]!;
    const missed = this.store.missed?.(operation);
    if (missed !== undefined) return this.miss(index, missed, rev);
    if (operation.outcome !== 'ok') return undefined;
    for (const read of this.store.observations(operation)) {
      const conflict = read.at === undefined ? this.applyRead(index, read, rev) : undefined;
      if (conflict !== undefined) return conflict;
    }
    return undefined;
  }

  private miss(
    index: number,
    { key, value }: KeyChange,
    rev: number,
  ): RevisionConflict | undefined {
    const state = this.stateOf(key);
    if (sameValue(state.value, value) && state.gaps === this.gapsSoFar) {
      const why = `${this.describeValue(state)} at revision ${rev}`;
      return { culprit: index, involved: this.lastWriterOf(state), why };
    }
    state.misses.push({ operation: index, value, gaps: this.gapsSoFar });
    return undefined;
  }

  private applyRead(
    index: number,
    { key, value, mod }: KeyObservation,
    rev: number,
  ): RevisionConflict | undefined {
    const state = this.stateOf(key);
    if (mod === 0 && this.store.hasDeletes) {
      // The key may have been deleted by an unobserved change.
      if (!sameValue(state.value, undefined)) this.hasUnknownChange = true;
      return undefined;
    }
    const isCurrent = mod >= state.rev || (mod === 0 && state.rev === this.store.initialRevision);
    const involved = this.lastWriterOf(state);
    if (!isCurrent) {
      const why = `${key} was changed at revision ${state.rev}, but the read saw revision ${mod}`;
      return { culprit: index, involved, why };
    }
    if (mod !== state.rev && mod !== 0) return undefined;
    if (!sameValue(value, state.value)) {
      return { culprit: index, involved, why: `${this.describeValue(state)} at revision ${rev}` };
    }
    // The key has held this value since its last change, so a cas expecting it could not fail.
    const contradicting = state.misses.find((miss) => sameValue(miss.value, state.value));
    if (contradicting !== undefined) {
      const why = `${this.describeValue(state)} at revision ${rev}`;
      return { culprit: contradicting.operation, involved: [...involved, index], why };
    }
    state.gaps = this.gapsSoFar;
    state.misses = [];
    return undefined;
  }

  /** Records at which unreported revisions the key may or must have changed since its last read. */
  private close({ key, value, gaps, misses }: KeyState, found: KeyChange | undefined): void {
    const { ranges, demands, widestRanges } = this.timelines;
    const to = this.gapsSoFar;
    if (gaps === to) return;
    widestRanges.push({ key, from: gaps, to, value, misses: [] });
    const contradicting = misses.find((miss) => sameValue(miss.value, value));
    const start = { key, from: gaps, start: value, misses };
    if (found !== undefined && !sameValue(found.value, value)) {
      // A single unobserved write may explain both this successful cas and earlier failed ones.
      const wasExpected = misses.some((miss) => sameValue(miss.value, found.value));
      const before = contradicting === undefined || wasExpected ? to : contradicting.gaps;
      const required = { is: found.value };
      demands.push({ ...start, to: before, end: before, until: to, value: required });
    } else if (found === undefined && contradicting !== undefined) {
      demands.push({ ...start, to: contradicting.gaps, end: to, until: to, value: undefined });
    } else if (found === undefined) {
      ranges.push({ key, from: gaps, to, value, misses });
    } else if (contradicting !== undefined) {
      this.hasUnknownChange = true;
    } else {
      ranges.push({ key, from: gaps, to, value, misses, only: { is: value } });
    }
  }
}
