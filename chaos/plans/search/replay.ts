/** Runs a stored plan, and looks only for the defect that it shows. */
import { isSameCrash } from '../../checks/crash';
import type { Plan } from '../format/plan';
import type { Shown } from '../format/planFile';
import type { Failure } from '../run/failure';
import type { Ground, RunOptions } from '../run/ground';
import type { Counterexample } from './defects';

/** A run without `found` and without `doubt` got as far as the defect, and did not have it. */
export interface Replayed {
  readonly found?: Counterexample;
  readonly doubt?: string;
  readonly isReused?: boolean | undefined;
}

export async function replayOnce(
  ground: Ground,
  plan: Plan,
  shows: Shown,
  options: Pick<RunOptions, 'logDirectory' | 'runner'> = {},
): Promise<Replayed> {
  const isShown = ({ crash, symptom, step }: Failure): boolean => {
    if (crash !== undefined || shows.crash !== undefined)
      return crash !== undefined && shows.crash !== undefined && isSameCrash(crash, shows.crash);
    if (shows.symptom !== undefined) return symptom === shows.symptom;
    return step === undefined || step === plan.steps.at(-1);
  };
  const result = await ground.run(plan, {
    isKnown: (failure) => !isShown(failure),
    lastPhase: shows.phase ?? 'checks',
    ...options,
  });
  const { failure, unsupported, shortfall } = result;
  if (failure !== undefined && isShown(failure)) return { found: { ...result, failure, plan } };
  // The text of another failure stays out, since it may tell how to crash the store.
  if (failure !== undefined)
    return { doubt: `another failure came first: ${failure.kind.failureTitle}` };
  // A crash shows even if the model has lost track of the store.
  const doubt = result.doubt ?? unsupported ?? (shows.crash ? undefined : shortfall);
  return doubt === undefined ? {} : { doubt };
}
