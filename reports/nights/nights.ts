/** Tracks the checks and the defects of each target from night to night. */
import type { Replay } from '../result/changes';
import { checkNameOf } from '../result/checkNames';
import type { PropertyResult } from '../result/runReport';
import { DefectHistory, nightStates, type NightResult, type NightState } from './defectHistory';
import { groupByNight, type Night } from './grouping';
import type { StoredRun, UnreadableRun } from '../result/storedRuns';

export { nightStates, type Night, type NightState };

/** The results of one check on one target over a series of nightly runs. */
export interface CheckTrack {
  readonly target: string;
  readonly promise: string;
  /** The check's result for each nightly run; undefined where it has none. */
  readonly states: readonly (NightState | undefined)[];
  /** The newest result; `run` is the run that produced it. */
  readonly property: PropertyResult;
  readonly run: StoredRun;
}

export interface TargetNights {
  readonly target: string;
  readonly tracks: readonly CheckTrack[];
  /** The failures of the last night. Their `states` follow the defect, whichever check shows it. */
  readonly failures: readonly CheckTrack[];
  /** The defects whose plans passed in the last night, for the first time. */
  readonly fixed: readonly Replay[];
  /** Per nightly run: whether a run or shard of this target produced no verdict. */
  readonly isIncomplete: readonly boolean[];
}

export interface Nights {
  /** The nights, oldest first. */
  readonly nights: readonly Night[];
  /** The targets, starting with those that ran in the last night. */
  readonly targets: readonly TargetNights[];
  /** Whether the last night has left out some targets on purpose. Default false. */
  readonly isPartial?: boolean;
  /** What the last night says about its own set-up, one sentence each. Default none. */
  readonly remarks?: readonly string[];
}

/** Maximum number of nightly runs shown in detail. Older ones still decide what is new. */
const NIGHTS_MAX = 30;

/** Returns a run's results, omitting the placeholders that stand for runs without a result. */
export function resultsWithTarget(run: StoredRun): readonly PropertyResult[] {
  const targets = new Set(run.properties.flatMap(({ target }) => target ?? []));
  if (targets.size === 0 || targets.has(run.label)) return run.properties;
  return run.properties.filter(({ target }) => target !== undefined);
}

/** Returns the results of a nightly run, each with its target and the name of its check. */
function resultsOf(runs: readonly StoredRun[], night: number): NightResult[] {
  return runs.flatMap((run) =>
    resultsWithTarget(run).map((property) => {
      const { target = run.label } = property;
      return { night, run, property, target, promise: checkNameOf(property) };
    }),
  );
}

/** A build still has its regressions in a night that misses them, and must not be accepted then. */
function lastingRegressions(
  nights: readonly (readonly NightResult[])[],
  replaced: readonly NightResult[],
): readonly NightResult[] {
  const night = nights.length - 1;
  const buildOf = ({ target, run }: NightResult): string =>
    [target, run.baseline?.sinceAccepted].join();
  const builds = new Set(
    nights[night]!.filter(({ run }) => run.baseline?.sinceAccepted).map(buildOf),
  );
  const regressions = [...nights.flat(), ...replaced].filter(
    (one) => one.property.trial?.outcome === 'regression' && builds.has(buildOf(one)),
  );
  return [
    ...Map.groupBy(regressions, (one) => buildOf(one) + one.property.trial!.signature).values(),
  ]
    .filter((same) => same.every((one) => one.night < night))
    .map(([first]) => ({ ...first!, night }));
}

/** Whether the check was conclusive: it passed or failed. */
export function isConclusive(state: NightState): boolean {
  return state !== 'unknown' && state !== 'skipped';
}

export function isFailed(state: NightState | undefined): boolean {
  return state === 'new' || state === 'broken' || state === 'known';
}

/** Groups test runs by night. Unreadable results from the latest night count as missing runs. */
export function nightsOf(
  runs: readonly StoredRun[],
  unreadable: readonly UnreadableRun[] = [],
): Nights {
  const all = groupByNight(runs, unreadable);
  const results = all.map((night, i) => resultsOf(night.runs, i));
  const replaced = resultsOf(
    all.flatMap((night) => night.replaced),
    -1,
  );
  results.at(-1)?.push(...lastingRegressions(results, replaced));
  const shown = results.slice(-NIGHTS_MAX);
  const names = shown.toReversed().flatMap((night) => night.map(({ target }) => target).sort());
  const byTarget = Map.groupBy(results.flat(), ({ target }) => target);
  const targets = [...new Set(names)].map((name) => targetNights(name, byTarget.get(name)!, all));
  return { nights: all.slice(-NIGHTS_MAX), targets };
}

function targetNights(
  target: string,
  results: readonly NightResult[],
  nights: readonly Night[],
): TargetNights {
  const history = new DefectHistory(results);
  const shown = [...nights.keys()].slice(-NIGHTS_MAX);
  const rankOf = (result: NightResult): number => nightStates.indexOf(history.stateOf(result));
  const recent = results.filter(({ night }) => night >= shown[0]!);
  const tracks = [...Map.groupBy(recent, ({ promise }) => promise).values()].map((ofCheck) => {
    const byNight = Map.groupBy(ofCheck, ({ night }) => night);
    const worst = shown.map(
      (night) => byNight.get(night)?.sort((a, b) => rankOf(a) - rankOf(b))[0],
    );
    const states = worst.map((result) => result && history.stateOf(result));
    return { ...worst.findLast((result) => result !== undefined)!, states };
  });
  const failures = results
    .filter(({ night, property }) => night === shown.at(-1) && property.verdict === 'fail')
    .map((result) => ({
      ...result,
      states: history.statesOf(result, shown),
    }));
  const isIncomplete = shown.map((i) => nights[i]!.missing.some((run) => run.target === target));
  return { target, tracks, failures, fixed: history.fixedIn(shown.at(-1)!), isIncomplete };
}

/** Returns a target's worst check result in a nightly run; undefined if the target did not run. */
export function nightStateOf(target: TargetNights, night: number): NightState | undefined {
  const states = new Set(target.tracks.map(({ states }) => states[night]));
  if (target.isIncomplete[night] === true) states.add('unknown');
  return nightStates.find((state) => states.has(state));
}

/** Whether any check of the target passed or failed in the given nightly run. */
export function wasConclusive({ tracks }: TargetNights, night: number): boolean {
  return tracks.some(({ states }) => states[night] !== undefined && isConclusive(states[night]));
}

export function countOf({ tracks }: TargetNights, night: number, state: NightState): number {
  return tracks.filter(({ states }) => states[night] === state).length;
}
