/** The checks that a night adds to its drill: would this backup save the operator? */
import { defineCheck, findingOf, type Check } from '../../models/check';
import { bytesText, countText, durationText } from '../../src/etcd/advice/text';
import { firstResult, sum } from '../../src/base/helpers/lists';
import { listed } from '../../src/base/helpers/words';
import { failed, passed, type CheckResult } from '../result/checkResults';
import { ageProblemOf, quotaProblemOf, quotaRemedyOf } from '../result/drills';
import { overallVerdict } from '../result/runReport';
import { groupByNight, type Night } from './grouping';
import type { StoredRun } from '../result/storedRuns';

const isRecent = defineCheck({
  id: 'backup-age',
  title: 'The backup is recent',
  failureTitle: 'The backup is too old',
  category: 'data',
  evidence: {},
});

const hasHeadroom = defineCheck({
  id: 'backup-quota',
  title: 'The database has headroom below its quota',
  failureTitle: 'The database has nearly reached its quota',
  category: 'outage',
  evidence: {},
});

const advances = defineCheck({
  id: 'backup-advances',
  title: 'The backup is newer than that of the night before',
  failureTitle: "The backup's revision has stopped advancing",
  category: 'data',
  evidence: {},
});

const keepsKeys = defineCheck({
  id: 'backup-keys',
  title: 'The backup still has the keys of the last night that passed',
  failureTitle: 'The backup has lost many of its keys',
  category: 'data',
  evidence: {},
});

/** A kind of object is lost if there were at least this many, and under a tenth of them remain. */
const OBJECTS_MIN = 10;
const DAY_MS = 86_400_000;
const FORECAST_NIGHTS_MAX = 14;
const FORECAST_DAYS_MIN = 0.25;
const FORECAST_YEARS_MAX = 10;

interface QuotaForecast {
  readonly bytesPerDay: number;
  readonly quotaBytes: number;
  /** The time until the database reaches its quota. */
  readonly days: number;
}

/** Returns the drills of one cluster that have restored their backup, oldest first. */
function drillsOf(nights: readonly Night[], label: string): readonly StoredRun[] {
  return nights.flatMap(({ runs }) => runs.filter((run) => run.drill && run.label === label));
}

/** Adds the night's checks to each drill. `mark` excuses the known failures of any run. */
export function withTrendChecks(
  runs: readonly StoredRun[],
  mark: (run: StoredRun) => StoredRun,
): readonly StoredRun[] {
  const nights = groupByNight(runs);
  const checked = new Map<StoredRun, StoredRun>();
  for (const run of nights.flatMap((night) => night.runs.filter(({ drill }) => drill))) {
    const earlier = [...checked.values()].filter(({ label }) => label === run.label);
    const checks = [ownChecks, advanceCheck, keyCheck].flatMap((check) => check(run, earlier));
    checked.set(run, mark({ ...run, properties: [...run.properties, ...checks] }));
  }
  return runs.map((run) => checked.get(run) ?? mark(run));
}

function decided(check: Check, observed: string | false | undefined): CheckResult {
  return observed ? failed(check, {}, findingOf(check, { observed })) : passed(check, {});
}

function dayOf({ startedAt }: StoredRun): string {
  return startedAt.slice(0, 10);
}

function ownChecks(run: StoredRun, earlier: readonly StoredRun[]): readonly CheckResult[] {
  const { drill, backup } = run;
  const isFull = drill!.databaseBytes >= (drill!.quotaBytes ?? Infinity);
  const quotaProblem = quotaProblemOf(drill!, 'limit') ?? growthProblemOf([...earlier, run]);
  return [
    ...(backup ? [decided(isRecent, ageProblemOf(backup))] : []),
    ...(isFull ? [] : [decided(hasHeadroom, quotaProblem)]),
  ];
}

/** A quota that fills before the next night would otherwise be reported after the outage. */
function growthProblemOf(drills: readonly StoredRun[]): string | undefined {
  // A burst of the last day hardly moves the line through two weeks.
  const forecasts = [drills, drills.slice(-2)].flatMap((some) => forecastOf(some) ?? []);
  const forecast = forecasts.find(({ days }) => days <= 1);
  if (forecast === undefined) return undefined;
  const { bytesPerDay, quotaBytes, days } = forecast;
  return (
    `it grows by ${bytesText(bytesPerDay)} a day, and at that rate reaches its quota of ` +
    `${bytesText(quotaBytes)} in ${durationText((days * DAY_MS) / 1_000)}; ` +
    quotaRemedyOf(drills.at(-1)!.drill!)
  );
}

function advanceCheck(
  { drill, backup, startedAt }: StoredRun,
  earlier: readonly StoredRun[],
): readonly CheckResult[] {
  const last = earlier.at(-1);
  // With its own --max-age, a job may take its backups less often than each night.
  const isSameFile = backup?.ageSecondsMax && backup.modifiedAt === last?.backup?.modifiedAt;
  if (last === undefined || isSameFile) return [];
  const [now, before] = [drill!.revision, last.drill!.revision];
  const first = earlier.find((run) => run.drill!.revision === before)!;
  const observed =
    `it is ${countText(now)}, and was ${countText(before)} on ${dayOf(first)}; ` +
    'check the job that takes the backups';
  // After the clock was set back, the last drill may have been a minute ago.
  if (now === before && startedAt < last.startedAt) return [];
  return [decided(advances, now <= before && observed)];
}

