/**
 * Finds the failures that follow from a shrunk regression: they go away without its trigger. The
 * regression fails the run anyway, so a few runs are enough, and the failure may do worse harm.
 */
import { without } from '../format/shapes';
import { factsOfDefect, type Counterexample, type Defect, type DefectFacts } from './defects';
import type { Investigation } from './investigation';
import { failsOn } from './otherBuild';
import { passesNeeded } from './rates';
import type { Runner } from './replay';
import { hasTriggerOf, runWithout, type Experiment } from './sameness';

/** Whether a failure has the whole trigger of a regression. A panic is a finding of its own. */
export function mayFollowFrom(cause: DefectFacts, found: Counterexample): boolean {
  if (cause.trigger === undefined || found.failure.crash?.isPanic) return false;
  return hasTriggerOf(without(cause, 'category'), cause.trigger, found);
}

/** Returns the regression that explains a failure. If none does, its plan loses their triggers. */
export async function regressionBehind(
  work: Investigation,
  regressions: readonly Defect[],
  baseline: Runner,
  experiment: Omit<Experiment, 'passCount' | 'run'>,
): Promise<Defect | undefined> {
  for (const regression of regressions) {
    if (!mayFollowFrom(factsOfDefect(regression), work.found)) continue;
    if (work.builds === undefined && (await failsOn(baseline, work.found)) !== false) break;
    if (work.replays.runs === 0) await work.confirm();
    if (work.outcome !== 'confirmed' || work.replays.failures === 0) break;
    const { remaining, doubt } = await runWithout(regression.trigger!, work.found, {
      ...experiment,
      run: (plan) => work.options.runs.hastily(work.found, plan),
      passCount: passesNeeded(work.replays),
    });
    if (remaining[0] !== undefined) work.adopt(remaining[0]);
    else if (doubt === undefined) return regression;
  }
  return undefined;
}
