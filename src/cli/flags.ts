/**
 * Builds a command from a table of its flags. The type of its parsed options follows from the same
 * table, so the two cannot disagree.
 */
import { Command, Option } from 'commander';
import { sectionsText, type HelpSection } from './help/layout';
import { type OptionGroups, groupOptions } from './help/optionGroups';
import { printWarning } from './output';
import { UsageError } from '../base/runtime/command/usageError';

interface Flag {
  /** A flag without help is unlisted: an old spelling that must keep working. */
  readonly help?: string;
  /** `earlier` is the value so far, for a flag that may be repeated. */
  readonly parse?: (text: string, earlier: never) => unknown;
  /** Computes the value once all flags are parsed, if it depends on others. */
  readonly resolve?: (options: never) => unknown;
  readonly choices?: readonly string[];
  readonly default?: unknown;
  /** How the help shows the default. */
  readonly defaultText?: string;
  readonly env?: string;
  readonly isRequired?: true;
  readonly conflicts?: readonly string[];
  readonly implies?: Readonly<Record<string, true>>;
}

/** Flags in commander's syntax, such as `--out <dir>`. A string is short for `{ help }`. */
export type Flags = Readonly<Record<string, Flag | string>>;

type Camel<Name> = Name extends `${infer A}-${infer B}` ? `${A}${Capitalize<Camel<B>>}` : Name;
type NameOf<Key> = `${Key & string} ` extends `${string}--${infer Name} ${string}`
  ? Camel<Name>
  : never;
type Computed<Value> = { parse(...args: never): Value } | { resolve(...args: never): Value };
type ValueOf<Key, F> = F extends Computed<infer Value> | { choices: readonly (infer Value)[] }
  ? NonNullable<Value>
  : Key extends `${string}>`
    ? string
    : true;
type AlwaysSet = { default: unknown } | { isRequired: true };

/** The options that a command with these flags gets: `--data-dir <dir>` is `dataDir?: string`. */
export type OptionsOf<T> = { readonly [K in keyof T as NameOf<K>]?: ValueOf<K, T[K]> } & {
  readonly [K in keyof T as T[K] extends AlwaysSet ? NameOf<K> : never]: ValueOf<K, T[K]>;
};

/** `help` has the sections that follow the flags. Without `groups`, the flags form one list. */
export function newCommand(
  name: string,
  flags: Flags,
  help: readonly HelpSection[] = [],
  groups?: OptionGroups,
): Command {
  const command = new Command(name);
  command.addHelpText('after', () => sectionsText(command, help));
  for (const [syntax, entry] of Object.entries(flags)) {
    const flag = typeof entry === 'string' ? { help: entry } : entry;
    const { parse, resolve, choices, env, conflicts = [], implies, isRequired = false } = flag;
    const option = new Option(syntax, flag.help).default(flag.default, flag.defaultText);
    if (flag.help === undefined) option.hideHelp();
    if (parse) option.argParser((text, earlier) => parse(text, earlier as never));
    if (choices) option.choices(choices);
    if (env) option.env(env);
    if (implies) option.implies(implies);
    command.addOption(option.conflicts([...conflicts]).makeOptionMandatory(isRequired));
    if (resolve === undefined) continue;
    command.hook('preAction', () => {
      const key = option.attributeName();
      const source = command.getOptionValueSource(key);
      command.setOptionValueWithSource(key, resolve(command.opts<never>()), source);
    });
  }
  return groups === undefined ? command : groupOptions(command, groups);
}

/** @throws UsageError if a flag was typed that is not among those that apply to `subject`. */
export function requireOnly(command: Command, applicable: Flags, subject: string): void {
  const names = Object.keys(applicable).map((syntax) => new Option(syntax).long);
  const misplaced = command.options
    .filter((option) => command.getOptionValueSource(option.attributeName()) === 'cli')
    .find(({ long }) => !names.includes(long));
  if (misplaced) throw new UsageError(`${misplaced.long} does not apply to ${subject}`);
}

export const jsonFlag = { '--json': 'print the result as one JSON object' };
export const htmlFlag = { '--html <file>': 'also write the result as an HTML page' };
export const runtimeFlag = {
  '--runtime <kind>': {
    help: 'how to run reference and etcd members',
    choices: ['process', 'container'],
    default: 'process',
  },
} as const satisfies Flags;

/** `--steer` of `simulate` and `mutants` is still accepted, so that old scripts keep working. */
export const steerFlag = {
  '--steer': { parse: () => printWarning('note: --steer has no effect') },
} satisfies Flags;
