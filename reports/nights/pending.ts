/**
 * A failure is pending if a search had no time to compare it with the stored defects. That
 * experiment can take longer than any night if a defect is a race. Like a finding, a pending
 * failure therefore counts once for each build, and later nights only mention it.
 */
import { counted } from '../../src/basics/words';
import { skipped } from '../checkResults';
import type { PendingFailure, PropertyResult } from '../runReport';
import { hasSameBuild, isSameJob } from './builds';
import { groupByNight, type Nights } from './nights';
import type { StoredRun } from './storedRuns';

const REASON = 'an earlier night of this build has reported the symptom of each pending failure';

function keyOf({ symptom, category, line }: PendingFailure): string {
  return [symptom, category, line].join();
}

function symptomsIn({ pending = [], finding }: PropertyResult): readonly PendingFailure[] {
  const symptom = finding?.marks?.[0];
  if (finding === undefined || symptom === undefined) return pending;
  return [{ symptom, category: finding.category, line: finding.crash?.line }];
}

export function withoutRepeatedDoubts(runs: readonly StoredRun[]): readonly StoredRun[] {
  const nights = groupByNight(runs);
  return runs.map((run) => {
    if (!run.properties.some(({ pending }) => pending)) return run;
    const earlier = nights
      .filter((night) => night.startedAt < run.startedAt && !night.runs.includes(run))
      .flatMap((night) =>
        night.runs.filter((one) => isSameJob(one, run) && hasSameBuild(one, run)),
      );
    const reported = earlier.flatMap(({ properties }) => properties.flatMap(symptomsIn)).map(keyOf);
    const properties = run.properties.map((result) =>
      result.pending?.every((one) => reported.includes(keyOf(one)))
        ? { ...result, ...skipped(result, REASON), evidence: result.evidence }
        : result,
    );
    return { ...run, properties };
  });
}

export function repeatedDoubtLines({ nights }: Nights): readonly string[] {
  const { length } = (nights.at(-1)?.runs ?? [])
    .flatMap(({ properties }) => properties)
    .flatMap(({ verdict, pending = [] }) => (verdict === 'skipped' ? pending : []));
  const failures = counted(length, 'failure');
  return length === 0 ? [] : [`No time to examine ${failures} with a symptom of an earlier night`];
}
