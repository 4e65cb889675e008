/** A member's only source of time, timers and randomness: real (`nodeRuntime.ts`) or simulated. */

/** A timer handle. Canceling a timer that has already fired does nothing. */
export interface Timer {
  cancel(): void;
}

export interface Runtime {
  /** Monotonic milliseconds since an arbitrary start, fractional. */
  nowMs(): number;
  /** Wall clock milliseconds since 1970: for logs and reports, never for decisions. */
  wallMs(): number;
  /** Calls `run` once, `delayMs` milliseconds from now. */
  after(delayMs: number, run: () => void): Timer;
  /** Calls `run` once at the end of this event loop turn, after all work that is already queued. */
  defer(run: () => void): void;
  /** Returns a random integer in [0, n). */
  random(n: number): number;
}
