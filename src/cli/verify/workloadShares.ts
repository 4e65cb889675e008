/** Divides the time among the workloads of `verify`, so that `--minutes` is kept. */

export interface WorkloadTimes {
  readonly workloads: readonly string[];
  /** Total seconds under faults; each workload gets an equal share. */
  readonly chaosSeconds: number;
  /** When the run should end, on the clock of `performance`. Default: when its work is done. */
  readonly endMs?: number | undefined;
  /**
   * What is adjusted so that the workloads end at `endMs`, in place of `chaosSeconds`: their times,
   * or also how many of them run. Default: nothing.
   */
  readonly fitting?: 'times' | 'timesAndCount' | undefined;
}

/** The usual time that a workload needs beyond its faults: to start, heal, read back and check. */
export const WORKLOAD_OVERHEAD_SECONDS = 4;
/** A shorter workload would inject too few faults to be evidence. */
const SECONDS_MIN = 3;
/** Some time is kept back, because reading back from a faulty store waits for timeouts. */
const RESERVE_SHARE = 0.11;
const RESERVE_SECONDS_MAX = 20;

export class WorkloadShares {
  private readonly overheads: number[] = [];
  /** When the previous workload would have ended without any overhead. */
  private plannedEndMs: number | undefined;

  constructor(
    private readonly times: WorkloadTimes,
    private readonly nowMs: () => number = () => performance.now(),
  ) {}

  /** Returns the seconds for the workload that starts now, or undefined if it does not fit. */
  next(index: number): number | undefined {
    const { workloads, chaosSeconds, endMs, fitting } = this.times;
    if (endMs === undefined || fitting === undefined) return chaosSeconds / workloads.length;
    const nowMs = this.nowMs();
    if (this.plannedEndMs !== undefined) this.overheads.push((nowMs - this.plannedEndMs) / 1_000);
    this.plannedEndMs = undefined;
    // The median ignores a single workload in which the store hung.
    const sorted = this.overheads.toSorted((a, b) => a - b);
    const overhead = sorted[Math.floor((sorted.length - 1) / 2)] ?? WORKLOAD_OVERHEAD_SECONDS;
    const untilEnd = (endMs - nowMs) / 1_000;
    const leftSeconds = untilEnd - Math.min(RESERVE_SECONDS_MAX, untilEnd * RESERVE_SHARE);
    const fittingCount = Math.floor(leftSeconds / (SECONDS_MIN + overhead));
    const mayLeaveOut = fitting === 'timesAndCount';
    if (mayLeaveOut && fittingCount < 1 && index > 0) return undefined;
    const count = Math.min(workloads.length - index, mayLeaveOut ? fittingCount : Infinity);
    const seconds = Math.max(SECONDS_MIN, leftSeconds / Math.max(1, count) - overhead);
    this.plannedEndMs = nowMs + seconds * 1_000;
    return seconds;
  }
}
