/** The commands that a user is most likely to want after a run. */
import { join } from 'node:path';

import { shellWord } from '../../src/base/helpers/shell';
import { commandLineOf, pastable, withOptions } from '../result/invocation';
import { overallVerdict, type RunReport } from '../result/runReport';
import { printable } from './terminal';
import { diagnose, type RootCause } from '../verdict/diagnose';
import { bugReportPaths } from './bugReport';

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
      failing.some(({ entry }) => entry) &&
      !report.isInterrupted &&
      `${show} --known ${shellWord(known?.path ?? 'known.yaml')} --update-known --show`,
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
  return Object.entries(commands).flatMap(([purpose, command]) =>
    command ? [`# ${purpose}`, printable(pastable(command))] : [],
  );
}
