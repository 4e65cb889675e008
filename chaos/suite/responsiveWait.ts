/** A time limit that a busy machine cannot exceed, because only responsive time counts. */
import { Undecided, type Stage } from '../stage';

const POLL_MS = 50;
/** A poll that takes longer than this shows that the member or this client was starved of CPU. */
const QUICK_POLL_MS = 300;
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
  const endMs = performance.now() + PATIENCE * limitMs;
  for (let responsiveMs = 0; ;) {
    const startMs = performance.now();
    if (await isDone()) return true;
    if (responsiveMs >= limitMs) return false;
    if (performance.now() > endMs) throw new Undecided('the member responded too slowly');
    await stage.sleep(POLL_MS);
    const pollMs = performance.now() - startMs;
    if (pollMs < QUICK_POLL_MS) responsiveMs += pollMs;
  }
}
