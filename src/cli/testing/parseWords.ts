/** Parses a command line as `crucible` does, but runs no command. */
import type { Command } from 'commander';
import { buildProgram } from '../program';
import { usageErrorText } from '../usage/errorText';

/** Returns the command that would run, with its parsed options. */
export async function parsed(line: string): Promise<Command> {
  const words = line.split(' ');
  const program = buildProgram(words);
  let chosen: Command | undefined;
  const disarm = (command: Command): void => {
    if (command.commands.length > 0) command.commands.forEach(disarm);
    else {
      command.action(() => {
        chosen = command;
      });
    }
  };
  disarm(program);
  await program.parseAsync(words, { from: 'user' }).catch((error: Error) => {
    throw new Error(usageErrorText(error, program, words, 80));
  });
  return chosen!;
}

/** Returns what `crucible` prints for a command line that the parser rejects. */
export function rejection(line: string): Promise<string> {
  return parsed(line).then(
    () => 'accepted',
    (error: Error) => error.message,
  );
}

/** Returns the corrected commands in an error text, without the leading `crucible`. */
export function correctionsIn(text: string): readonly string[] {
  const [, commands = ''] = text.split(/^Did you mean.*\n/m);
  return commands
    .split('\n')
    .filter(Boolean)
    .map((line) => line.replace('  crucible ', ''));
}
