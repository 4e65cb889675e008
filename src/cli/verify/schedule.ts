/**
 * The timeline of `verify`. The simulator and the measured situations each have the machine to
 * themselves. Then the other situations run beside the random requests and the workloads.
 */
import { isMeasured, needsMinutes, secondsOf, usableCores, type Situation } from '../../../chaos';
import { pause } from '../../../chaos/wait';
import { describeTimeLeft, PhaseTimer } from '../../runtime/command/timeLeft';
import { WORKLOAD_OVERHEAD_SECONDS } from './workloadShares';

export interface PlannedWork {
  readonly simulationSeconds: number;
  readonly requestSeconds: number;
  readonly situations: readonly Situation[];
  readonly situationSeconds: number | undefined;
  readonly workloadCount: number;
  readonly chaosSeconds: number;
  /** When the run must end, on the clock of `performance`. */
  readonly endMs: number | undefined;
  /** Whether the workloads go on until `endMs`. */
  readonly fillsTime: boolean;
}

/** Restarts and shrinking roughly double the time of the random requests. */
const REQUEST_TIME_FACTOR = 2;
/** How many situations a core runs at a time, on average. */
const SITUATIONS_PER_CORE = 3.5;

export class Schedule {
  readonly simulation: PhaseTimer;
  readonly requests: PhaseTimer;
  readonly workloads: PhaseTimer;
  private readonly measured: PhaseTimer;
  private readonly shared: PhaseTimer;
  private readonly situations: readonly Situation[];
  private finishedCount = 0;
  private situationsEndMs = Infinity;

  constructor(private readonly work: PlannedWork) {
    const hasBudget = work.situationSeconds !== undefined || work.endMs !== undefined;
    this.situations = work.situations.filter((test) => hasBudget || !needsMinutes(test));
    const shared = this.situations.filter((test) => !isMeasured(test));
    const sharedSeconds = secondsOf(shared) / (SITUATIONS_PER_CORE * usableCores());
    this.simulation = new PhaseTimer(work.simulationSeconds);
    this.measured = new PhaseTimer(secondsOf(this.situations.filter(isMeasured)));
    this.shared = new PhaseTimer(Math.max(sharedSeconds, ...shared.map((test) => test.seconds)));
    this.requests = new PhaseTimer(work.requestSeconds * REQUEST_TIME_FACTOR);
    const overhead = work.workloadCount * WORKLOAD_OVERHEAD_SECONDS;
    this.workloads = new PhaseTimer(work.workloadCount === 0 ? 0 : work.chaosSeconds + overhead);
  }

  beginSituations(): void {
    this.situationsEndMs = performance.now() + (this.work.situationSeconds ?? Infinity) * 1_000;
    this.measured.begin();
  }

  endMeasured(): void {
    this.measured.setDone(1);
    this.shared.begin();
  }

  /**
   * Waits until the workloads may start. They follow the requests, but do not wait for overdue
   * ones if the run is busy with situations anyway. Shrinking many crashes can take a minute.
   */
  async untilWorkloads(requests: Promise<unknown>, signal: AbortSignal): Promise<void> {
    const overdue =
      this.situations.length > 0 ? [pause(this.requests.secondsLeft * 1_000, signal)] : [];
    await Promise.race([requests, ...overdue]);
  }

  /** Records which situations have run at least once. */
  setFinished(finished: readonly Situation[]): void {
    this.finishedCount = finished.length;
    const shareOf = (isIncluded: (test: Situation) => boolean): number =>
      secondsOf(finished.filter(isIncluded)) / secondsOf(this.situations.filter(isIncluded)) || 0;
    if (this.measured.secondsLeft > 0) this.measured.setDone(shareOf(isMeasured));
    this.shared.setDone(shareOf((test) => !isMeasured(test)));
  }

  endSituations(): void {
    this.situationsEndMs = 0;
  }

  /** Returns the start of a progress line, such as `about 2 min left, 12 of 85 situations`. */
  describe(): string {
    const timeLeft = describeTimeLeft(this.secondsLeft());
    if (this.situations.length === 0) return timeLeft;
    return `${timeLeft}, ${this.finishedCount} of ${this.situations.length} situations`;
  }

  private secondsLeft(): number {
    const until = (endMs: number): number => Math.max(0, (endMs - performance.now()) / 1_000);
    const { endMs = Infinity, fillsTime } = this.work;
    if (fillsTime) return until(endMs);
    const budget = until(Math.min(endMs, this.situationsEndMs));
    const measured = Math.min(budget, this.measured.secondsLeft);
    const shared = Math.min(budget - measured, this.shared.secondsLeft);
    const beside = this.requests.secondsLeft + this.workloads.secondsLeft;
    return this.simulation.secondsLeft + measured + Math.max(shared, beside);
  }
}
