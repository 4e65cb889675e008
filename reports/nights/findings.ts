/** Groups the results of the latest night into findings, and says how long each has been there. */
import { rankOf } from '../../models/check';
import { plainTitle, splitCheckName } from '../result/checkNames';
import { excuseOfNight } from '../verdict/decide';
import { diagnose, type RootCause } from '../verdict/diagnose';
import { isDrill, isOfOwnData } from '../result/drills';
import type { Excuse } from '../result/excuses';
import type { PropertyResult } from '../result/runReport';
import {
  isConclusive,
  isFailed,
  nightStates,
  type CheckTrack,
  type Nights,
  type NightState,
} from './nights';
import type { StoredRun } from '../result/storedRuns';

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
  return Map.groupBy(tracks, ({ run, property }) => byName.get(nameOf(run, property.symptomOf)));
}

/** Finds the root cause of each of these failed checks, ignoring the other failures of its run. */
function causesOf(tracks: readonly CheckTrack[]): ReadonlyMap<PropertyResult, RootCause> {
  const causes = [...new Set(tracks.map(({ run }) => run))].flatMap((run) => {
    const failures = tracks.filter((track) => track.run === run).map(({ property }) => property);
    const passes = run.properties.filter(({ verdict }) => verdict === 'ok');
    return diagnose({ ...run, properties: [...failures, ...passes] });
  });
  return new Map(
    causes.flatMap((cause) => [...cause.properties, ...cause.symptoms].map((one) => [one, cause])),
  );
}

/** Returns the last night's findings in a state: of own data, regressions, then by severity. */
export function nightlyFindings(
  { nights, targets }: Nights,
  wanted: NightState,
): readonly NightlyFinding[] {
  const last = nights.length - 1;
  const findings = targets.flatMap(({ target, tracks, failures }) => {
    const latest = [...failures, ...tracks.filter(({ states }) => states[last] === 'unknown')];
    const symptoms = symptomsIn(latest);
    const symptomsOf = (group: readonly CheckTrack[]): readonly CheckTrack[] =>
      group.flatMap((track) => symptoms.get(track) ?? []);
    // A symptom is reported with its cause, unless it is a new crash that an old defect leads to.
    const isSymptom = new Set(
      latest.flatMap((cause) =>
        symptomsOf([cause]).filter(
          (one) => one.states[last] !== 'new' || cause.states[last] === 'new',
        ),
      ),
    );
    const roots = latest.filter((track) => track.states[last] === wanted && !isSymptom.has(track));
    const causes = causesOf([...roots, ...symptomsOf(roots)]);
    const groups = Map.groupBy(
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
      cause: causes.get(group[0]!.property),
    }));
  });
  const rank = ({ cause }: NightlyFinding): number => rankOf(cause?.harm ?? 'other');
  return findings.sort(
    (a, b) =>
      Number(isOfDrill(b)) - Number(isOfDrill(a)) ||
      Number(isOfBuild(a)) - Number(isOfBuild(b)) ||
      Number(isRegression(b)) - Number(isRegression(a)) ||
      rank(a) - rank(b),
  );
}

export function isOfDrill({ tracks }: NightlyFinding): boolean {
  return isDrill(tracks[0]!.run);
}

export function isOfBuild({ tracks }: NightlyFinding): boolean {
  return !isOfOwnData(tracks[0]!.run);
}

export function isRegression({ tracks }: NightlyFinding): boolean {
  return tracks.some(({ property }) => property.trial?.outcome === 'regression');
}

/** Returns why a finding does not fail the night, if it does not. */
export function excuseOf(
  { tracks, symptoms, state }: NightlyFinding,
  isOnlyNew = false,
): Excuse['reason'] | undefined {
  return excuseOfNight([...tracks, ...symptoms], isOnlyNew && state === 'broken');
}

/** How long and how often a defect was seen in the recorded nightly runs. */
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
