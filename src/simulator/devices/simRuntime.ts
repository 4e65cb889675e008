/**
 * One process of a member on virtual time: clock, timers, event loop turns and randomness. All
 * events pass through here, so this implements pausing (events are queued until resume) and
 * crashing. Clock drift affects both `nowMs` and timers. The wall clock may also jump, so no
 * decision may depend on it.
 */
import type { Runtime, Timer } from '../../base/runtime/runtime';
import type { Prng } from '../plan/prng';
import type { EventHandler, EventId, Scheduler } from './scheduler';

/** The kinds of event that a simulated process handles. */
export const ProcessEvent = { timer: 1, turn: 2, call: 3, message: 4 } as const;

/** Delays in microseconds, by event kind, for the events that were queued during a pause. */
const inOrderDelays: readonly number[] = [0, 0, 0, 0, 0];
const clientsFirstDelays: readonly number[] = [0, 2, 0, 0, 1];

/** Notified before and after each event that a process handles. */
export interface ProcessObserver {
  /** The process is about to run an event of this kind (see ProcessEvent). */
  before(member: number, kind: number): void;
  after(member: number): void;
  /** The process threw an exception, or its driver failed or could not start. */
  failed(member: number, error: unknown): void;
}

/** The wall clock starts at 2020-01-01, so that timestamps in logs look plausible. */
const WALL_START_MS = 1_577_836_800_000;

/** A member's clocks, which outlive its processes: a fault may change them at any time. */
export class SimClock {
  private baseUs = 0;
  private baseMs = 0;
  wallOffsetMs = 0;

  constructor(
    private readonly scheduler: Scheduler,
    /** Seconds of the monotonic clock per virtual second, e.g. 1.01 for 1% fast. */
    private currentRate: number,
  ) {}

  get rate(): number {
    return this.currentRate;
  }

  set rate(rate: number) {
    this.baseMs = this.nowMs();
    this.baseUs = this.scheduler.nowUs;
    this.currentRate = rate;
  }

  nowMs(): number {
    return this.baseMs + ((this.scheduler.nowUs - this.baseUs) * this.currentRate) / 1000;
  }

  wallMs(): number {
    return WALL_START_MS + this.nowMs() + this.wallOffsetMs;
  }
}

class SimTimer implements Timer {
  constructor(
    private readonly scheduler: Scheduler,
    private readonly id: EventId,
  ) {}

  cancel(): void {
    this.scheduler.cancel(this.id);
  }
}

export class SimRuntime implements Runtime, EventHandler {
  private dead = false;
  isPaused = false;
  /** Receives the messages that reach the process. */
  onMessage: (message: unknown) => void = () => undefined;
  /** The events that arrived during a pause, in order. */
  private queued: { readonly kind: number; readonly payload: unknown }[] = [];

  constructor(
    readonly member: number,
    private readonly scheduler: Scheduler,
    private readonly entropy: Prng,
    private readonly observer: ProcessObserver,
    private readonly clock: SimClock,
  ) {}

  nowMs(): number {
    return this.clock.nowMs();
  }

  wallMs(): number {
    return this.clock.wallMs();
  }

  after(delayMs: number, run: () => void): Timer {
    const atUs = this.scheduler.nowUs + (Math.max(0, delayMs) * 1000) / this.clock.rate;
    const id = this.scheduler.schedule(atUs, this, ProcessEvent.timer, 0, run);
    return new SimTimer(this.scheduler, id);
  }

  defer(run: () => void): void {
    this.scheduler.schedule(this.scheduler.nowUs, this, ProcessEvent.turn, 0, run);
  }

  random(n: number): number {
    return this.entropy.below(n);
  }

  /** Runs a callback inside this process: now, on resume if paused, or never if dead. */
  enter(run: () => void): void {
    this.handle(ProcessEvent.call, 0, run);
  }

  /** Delivers a message: now, on resume if paused, or never if dead. */
  deliver(message: unknown): void {
    this.handle(ProcessEvent.message, 0, message);
  }

  pause(): void {
    this.isPaused = true;
  }

  /**
   * Resumes the process and runs its queued events, half the time in arrival order. Otherwise
   * client requests run first, before the peer messages and timers that would update the member's
   * state. This exposes stale reads, as when a real pause falls between polling timers and sockets.
   */
  resume(): void {
    if (!this.isPaused) return;
    this.isPaused = false;
    const { queued: parked, scheduler } = this;
    this.queued = [];
    const delays = parked.length % 2 === 0 ? inOrderDelays : clientsFirstDelays;
    for (const { kind, payload } of parked) {
      scheduler.schedule(scheduler.nowUs + delays[kind]!, this, kind, 0, payload);
    }
  }

  kill(): void {
    this.dead = true;
    this.queued = [];
  }

  handle(kind: number, _value: number, payload: unknown): void {
    if (this.dead) return;
    if (this.isPaused) {
      this.queued.push({ kind, payload });
      return;
    }
    this.observer.before(this.member, kind);
    try {
      if (kind === ProcessEvent.message) this.onMessage(payload);
      else (payload as () => void)();
    } catch (error) {
      this.observer.failed(this.member, error);
      return;
    }
    if (!this.dead) this.observer.after(this.member);
  }
}
