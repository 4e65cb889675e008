/**
 * Decides whether a failure is real. A wrong response proves itself. One that a busy machine can
 * cause must recur twice, and an outage once more while our other work is held back.
 */
import type { Tally } from '../../../reports/changes';
import type { Failure } from '../run/failure';
import { noRuns, withRun } from './rates';

/** Each function says whether the failure recurred; undefined if its run had no verdict. */
export interface Rerun {
  readonly again: () => Promise<boolean | undefined>;
  /** Runs the plan while nothing else runs. A failure counts only if a control responds then. */
  readonly alone: () => Promise<boolean | undefined>;
}

export interface Confirmation {
  /** `dismissed` needs reruns that passed. Without them, the failure is still `open`. */
  readonly outcome: 'confirmed' | 'dismissed' | 'open';
  readonly replays: Tally;
}

/** A failure is given up as a rare race if it does not recur in this many runs. */
const TRIES_MAX = 5;

export function needsRepeat({ needsRepeat: isDoubtful, isTimeout }: Failure): boolean {
  return isDoubtful === true || isTimeout === true;
}

export async function confirm(failure: Failure, rerun: Rerun): Promise<Confirmation> {
  const isOutage = failure.isTimeout === true || failure.kind.category === 'outage';
  const stages = needsRepeat(failure)
    ? [rerun.again, isOutage ? rerun.alone : rerun.again]
    : [rerun.again];
  let replays = noRuns;
  for (const [count, run] of stages.entries()) {
    const passesBefore = replays.runs - replays.failures;
    for (let tries = 0; tries < TRIES_MAX && replays.failures === count; tries++)
      replays = withRun(replays, await run());
    if (replays.failures > count || !needsRepeat(failure)) continue;
    const hasPassed = replays.runs - replays.failures > passesBefore;
    return { outcome: hasPassed ? 'dismissed' : 'open', replays };
  }
  return { outcome: 'confirmed', replays };
}
