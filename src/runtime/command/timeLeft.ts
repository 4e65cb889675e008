/** Estimates the remaining time of one phase of a run. */

/** A phase that has outlasted its estimate is assumed to need this much longer. */
const OVERDUE_SECONDS = 2;

export class PhaseTimer {
  private startSeconds: number | undefined;
  private doneShare: number | undefined;

  constructor(
    private readonly expectedSeconds: number,
    private readonly nowSeconds: () => number = () => performance.now() / 1_000,
  ) {}

  begin(): void {
    this.startSeconds = this.nowSeconds();
  }

  /** Reports how much of the work is done, from 0 to 1. Otherwise only the clock counts. */
  setDone(share: number): void {
    this.doneShare = share;
  }

  async time<T>(work: () => Promise<T>): Promise<T> {
    this.begin();
    try {
      return await work();
    } finally {
      this.setDone(1);
    }
  }

  get secondsLeft(): number {
    const { expectedSeconds, startSeconds, doneShare } = this;
    if (doneShare === 1) return 0;
    if (startSeconds === undefined) return expectedSeconds;
    const elapsed = this.nowSeconds() - startSeconds;
    if (doneShare === undefined) return Math.max(OVERDUE_SECONDS, expectedSeconds - elapsed);
    // The observed pace replaces the expected one gradually, so that a slow start causes no jump.
    const leftShare = 1 - doneShare;
    return leftShare * (leftShare * expectedSeconds + elapsed);
  }
}

export function describeTimeLeft(seconds: number): string {
  if (seconds > 90) return `about ${Math.round(seconds / 60)} min left`;
  return `about ${Math.max(1, Math.ceil(seconds / 10)) * 10} s left`;
}
