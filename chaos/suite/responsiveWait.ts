/** A time limit that a busy machine cannot exceed, because only responsive time counts. */
import { ResponsiveTime } from '../machine';
import { Undecided, type Stage } from '../stage';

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
