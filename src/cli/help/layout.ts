/** Lays out the help of every command in 80 columns: brief for `--help`, full for `--help-all`. */
import { Help, type Command, type HelpConfiguration, type Option } from 'commander';
import { COLUMNS_DEFAULT, hanging, wrap } from '../../base/helpers/wrap';

/** A longer flag gets a line of its own, so that it does not squeeze all the descriptions. */
const TERM_WIDTH_MAX = 24;
const BRIEF_EXAMPLES_MAX = 3;

/** The heading of the only options that the brief help shows. */
export const COMMON_OPTIONS = 'Common options';

/** Text that follows the options. A string is the same in the brief and the full help. */
export type HelpSection = string | Readonly<Record<'brief' | 'full', string>>;

/** A command without groups of options is small enough to always show its full help. */
function isBrief(command: Command): boolean {
  const hasGroups = command.options.some(isCommon);
  return hasGroups && command.getOptionValue('helpAll') !== true;
}

function isCommon(option: Option): boolean {
  return option.helpGroupHeading === `${COMMON_OPTIONS}:`;
}

export function sectionsText(command: Command, sections: readonly HelpSection[]): string {
  const form = isBrief(command) ? 'brief' : 'full';
  const texts = sections.map((one) => (typeof one === 'string' ? one : one[form]));
  return texts.filter(Boolean).join('\n');
}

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
  visibleOptions: (command: Command) => {
    const options = new Help().visibleOptions(command);
    return isBrief(command) ? options.filter(isCommon) : options;
  },
  subcommandTerm: (command: Command) => command.name(),
  // The `help` command works, but listing it would add a group after the last audience.
  visibleCommands: (command: Command) => [...command.commands],
};

/** Formats a paragraph that follows the options. */
export function paragraph(text: string): string {
  return `\n${wrap(text, COLUMNS_DEFAULT).join('\n')}`;
}

/** Leaves a section out of the brief help. */
export function onRequest(section: HelpSection): HelpSection {
  return { brief: '', full: typeof section === 'string' ? section : section.full };
}

/** Formats names with their descriptions, such as scenarios. The brief help has only the names. */
export function nameList(title: string, rows: readonly (readonly [string, string])[]): HelpSection {
  const names = rows.map(([name]) => name);
  const width = Math.max(...names.map(({ length }) => length));
  return {
    brief: paragraph(`${title} ${names.join(', ')}`),
    full: [paragraph(title), ...rows.map(([name, text]) => item(name, width, text))].join('\n'),
  };
}

/** Formats examples, each a comment and its commands. The brief help has only the first few. */
export function examples(...all: readonly (readonly [string, ...string[]])[]): HelpSection {
  const blocks = all.map(([comment, ...commands]) =>
    [
      ...wrap(comment, COLUMNS_DEFAULT - 4).map((line) => `  # ${line}`),
      ...commands.map((command) => `  ${continued(command)}`),
    ].join('\n'),
  );
  return {
    brief: `\nExamples:\n${blocks.slice(0, BRIEF_EXAMPLES_MAX).join('\n')}`,
    full: `\nExamples:\n${blocks.join('\n\n')}`,
  };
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
