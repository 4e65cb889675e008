/**
 * Holds the failures of a breadth-first search until it may shrink them. They then take their turns
 * by severity, and share the time that is left.
 */
import { rankOf } from '../../../models/check';
import type { Turn } from '../../schedule/job';
import { explains, type Counterexample, type Defect, type Sighting } from './defects';

export interface Waiting {
  readonly found: Counterexample;
  readonly caseNumber: number;
  /** The defect that it resembled when it was found, and from which it may still differ. */
  readonly lookedLike: Defect | undefined;
}

/** A search has done its first slice after this many cases. */
const SLICE_CASES = 20;
/** However little time is left, a failure gets a few runs. */
const SHRINK_MS_MIN = 3_000;
/** The options of a plan this short belong to its failure, although it has not been shrunk. */
const SHORT_STEPS_MAX = 8;

export class Backlog {
  private readonly waiting: Waiting[] = [];
  private hasDoneSlice = false;

  constructor(private readonly turn: Turn) {}

  get isEmpty(): boolean {
    return this.waiting.length === 0;
  }

  get mayShrink(): boolean {
    return this.turn.mayShrink(this.hasDoneSlice);
  }

  /** Whether cases should wait. Until the failures are shrunk, they would end at the same ones. */
  get holdsCases(): boolean {
    return this.hasDoneSlice && !this.isEmpty;
  }

  /** The share of the remaining time for the failure that is shrunk next. */
  get shrinkMs(): number {
    return Math.max(SHRINK_MS_MIN, this.turn.shrinkMsLeft() / (this.waiting.length + 1));
  }

  /** Whether there is time for control runs, which only add detail to a finding. */
  get hasSpareTime(): boolean {
    return this.isEmpty && this.turn.shrinkMsLeft() > 0;
  }

  onProgress(caseCount: number, needsCase: boolean): void {
    this.hasDoneSlice ||= caseCount >= SLICE_CASES || !needsCase;
    this.turn.mayShrink(this.hasDoneSlice);
  }

  add(entry: Waiting): void {
    const severity = ({ found }: Waiting): number => rankOf(found.failure.kind.category);
    this.waiting.push(entry);
    this.waiting.sort((a, b) => severity(a) - severity(b));
  }

  /** Whether a waiting failure probably has the same cause. */
  covers(sighting: Sighting): boolean {
    return this.waiting.some(({ found }) =>
      found.plan.steps.length <= SHORT_STEPS_MAX
        ? explains(found, sighting)
        : found.failure.symptom === sighting.failure.symptom,
    );
  }

  /** Returns the most severe failure, if it may be shrunk now. */
  take(): Waiting | undefined {
    return !this.isEmpty && this.mayShrink ? this.waiting.shift() : undefined;
  }

  takeAll(): readonly Waiting[] {
    return this.waiting.splice(0);
  }
}
