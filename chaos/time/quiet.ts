/** Holds back the other work of this process, so that a timeout cannot be blamed on its load. */
import { pause } from './wait';

/** Work that takes longer than this to end, such as a long situation, is not waited for. */
const DRAIN_MS = 30_000;

const running = new Set<Promise<unknown>>();
let holder: Promise<unknown> | undefined;
let isAlone = false;
let withOthersHeld = <T>(work: () => Promise<T>): Promise<T> => work();

/** Lets a worker process hold back the jobs of the process that started it too. */
export function holdOthersWith(hold: typeof withOthersHeld): void {
  withOthersHeld = hold;
}

/** Whether work that is too long to be waited for, such as a workload, must pause. */
export function isHeldBack(): boolean {
  return isAlone;
}

/** Runs work beside any other, but starts it only once nothing needs to be alone. */
export async function beside<T>(work: () => Promise<T>): Promise<T> {
  for (let held = holder; held !== undefined; held = holder) await held;
  const working = work();
  running.add(working);
  return working.finally(() => running.delete(working));
}

/** Runs work after the running work has ended, and before any other starts. */
export function alone<T>(work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  const working = Promise.resolve(holder).then(async () => {
    const drained = new AbortController();
    void Promise.allSettled(running).then(() => drained.abort());
    await pause(DRAIN_MS, AbortSignal.any([drained.signal, signal ?? drained.signal]));
    isAlone = true;
    return withOthersHeld(work).finally(() => (isAlone = false));
  });
  const own = Promise.allSettled([working]).then(() => {
    if (holder === own) holder = undefined;
  });
  holder = own;
  return working;
}
