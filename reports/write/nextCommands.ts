/** The commands that a user is most likely to want after a run. */
import { join } from 'node:path';

import { shellWord } from '../../src/base/helpers/shell';
import { commandLineOf, optionValue, pastable, withOptions } from '../result/invocation';
import { hasNoVerdict, overallVerdict, type RunReport } from '../result/runReport';
import { printable } from './terminal';
import { diagnose, type RootCause } from '../verdict/diagnose';
import { bugReportPaths } from './bugReport';

/** We suggest at least this much time after a run that was too short. */
const MINUTES_MIN = 10;

export interface RunFiles {
  readonly directory: string;
  /** The file of known failures with which the run is shown. Default none. */
  readonly known?: { readonly path: string; readonly isUpdated: boolean } | undefined;
}

/**
 * Reproduces the first finding by the plan in its bug report. A replay that fails has its own plan
 * in that place, so the command can be repeated even if `directory` is `latest`.
 */
function reproduction(cause: RootCause, directory: string): Record<string, string | undefined> {
  const { planFile, plan, isUnfinished } = cause.finding;
  if (!planFile || !plan) return { 'Reproduce finding 1': cause.again };
  const copy = shellWord(join(directory, bugReportPaths(cause, 1).plan));
  const purpose = `Reproduce finding 1${isUnfinished ? ', and continue to shrink its plan' : ''}`;
  return { [purpose]: cause.again?.replace(shellWord(planFile), () => copy) };
}

/** Only a run can finish a plan, which spares all later runs the work on it. */
function acceptance(
  { invocation, seed }: RunReport,
  failing: readonly RootCause[],
  show: string,
  file = 'known.yaml',
): string {
  if (invocation === undefined || !failing.some(({ finding }) => finding.isUnfinished))
    return `${show} --known ${shellWord(file)} --update-known --show`;
  const again = withOptions(invocation, { '--seed': seed, '--known': file });
  return commandLineOf({ ...again, options: [...again.options, { flag: '--update-known' }] });
}

function asLines(
  commands: Readonly<Record<string, string | false | undefined>>,
): readonly string[] {
  return Object.entries(commands).flatMap(([purpose, command]) =>
    command ? [`# ${purpose}`, printable(pastable(command))] : [],
  );
}

/** Says what to do about a run that has neither passed nor failed. */
export function adviceLines(report: RunReport): readonly string[] {
  const { properties, invocation, seed, seconds, isInterrupted, command } = report;
  if (overallVerdict(properties) !== 'unknown' || isInterrupted) return [];
  if (properties.every(({ verdict }) => verdict === 'skipped'))
    return asLines({ 'No test applies to this store; choose others': 'crucible chaos --list' });
  const takesMinutes = invocation?.name === 'verify' || invocation?.name === 'chaos';
  if (!takesMinutes || hasNoVerdict(properties))
    return asLines({ 'Remove the reason above, and run again': command });
  const given = Number.parseFloat(optionValue(invocation, '--minutes') ?? '') || 0;
  const minutes = Math.ceil(Math.max(MINUTES_MIN, 2 * given, seconds / 30));
  const options = { '--seed': seed, '--minutes': String(minutes) };
  return asLines({
    'Give the inconclusive checks more time, unless their reasons ask for something else':
      commandLineOf(withOptions(invocation, options)),
  });
}

/** Returns each command below a comment on what it does. Those that move `latest` come last. */
export function nextCommandLines(
  report: RunReport,
  { directory, known }: RunFiles,
): readonly string[] {
  const { invocation, properties } = report;
  const show = `crucible report ${shellWord(directory)}`;
  const failing = diagnose(report).filter((cause) => cause.known === undefined);
  const [worst] = failing;
  const isPassed = overallVerdict(properties) === 'ok';
  const has = (name: string): boolean =>
    invocation?.options.some(({ flag }) => flag === name) ?? false;
  const again = (options: Readonly<Record<string, undefined>>): string =>
    commandLineOf(
      withOptions(invocation!, { '--known': known?.path, '--seed': undefined, ...options }),
    );
  const isNewlyAccepted = invocation !== undefined && worst === undefined && known?.isUpdated;
  const commands = {
    'See every check and finding in full':
      properties.some(({ verdict }) => verdict !== 'ok') && `${show} --rows`,
    'Accept these findings, so that only new ones fail a run':
      failing.some(({ entries }) => entries.length > 0) &&
      !report.isInterrupted &&
      acceptance(report, failing, show, known?.path),
    ...(worst && reproduction(worst, directory)),
    'Run again, and fail only on new findings': isNewlyAccepted && again({}),
    'Run all tests':
      isPassed &&
      !isNewlyAccepted &&
      has('--quick') &&
      again({
        '--quick': undefined,
        '--only': undefined,
        '--step': undefined,
      }),
  };
  return asLines(commands);
}
