/** Time limits that a busy machine cannot exceed, because only responsive time counts. */
import { Control } from '../../time/clock';
import { Undecided, type Stage } from '../../stage';
import { untilIdle, type IdleOptions } from '../../time/untilIdle';
import { pollUntil } from '../../time/wait';

const POLL_MS = 50;

/**
 * Polls until `isDone`, which must await a response of the member. Returns false once quick polls
 * add up to `limitMs`. @throws MachineBusy if most polls are slow.
 */
export function withinResponsiveTime(
  stage: Stage,
  limitMs: number,
  isDone: () => Promise<boolean>,
): Promise<boolean> {
  const control = new Control(stage.cluster.access.latency?.ms);
  const options = { limitMs, intervalMs: POLL_MS, signal: stage.signal };
  return pollUntil(() => control.run(isDone), { ...options, isStopped: () => control.isLate });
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
