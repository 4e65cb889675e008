/**
 * Plans the follow-up jobs for a new kind of failure: a rerun on another machine with more time for
 * shrinking, and then a bisection of the builds.
 */
import type { FailureGroup } from './failures';
import type { Job } from './job';
import type { JobRecord } from './record';

const RERUN_MINUTES = 4;

/** Returns the rerun or bisection jobs for a job's new failures. `groups` must include them. */
export function followUps(
  job: Job,
  record: JobRecord,
  groups: readonly FailureGroup[],
  hasBuilds: boolean,
): readonly Job[] {
  const { failures = [] } = record;
  if (job.kind === 'mutants' || job.kind === 'bisect') return [];
  if (job.againOf === undefined) {
    const newFailures = failures.filter((_, i) =>
      groups.some(({ id }) => id === `${record.job}#${i + 1}`),
    );
    if (job.kind !== 'seeds') {
      return newFailures.length === 0 ? [] : [{ ...job, againOf: record.host }];
    }
    return newFailures.map(({ seed }): Job => {
      const { build, kind } = job;
      return { build, kind, from: Number(seed), minutes: RERUN_MINUTES, againOf: record.host };
    });
  }
  // Only simulated runs can be bisected, since runs on real clusters depend on timing.
  const shrunk = failures.find(({ run }) => run !== undefined);
  if (job.kind !== 'seeds' || !hasBuilds || shrunk === undefined) return [];
  const { build, from } = job;
  // Set `bytes` to 0, since the failure's files already count toward the storage limit.
  return [
    { kind: 'bisect', build, from, minutes: RERUN_MINUTES, failure: { ...shrunk, bytes: 0 } },
  ];
}
