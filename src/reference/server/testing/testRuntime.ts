/** A clock that the test controls, for code that needs a Runtime but no cluster. */
import type { Runtime, Timer } from '../../../base/runtime/runtime';

interface ScheduledTimer {
  readonly atMs: number;
  readonly run: () => void;
}

export class TestRuntime implements Runtime {
  private currentMs = 0;
  private deferred: (() => void)[] = [];
  /** Pending timers in creation order, which also decides between timers due at the same time. */
  private readonly timers = new Set<ScheduledTimer>();
  private randomState = 1;

  nowMs(): number {
    return this.currentMs;
  }

  wallMs(): number {
    return this.currentMs;
  }

  after(delayMs: number, run: () => void): Timer {
    const timer = { atMs: this.currentMs + delayMs, run };
    this.timers.add(timer);
    return { cancel: () => void this.timers.delete(timer) };
  }

  defer(run: () => void): void {
    this.deferred.push(run);
  }

  /** A small linear congruential generator: the tests need variety, not quality. */
  random(n: number): number {
    this.randomState = (this.randomState * 48_271) % 2_147_483_647;
    return this.randomState % n;
  }

  /** Runs deferred callbacks, including newly deferred ones, until none are left. */
  settle(): void {
    for (let run = this.deferred.shift(); run !== undefined; run = this.deferred.shift()) run();
  }

  /** Advances the clock without firing timers, as if the process were paused. */
  stall(ms: number): void {
    this.currentMs += ms;
  }

  /** Advances the clock, firing due timers in order. */
  advance(ms: number): void {
    const endMs = this.currentMs + ms;
    this.settle();
    for (;;) {
      const timer = this.nextTimer();
      if (timer === undefined || timer.atMs > endMs) break;
      this.timers.delete(timer);
      this.currentMs = Math.max(this.currentMs, timer.atMs);
      timer.run();
      this.settle();
    }
    this.currentMs = endMs;
  }

  private nextTimer(): ScheduledTimer | undefined {
    let next: ScheduledTimer | undefined;
    for (const timer of this.timers) if (next === undefined || timer.atMs < next.atMs) next = timer;
    return next;
  }
}
