/**
 * Draws plans that build the states which independent steps rarely reach: diverged logs, a follower
 * behind a burst and a snapshot, and messages that outlive their term.
 *
 * A plan has a few rounds. In each, some member is away while clients work, and further faults meet
 * its departure or its return.
 */

import type { PlanDraft } from './focusedPlans';
import { oneIn, pick, randomDuration } from './randomNumbers';

/** The faults that keep a member away. A lost leader leaves a diverged log, so it counts twice. */
export const absences: readonly string[] = [
  'leaderLoss',
  'leaderLoss',
  'partition',
  'oneWayPartition',
  'blocked',
];
const ROUNDS_MAX = 3;
const SMALL_WAVE_MAX = 4;

/** Returns a function that adds concurrent operations. At most one wave of a plan is a burst. */
function wavesOf(draft: PlanDraft): (at: number) => void {
  const { random, sizes, operationNames, held } = draft;
  let { burst = 0 } = sizes;
  const clients = sizes.clients + burst;
  let count = 0;
  return (at) => {
    const isBurst = burst > 0 && oneIn(random, 6);
    const size = isBurst ? random.nextInt(burst >> 1, burst) : random.nextInt(1, SMALL_WAVE_MAX);
    if (isBurst) burst = 0;
    const main = pick(random, operationNames);
    for (let i = 0; i < size; i++) {
      const f = oneIn(random, 3) ? pick(random, operationNames) : main;
      // Each client tries another node first, so both sides of a partition get requests.
      draft.addOperation({ client: count++ % clients, at, f, held: i === 0 ? held() : [] });
    }
  };
}

export function drawHardStates(draft: PlanDraft, routines: readonly string[]): void {
  const { random, sizes, faultNames } = draft;
  const { gapMs, heldMs } = sizes;
  const addWave = wavesOf(draft);
  const addFault = (fault: string, at: number, ms: number): void =>
    draft.addFault({ fault, at, for: ms, held: [] });
  const ways = absences.filter((fault) => faultNames.includes(fault));
  const companions = ['blocked', 'crashAtPromise'].filter((fault) => faultNames.includes(fault));
  addWave(0);
  let start = randomDuration(random, gapMs);
  for (let rounds = random.nextInt(1, Math.min(ROUNDS_MAX, sizes.faults)); rounds > 0; rounds--) {
    const awayMs = random.nextInt(heldMs >> 1, heldMs);
    const end = start + awayMs;
    // By then, the others have mostly elected a leader.
    const late = end - random.nextInt(awayMs >> 3, awayMs >> 1);
    addFault(pick(random, ways), start, awayMs);
    addWave(start + 1);
    if (!oneIn(random, 4)) addWave(late);
    for (const routine of routines)
      if (oneIn(random, 2)) addFault(routine, random.nextInt(late, end), 0);
    if (oneIn(random, 2)) addWave(random.nextInt(late, end));
    for (const fault of [...companions, pick(random, faultNames)]) {
      const at = pick(random, [Math.max(1, start - gapMs), start, late, end, end]);
      if (oneIn(random, 2)) addFault(fault, at, random.nextInt(heldMs >> 2, 2 * heldMs));
    }
    start = end + randomDuration(random, 2 * gapMs);
  }
  // A run heals its faults when the clients are done.
  addWave(start + random.nextInt(0, gapMs));
}
