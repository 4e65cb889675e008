/** The commands that a user is most likely to want after a run. */
import { shellWord } from '../../src/basics/shell';
import { commandLineOf, optionValue, pastable, withOptions } from '../invocation';
import { overallVerdict, type RunReport } from '../runReport';
import { printable } from '../terminal';
import { diagnose } from './diagnose';

export interface RunFiles {
  readonly directory: string;
  /** The file of known failures with which the run is shown. Default none. */
  readonly knownFile?: string | undefined;
}

/** Returns each command below the line that says what it does. */
export function nextCommandLines(
  report: RunReport,
  { directory, knownFile }: RunFiles,
): readonly string[] {
  const { invocation, properties } = report;
  const show = `crucible report ${shellWord(directory)}`;
  const [worst] = diagnose(report).filter(({ known }) => known === undefined);
  const isPassed = overallVerdict(properties) === 'ok';
  const has = (name: string): boolean =>
    invocation?.options.some(({ flag }) => flag === name) ?? false;
  const again = (options: Readonly<Record<string, string | undefined>>): string =>
    commandLineOf(withOptions(invocation!, { '--update-known': undefined, ...options }));
  const isNewlyAccepted =
    invocation !== undefined &&
    worst === undefined &&
    knownFile !== undefined &&
    knownFile !== optionValue(invocation, '--known');
  const commands = {
    'See every check and finding in full':
      properties.some(({ verdict }) => verdict !== 'ok') && `${show} --rows`,
    'Reproduce finding 1': worst?.again,
    'Accept these findings, so that only new ones fail a run':
      worst !== undefined &&
      !report.isInterrupted &&
      `${show} --known ${shellWord(knownFile ?? 'known.yaml')} --update-known --show`,
    'Run again, and fail only on new findings': isNewlyAccepted && again({ '--known': knownFile }),
    'Run all tests':
      isPassed &&
      !isNewlyAccepted &&
      has('--quick') &&
      again({
        '--quick': undefined,
        '--only': undefined,
        '--step': undefined,
        '--seed': undefined,
      }),
  };
  return Object.entries(commands).flatMap(([purpose, command]) =>
    command ? [`${purpose}:`, `  ${printable(pastable(command))}`] : [],
  );
}
