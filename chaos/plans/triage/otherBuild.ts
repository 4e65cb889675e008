/**
 * Asks the other build of a comparison about a failure, before any time goes to shrinking it. Both
 * builds get the same plan and the same question, so that neither is favoured.
 */
import type { BuildRuns, Finding, Tally } from '../../../models/check';
import { beside } from '../../quiet';
import { settleAll } from '../../wait';
import type { Recurrence } from './confirmation';
import type { Counterexample } from './defects';
import { chanceLimits, compareBuilds, noRuns, withRun } from './rates';
import { hasFailed, replayOnce, type Runner } from './replay';

export interface OtherBuild extends Runner {
  /** Whether a failure needs a shrunk plan and a trigger even if both builds have it. */
  readonly needsPlan: (failure: Pick<Finding, 'category' | 'crash'>) => boolean;
  /** Gets the title of a failure as soon as it is proven that only this build has it. */
  readonly onDifference: (title: string) => void;
}

const PAIRS_AT_ONCE = 3;
/** A race that needs more runs than this is tried again after it was shrunk, which is cheaper. */
const RUNS_MAX = 12;

const once = withRun(noRuns, true);

/** The same symptom at another step may be an old defect, which must not excuse a new one. */
export async function failsOn(build: Runner, found: Counterexample): Promise<Recurrence> {
  const { plan, failure, phase } = found;
  const step = plan.steps.find((one) => one === failure.step);
  const sought = { symptom: failure.symptom, phase, step };
  return hasFailed(await beside(() => replayOnce(build, plan, sought)));
}

/** The other build must show a new symptom twice, since a single failure there may be rare. */
export async function ask(other: Runner, found: Counterexample, isFirst: boolean): Promise<Tally> {
  const tally = withRun(noRuns, await failsOn(other, found));
  return isFirst && tally.failures > 0 ? withRun(tally, await failsOn(other, found)) : tally;
}

export function seenOnBoth(other: Tally): BuildRuns {
  return { outcome: 'both', own: once, other };
}

/** Goes on from the runs that were `asked` for. Returns undefined if a few more do not decide. */
export async function runOnBoth(
  found: Counterexample,
  builds: { readonly own: Runner; readonly other: Runner },
  asked: Tally,
): Promise<BuildRuns | undefined> {
  const tallies = { own: noRuns, other: asked };
  const run = async (side: keyof typeof builds): Promise<void> => {
    const recurrence = await failsOn(builds[side], found);
    tallies[side] = withRun(tallies[side], recurrence);
  };
  for (let count = 0; count < RUNS_MAX; count += PAIRS_AT_ONCE) {
    await settleAll(Array.from({ length: PAIRS_AT_ONCE }, () => [run('other'), run('own')]).flat());
    const outcome = compareBuilds(tallies.own, tallies.other, chanceLimits.regression, 2);
    if (outcome !== undefined) return { outcome, ...tallies };
    if (tallies.own.failures === 0 || tallies.other.runs === 0) break;
  }
  return tallies.other.failures > 0 ? { outcome: 'both', ...tallies } : undefined;
}
