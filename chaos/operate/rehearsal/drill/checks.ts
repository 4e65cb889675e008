/** The checks of a drill: one for each step, and those of its figures. */
import { defineCheck, type Check } from '../../../../models';
import type { Category } from '../../../../models/check';
import { inconclusive, type CheckResult } from '../../../../reports';
import {
  logProblemOf,
  quotaRemedyOf,
  timedSteps,
  type DrillFigures,
  type TimedStep,
} from '../../../../reports/result/drills';
import { formatSeconds } from '../../../../reports/result/runReport';
import { bytesText } from '../../../../src/etcd/advice';
import { decided } from '../../../suites/harness/scenario';

export type StepName = TimedStep | 'data';

export interface DrillLimits {
  readonly timeLimit?: DrillFigures['seconds'] | undefined;
  /** In bytes of anonymous memory. */
  readonly memoryLimit?: number | undefined;
  /** In hours. Only a night fails for this limit and the next. */
  readonly maxAge?: number | undefined;
  readonly minKeys?: number | undefined;
}

function drillCheck(name: string, category: Category, title: string, failureTitle: string): Check {
  return defineCheck({ id: `drill-${name}`, category, title, failureTitle, evidence: {} });
}

export const stepChecks: Readonly<Record<StepName, Check>> = {
  restore: drillCheck('restore', 'data', 'The backup restores', 'The backup does not restore'),
  failover: drillCheck(
    'failover',
    'outage',
    'The cluster recovers from the loss of its leader',
    'The restored cluster did not recover from the loss of its leader',
  ),
  'catch-up': drillCheck(
    'catch-up',
    'outage',
    'A follower that lags past the catch-up window recovers from a snapshot',
    'A follower of the restored cluster did not catch up',
  ),
  replace: drillCheck(
    'replace',
    'outage',
    'A member can be replaced by an empty one',
    'A member of the restored cluster could not be replaced',
  ),
  defragment: drillCheck(
    'defragment',
    'outage',
    'Every member can be defragmented',
    'A member of the restored cluster could not be defragmented',
  ),
  restart: drillCheck(
    'restart',
    'outage',
    'The cluster recovers after all members were killed',
    'The restored cluster did not recover after all members were killed',
  ),
  data: drillCheck(
    'data',
    'data',
    'Every member still has the keys and leases of the backup',
    'The restored cluster lost or changed data of the backup',
  ),
};

/** These compare the backup with the cluster of `--observe`. */
export const comparisonChecks = {
  cluster: drillCheck(
    'cluster',
    'data',
    'The backup is from the observed cluster',
    'The backup is from another cluster',
  ),
  revision: drillCheck(
    'revision',
    'data',
    "The observed cluster has reached the backup's revision",
    'The backup is ahead of the observed cluster',
  ),
  keys: drillCheck(
    'keys',
    'data',
    "The backup has the observed cluster's keys",
    'The backup lacks keys of the observed cluster',
  ),
  liveKeys: drillCheck(
    'live-keys',
    'data',
    'The observed cluster still has each kind of object of the backup',
    'The observed cluster has lost a kind of object since the backup',
  ),
} satisfies Readonly<Record<string, Check>>;

const quotaCheck = drillCheck(
  'quota',
  'outage',
  'The database is below its quota',
  'The database has reached its quota',
);
const memoryCheck = drillCheck(
  'memory',
  'resources',
  'No member exceeds the memory limit',
  'A member exceeded the memory limit',
);

const logCheck = drillCheck(
  'log-memory',
  'resources',
  'The Raft log of a live member fits into the memory limit',
  'The Raft log of a live member would exceed the memory limit',
);

export function checkQuota(figures: DrillFigures, hasAlarm: boolean): CheckResult {
  const { databaseBytes, quotaBytes = Infinity } = figures;
  const remedy = quotaRemedyOf(figures);
  const state = hasAlarm
    ? 'the backup has a NOSPACE alarm, so a restored cluster rejects writes until it is disarmed'
    : `the database has ${bytesText(databaseBytes)}, and the quota is ${bytesText(quotaBytes)}`;
  const observed = `${state}: ${remedy}`;
  return decided(quotaCheck, {}, (hasAlarm || databaseBytes >= quotaBytes) && { observed });
}

/** A step that did not finish has no time, and its own check says so. */
export function checkLimits(
  figures: DrillFigures,
  { timeLimit = {}, memoryLimit }: DrillLimits,
): readonly CheckResult[] {
  const { seconds, memoryBytes } = figures;
  const ofTimes = timedSteps.flatMap((step) => {
    const [actual, limit] = [seconds[step], timeLimit[step]];
    if (actual === undefined || limit === undefined) return [];
    const subject = `The ${step} step`;
    const check = drillCheck(
      `${step}-time`,
      'resources',
      `${subject} meets its time limit`,
      `${subject} exceeded its time limit`,
    );
    const observed = `it took ${formatSeconds(actual)} on this machine; the limit is ${limit} s`;
    return decided(check, { seconds: actual }, actual > limit && { observed });
  });
  if (memoryLimit === undefined) return ofTimes;
  const limitText = `the limit is ${bytesText(memoryLimit)}`;
  const forecast = logProblemOf(figures, memoryLimit);
  const ofLog = decided(logCheck, {}, !!forecast && { observed: `${limitText}, but ${forecast}` });
  if (memoryBytes === undefined) {
    const reason = 'memory can be measured only on Linux';
    return [...ofTimes, inconclusive(memoryCheck, {}, reason), ofLog];
  }
  const observed = `a member used ${bytesText(memoryBytes)}, and ${limitText}`;
  return [...ofTimes, decided(memoryCheck, {}, memoryBytes > memoryLimit && { observed }), ofLog];
}
