/** The commands that a user is most likely to want after a run. */
import { shellWord } from '../../src/base/helpers/shell';
import { commandLineOf, pastable, withOptions } from '../result/invocation';
import { overallVerdict, type RunReport } from '../result/runReport';
import { printable } from './terminal';
import { diagnose } from '../verdict/diagnose';

export interface RunFiles {
  readonly directory: string;
  /** The file of known failures with which the run is shown. Default none. */
  readonly known?: { readonly path: string; readonly isUpdated: boolean } | undefined;
}

/** Returns each command below the line that says what it does. */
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
    'Reproduce finding 1': worst?.again,
    'Accept these findings, so that only new ones fail a run':
      failing.some(({ entry }) => entry) &&
      !report.isInterrupted &&
      `${show} --known ${shellWord(known?.path ?? 'known.yaml')} --update-known --show`,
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
    command ? [`${purpose}:`, `  ${printable(pastable(command))}`] : [],
  );
}
