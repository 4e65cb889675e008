/** Lays out the help of every command in 80 columns. */
import type { Command, HelpConfiguration, Option } from 'commander';
import { COLUMNS_DEFAULT, hanging, wrap } from '../../basics/wrap';

/** A longer flag gets a line of its own, so that it does not squeeze all the descriptions. */
const TERM_WIDTH_MAX = 24;

function item(term: string, termWidth: number, description: string): string {
  const width = Math.min(termWidth, TERM_WIDTH_MAX);
  const isLong = term.length > width;
  const lines = hanging(`  ${(isLong ? '' : term).padEnd(width)}  `, description, COLUMNS_DEFAULT);
  return [...(isLong ? [`  ${term}`] : []), ...lines].join('\n');
}

/** Describes an option with its choices, environment variable and default, as a user types them. */
export function describeOption(option: Option): string {
  const { description, argChoices, envVar, defaultValueDescription } = option;
  const value = (defaultValueDescription ?? option.defaultValue) as string | string[] | undefined;
  return [
    description,
    argChoices && `: ${argChoices.join(', ')}`,
    option.mandatory && envVar === undefined && ' (required)',
    envVar && ` (default: $${envVar})`,
    value !== undefined && ` (default: ${[value].flat().join(',')})`,
  ]
    .filter(Boolean)
    .join('');
}

export const helpLayout: HelpConfiguration = {
  helpWidth: COLUMNS_DEFAULT,
  formatItem: item,
  optionDescription: describeOption,
  subcommandTerm: (command: Command) => command.name(),
  // The `help` command works, but listing it would add a group after the last audience.
  visibleCommands: (command: Command) => [...command.commands],
};

/** Formats a paragraph that follows the options. */
export function paragraph(text: string): string {
  return `\n${wrap(text, COLUMNS_DEFAULT).join('\n')}`;
}

/** Formats names with their descriptions, such as the scenarios of `chaos`. */
export function nameList(title: string, rows: readonly (readonly [string, string])[]): string {
  const width = Math.max(...rows.map(([name]) => name.length));
  return [paragraph(title), ...rows.map(([name, text]) => item(name, width, text))].join('\n');
}

/** Formats examples, each a comment and its commands. A long command continues after `\`. */
export function examples(...all: readonly (readonly [string, ...string[]])[]): string {
  const blocks = all.map(([comment, ...commands]) => [
    ...wrap(comment, COLUMNS_DEFAULT - 4).map((line) => `  # ${line}`),
    ...commands.map((command) => `  ${continued(command)}`),
  ]);
  return `\nExamples:\n${blocks.map((lines) => lines.join('\n')).join('\n\n')}`;
}

/** Breaks a command before a flag, so that each flag stays beside its value. */
function continued(command: string): string {
  const lines: string[] = [];
  for (const part of command.split(/ (?=--)/)) {
    const joined = `${lines.at(-1)} ${part}`;
    if (lines.length > 0 && joined.length <= COLUMNS_DEFAULT - 6) lines[lines.length - 1] = joined;
    else lines.push(part);
  }
  return lines.join(' \\\n    ');
}

export const runExitCodes = paragraph(
  'Exit codes: 0 passed, 1 failed, 2 inconclusive, 64 bad usage, 130 interrupted.',
);
