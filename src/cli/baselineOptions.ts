/** `--baseline`: runs a command's tests on a second build too, and reports what changed. */
import type { ProfileName, TargetChoice } from '../../chaos';
import { runWithBaseline, type BaselineOptions, type TestRun } from '../../chaos/baseline/baseline';
import { parseDiff, type Diff } from '../../chaos/reach/diff';
import { runWithCoverage } from '../../chaos/reach/reach';
import type { RunReport } from '../../reports';
import { MIB } from '../basics/sizes';
import { orUsageError, UsageError } from '../runtime/command/usageError';
import { readText } from '../runtime/textFile';
import { acceptedBuildIn, changesSince } from './acceptedBuild';
import type { Flags, OptionsOf } from './flags';
import { markKnown, type KnownFile } from './knownOptions';
import { parseTarget } from './verify/target';
import { targetFromOptions, type TargetOptions } from './verify/targetOptions';

export const baselineFlags = {
  '--baseline <target>':
    'fail only on regressions since another build: a target, or accepted:DIR of a nightly job',
  '--fail-on-change': 'with --baseline: fail if any response differs',
} satisfies Flags;

export const diffFlag = {
  '--diff <file>': {
    help: 'list the lines of this diff that no test reached, in a Go store built with -cover',
    parse: (file: string) =>
      orUsageError(`--diff ${file}`, () => parseDiff(readText(file, 64 * MIB))),
  },
} satisfies Flags;

export interface Baseline {
  /** Whether it is the accepted build of a nightly job. */
  readonly isAccepted: boolean;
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
  const accepted = acceptedBuildIn(baseline);
  const own = { ...options, target: baseline, ...accepted };
  if (
    [options, own].some(({ target, runtime }) => parseTarget(target, runtime).kind === 'endpoints')
  )
    throw new UsageError('--baseline compares two stores that crucible starts, not a live cluster');
  // The target has printed the notes about these settings already.
  return {
    target: targetFromOptions(own, () => undefined),
    isAccepted: accepted !== undefined,
    failsOnChange,
  };
}

type Tests = Omit<BaselineOptions, 'targets' | 'failsOnChange' | 'markKnown' | 'profile'> & {
  readonly target: TargetChoice;
  readonly baseline?: Baseline | undefined;
  readonly diff?: Diff | undefined;
  readonly known?: KnownFile | undefined;
  readonly profile: ProfileName;
};

/** Runs the tests on the target and, if there is one, on the baseline. */
export function runOnBuilds({ diff, ...tests }: Tests): Promise<RunReport> {
  if (diff !== undefined)
    return runWithCoverage({ ...tests, diff }, (target) => runOnBuilds({ ...tests, target }));
  const { target, baseline, known, directory, signal, deadlineSeconds, earlier } = tests;
  if (baseline === undefined)
    return tests.runTests({ side: 'target', target, directory, signal, deadlineSeconds, earlier });
  return runWithBaseline({
    ...tests,
    targets: { target, baseline: baseline.target },
    failsOnChange: baseline.failsOnChange,
    sinceAccepted: baseline.isAccepted ? changesSince(baseline.target, target) : undefined,
    markKnown: (report) =>
      markKnown({ ...report, notes: [] }, known && { ...known, isUpdated: false }).properties,
  });
}

export interface Progress {
  update(text: string, parts?: readonly string[]): void;
  line(text: string): void;
}

/** Marks the output of the baseline's run. A repeated test runs beside others, and is silent. */
export function progressOf({ side, only }: TestRun, progress: Progress): Progress {
  const prefix = side === 'baseline' ? 'baseline: ' : '';
  if (only) return { update: () => undefined, line: () => undefined };
  return {
    update: (text, parts) => progress.update(prefix + text, parts),
    line: (text) => progress.line(prefix + text),
  };
}
