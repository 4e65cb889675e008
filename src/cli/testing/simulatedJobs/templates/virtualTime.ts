/** Runs work on a clock that jumps to the next timer, so that twenty minutes take no time. */
import { setImmediate as nextTurn } from 'node:timers/promises';

/** Timers fire only at multiples of this, which spares the polling loops most of their turns. */
const TICK_MS = 2_000;

export async function onVirtualTime<T>(startMs: number, work: () => Promise<T>): Promise<T> {
  const real = { setTimeout, clearTimeout, Date };
  const timers = new Set<{ dueMs: number; fire: () => void }>();
  let nowMs = 0;
  performance.now = () => nowMs;
  Object.assign(globalThis, {
    setTimeout: (fire: () => void, delayMs = 0) => {
      const timer = { dueMs: nowMs + delayMs, fire, unref: () => timer };
      timers.add(timer);
      return timer;
    },
    clearTimeout: (timer: never) => timers.delete(timer),
    Date: class extends real.Date {
      constructor(time: number | string = startMs + nowMs) {
        super(time);
      }
    },
  });
  try {
    const working = work();
    const state = { isOver: false };
    void Promise.allSettled([working]).then(() => (state.isOver = true));
    for (await nextTurn(); !state.isOver; await nextTurn()) {
      if (timers.size === 0) continue;
      nowMs += TICK_MS;
      for (const timer of timers) if (timer.dueMs <= nowMs && timers.delete(timer)) timer.fire();
    }
    return await working;
  } finally {
    Object.assign(globalThis, real);
    Reflect.deleteProperty(performance, 'now');
  }
}