/** A loss is still a loss in its second night, so the comparison goes back to the last pass. */
function keyCheck(run: StoredRun, earlier: readonly StoredRun[]): readonly CheckResult[] {
  const { unleasedKeys = 0, keysMin } = run.drill!;
  if (keysMin !== undefined) {
    const observed =
      `it has ${countText(unleasedKeys)} without a lease, ` +
      `and --min-keys is ${countText(keysMin)}`;
    return [decided(keepsKeys, unleasedKeys < keysMin && observed)];
  }
  if (earlier.length === 0) return [];
  const lastPass = earlier.findLastIndex(({ properties }) => overallVerdict(properties) === 'ok');
  // The drills of older versions counted keys with a lease too, and those come and go.
  const comparable = earlier
    .slice(Math.max(0, lastPass))
    .filter((one) => one === earlier.at(-1) || one.drill!.unleasedKeys !== undefined);
  const loss = firstResult(comparable, (one) => lossSince(one, run));
  const advice = 'keep the older backups until you know why, and then set --min-keys';
  return [decided(keepsKeys, loss && `${loss}; ${advice}`)];
}

function lossSince(old: StoredRun, run: StoredRun): string | undefined {
  const [before, now] = [old.drill!, run.drill!];
  const kinds = Object.entries(before.objects ?? {}).flatMap(([kind, count]) => {
    const left = now.objects ? (now.objects[kind] ?? 0) : count;
    const isLost = count >= OBJECTS_MIN && 10 * left < count;
    return isLost ? `${countText(left)} of the ${countText(count)} ${kind}` : [];
  });
  if (kinds.length > 0) return `it has ${listed(kinds)} that it had on ${dayOf(old)}`;
  const hasCounts = before.unleasedKeys !== undefined && now.unleasedKeys !== undefined;
  const [had, has] = hasCounts ? [before.unleasedKeys, now.unleasedKeys] : [before.keys, now.keys];
  if (2 * has >= had) return undefined;
  const unit = hasCounts ? ' without a lease' : '';
  return `it has ${countText(has)}${unit}, and had ${countText(had)} on ${dayOf(old)}`;
}

/** Says for each growing backup of the last night when its database will reach the quota. */
export function quotaForecasts(nights: readonly Night[]): readonly string[] {
  return (nights.at(-1)?.runs ?? []).flatMap(({ drill, label, startedAt }) => {
    const forecast = drill && forecastOf(drillsOf(nights, label));
    if (forecast === undefined) return [];
    const { bytesPerDay, quotaBytes, days } = forecast;
    const when =
      days > 365 * FORECAST_YEARS_MAX
        ? `in over ${FORECAST_YEARS_MAX} years`
        : `on ${new Date(Date.parse(startedAt) + days * DAY_MS).toISOString().slice(0, 10)}`;
    return (
      `The database of ${label} grows by ${bytesText(bytesPerDay)} a day, ` +
      `and at that rate reaches its quota of ${bytesText(quotaBytes)} ${when}`
    );
  });
}

/** Returns undefined unless the last of these databases is below its quota, and growing. */
function forecastOf(drills: readonly StoredRun[]): QuotaForecast | undefined {
  const { databaseBytes, quotaBytes } = drills.at(-1)!.drill!;
  if (quotaBytes === undefined || databaseBytes >= quotaBytes) return undefined;
  const bytesPerDay = growthOf(drills.slice(-FORECAST_NIGHTS_MAX));
  if (!(bytesPerDay > 0)) return undefined;
  return { bytesPerDay, quotaBytes, days: (quotaBytes - databaseBytes) / bytesPerDay };
}

/**
 * Fits a line to the sizes since the last defragmentation, and since the clock was last set back.
 * It is NaN for a single size.
 */
function growthOf(drills: readonly StoredRun[]): number {
  const all = drills.map(({ startedAt, drill }) => ({
    day: Date.parse(startedAt) / DAY_MS,
    bytes: drill!.databaseBytes,
  }));
  // Backups of different members differ slightly in size.
  const start = all.findLastIndex(
    ({ day, bytes }, i) => i === 0 || bytes < 0.9 * all[i - 1]!.bytes || day < all[i - 1]!.day,
  );
  const points = all.slice(start);
  // The difference between two runs in one night would be extrapolated to a whole day.
  if (points.at(-1)!.day - points[0]!.day < FORECAST_DAYS_MIN) return NaN;
  const middle = sum(points.map(({ day }) => day)) / points.length;
  return (
    sum(points.map(({ day, bytes }) => (day - middle) * (bytes - points[0]!.bytes))) /
    sum(points.map(({ day }) => (day - middle) ** 2))
  );
}
