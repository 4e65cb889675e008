/**
 * Groups nightly test runs by night, and tracks which checks passed and failed on each target.
 *
 * A failure is new if the check passed the last time that it ran on the same target, or never ran.
 * Nights in which the check was skipped or inconclusive do not count.
 */
import { groupBy } from '../../src/basics/lists';
import { diagnose, type RootCause } from '../diagnosis/diagnose';
import { rankOf } from '../../models/check';
import { splitCheckName, plainTitle, checkNameOf, worstOf } from '../checkNames';
import type { MissingRun, PropertyResult } from '../runReport';
import { missingRunsIn } from './missing';
import type { StoredRun, UnreadableRun } from './storedRuns';

/** Nightly results of a check, worst first. `new` is a first failure, `broken` a repeated one. */
export const nightStates = ['new', 'broken', 'unknown', 'known', 'ok', 'skipped'] as const;

export type NightState = (typeof nightStates)[number];

export interface Night {
  /** Start time of the first test run of this night, in ISO 8601. */
  readonly startedAt: string;
  readonly runs: readonly StoredRun[];
  /** Runs and shards that should have produced a verdict but did not. */
  readonly missing: readonly MissingRun[];
}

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
  /** Per nightly run: whether a run or shard of this target produced no verdict. */
  readonly isIncomplete: readonly boolean[];
}

export interface Nights {
  /** The nights, oldest first. */
  readonly nights: readonly Night[];
  /** The targets, starting with those that ran in the last night. */
  readonly targets: readonly TargetNights[];
}

/** Test runs that start within this time of the first one are grouped as one nightly run. */
const NIGHT_MS = 12 * 3_600_000;
/** Maximum number of nightly runs shown in detail; older runs are only listed. */
const NIGHTS_MAX = 30;

function groupByNight(
  runs: readonly StoredRun[],
  unreadable: readonly UnreadableRun[],
): readonly Night[] {
  const nights: { startedAt: string; runs: StoredRun[] }[] = [];
  const datedRuns = runs.filter(({ startedAt }) => !Number.isNaN(Date.parse(startedAt)));
  for (const run of [...datedRuns].reverse()) {
    const last = nights.at(-1);
    const elapsedMs =
      last === undefined ? 0 : Date.parse(run.startedAt) - Date.parse(last.startedAt);
    if (last !== undefined && elapsedMs < NIGHT_MS) last.runs.push(run);
    else nights.push({ startedAt: run.startedAt, runs: [run] });
  }
  return nights.slice(-NIGHTS_MAX).map((night) => {
    const damaged = unreadable.filter(
      ({ writtenAt }) => night === nights.at(-1) && writtenAt >= night.startedAt,
    );
    const damagedRuns = damaged.map(({ path }) => ({ name: path }));
    return { ...night, missing: [...missingRunsIn(night.runs), ...damagedRuns] };
  });
}

/** Returns a run's results, omitting the placeholders that stand for runs without a result. */
function resultsWithTarget(run: StoredRun): readonly PropertyResult[] {
  const targets = new Set(run.properties.flatMap(({ target }) => target ?? []));
  if (targets.size === 0 || targets.has(run.label)) return run.properties;
  return run.properties.filter(({ target }) => target !== undefined);
}

/** Returns the results of a nightly run, each with its target and the name of its check. */
function resultsOf({ runs }: Night, night: number) {
  return runs.flatMap((run) =>
    resultsWithTarget(run).map((property) => {
      const { target = run.label } = property;
      return { night, run, property, target, promise: checkNameOf(property) };
    }),
  );
}

