/** All waits for real processes use these helpers, so each is bounded, abortable and named. */
import { ResponsiveTime, type ClockOptions } from './clock';

/** Resolves after `delayMs`, or early (without an error) when the signal aborts. */
export function pause(delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) {
      resolve();
      return;
    }
    const finish = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', finish);
      resolve();
    };
    // A deadline may have passed already, and Node prints a warning for a negative delay.
    const timer = setTimeout(finish, Math.max(0, delayMs));
    signal?.addEventListener('abort', finish, { once: true });
  });
}

/** Returns a signal that aborts `graceMs` after the given one, to bound cleanup after an abort. */
export function withGracePeriod(signal: AbortSignal | undefined, graceMs: number): AbortSignal {
  const graceController = new AbortController();
  const begin = (): void => {
    const end = (): void => graceController.abort(signal!.reason);
    setTimeout(end, graceMs).unref();
  };
  if (signal?.aborted) begin();
  else signal?.addEventListener('abort', begin, { once: true });
  return graceController.signal;
}

export interface PollOptions extends ClockOptions {
  /** The limit of the wait, in responsive time. */
  readonly limitMs: number;
  /** Delay between attempts. Default 25 ms, which is short compared with a 1 s election. */
  readonly intervalMs?: number;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Polls a condition, which gets the time waited so far. Returns whether it became true in time.
 * @throws MachineBusy, an error of the condition, or the reason of the signal.
 */
export async function pollUntil(
  condition: (waitedMs: number) => boolean | Promise<boolean>,
  options: PollOptions,
): Promise<boolean> {
  const { limitMs, intervalMs = 25, signal } = options;
  using time = new ResponsiveTime(options);
  while (!(await condition(time.elapsedMs))) {
    if (time.hasReached(limitMs)) return false;
    await pause(intervalMs, signal);
    signal?.throwIfAborted();
  }
  return true;
}

export interface WaitOptions extends PollOptions {
  /** The awaited condition, phrased to complete "waited 10000 ms for ...". */
  readonly what: string;
  /** Whether an error from an attempt ends the wait immediately. Default: never. */
  readonly isFinal?: (error: unknown) => boolean;
}

/** Thrown when an awaited condition does not become true within the time limit. */
export class WaitTimeout extends Error {
  constructor(what: string, limitMs: number, options?: ErrorOptions) {
    super(`waited ${limitMs} ms for ${what}`, options);
    this.name = 'WaitTimeout';
  }
}

/** Polls until `attempt` returns a value. Errors are retried, and the last is kept as `cause`. */
export async function waitFor<T>(
  attempt: () => Promise<T | undefined> | T | undefined,
  options: WaitOptions,
): Promise<T> {
  options.signal?.throwIfAborted();
  let result: T | undefined;
  let lastError: unknown;
  await pollUntil(async () => {
    try {
      result = await attempt();
    } catch (error) {
      if (options.isFinal?.(error)) throw error;
      lastError = error;
    }
    return result !== undefined;
  }, options);
  if (result !== undefined) return result;
  throw new WaitTimeout(options.what, options.limitMs, { cause: lastError });
}

/** Like `waitFor`, for a condition. */
export async function waitUntil(
  what: string,
  limitMs: number,
  condition: () => boolean | Promise<boolean>,
  options?: Omit<WaitOptions, 'what' | 'limitMs'>,
): Promise<void> {
  await waitFor(async () => (await condition()) || undefined, { ...options, what, limitMs });
}

/** Like `Promise.all`, but rejects only after all have settled, so that none outlasts a cleanup. */
export async function settleAll<T>(promises: readonly Promise<T>[]): Promise<readonly T[]> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}

/** Like `pause`, but in responsive time. It also ends if the machine stays busy. */
export async function pauseResponsively(delayMs: number, signal: AbortSignal): Promise<void> {
  using time = new ResponsiveTime();
  while (!signal.aborted && time.elapsedMs < delayMs && !time.isHopeless(delayMs))
    await pause(delayMs - time.elapsedMs, signal);
}

/** Rejects with WaitTimeout if `work` takes too long. The work itself is not cancelled. */
export async function withTimeout<T>(limitMs: number, label: string, work: Promise<T>): Promise<T> {
  const done = new AbortController();
  const timeout = pauseResponsively(limitMs, done.signal).then(() =>
    done.signal.aborted ? work : Promise.reject(new WaitTimeout(label, limitMs)),
  );
  return Promise.race([work, timeout]).finally(() => done.abort());
}

/** Returns the result of the work, or nothing if the work fails after the signal has aborted. */
export function unlessAborted<T>(
  work: Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T | undefined> {
  return work.catch((error: Error) => (signal?.aborted ? undefined : Promise.reject(error)));
}

/** Returns the result of the work, or nothing as soon as the signal aborts. */
export function untilAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => resolve(undefined);
    signal.addEventListener('abort', onAbort);
    void work.then(resolve, reject).finally(() => signal.removeEventListener('abort', onAbort));
  });
}
