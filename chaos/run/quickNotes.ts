/** Says what each step of `verify --quick` has done, and what a full run would add. */
import { diagnose, groupDigits, overallVerdict, verdictLabels } from '../../reports';
import { counted, listed } from '../../src/base/helpers/words';
import { profiles, type ProfileName } from '../stage/workloads/profile';
import { needsMinutes } from '../suites/harness/situation';
import { RANDOM_SEQUENCES } from '../suites/searches/requests/part';
import { hasTag, isInProfile } from '../stage';
import { situations } from '../suites/fixed';
import type { TargetChoice } from '../cluster/targets/makeTarget';
import { quickWork, usualWork } from './catalogue';
import { describeWork } from './kinds/workloads';
import type { Tested } from './test';

type Describe = (step: Tested) => string;

const steps: Readonly<Record<string, Describe>> = {
  requests: titled('fast-check against the model', { [RANDOM_SEQUENCES]: RANDOM_SEQUENCES }),
  kill: describeKills,
  lag: titled('a follower lags past the catch-up window and recovers from a snapshot', {
    'entries behind': 'entries behind',
  }),
  memory: titled('bounded memory', {
    'MiB written': 'MiB written',
    'MiB at most': 'MiB of memory at most',
  }),
  explore: titled('generated cases with faults', { cases: 'cases' }),
};

export function stepNotes(all: readonly Tested[]): readonly string[] {
  return Object.entries(steps).flatMap(([name, describe], i) =>
    all.filter((one) => one.name === name).map((one) => `step ${i + 1}, ${describe(one)}`),
  );
}

/** Describes a step by its verdict and by the counts of its evidence that have a label. */
function titled(title: string, labels: Readonly<Record<string, string>> = {}): Describe {
  return ({ results }) => {
    if (results.every(({ verdict }) => verdict === 'skipped'))
      return `${title}: ${results[0]!.reason}`;
    const counts = Object.entries(labels).flatMap(([name, label]) => {
      const count = Math.max(0, ...results.map(({ evidence }) => evidence.counts?.[name] ?? 0));
      return count === 0 ? [] : `${groupDigits(count)} ${label}`;
    });
    // A step has several checks, so a failure must say which defect it found.
    const [worst] = diagnose({ properties: results });
    const finding = worst === undefined ? '' : ` (${worst.finding.title})`;
    return `${title}: ${[verdictLabels[overallVerdict(results)] + finding, ...counts].join(', ')}`;
  };
}

function describeKills(step: Tested): string {
  const run = step.runs![0]!;
  const title =
    run.history.file !== undefined && run.faults.length === 0
      ? 'checks of a concurrent history, without kills on this target'
      : 'kills, with checks of linearizability and watches';
  return `${titled(title)(step)}, ${describeWork(run)}`;
}

export function fullRunNote({ kind }: TargetChoice, profile: ProfileName): string {
  const scripts = situations.filter(
    (test) =>
      isInProfile(test, profile) &&
      !needsMinutes(test) &&
      !hasTag(test, 'search') &&
      !hasTag(test, 'basic'),
  );
  const onOwnClusters = [
    'partitions and pauses',
    'crashes at file system calls',
    counted(scripts.length, 'situation'),
  ];
  const parts = [
    counted(usualWork.cases - quickWork.cases, 'more generated case'),
    counted(profiles[profile].workloads.length, 'longer workload'),
    ...(kind === 'endpoints' ? [] : onOwnClusters),
    ...(kind === 'reference' ? ['the simulator'] : []),
  ];
  return `--quick left out ${listed(parts)}.`;
}
