/** Arranges the flags of a command under headings, with the common ones first. */
import type { Command, Option } from 'commander';

/**
 * The flags under each heading, separated by spaces, in the order in which the help lists them.
 * `--help` shows only the `Common options`, of which a command should have about a dozen.
 */
export type OptionGroups = Readonly<Record<string, string>>;

/** The headings of flags that several commands have. */
const sharedGroups: OptionGroups = {
  Store: '--target --endpoints --profile',
  'Comparing two builds': '--baseline --fail-on-change --diff',
  'Members that crucible starts':
    '--members --runtime --etcd-flags --tls --auth --env --entrypoint',
  'Connecting to a live cluster': '--cacert --cert --key --server-name --user --password',
  'Safety on a live cluster': '--rate --allow --own',
  Results: '--seed --out --known --update-known --earlier --blind --rows --html --json',
  Notifications: '--name --webhook --report-url --metrics-file --on-finish',
};

/** Groups and sorts the options: first by `groups`, and the remaining ones by `sharedGroups`. */
export function groupOptions(command: Command, groups: OptionGroups): Command {
  const places = [...Object.entries(groups), ...Object.entries(sharedGroups)].flatMap(
    ([heading, flags]) => flags.split(' ').map((flag) => ({ heading, flag })),
  );
  const rankOf = ({ long }: Option): number => places.findIndex(({ flag }) => flag === long);
  for (const option of command.options.filter(({ hidden }) => !hidden)) {
    const place = places[rankOf(option)];
    if (place === undefined) throw new Error(`${option.long} has no group in the help`);
    option.helpGroup(`${place.heading}:`);
  }
  // Commander prints groups and options in the order of this array.
  (command.options as Option[]).sort((a, b) => rankOf(a) - rankOf(b));
  return command;
}
