/** `--baseline`: runs a command's tests on a second build too, and reports what changed. */
import type { ProfileName, TargetChoice } from '../../chaos';
import { runWithBaseline, type BaselineOptions, type TestRun } from '../../chaos/baseline/baseline';
import type { RunReport } from '../../reports';
import { UsageError } from '../runtime/command/usageError';
import type { Flags, OptionsOf } from './flags';
import { markKnown, type KnownFile } from './knownOptions';
import { parseTarget } from './verify/target';
import { targetFromOptions, type TargetOptions } from './verify/targetOptions';

export const baselineFlags = {
  '--baseline <target>':
    'another build, named like --target; only regressions against it fail the run',
  '--fail-on-change': 'with --baseline: fail if any response differs',
} satisfies Flags;

export interface Baseline {
  readonly target: TargetChoice;
  readonly failsOnChange: boolean;
}

/** The baseline gets the same settings as the target. @throws UsageError if it cannot. */
export function baselineFromOptions(
  options: TargetOptions & OptionsOf<typeof baselineFlags>,
): Baseline | undefined {
  const { baseline, failOnChange: failsOnChange = false } = options;
  if (baseline === undefined && failsOnChange)
    throw new UsageError('--fail-on-change needs --baseline TARGET');
  if (baseline === undefined) return undefined;
  if (
    [options.target, baseline].some(
      (name) => parseTarget(name, options.runtime).kind === 'endpoints',
    )
  )
    throw new UsageError('--baseline compares two stores that crucible starts, not a live cluster');
  // The target has printed the notes about these settings already.
  return {
    target: targetFromOptions({ ...options, target: baseline }, () => undefined),
    failsOnChange,
  };
}

type Tests = Omit<BaselineOptions, 'targets' | 'failsOnChange' | 'markKnown' | 'profile'> & {
  readonly target: TargetChoice;
  readonly baseline?: Baseline | undefined;
  readonly known?: KnownFile | undefined;
  readonly profile: ProfileName;
};

/** Runs the tests on the target and, if there is one, on the baseline. */
export function runOnBuilds(tests: Tests): Promise<RunReport> {
  const { target, baseline, known, directory, signal, deadlineSeconds, earlier } = tests;
  if (baseline === undefined)
    return tests.runTests({ side: 'target', target, directory, signal, deadlineSeconds, earlier });
  return runWithBaseline({
    ...tests,
    targets: { target, baseline: baseline.target },
    failsOnChange: baseline.failsOnChange,
    markKnown: (report) => markKnown(report, known && { ...known, isUpdated: false }),
  });
}

type Progress = Readonly<Record<'update' | 'line', (text: string) => void>>;

/** Marks the output of the baseline's run. A repeated test only shows its status. */
export function progressOf({ side, only }: TestRun, progress: Progress): Progress {
  const prefix = only ? `again on the ${side}: ` : side === 'baseline' ? 'baseline: ' : '';
  return {
    update: (text) => progress.update(prefix + text),
    line: (text) => (only ? undefined : progress.line(prefix + text)),
  };
}
