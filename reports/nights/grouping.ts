/**
 * Groups runs into nights.
 *
 * Invariant: the runs that a night has just made are the last night, whatever the clock says, and
 * no other run can add a pass to it. Times only decide which runs were attempts of one night.
 */
import { partition } from '../../src/base/helpers/lists';
import type { MissingRun } from '../result/runReport';
import type { StoredRun, UnreadableRun } from '../result/storedRuns';
import { isSameJob, replaces } from './builds';
import { isSameWork, missingRunsIn } from './missing';

export interface Night {
  /** Start time of the first test run of this night, in ISO 8601. */
  readonly startedAt: string;
  readonly runs: readonly StoredRun[];
  /** The runs that a corrected rerun has replaced. They are not among `runs`. */
  readonly replaced: readonly StoredRun[];
  /** Runs and shards that should have produced a verdict but did not. */
  readonly missing: readonly MissingRun[];
  /** Set if these runs are the rest of an earlier attempt of the last night. */
  readonly isAttempt?: true;
}

type Runs = readonly StoredRun[];

/** Test runs that start within this time of the first one are grouped as one nightly run. */
const NIGHT_MS = 12 * 3_600_000;
const TIME_SEED = /^\d{4}-\d\d-\d\dT/;

/** The clock may have been set back since the earlier runs. */
function belongsTo(run: StoredRun, earlier: Runs): boolean {
  const distanceMs = Math.abs(Date.parse(run.startedAt) - Date.parse(earlier[0]!.startedAt));
  // The steps of a nightly job have its start time as their seed, and stay together.
  const isLaterStep = TIME_SEED.test(run.seed) && run.seed === earlier.at(-1)!.seed;
  return distanceMs < (isLaterStep ? 2 : 1) * NIGHT_MS;
}

function nightOf(startedAt: string, runs: Runs, replaced: Runs): Night {
  return { startedAt, runs, replaced, missing: missingRunsIn(runs) };
}

function withoutReplaced(runs: Runs): Night {
  const isReplaced = (run: StoredRun): boolean =>
    runs.slice(runs.indexOf(run) + 1).some((later) => replaces(later, run));
  const [replaced, kept] = partition(runs, isReplaced);
  return nightOf(runs[0]!.startedAt, kept, replaced);
}

/**
 * Returns the nights for tonight's runs and the earlier attempts of the same night. The parts that
 * tonight has not repeated remain as a night of their own.
 */
function withAttempts(tonight: Runs, attempts: Runs): readonly Night[] {
  const { runs, replaced } = withoutReplaced([...attempts, ...tonight]);
  const earlier = runs.filter(({ isTonight }) => !isTonight);
  const [sameBuild, others] = partition(earlier, (run) =>
    tonight.some((own) => isSameJob(own, run)),
  );
  const [repeated, remaining] = partition(others, (run) =>
    tonight.some((own) => isSameWork(own, run)),
  );
  // A build keeps the failures of an earlier attempt, or enough retries would hide any race.
  const failures = sameBuild
    .map((run) => ({ ...run, properties: run.properties.filter((one) => one.verdict === 'fail') }))
    .filter(({ properties }) => properties.length > 0);
  const dropped = [...replaced, ...repeated].filter(({ isTonight }) => !isTonight);
  const last = nightOf(tonight[0]!.startedAt, [...failures, ...tonight], dropped);
  if (remaining.length === 0) return [last];
  return [{ ...nightOf(remaining[0]!.startedAt, remaining, []), isAttempt: true }, last];
}

/** `runs` begins with the newest, and the result with the oldest night. */
export function groupByNight(
  runs: Runs,
  unreadable: readonly UnreadableRun[] = [],
): readonly Night[] {
  const dated = runs.filter(({ startedAt }) => !Number.isNaN(Date.parse(startedAt))).reverse();
  const [tonight, earlier] = partition(dated, ({ isTonight = false }) => isTonight);
  const groups: StoredRun[][] = [];
  for (const run of earlier) {
    const last = groups.at(-1);
    if (last !== undefined && belongsTo(run, last)) last.push(run);
    else groups.push([run]);
  }
  if (tonight.length > 0) {
    const isRerun = groups.length > 0 && belongsTo(tonight[0]!, groups.at(-1)!);
    const attempts = isRerun ? groups.pop()! : [];
    return [...groups.map(withoutReplaced), ...withAttempts(tonight, attempts)];
  }
  return groups.map(withoutReplaced).map((night, i) => {
    const damaged = unreadable
      .filter(({ writtenAt }) => i === groups.length - 1 && writtenAt >= night.startedAt)
      .map(({ path }) => ({ name: path }));
    return { ...night, missing: [...night.missing, ...damaged] };
  });
}
