/** All waits for real processes use these helpers, so each is bounded, abortable and named. */
import { isLate } from './machine';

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
    const timer = setTimeout(finish, delayMs);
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

export interface WaitOptions {
  /** The awaited condition, phrased to complete "waited 10000 ms for ...". */
  readonly what: string;
  readonly limitMs: number;
  /** Delay between attempts. Default 25 ms, which is short compared with a 1 s election. */
  readonly intervalMs?: number;
  readonly signal?: AbortSignal | undefined;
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

/**
 * Polls until `attempt` returns a value. Errors are retried, and the last is kept as `cause`. Time
 * in which the machine was busy does not count toward the limit, up to the limit itself.
 */
export async function waitFor<T>(
  attempt: () => Promise<T | undefined> | T | undefined,
  options: WaitOptions,
): Promise<T> {
  const { limitMs, intervalMs = 25 } = options;
  const deadline = performance.now() + limitMs;
  let busyMs = 0;
  let lastError: unknown;
  for (;;) {
    options.signal?.throwIfAborted();
    try {
      const result = await attempt();
      if (result !== undefined) return result;
    } catch (error) {
      if (options.isFinal?.(error)) throw error;
      lastError = error;
    }
    const nowMs = performance.now();
    if (nowMs >= deadline + Math.min(busyMs, limitMs)) {
      throw new WaitTimeout(options.what, limitMs, { cause: lastError });
    }
    await pause(intervalMs, options.signal);
    const pausedMs = performance.now() - nowMs;
    if (isLate(pausedMs, intervalMs)) busyMs += pausedMs;
  }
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

/** Rejects with WaitTimeout if `work` takes too long. The work itself is not cancelled. */
export async function withTimeout<T>(limitMs: number, label: string, work: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new WaitTimeout(label, limitMs)), limitMs);
  });
  try {
    return await Promise.race([work, timeout]);
  } finally {
    clearTimeout(timer);
  }
}

/** Returns the result of the work, or nothing if the work fails after the signal has aborted. */
export function unlessAborted<T>(
  work: Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T | undefined> {
  return work.catch((error: Error) => (signal?.aborted ? undefined : Promise.reject(error)));
}
