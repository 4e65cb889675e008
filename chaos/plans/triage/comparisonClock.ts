/**
 * Limits how long a search compares its failures with the stored defects, so that a job ends on
 * time. A comparison that runs beside the cases delays nothing, and is not counted.
 */
import { COMPARISON_MS_MIN } from '../../time/budget';

/** Ends a comparison that wants another run when the time is up. */
export class OutOfComparisonTime extends Error {}

export class ComparisonClock {
  /** The titles of the failures and the stored defects that are being worked on. */
  readonly subjects: string[] = [];
  private caseCount = 0;
  private searchMs = 0;
  private comparisonMs = 0;
  private countedUntilMs = performance.now();

  constructor(private readonly isLimited: boolean) {}

  /** The comparisons may take as long as the cases did, or a few minutes if that is more. */
  get msLeft(): number {
    if (!this.isLimited) return Infinity;
    this.count();
    return Math.max(COMPARISON_MS_MIN, this.searchMs) - this.comparisonMs;
  }

  /** @throws OutOfComparisonTime */
  assertTimeLeft(): void {
    if (this.msLeft <= 0) throw new OutOfComparisonTime();
  }

  beginCase(): Disposable {
    return this.during(
      () => (this.caseCount += 1),
      () => (this.caseCount -= 1),
    );
  }

  beginComparing(subject: string): Disposable {
    return this.during(
      () => this.subjects.push(subject),
      () => this.subjects.splice(this.subjects.indexOf(subject), 1),
    );
  }

  private during(begin: () => unknown, end: () => unknown): Disposable {
    this.count();
    begin();
    return {
      [Symbol.dispose]: () => {
        this.count();
        end();
      },
    };
  }

  private count(): void {
    const elapsedMs = performance.now() - this.countedUntilMs;
    this.countedUntilMs += elapsedMs;
    if (this.caseCount > 0) this.searchMs += elapsedMs;
    else if (this.subjects.length > 0) this.comparisonMs += elapsedMs;
  }
}

export function unlessOutOfTime(error: unknown): void {
  if (!(error instanceof OutOfComparisonTime)) throw error;
}
