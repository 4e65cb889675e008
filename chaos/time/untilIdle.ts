/**
 * Waits for messages that a store pushes, such as watch events, until all have arrived or the store
 * is clearly idle. A timeout proves nothing on a busy machine, where the member or this client may
 * be starved of CPU. So a store counts as idle only if it repeatedly responds quickly while nothing
 * arrives.
 */
import { Control, MachineBusy, ResponsiveTime } from './clock';
import { pollUntil } from './wait';

export interface IdleOptions {
  readonly isDone: () => boolean;
  /** Returns the number of messages received so far. */
  readonly count: () => number;
  /** Sends a small request to the members involved, and returns whether they responded. */
  readonly ping: () => Promise<boolean>;
  /** The responsive time after which a store that is not idle is `busy`. */
  readonly limitMs: number;
  /** Number of 2.5 s periods without a message after which the store is idle. Default 3. */
  readonly rounds?: number;
  readonly signal?: AbortSignal | undefined;
}

/** `still`: the store is idle. `busy` (inconclusive): messages are missing, but it was slow. */
export type WaitOutcome = 'done' | 'still' | 'busy';

const POLL_MS = 20;
const ROUND_MS = 2_500;
const ROUNDS_DEFAULT = 3;

export function untilIdle(options: IdleOptions): Promise<WaitOutcome> {
  return waitInRounds(options).catch((error: unknown) => {
    if (error instanceof MachineBusy) return 'busy';
    throw error;
  });
}

async function waitInRounds(options: IdleOptions): Promise<WaitOutcome> {
  const { isDone, count, ping, limitMs, rounds = ROUNDS_DEFAULT, signal } = options;
  const control = new Control();
  using time = new ResponsiveTime();
  for (let quietRounds = 0; quietRounds < rounds;) {
    if (time.hasReached(limitMs)) return 'busy';
    const countBefore = count();
    const hasNews = (): boolean => isDone() || count() !== countBefore;
    await pollUntil(hasNews, { limitMs: ROUND_MS, intervalMs: POLL_MS, signal });
    if (isDone()) return 'done';
    if (count() !== countBefore) quietRounds = 0;
    else if ((await control.run(ping)) && !control.isLate) quietRounds += 1;
  }
  return 'still';
}
