/** A run's command line as data, so that options can be changed without parsing shell text. */
import { shellWord } from '../../src/base/helpers/shell';

export interface CommandOption {
  /** The flag including its dashes: `--seed`. */
  readonly flag: string;
  /** The value as typed. Boolean flags have none. */
  readonly value?: string;
}

export interface CliInvocation {
  /** The subcommand: `verify`. */
  readonly name: string;
  readonly operands: readonly string[];
  /** The options in command-line order, without secrets and output options. */
  readonly options: readonly CommandOption[];
}

/** Replaces all occurrences of each flag with the given value; `undefined` removes the flag. */
export function withOptions(
  invocation: CliInvocation,
  values: Readonly<Record<string, string | undefined>>,
): CliInvocation {
  const keptOptions = invocation.options.filter(({ flag }) => !Object.hasOwn(values, flag));
  const newOptions = Object.entries(values).flatMap(([flag, value]) =>
    value === undefined ? [] : [{ flag, value }],
  );
  return { ...invocation, options: [...keptOptions, ...newOptions] };
}

export function optionValue({ options }: CliInvocation, wantedFlag: string): string | undefined {
  return options.findLast(({ flag }) => flag === wantedFlag)?.value;
}

/** The command as one line for a POSIX shell. */
export function commandLineOf({ name, operands, options }: CliInvocation): string {
  const flags = options.flatMap(({ flag, value }) =>
    value === undefined ? [flag] : [flag, value],
  );
  const looksLikeFlag = operands.some((word) => word.startsWith('-'));
  const words = looksLikeFlag ? [...flags, '--', ...operands] : [...operands, ...flags];
  return ['crucible', name, ...words].map(shellWord).join(' ');
}

/** Returns a command as it works in a clone, and in a project that has installed the package. */
export function pastable(command: string): string {
  return command.replaceAll(/^crucible /gm, 'npx $&');
}
