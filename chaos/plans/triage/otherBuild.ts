/**
 * Asks the other build of a comparison about a failure, before any time goes to shrinking it. Both
 * builds get the same plan and the same question, so that neither is favoured.
 */
import { isSevere, type BuildRuns } from '../../../models/check';
import { beside } from '../../quiet';
import { settleAll } from '../../wait';
import type { Failure } from '../run/failure';
import { needsRepeat, type Recurrence } from './confirmation';
import type { Counterexample } from './defects';
import { alwaysFails, chanceLimits, compareBuilds, isOldRace, noRuns, withRun } from './rates';
import { hasFailed, replayOnce, type Runner } from './replay';

export interface OtherBuild extends Runner {
  /** Whether it is the accepted build of a nightly job. */
  readonly isAccepted: boolean;
  /** The names of the defects that we list for its release. Default none. */
  readonly listed?: readonly string[] | undefined;
  /** Gets the title of a failure as soon as it is proven that only this build has it. */
  readonly onDifference: (title: string) => void;
}

const PAIRS_AT_ONCE = 3;
/** A race that needs more runs than this is tried again after it was shrunk, which is cheaper. */
const RUNS_MAX = 12;

/** Whether a failure needs a shrunk plan and a trigger even if both builds have it. */
export function needsPlan({ isAccepted }: OtherBuild, failure: Failure): boolean {
  return isAccepted && isSevere({ ...failure, ...failure.kind });
}

/** The same symptom at another step may be an old defect, which must not excuse a new one. */
export async function failsOn(build: Runner, found: Counterexample): Promise<Recurrence> {
  const { plan, failure, phase } = found;
  const step = plan.steps.find((one) => one === failure.step);
  const sought = { symptom: failure.symptom, phase, step };
  const run = () => replayOnce(build, plan, sought);
  // A failure that has proved itself need not wait while a mere timeout is confirmed.
  return hasFailed(await (needsRepeat(failure) ? beside(run) : run()));
}

/** Returns which builds have a failure; undefined if a few runs do not decide that. */
export async function ask(
  found: Counterexample,
  builds: { readonly own: Runner; readonly other: Runner },
  { isNewSymptom, isListed }: { readonly isNewSymptom: boolean; readonly isListed: boolean },
): Promise<BuildRuns | undefined> {
  const tallies = { own: noRuns, other: noRuns };
  const run = async (side: keyof typeof builds): Promise<void> => {
    const recurrence = await failsOn(builds[side], found);
    tallies[side] = withRun(tallies[side], recurrence);
  };
  await run('other');
  // The other build must show a new symptom twice, since a single failure there may be rare.
  if (isNewSymptom && tallies.other.failures > 0) await run('other');
  if (alwaysFails(tallies.other))
    return { ...tallies, outcome: 'both', own: withRun(noRuns, true) };
  // Most timeouts come from a busy machine, which several clusters at once would make busier.
  if (found.failure.isTimeout && tallies.other.failures === 0 && !isListed) {
    await run('own');
    if (tallies.own.failures === 0) return undefined;
  }
  for (let count = 0; count < RUNS_MAX; count += PAIRS_AT_ONCE) {
    await settleAll(Array.from({ length: PAIRS_AT_ONCE }, () => [run('other'), run('own')]).flat());
    const outcome = compareBuilds(tallies.own, tallies.other, chanceLimits.regression, 2);
    if (outcome !== undefined) return { outcome, ...tallies };
    if (isListed && isOldRace(tallies.own, tallies.other)) return { outcome: 'both', ...tallies };
    if (tallies.own.failures === 0 || tallies.other.runs === 0) break;
  }
  const isReal = tallies.own.failures > 0 || !needsRepeat(found.failure);
  return isReal && tallies.other.failures > 0 ? { outcome: 'both', ...tallies } : undefined;
}
