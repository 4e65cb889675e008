/**
 * The real clock, timers and randomness. Time is monotonic, so wall clock changes affect no timer
 * or lease. Callbacks deferred in one event loop turn share one `setImmediate`. Those that they
 * defer wait for the next turn, so that I/O is served in between.
 */
import { randomInt } from 'node:crypto';
import type { Runtime, Timer } from './runtime';

export class NodeRuntime implements Runtime {
  private deferred: (() => void)[] = [];

  nowMs(): number {
    return performance.now();
  }

  wallMs(): number {
    return Date.now();
  }

  after(delayMs: number, run: () => void): Timer {
    const timer = setTimeout(run, delayMs);
    return { cancel: () => clearTimeout(timer) };
  }

  defer(run: () => void): void {
    this.deferred.push(run);
    if (this.deferred.length === 1) setImmediate(() => this.drain());
  }

  random(n: number): number {
    if (!Number.isInteger(n) || n < 1 || n > 0x1_0000_0000) {
      throw new RangeError(`random(n) takes an integer from 1 to 2^32, not ${n}`);
    }
    return randomInt(n);
  }

  private drain(): void {
    const callbacks = this.deferred;
    this.deferred = [];
    for (let i = 0; i < callbacks.length; i++) {
      try {
        callbacks[i]!();
      } catch (error) {
        // Reschedule the remaining callbacks, so that one exception does not drop them.
        const rest = callbacks.slice(i + 1);
        if (rest.length > 0 && this.deferred.length === 0) setImmediate(() => this.drain());
        this.deferred = rest.concat(this.deferred);
        throw error;
      }
    }
  }
}
