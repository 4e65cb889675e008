/** Time limits that a busy machine cannot exceed, because only responsive time counts. */
import { ResponsiveTime } from '../machine';
import { Undecided, type Stage } from '../stage';
import { untilIdle, type IdleOptions } from '../stage/untilIdle';

const POLL_MS = 50;
/** How many times the limit to wait in all before the result is inconclusive. */
const PATIENCE = 10;

/**
 * Polls until `isDone`, which must await a response of the member. Returns false once quick polls
 * add up to `limitMs`. @throws Undecided if most polls are slow.
 */
export async function withinResponsiveTime(
  stage: Stage,
  limitMs: number,
  isDone: () => Promise<boolean>,
): Promise<boolean> {
  const latencyMs = stage.cluster.access.latency?.ms ?? 0;
  const endMs = performance.now() + PATIENCE * limitMs;
  const time = new ResponsiveTime();
  while (!(await isDone())) {
    if (time.elapsedMs >= limitMs) return false;
    if (performance.now() > endMs) throw new Undecided('the member responded too slowly');
    await stage.sleep(POLL_MS);
    time.lap(POLL_MS + latencyMs);
  }
  return true;
}

const ROUNDS = 8;
/** How long work must make no progress, while this machine is responsive, to count as stalled. */
export const STALL_SECONDS = 20;
/** Time limit for the work. It is longer than a stall, so that retries outlast one. */
export const WORK_LIMIT_MS = 60_000;

/** Awaits `work`, or returns true if `count` stays the same although `ping` is quick. */
export async function stalls(
  stage: Stage,
  work: Promise<unknown>,
  progress: Pick<IdleOptions, 'count' | 'ping'>,
): Promise<boolean> {
  let isSettled = false;
  const settle = (): boolean => (isSettled = true);
  void work.then(settle, settle);
  const limits = { rounds: ROUNDS, limitMs: WORK_LIMIT_MS, signal: stage.signal };
  const outcome = await untilIdle({ ...progress, ...limits, isDone: () => isSettled });
  if (outcome === 'busy') throw new Undecided(`the store was still busy after ${WORK_LIMIT_MS} ms`);
  if (outcome === 'done') await work;
  return outcome === 'still';
}
