/**
 * The one clock of all time limits. It counts only responsive time: it stands still while the
 * timers of this process or its disk are late, since a timeout then proves nothing about a store.
 */
import { Undecided } from './errors';
import { isLate, touchDisk } from './machine';

const LAP_MS = 100;
/** The disk is probed only this often, so that a short wait does not slow a store down. */
const DISK_PROBE_MS = 2_000;
/** A wait gives up on the machine when it has lost this many times its limit, or the minimum. */
const PATIENCE = 4;
const PATIENCE_MS_MIN = 30_000;
/** A freeze uses up no more patience than this, because the machine is well again afterwards. */
const LOST_LAP_MS_MAX = 1_000;

/** The machine has been busy for so long that a wait ends without a verdict on the store. */
export class MachineBusy extends Undecided {
  constructor() {
    super('the machine is too busy to measure a time limit');
  }
}

/** A step that is repeated and should be quick. It is late until one repetition is on time. */
export class Control {
  private startMs: number | undefined;
  private wasLate = false;

  constructor(private readonly usualMs = 0) {}

  get isPending(): boolean {
    return this.startMs !== undefined;
  }

  get isLate(): boolean {
    return this.wasLate || this.isOverdue;
  }

  async run<T>(step: () => Promise<T>): Promise<T> {
    this.startMs = performance.now();
    try {
      return await step();
    } finally {
      this.wasLate = this.isOverdue;
      this.startMs = undefined;
    }
  }

  private get isOverdue(): boolean {
    return this.startMs !== undefined && isLate(performance.now() - this.startMs, this.usualMs);
  }
}

export interface ClockOptions {
  /** A directory on the disk that the members use. Default: that of temporary files. */
  readonly directory?: string | undefined;
  /** Whether the clock stands still for a further reason. Default: never. */
  readonly isStopped?: (() => boolean) | undefined;
}

/** A stopwatch for responsive time. */
export class ResponsiveTime implements Disposable {
  private countedMs = 0;
  private lostMs = 0;
  private probedAtMs = 0;
  private lapStartMs = performance.now();
  private readonly disk = new Control();
  private readonly timer = setInterval(() => this.endLap(), LAP_MS).unref();

  constructor(private readonly options: ClockOptions = {}) {}

  get elapsedMs(): number {
    const lapMs = performance.now() - this.lapStartMs;
    return this.countedMs + (this.counts(lapMs) ? lapMs : 0);
  }

  /** Whether a noticeable part of the time did not count. */
  get wasBusy(): boolean {
    const lapMs = performance.now() - this.lapStartMs;
    return this.lostMs + (this.counts(lapMs) ? 0 : lapMs) >= LOST_LAP_MS_MAX;
  }

  /** Whether the limit is reached. @throws MachineBusy if there is no hope of reaching it. */
  hasReached(limitMs: number): boolean {
    if (this.elapsedMs >= limitMs) return true;
    if (this.isHopeless(limitMs)) throw new MachineBusy();
    return false;
  }

  /** Whether so much time did not count that a wait with this limit should end. */
  isHopeless(limitMs: number): boolean {
    return this.lostMs > Math.max(PATIENCE_MS_MIN, PATIENCE * limitMs);
  }

  restart(): void {
    this.countedMs = this.lostMs = this.probedAtMs = 0;
    this.lapStartMs = performance.now();
  }

  [Symbol.dispose](): void {
    clearInterval(this.timer);
  }

  private counts(lapMs: number): boolean {
    return !isLate(lapMs, LAP_MS) && !this.disk.isLate && this.options.isStopped?.() !== true;
  }

  private endLap(): void {
    const { disk } = this;
    const lapMs = performance.now() - this.lapStartMs;
    if (this.counts(lapMs)) this.countedMs += lapMs;
    else this.lostMs += Math.min(lapMs, LOST_LAP_MS_MAX);
    this.lapStartMs += lapMs;
    const isProbeDue = disk.isLate || this.countedMs >= this.probedAtMs + DISK_PROBE_MS;
    if (!isProbeDue || disk.isPending) return;
    this.probedAtMs = this.countedMs;
    void disk.run(() => touchDisk(this.options.directory));
  }
}
