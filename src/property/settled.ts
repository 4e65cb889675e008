/**
 * Waits until the store is idle, that is, until no microtask and no `nextTick` callback is left.
 *
 * When called from a microtask, `nextTick` runs its callback after all other microtasks. That takes
 * a tenth of the time of an event loop turn. The timer functions are captured here, before a test
 * can install fake timers.
 */

import { AsyncResource } from 'node:async_hooks';

import { realOf } from './simulation';

const nextTick = process.nextTick.bind(process);
const realSetImmediate = realOf(setImmediate);
const realSetTimeout = realOf(setTimeout);
const resolved = Promise.resolve();
const probeOptions = { triggerAsyncId: 0, requireManualDestroy: true };

/**
 * Takes the next async id. Node numbers every `nextTick` call from the same counter, so a gap
 * between two ids reveals a call, even through a reference that a library saved earlier.
 */
function nextAsyncId(): number {
  return new AsyncResource('probe', probeOptions).asyncId();
}

/** The id of the latest probe. */
let lastId = -Infinity;

/** Returns a function that schedules `then` for when the store is idle. Call it in a microtask. */
export function whenSettled(then: () => void): () => void {
  const settle = (): void => nextTick(check);
  const check = (): void => {
    // Since the previous probe, this tick and this probe have each taken one id.
    const id = nextAsyncId();
    const isIdle = id === lastId + 2;
    void resolved.then(isIdle ? then : settle);
    // Under async hooks the promise above takes an id too, which must not prolong the wait forever.
    lastId = isIdle ? id : nextAsyncId();
  };
  return settle;
}

/** Resolves when the store is idle. Must be awaited from a microtask. */
export function settled(): Promise<void> {
  return new Promise((resolve) => whenSettled(resolve)());
}

/** Yields to the event loop, so that timers and I/O can run. */
export function turnOfEventLoop(): Promise<void> {
  return new Promise((resolve) => realSetImmediate(resolve));
}

export function sleepRealTime(ms: number): Promise<void> {
  return new Promise((resolve) => realSetTimeout(resolve, ms));
}

/** Awaits `work`. If that takes `ms` of real time, resolves with `timedOut` instead. */
export function withTimeout<T>(work: Promise<T>, ms: number, timedOut: T): Promise<T> {
  let timer: NodeJS.Timeout;
  const timeout = new Promise<T>((resolve) => (timer = setTimeout(resolve, ms, timedOut)));
  return Promise.race([work, timeout]).finally(() => clearTimeout(timer));
}
