/**
 * Asks the other build of a comparison about a failure, before any time goes to shrinking it. Both
 * builds get the same plan and the same question, so that neither is favoured.
 */
import { isApiDeviation, type BuildRuns } from '../../../models/check';
import { beside } from '../../time/quiet';
import { compareBuilds, hasRecurred, type Precedent, type Role } from './compareBuilds';
import type { Failure } from '../execute/failure';
import { needsRepeat, type Recurrence } from './confirmation';
import type { Counterexample } from './defects';
import type { Investigation } from './investigation';
import { hasFailed, replayOnce, type Runner } from './replay';

export interface OtherBuild extends Runner {
  /** Whether it is the accepted build of a nightly job. */
  readonly isAccepted: boolean;
  /** The names of the defects that we list for its release. Default none. */
  readonly listed?: readonly string[] | undefined;
  /** The signatures of the panics that the records of both builds have. Default none. */
  readonly sharedCrashes?: readonly string[] | undefined;
  /** Gets the title of a failure as soon as it is proven that only this build has it. */
  readonly onDifference: (title: string) => void;
}

/** A race that needs more runs is tried again after it was shrunk, which makes them cheaper. */
const RUNS_MAX = 60;

/** Whether a failure needs a shrunk plan and a trigger even if both builds have it. */
export function needsPlan({ isAccepted }: OtherBuild, failure: Failure): boolean {
  return isAccepted && !isApiDeviation(failure.kind);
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

/** Returns which builds have a failure of a search; undefined if its runs do not decide that. */
export async function buildsWith(
  work: Investigation,
  builds: Readonly<Record<Role, Runner>>,
  precedent: Precedent,
): Promise<BuildRuns | undefined> {
  const { found } = work;
  const { outcome, ...tallies } = await compareBuilds({
    again: (role) => failsOn(builds[role], found),
    goesOn: async (runs) => {
      // A timeout that does not recur at once is worth no more runs until it is confirmed.
      const mayBeStall = work.outcome === 'open' && runs.own.runs > 0 && !hasRecurred(runs);
      return mayBeStall ? (await work.confirm()) === 'confirmed' : runs.own.runs < RUNS_MAX;
    },
    precedent: () => precedent,
  });
  return outcome && { outcome, ...tallies };
}
