/** Compares the drills of several nights: does the backup advance, keep its keys, and still fit? */
import { defineCheck, findingOf, type Check } from '../../models/check';
import { bytesText, countText } from '../../src/etcd/advice/text';
import { sum } from '../../src/base/helpers/lists';
import { failed, passed, type CheckResult } from '../result/checkResults';
import { groupByNight, type Night } from './nights';
import type { StoredRun } from '../result/storedRuns';

const advances = defineCheck({
  id: 'backup-advances',
  title: 'The backup is newer than that of the night before',
  failureTitle: "The backup's revision has stopped advancing",
  category: 'data',
  evidence: {},
});

const keepsKeys = defineCheck({
  id: 'backup-keys',
  title: 'The backup has at least half as many keys as that of the night before',
  failureTitle: 'The backup has lost most of its keys',
  category: 'data',
  evidence: {},
});

const DAY_MS = 86_400_000;
const FORECAST_NIGHTS_MAX = 14;
const FORECAST_YEARS_MAX = 10;

/** Returns the drills of one cluster that have restored their backup, oldest first. */
function drillsOf(nights: readonly Night[], label: string): readonly StoredRun[] {
  return nights.flatMap(({ runs }) => runs.filter((run) => run.drill && run.label === label));
}

/** Adds to each drill the checks that compare it with those of earlier nights. */
export function withTrendChecks(runs: readonly StoredRun[]): readonly StoredRun[] {
  const nights = groupByNight(runs);
  return runs.map((run) => {
    const drills = drillsOf(nights, run.label);
    const index = drills.indexOf(run);
    if (index < 1) return run;
    return { ...run, properties: [...run.properties, ...trendChecks(run, drills.slice(0, index))] };
  });
}

function trendChecks(run: StoredRun, earlier: readonly StoredRun[]): readonly CheckResult[] {
  const [now, before] = [run.drill!, earlier.at(-1)!.drill!];
  const dayOf = ({ startedAt }: StoredRun): string => startedAt.slice(0, 10);
  const first = earlier.find(({ drill }) => drill!.revision === before.revision)!;
  const decide = (check: Check, hasPassed: boolean, observed: string): CheckResult =>
    hasPassed ? passed(check, {}) : failed(check, {}, findingOf(check, { observed }));
  return [
    decide(
      advances,
      now.revision > before.revision,
      `it is ${countText(now.revision)}, and was ${countText(before.revision)} on ` +
        `${dayOf(first)}; check the job that takes the backups`,
    ),
    decide(
      keepsKeys,
      2 * now.keys >= before.keys,
      `it has ${countText(now.keys)}, and had ${countText(before.keys)} on ` +
        `${dayOf(earlier.at(-1)!)}; keep the older backups until you know why`,
    ),
  ];
}

/** Says for each growing backup of the last night when its database will reach the quota. */
export function quotaForecasts(nights: readonly Night[]): readonly string[] {
  return (nights.at(-1)?.runs ?? []).flatMap(({ drill, label, startedAt }) => {
    if (drill?.quotaBytes === undefined || drill.databaseBytes >= drill.quotaBytes) return [];
    const bytesPerDay = growthOf(drillsOf(nights, label).slice(-FORECAST_NIGHTS_MAX));
    if (!(bytesPerDay > 0)) return [];
    const days = (drill.quotaBytes - drill.databaseBytes) / bytesPerDay;
    const when =
      days > 365 * FORECAST_YEARS_MAX
        ? `in over ${FORECAST_YEARS_MAX} years`
        : `on ${new Date(Date.parse(startedAt) + days * DAY_MS).toISOString().slice(0, 10)}`;
    return (
      `The database of ${label} grows by ${bytesText(bytesPerDay)} a day, ` +
      `and at that rate reaches its quota of ${bytesText(drill.quotaBytes)} ${when}`
    );
  });
}

/** Fits a line to the sizes since the last defragmentation. It is NaN for a single size. */
function growthOf(drills: readonly StoredRun[]): number {
  const all = drills.map(({ startedAt, drill }) => ({
    day: Date.parse(startedAt) / DAY_MS,
    bytes: drill!.databaseBytes,
  }));
  // Backups of different members differ slightly in size.
  const start = all.findLastIndex(({ bytes }, i) => i === 0 || bytes < 0.9 * all[i - 1]!.bytes);
  const points = all.slice(start);
  const middle = sum(points.map(({ day }) => day)) / points.length;
  return (
    sum(points.map(({ day, bytes }) => (day - middle) * (bytes - points[0]!.bytes))) /
    sum(points.map(({ day }) => (day - middle) ** 2))
  );
}
