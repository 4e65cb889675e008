/** Runs a plan for the triage, and says whether it showed the failure that is sought. */
import { isSameLocation } from '../../stage/checks/crash';
import type { Plan } from '../format/plan';
import { planAsRun, type CaseResult } from '../execute/caseResult';
import type { Failure } from '../execute/failure';
import type { Executor, RunOptions } from '../execute/executor';
import { conditionsOfStep } from './conditions';
import type { Counterexample, DefectFacts } from './defects';
import type { FeatureName } from '../format/features';

/** Real clusters, or a simulated store. The triage reaches a store only through this. */
export type Runner = Pick<Executor, 'run'>;

export type FailurePattern = Pick<DefectFacts, 'symptom' | 'crash' | 'phase'> &
  Pick<Failure, 'step'>;

export interface ReplayOptions extends Omit<RunOptions, 'isKnown'> {
  /** Whether the run goes on after another failure, if it can. Default: it always does. */
  readonly goesPast?: (failure: Failure) => boolean;
  /** Gets every other failure of the run. */
  readonly onOther?: (found: Counterexample) => void;
}

/** A run without `found` and without `doubt` got as far as the failure, and did not have it. */
export interface Replayed {
  readonly found?: Counterexample;
  readonly doubt?: string;
  /** Whether another failure ended the run. */
  readonly isBlocked?: boolean;
  readonly isReused?: boolean | undefined;
}

/** Returns whether a run had the failure; undefined if it had no verdict. */
export function hasFailed({ found, doubt }: Replayed): boolean | undefined {
  return doubt === undefined ? found !== undefined : undefined;
}

export function isSought({ symptom, crash }: FailurePattern, failure: Failure): boolean {
  const former = failure.crash?.formerSignatures ?? [failure.formerSymptom ?? []].flat();
  if ([failure.symptom, ...former].includes(symptom!)) return true;
  // The plan of an earlier release has another symptom for its panic, and no caller.
  const isOld = crash !== undefined && crash.caller === undefined;
  return isOld && failure.crash?.isPanic === true && isSameLocation(crash, failure.crash);
}

/** The symptoms that a search has met, and those of them that belong to no new defect. */
export type KnownSymptoms = Readonly<Record<'all' | 'old', readonly string[]>>;

/** After a new failure that leaves the state wrong, a run would show only its consequences. */
export function mayGoPast({ all, old }: KnownSymptoms, failure: Failure): boolean {
  return (failure.leavesWrongState ? old : all).includes(failure.symptom);
}

/** Runs a plan, and reports each failure in it, even if the run is stopped after that failure. */
export async function observe(
  runner: Runner,
  plan: Plan,
  { goesPast = () => true, onOther, ...options }: ReplayOptions,
): Promise<CaseResult> {
  const passed = new Map<string, { failure: Failure; used: ReadonlySet<FeatureName> }>();
  const isKnown: RunOptions['isKnown'] = (failure, used) => {
    if (!goesPast(failure)) return false;
    const key = [failure.symptom, failure.step && conditionsOfStep(failure.step)].join();
    if (!passed.has(key)) passed.set(key, { failure, used: new Set(used) });
    return true;
  };
  let result: CaseResult | undefined;
  try {
    return (result = await runner.run(plan, { ...options, isKnown }));
  } finally {
    const { lines = [], phase = 'probes', failure: last, stepsOnCluster } = result ?? {};
    const ran = result ? planAsRun(plan, result) : plan;
    const all = [...passed.values()].map(({ failure }) => failure);
    const isShadowed = (failure: Failure): boolean =>
      (all.find(({ symptom }) => symptom === failure.symptom) ?? failure) !== failure;
    for (const { failure, used } of passed.values()) {
      const at = plan.steps.indexOf(failure.step!);
      // The steps that overlap the failing one belong to the failure.
      const end = ran.steps.findIndex(({ afterMs }, i) => i > at && afterMs === undefined);
      const steps = at < 0 || end < 0 ? ran.steps : ran.steps.slice(0, end);
      const part = { plan: { ...ran, steps }, phase: at < 0 ? phase : 'steps' } as const;
      if (failure !== last && failure !== last?.explains)
        onOther?.({
          ...part,
          failure,
          used,
          lines,
          stepsOnCluster,
          isShadowed: isShadowed(failure),
        });
    }
    if (result && last)
      onOther?.({ ...result, failure: last, plan: ran, isShadowed: isShadowed(last) });
  }
}

export async function replayOnce(
  runner: Runner,
  plan: Plan,
  sought: FailurePattern,
  { goesPast, onOther, ...options }: ReplayOptions = {},
): Promise<Replayed> {
  // An earlier release found some defects with another runner, and stored no symptom.
  const isShown = (failure: Failure): boolean =>
    sought.symptom === undefined && sought.crash === undefined && failure.crash === undefined
      ? failure.step === undefined || failure.step === plan.steps.at(-1)
      : isSought(sought, failure) && (sought.step ?? failure.step) === failure.step;
  const result = await observe(runner, plan, {
    lastPhase: sought.phase ?? 'checks',
    soughtSymptom: sought.symptom,
    ...options,
    goesPast: (failure) => !isShown(failure) && (goesPast?.(failure) ?? true),
    onOther: (found) => isShown(found.failure) || onOther?.(found),
  });
  const { failure, unsupported, shortfall, isReused } = result;
  if (failure !== undefined && isShown(failure))
    return { isReused, found: { ...result, failure, plan: planAsRun(plan, result) } };
  // The text of another failure stays out, since it may tell how to crash the store.
  if (failure !== undefined)
    return {
      isReused,
      isBlocked: true,
      doubt: `another failure came first: ${failure.kind.failureTitle}`,
    };
  // A plan from another build must get through. A crash shows even if the model has lost track.
  const gap = goesPast ? undefined : (unsupported ?? (sought.crash ? undefined : shortfall));
  const doubt = result.doubt ?? gap;
  return { isReused, ...(doubt !== undefined && { doubt }) };
}
