/** Records a command's options, to print a command line that reproduces the run. */
import type { Command } from 'commander';

import type { CommandOption, CliInvocation } from '../../reports';
import { secretFlags, withoutSecret } from './secretOptions';

/** Flags left out of the reproduce command, as they only affect how the result is reported. */
const outputFlags = [
  '--out',
  '--json',
  '--rows',
  '--list',
  '--html',
  '--name',
  '--report-url',
  '--metrics-file',
  '--known',
  '--update-known',
  '--earlier',
  '--diff',
];

/** Flags not needed to reproduce a run, because it records its scenarios and its `--target`. */
const redundantFlags = ['--all', '--shard', '--endpoints'];

export const unrecordedFlags: readonly string[] = [
  // Reports are shared.
  ...secretFlags,
  ...outputFlags,
  ...redundantFlags,
];

const recordedOptions = new WeakMap<Command, CommandOption[]>();

/** Starts recording a command's options. Call this after the last option has been added. */
export function recordOptions(command: Command): Command {
  const options: CommandOption[] = [];
  recordedOptions.set(command, options);
  for (const option of command.options) {
    const flag = option.long ?? option.short!;
    if (unrecordedFlags.includes(flag)) continue;
    // Commander's event has the value as typed, before the option's parser converts it.
    command.on(`option:${option.name()}`, (value: string | null | undefined) => {
      // Pasted flags name the real cluster, and a --config-file may have changed by the next run.
      const text =
        flag === '--etcd-flags'
          ? (command.getOptionValue('etcdFlags') as string[]).join(' ')
          : value;
      options.push({ flag, ...(typeof text === 'string' && { value: withoutSecret(flag, text) }) });
    });
  }
  return command;
}

/** Returns the invocation that `recordOptions` recorded, with `--target` first. */
export function invocationOf(
  command: Command,
  operands: readonly string[] = command.args,
): CliInvocation {
  const { target } = command.opts<{ target?: string }>();
  const others = recordedOptions.get(command)!.filter(({ flag }) => flag !== '--target');
  const options = target === undefined ? others : [{ flag: '--target', value: target }, ...others];
  return { name: command.name(), operands, options };
}
