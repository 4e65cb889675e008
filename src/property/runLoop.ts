/**
 * The event loop of one run in virtual time.
 *
 * Invariant: after each event, the store runs until it is idle. Only then is its state observed and
 * the next event processed.
 */

import { countRealTimers } from './escapes';
import type { RunEvidence } from './evidence';
import { errorText } from './methods';
import { sleepRealTime, settled, whenSettled, turnOfEventLoop } from './settled';
import { current } from './simulation';
import type { StoreEnvironment } from './storeEnvironment';
import { TestMistake } from './testMistake';
import { asyncWorkHook, runStoreCode } from './asyncWork';

/** Real time to wait in order to detect a store that is waiting for real I/O. */
const REAL_IO_WAIT_MS = 30;
/** The first runs look for real timers after each event, to notice those that are cleared. */
const CLOSELY_WATCHED_RUNS = 20;

/** Thrown when a store needs real time, which may be due to a real timer as well as to I/O. */
export class RealIoMistake extends TestMistake {}

/** A run that is long reports its progress after this many events, a fraction of a second. */
const EVENTS_PER_REPORT = 8192;

/** Receives the virtual time of a long run. It may throw to stop the run. */
export type OnLongRun = (virtualMs: number) => void;

interface LoopOptions {
  readonly onLongRun?: OnLongRun | undefined;
  readonly eventsMax: number;
  readonly detectsPromises: boolean;
  readonly evidence: RunEvidence;
  /** Checks the idle store, and returns whether the run has failed. */
  readonly observe: () => boolean;
  readonly fail: (violation: string) => void;
}

export class RunLoop {
  /** Whether a real timer was created while the run owned the globals. */
  hasRealTimers = false;
  eventCount = 0;
  private realTimersBefore = 0;

  constructor(
    private readonly world: StoreEnvironment,
    private readonly options: LoopOptions,
  ) {}

  /** Routes the globals to this run. */
  enter(): void {
    this.realTimersBefore = countRealTimers();
    current.simulation = this.world.globals;
    if (this.options.detectsPromises && !this.world.hasPromises) asyncWorkHook.enable();
  }

  /** Restores the real behaviour of the globals. */
  leave(): void {
    current.simulation = undefined;
    asyncWorkHook.disable();
    this.checkRealTimers();
  }

  private checkRealTimers(): void {
    if (countRealTimers() > this.realTimersBefore) this.hasRealTimers = true;
  }

  /**
   * Processes events until `isDone` is true or the run fails; resolves to false if the events run
   * out. Uses callbacks because there are tens of thousands of events per second, and each promise
   * here would cost as much as one in the store.
   */
  until(isDone: () => boolean, untilMs = Infinity): Promise<boolean> {
    const { world } = this;
    const isWatchedClosely = this.options.evidence.runs < CLOSELY_WATCHED_RUNS;
    return new Promise((resolve, reject) => {
      const fail: (error: unknown) => void = reject;
      const settle = whenSettled(() => {
        if (world.trace.locatesRejections) this.yieldToEventLoop().then(step, reject);
        else step();
      });
      const step = (): void => {
        try {
          for (;;) {
            const immediate = world.nextImmediate();
            if (immediate === undefined) {
              if (isWatchedClosely) this.checkRealTimers();
              if (this.options.observe() || isDone()) return resolve(true);
              const event = world.time.nextTime > untilMs ? undefined : world.time.next();
              if (event === undefined) return resolve(false);
              this.count();
              if (event.isStillWaiting?.() === true && world.hasPromises) {
                this.requireNoRealIo(event.isStillWaiting)
                  .then(() => this.guarded(world.run, event))
                  .then(settle, reject);
                return undefined;
              }
              this.guarded(world.run, event);
            } else this.guarded(immediate, undefined);
            if (immediate === undefined && this.isReportDue) {
              void this.report().then(step, reject);
              return;
            }
            if (world.hasPromises) return settle();
          }
        } catch (error) {
          return fail(error);
        }
      };
      if (world.hasPromises) settle();
      else step();
    });
  }

  private get isReportDue(): boolean {
    return this.options.onLongRun !== undefined && this.eventCount % EVENTS_PER_REPORT === 0;
  }

  /** Yields first, so that a signal such as Ctrl-C is noticed. */
  private async report(): Promise<void> {
    this.leave();
    await turnOfEventLoop();
    this.options.onLongRun!(this.world.time.now);
    this.enter();
  }

  private count(): void {
    const { eventsMax } = this.options;
    if (++this.eventCount <= eventsMax) return;
    throw new RangeError(
      `more than ${eventsMax} events in one run, up to ${this.world.time.now} ms: ` +
        'the store never goes idle (eventsMax)',
    );
  }

  /** Runs code of the store, whose errors fail the run. */
  private guarded<T>(run: (argument: T) => void, argument: T): void {
    try {
      runStoreCode(this.world, run, argument);
    } catch (error) {
      if (error instanceof TestMistake) throw error;
      this.options.fail(`the store failed with ${errorText(error)}`);
    }
  }

  /** Yields to the event loop, restoring the real clock for code outside the run. */
  private async yieldToEventLoop(ms = 0): Promise<void> {
    this.leave();
    await (ms === 0 ? turnOfEventLoop() : sleepRealTime(ms));
    this.enter();
  }

  /** Before an operation times out, checks that it is not waiting for real I/O. */
  private async requireNoRealIo(isOpen: () => boolean): Promise<void> {
    const { evidence } = this.options;
    await this.yieldToEventLoop(evidence.isRealIoRuledOut ? 0 : REAL_IO_WAIT_MS);
    await settled();
    if (isOpen()) {
      evidence.isRealIoRuledOut = true;
      return;
    }
    throw new RealIoMistake(
      'the store waits for real I/O, such as a file or a socket, so runs ' +
        'are not repeatable: wait with hop(), sleep() or setTimeout, or test it with "client" in ' +
        'real time',
    );
  }
}
