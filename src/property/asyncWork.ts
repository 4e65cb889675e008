/**
 * Notices when nodes start async work. Waiting for promises after each event would make the runs
 * of synchronous nodes slower, so a run waits only once it has seen such work.
 */

import { createHook } from 'node:async_hooks';

import type { StoreEnvironment } from './storeEnvironment';

/** The run whose store is executing right now. The runner's own promises must not count. */
let executing: StoreEnvironment | undefined;

export const asyncWorkHook = createHook({
  init: () => {
    if (executing === undefined) return;
    executing.hasPromises = true;
    asyncWorkHook.disable();
  },
});

export function runStoreCode<T, R>(world: StoreEnvironment, run: (input: T) => R, input: T): R {
  executing = world;
  try {
    return run(input);
  } finally {
    executing = undefined;
  }
}