function nextState(
  { verdict, known }: PropertyResult,
  earlierStates: readonly (NightState | undefined)[],
): NightState {
  if (verdict !== 'fail') return verdict;
  if (known !== undefined) return 'known';
  const last = earlierStates.findLast((state) => state !== undefined && isConclusive(state));
  return last === undefined || last === 'ok' ? 'new' : 'broken';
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
  const nights = groupByNight(runs, unreadable);
  const results = nights.map(resultsOf);
  const names = results.toReversed().flatMap((night) => night.map(({ target }) => target).sort());
  const byTarget = groupBy(results.flat(), ({ target }) => target);
  const targets = [...new Set(names)].map((target): TargetNights => {
    const byCheck = groupBy(byTarget.get(target)!, ({ promise }) => promise);
    const tracks = [...byCheck].map(([promise, all]): CheckTrack => {
      const states = nights.map((): NightState | undefined => undefined);
      let newest = all[0]!;
      for (const [night, duplicates] of groupBy(all, (result) => result.night)) {
        const worst = worstOf(duplicates.map(({ property }) => property));
        states[night] = nextState(worst, states);
        newest = duplicates.findLast(({ property }) => property === worst)!;
      }
      return { target, promise, states, property: newest.property, run: newest.run };
    });
    const isIncomplete = nights.map(({ missing }) => missing.some((run) => run.target === target));
    return { target, tracks, isIncomplete };
  });
  return { nights, targets };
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

/** One problem on a target: a check that failed in some workloads, with its symptoms. */
export interface NightlyFinding {
  readonly target: string;
  readonly title: string;
  /** The affected workloads or scenarios; empty for a check of the whole run. */
  readonly parts: readonly string[];
  readonly state: NightState;
  /** Per nightly run: the worst result among the finding's checks. */
  readonly states: readonly (NightState | undefined)[];
  /** The finding's checks; the first has the most useful counterexample. */
  readonly tracks: readonly CheckTrack[];
  /** Checks that most likely failed for the same reason. */
  readonly symptoms: readonly CheckTrack[];
  /** The diagnosed root cause; undefined for an inconclusive check. */
  readonly cause: RootCause | undefined;
}

function worstStates(tracks: readonly CheckTrack[]): readonly (NightState | undefined)[] {
  return tracks[0]!.states.map((_, night) =>
    nightStates.find((state) => tracks.some(({ states }) => states[night] === state)),
  );
}

/** Groups the checks by the failure that they are a symptom of. */
function symptomsIn(
  tracks: readonly CheckTrack[],
): ReadonlyMap<CheckTrack | undefined, readonly CheckTrack[]> {
  const nameOf = (run: StoredRun, id: string | undefined): string => `${run.path}\n${id}`;
  const byName = new Map(tracks.map((track) => [nameOf(track.run, track.property.id), track]));
  return groupBy(tracks, ({ run, property }) => byName.get(nameOf(run, property.symptomOf)));
}

/** Finds the root cause of each of these failed checks, ignoring the other checks of its run. */
function causesOf(tracks: readonly CheckTrack[]): ReadonlyMap<PropertyResult, RootCause> {
  const causes = [...new Set(tracks.map(({ run }) => run))].flatMap((run) => {
    const properties = tracks.filter((track) => track.run === run).map(({ property }) => property);
    return diagnose({ ...run, properties });
  });
  return new Map(
    causes.flatMap((cause) => [...cause.properties, ...cause.symptoms].map((one) => [one, cause])),
  );
}

/** Merges duplicates of one root cause into the first, combining their known.yaml entries. */
function mergeCauses(causes: readonly RootCause[]): RootCause | undefined {
  const [first] = causes;
  return (
    first && { ...first, knownYaml: [...new Set(causes.flatMap(({ knownYaml }) => knownYaml))] }
  );
}

/** Returns the latest nightly run's findings in a state, one per root cause, most severe first. */
export function nightlyFindings(
  { nights, targets }: Nights,
  wanted: NightState,
): readonly NightlyFinding[] {
  const last = nights.length - 1;
  const findings = targets.flatMap(({ target, tracks }) => {
    const latest = tracks.filter(({ states }) => states[last] !== undefined);
    const symptoms = symptomsIn(latest);
    const symptomsOf = (group: readonly CheckTrack[]): readonly CheckTrack[] =>
      group.flatMap((track) => symptoms.get(track) ?? []);
    // A symptom is reported with its cause, whether that cause is new or not.
    const isSymptom = new Set(symptomsOf(latest));
    const roots = latest.filter((track) => track.states[last] === wanted && !isSymptom.has(track));
    const causes = causesOf([...roots, ...symptomsOf(roots)]);
    const groups = groupBy(
      roots,
      ({ property, promise }) => causes.get(property)?.signature ?? splitCheckName(promise).rule,
    );
    return [...groups.values()].map((group): NightlyFinding => ({
      target,
      parts: [...new Set(group.flatMap(({ promise }) => splitCheckName(promise).part ?? []))],
      state: wanted,
      tracks: group,
      states: worstStates(group),
      title: plainTitle(group[0]!.property),
      symptoms: symptomsOf(group),
      cause: mergeCauses(group.flatMap(({ property }) => causes.get(property) ?? [])),
    }));
  });
  const rank = ({ cause }: NightlyFinding): number => rankOf(cause?.harm ?? 'other');
  return findings.sort((a, b) => rank(a) - rank(b));
}

/** How long and how often a check has failed in the recorded nightly runs. */
export interface Streak {
  /** Index of the nightly run in which the current failure streak began. */
  readonly since: number;
  readonly broken: number;
  readonly checked: number;
}

export function streakOf(states: readonly (NightState | undefined)[]): Streak {
  const checked = states.flatMap((state, i) => (state && isConclusive(state) ? [i] : []));
  const lastPassed = checked.findLastIndex((i) => !isFailed(states[i]));
  const since = checked[lastPassed + 1] ?? states.length - 1;
  return {
    since,
    broken: checked.filter((i) => isFailed(states[i])).length,
    checked: checked.length,
  };
}
