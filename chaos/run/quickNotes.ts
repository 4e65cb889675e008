/** Says what each test of `verify --quick` has done, and what a full run would add. */
import { diagnose, groupDigits, overallVerdict, verdictLabels } from '../../reports';
import { listed } from '../../src/base/helpers/words';
import { RANDOM_SEQUENCES } from '../suites/searches/requests/part';
import type { TargetChoice } from '../cluster/targets/makeTarget';
import { describeWork } from './kinds/workloads';
import type { Tested } from './test';

type Describe = (test: Tested) => string;

const descriptions: Readonly<Record<string, Describe>> = {
  requests: titled('responses match the model', { [RANDOM_SEQUENCES]: RANDOM_SEQUENCES }),
  kill: describeKills,
  lag: titled('a follower recovers from a snapshot', { 'entries behind': 'entries behind' }),
  memory: titled('bounded memory', { 'MiB written': 'MiB written', 'MiB at most': 'MiB at most' }),
  explore: titled('generated tests with faults'),
};

export function quickNotes(all: readonly Tested[], { kind }: TargetChoice): readonly string[] {
  const done = Object.entries(descriptions).flatMap(([name, describe]) =>
    all.filter((one) => one.name === name).map(describe),
  );
  const leftOut = [
    'most generated tests',
    'the longer workloads',
    ...(kind === 'endpoints' ? [] : ['most short tests', 'partitions', 'pauses', 'crash points']),
    ...(kind === 'reference' ? ['the simulator'] : []),
  ];
  return [...done, `--quick left out ${listed(leftOut)}.`];
}

/** Describes a test by its verdict and by the counts of its evidence that have a label. */
function titled(title: string, labels: Readonly<Record<string, string>> = {}): Describe {
  return ({ results }) => {
    if (results.every(({ verdict }) => verdict === 'skipped'))
      return `${title}: ${results[0]!.reason}`;
    const counts = Object.entries(labels).flatMap(([name, label]) => {
      const count = Math.max(0, ...results.map(({ evidence }) => evidence.counts?.[name] ?? 0));
      return count === 0 ? [] : `${groupDigits(count)} ${label}`;
    });
    // A test has several checks, so a failure must say which defect it found.
    const [worst] = diagnose({ properties: results });
    const finding = worst === undefined ? '' : ` (${worst.finding.title})`;
    return `${title}: ${[verdictLabels[overallVerdict(results)] + finding, ...counts].join(', ')}`;
  };
}

function describeKills(test: Tested): string {
  const run = test.runs![0]!;
  const title =
    run.history.file !== undefined && run.faults.length === 0
      ? 'linearizability, without kills on this target'
      : 'linearizability under kills';
  return `${titled(title)(test)}, ${describeWork(run)}`;
}
