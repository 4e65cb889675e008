/** Summarizes a fleet's results for its page, its feed and `crucible fleet status`. */
import { groupFailures, isFollowUp, type FailureGroup } from './failures';
import type { JobRecord, JobVerdict, Measures } from './record';
import { sum } from '../../base/helpers/lists';

export interface Day {
  /** The UTC date, such as `2030-01-31`. */
  readonly day: string;
  readonly jobs: Readonly<Record<JobVerdict, number>>;
  readonly seeds: number;
  readonly simulatedSeconds: number;
}

export interface Trend {
  readonly scenario: string;
  readonly target: string;
  readonly runs: number;
  readonly failed: number;
  /** The most recent measurements, oldest first. */
  readonly measures: readonly Measures[];
}

/** The status that a worker reports periodically. */
export interface WorkerState {
  readonly worker: string;
  readonly host: string;
  readonly build: string;
  readonly startedAt: string;
  /** Time of the worker's last report. */
  readonly at: string;
  /** The job that the worker is running. */
  readonly job?: string;
}

export interface Canary {
  /** Whether workers found the planted bug. `late`: no recent attempt. `none`: no attempt yet. */
  readonly state: 'caught' | 'missed' | 'late' | 'none';
  readonly at?: string;
  /** The machine that failed to find the planted bug. */
  readonly host?: string;
}

export interface Summary extends Omit<Day, 'day'> {
  /** When the summary was made, in ISO 8601 (UTC). */
  readonly at: string;
  readonly builds: readonly string[];
  /** Total size of the stored files of failed runs. */
  readonly bytes: number;
  readonly canary: Canary;
  /** Failure groups, oldest first. */
  readonly failures: readonly FailureGroup[];
  readonly days: readonly Day[];
  readonly trends: readonly Trend[];
  /** Reasons for inconclusive jobs, most frequent first. */
  readonly undecided: readonly { readonly reason: string; readonly count: number }[];
  readonly workers: readonly WorkerState[];
  /** Why the file of known failures could not be read. */
  readonly problem?: string;
}

/** The hourly self-test (canary) is late after this long, which allows for a long job before it. */
const CANARY_LATE_MS = 90 * 60_000;
/** A worker reports twice a minute, and counts as silent after this long. */
const SILENT_MS = 180_000;
const TREND_MAX = 60;
const REASONS_MAX = 10;

/** Summarizes a fleet's results. `records` must be one per job, sorted by end time. */
export function summarizeFleet(
  records: readonly JobRecord[],
  workers: readonly WorkerState[],
  now: Date,
): Summary {
  const nonCanaryJobs = records.filter((record) => record.kind !== 'canary');
  const originals = nonCanaryJobs.filter((record) => !isFollowUp(record));
  const days = Map.groupBy(originals, ({ at }) => at.slice(0, 10));
  const onClusters = originals.filter(({ kind }) => kind === 'chaos' || kind === 'verify');
  const scenarios = Map.groupBy(
    onClusters,
    ({ name, kind, target }) => `${name ?? kind}\n${target}`,
  );
  const inconclusive = records.filter(({ verdict }) => verdict === 'unknown');
  const reasons = Map.groupBy(inconclusive, ({ reason = 'no reason' }) => reason);
  const allFailures = records.flatMap(({ failures = [] }) => failures);
  return {
    at: now.toISOString(),
    builds: [...new Set(nonCanaryJobs.map(({ build }) => build))],
    ...totalsOf(originals),
    bytes: sum(allFailures.map(({ bytes = 0 }) => bytes)),
    canary: canaryOf(records),
    failures: groupFailures(records),
    days: [...days].map(([day, group]) => ({ day, ...totalsOf(group) })),
    trends: [...scenarios].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, group]) => trendOf(group)),
    undecided: [...reasons]
      .map(([reason, group]) => ({ reason, count: group.length }))
      .sort((a, b) => b.count - a.count)
      .slice(0, REASONS_MAX),
    workers,
  };
}

function totalsOf(records: readonly JobRecord[]): Pick<Day, 'jobs' | 'seeds' | 'simulatedSeconds'> {
  const jobs = { passed: 0, failed: 0, unknown: 0 };
  for (const { verdict } of records) jobs[verdict]++;
  const seeds = sum(records.map((record) => record.seeds ?? 0));
  const simulatedSeconds = sum(records.map((record) => record.simulatedSeconds ?? 0));
  return { jobs, seeds, simulatedSeconds };
}

function trendOf(records: readonly JobRecord[]): Trend {
  const { name, kind, target } = records[0]!;
  const measures = records.flatMap((record) => record.measures ?? []);
  return {
    scenario: name ?? kind,
    target,
    runs: records.length,
    failed: records.filter(({ verdict }) => verdict === 'failed').length,
    measures: measures.slice(-TREND_MAX),
  };
}

/**
 * Returns the state of the self-test (canary) across all machines, ignoring runs that were killed.
 * Lateness is measured from the last job result, since a stopped fleet needs no self-test.
 */
function canaryOf(records: readonly JobRecord[]): Canary {
  const byHost = new Map<string, JobRecord>();
  for (const record of records) {
    if (record.kind === 'canary' && record.verdict !== 'unknown') byHost.set(record.host, record);
  }
  const missed = [...byHost.values()].find(({ verdict }) => verdict === 'failed');
  if (missed !== undefined) return { state: 'missed', at: missed.at, host: missed.host };
  const lastCanary = records.findLast((record) => byHost.get(record.host) === record);
  const since = lastCanary ?? records[0];
  if (since === undefined) return { state: 'none' };
  const isLate = Date.parse(records.at(-1)!.at) - Date.parse(since.at) > CANARY_LATE_MS;
  if (lastCanary === undefined) return { state: isLate ? 'late' : 'none' };
  return { state: isLate ? 'late' : 'caught', at: lastCanary.at };
}

/** Whether a worker has not reported for so long that it is presumed dead. */
export function isSilent({ at }: WorkerState, now: string): boolean {
  return Date.parse(now) - Date.parse(at) > SILENT_MS;
}

/** Counts the silent workers whose machine has no newer, live worker. */
export function deadWorkers({ workers, at }: Pick<Summary, 'workers' | 'at'>): number {
  const hasSuccessor = ({ host, startedAt }: WorkerState): boolean =>
    workers.some(
      (worker) => worker.host === host && worker.startedAt > startedAt && !isSilent(worker, at),
    );
  return workers.filter((worker) => isSilent(worker, at) && !hasSuccessor(worker)).length;
}

/** Whether the fleet needs attention: a failed or overdue self-test, new failure or dead worker. */
export function isRed(summary: Pick<Summary, 'canary' | 'failures' | 'workers' | 'at'>): boolean {
  const { canary, failures } = summary;
  const isCanaryOk = canary.state === 'caught' || canary.state === 'none';
  const hasNewFailure = failures.some(({ known }) => known === undefined);
  return !isCanaryOk || hasNewFailure || deadWorkers(summary) > 0;
}
