/** Builds the `crucible` program. Only the requested command is loaded, so that it starts fast. */
import { Command, Option } from 'commander';
import { packageVersion } from '../base/runtime/packageDirectory';
import { commands } from './commands/registry';
import { examples, helpLayout, paragraph } from './help/layout';
import { unknownName } from './usage/names';
import { newCommand } from './flags';

const DESCRIPTION =
  'Tests Raft key-value stores that speak the etcd v3 API.\n' +
  'Start with "crucible verify --quick", which takes about a minute.';

const helpSections = [
  examples(
    ['Test the built-in reference store; needs only Node.js', 'crucible verify --quick'],
    ['Start three members of the etcd on PATH, and test them', 'crucible verify etcd'],
    ['Check the health of a live cluster', 'crucible advise --endpoints 10.0.0.1:2379'],
  ),
  paragraph('Run "crucible <command> --help" for its common options, or --help-all for all.'),
];

function addHelpOptions(command: Command): void {
  const help = new Option('-h, --help', 'show this help');
  const helpAll = new Option('--help-all', 'show all options and examples');
  const heading = command.options.find(({ hidden }) => !hidden)?.helpGroupHeading;
  if (heading === undefined) helpAll.hideHelp();
  else for (const option of [help, helpAll]) option.helpGroup(heading);
  command.addHelpOption(help);
  // A parent would take the flag away from its subcommands.
  if (command.commands.length > 0) return;
  command.addOption(helpAll).on('option:help-all', () => command.help());
}

/** Applies the shared help layout and error handling to a command and its subcommands. */
function configure(command: Command): Command {
  addHelpOptions(command);
  command
    .configureHelp(helpLayout)
    .exitOverride()
    // The caller prints errors, with the corrected command in place of commander's suggestion.
    .showSuggestionAfterError(false)
    .configureOutput({ outputError: () => undefined });
  for (const option of command.options) {
    const { argChoices } = option;
    if (argChoices === undefined) continue;
    option.argParser((text) => {
      if (argChoices.includes(text)) return text;
      throw unknownName(option.name(), text, argChoices);
    });
  }
  command.commands.forEach(configure);
  return command;
}

/** Builds the program for the given arguments, which decide the command that is loaded. */
export function buildProgram(words: readonly string[]): Command {
  const program = newCommand('crucible', {}, helpSections)
    .usage('<command> [options]')
    .description(DESCRIPTION)
    .version(packageVersion(), '-V, --version', 'show the version');
  const [first, second] = words.filter((word) => !word.startsWith('-'));
  const requested = first === 'help' ? second : first;
  for (const { name, summary, audience, load } of commands) {
    const command = name === requested ? load() : new Command(name);
    program.addCommand(command.description(summary).helpGroup(`${audience}:`));
  }
  return configure(program);
}
