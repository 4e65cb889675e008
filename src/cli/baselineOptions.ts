/** `--baseline`: runs a command's tests on a second build too, and reports what changed. */
import type { TargetChoice } from '../../chaos';
import { parseDiff } from '../../chaos/cluster/coverage/diff';
import { MIB } from '../base/helpers/sizes';
import { orUsageError, UsageError } from '../base/runtime/command/usageError';
import { readText } from '../base/runtime/textFile';
import { acceptedBuildsIn, changesSince } from './acceptedBuild';
import type { Flags, OptionsOf } from './flags';
import { parseTarget } from './verify/target';
import { targetFromOptions, type TargetOptions } from './verify/targetOptions';

export const baselineFlags = {
  '--baseline <target>':
    'fail only on regressions since another build: a target, or accepted:DIR of a nightly job',
  '--fail-on-change': 'fail on any change in the record of the build, not only on a harmful one',
} satisfies Flags;

export const diffFlag = {
  '--diff <file>': {
    help: 'list the lines of this diff that no test reached, in a Go store built with -cover',
    parse: (file: string) =>
      orUsageError(`--diff ${file}`, () => parseDiff(readText(file, 64 * MIB, 'replace'))),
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
  mayHaveRecord = false,
): Baseline | undefined {
  const { baseline, failOnChange: failsOnChange = false } = options;
  if (baseline === undefined && failsOnChange && !mayHaveRecord)
    throw new UsageError('--fail-on-change needs --baseline TARGET');
  if (baseline === undefined) return undefined;
  const [accepted, previous] = acceptedBuildsIn(baseline);
  const own = { ...options, target: baseline, ...accepted };
  if (
    [options, own].some(({ target, runtime }) => parseTarget(target, runtime).kind === 'endpoints')
  )
    throw new UsageError('--baseline compares two stores that crucible starts, not a live cluster');
  // The target has printed the notes about these settings already.
  const choiceOf = (build: TargetOptions): TargetChoice =>
    targetFromOptions(build, () => undefined);
  // The night that accepted a build may have missed a regression, so the comparison goes on.
  const isUnchanged = previous && changesSince(choiceOf(own), choiceOf(options)).length === 0;
  return {
    target: choiceOf(isUnchanged ? { ...own, ...previous } : own),
    isAccepted: accepted !== undefined,
    failsOnChange,
  };
}
