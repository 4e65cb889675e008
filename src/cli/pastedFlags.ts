/**
 * Reads `--etcd-flags`, which users paste from a manifest, a unit file, a script or an environment
 * file.
 *
 * Invariant: no flag that names a real member, its files or its addresses reaches a test member, or
 * a stored command line. Errors and notes name only flags, since a value may be secret.
 */
import { InvalidArgumentError } from 'commander';
import { parseDocument } from 'yaml';

import { listed } from '../base/helpers/words';
import { readText } from '../base/runtime/textFile';
import { flagOfVariable, hasVariables, variableIn, withPlainVariables } from './etcdVariables';
import { printWarning } from './output';

const CONFIG_BYTES_MAX = 65_536;

/** Copied from a real member, these would give a test member its data or its peers. */
const reservedFlags = [
  /^--?(?:name|force-new-cluster|log-outputs?|initial-cluster.*|discovery.*)(?:=|$)/,
  /^--?[\w-]+-(?:dir|urls|file|tls|cert-auth|transport-security)(?:=|$)/,
  /^--?(?:[\w-]*log-rotation|socket-reuse-)/,
];

/** Keys of etcd's sample configuration, which it ignores in a file but rejects as flags. */
const OBSOLETE_KEY = /^(?:enable-v2|proxy.*|debug|log-package-levels)$/;
/** A file gives a duration in nanoseconds, except for the two settings of Raft's clock. */
const DURATION_KEY =
  /^(?!heartbeat-interval|election-timeout).*-(?:time|interval|timeout|duration)$/;
const CONFIG_FLAG = /^--?config-file=./;
/** Unit files pass such variables to etcd as further flags. */
const FLAG_LIST = /^(?:ETCD_(?:EXTRA_)?(?:OPTS|ARGS|FLAGS)|DAEMON_ARGS)$/;
/** What may precede the flags: the program, or the field that holds the command line. */
const PROGRAM = /^(?:command:|args:|exec|(?:ExecStart=)?(?:\S*\/)?etcd)$/;

/** Splits a text as a shell would, and removes the punctuation of YAML and JSON lists. */
function wordsOf(text: string): readonly string[] {
  const plain = text.replaceAll(/(?:^|\s)#.*|\\\s*$/gm, ' ').replaceAll(/(["']),(?=["'])/g, '$1 ');
  return (plain.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [])
    .map((word) => word.replace(/^\[(?=["'-]|etcd|$)|,$|(?<=["']|^)\]$/g, ''))
    .map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, '$1$2'))
    .filter((word) => word !== '' && word !== '-');
}

interface Settings {
  /** Each has the form `--flag` or `--flag=value`. */
  readonly flags: readonly string[];
  /** The names of the variables and settings that stand for no known flag. */
  readonly ignored: readonly string[];
}

/** Reads flags and variables. The value of a flag may be the next word. */
function settingsInText(text: string): Settings {
  const flags: string[] = [];
  const inherited: Settings[] = [];
  for (const word of wordsOf(withPlainVariables(text))) {
    const last = flags.at(-1);
    const needsValue = last?.includes('=') === false && !/^ETCD(?:CTL)?_\w+=/.test(word);
    const variable = variableIn(word);
    if (/^--?[a-z]/i.test(word)) flags.push(word);
    else if (needsValue && !word.startsWith('ExecStart=')) flags.push(`${flags.pop()}=${word}`);
    else if (variable !== undefined) inherited.push(settingsOfVariable(...variable));
    else if (last !== undefined || !PROGRAM.test(word)) {
      const place = last === undefined ? 'first word' : `word after ${nameOf(last)}`;
      throw new InvalidArgumentError(
        `The ${place} is not --flag, --flag=value or ETCD_NAME=value.`,
      );
    }
  }
  return merged([...inherited, { flags, ignored: [] }]);
}

function settingsOfVariable(name: string, value?: string): Settings {
  // As in etcd, an empty variable has no effect.
  if (value === '') return merged([]);
  if (FLAG_LIST.test(name)) return settingsInText(value!);
  const flag = flagOfVariable(name);
  return flag ? { flags: [`${flag}=${value}`], ignored: [] } : { flags: [], ignored: [name] };
}

function merged(parts: readonly Settings[]): Settings {
  return {
    flags: parts.flatMap(({ flags }) => flags),
    ignored: parts.flatMap(({ ignored }) => ignored),
  };
}

function nameOf(flag: string): string {
  return flag.split('=')[0]!;
}

function yamlMapIn(text: string): object {
  const document = parseDocument(text, {
    intAsBigInt: true,
    uniqueKeys: false,
  });
  const [error] = document.errors;
  // The parser's own message would quote the line.
  if (error) throw new Error(`line ${error.linePos?.[0].line} is not valid YAML`);
  const settings: unknown = document.toJS();
  if (isMap(settings)) return settings;
  throw new Error('it is not a YAML map of settings');
}

const isMap = (value: unknown): value is object => value?.constructor === Object;

function settingsOfEntry([key, value]: [string, unknown]): Settings {
  if (value === null || value === '' || OBSOLETE_KEY.test(key)) return merged([]);
  const isGates = key === 'feature-gates' && isMap(value);
  const items: unknown[] = isGates
    ? Object.entries(value).map((gate) => gate.join('='))
    : [value].flat();
  // etcd nests only the settings of TLS, sockets and discovery, which concern the real addresses.
  if (items.some(isMap)) return { flags: [], ignored: [key] };
  // A program that writes its YAML by way of JSON may spell a large number as 5e+09.
  const isWhole = typeof value === 'bigint' || Number.isInteger(value);
  const unit = isWhole && DURATION_KEY.test(key) ? 'ns' : '';
  return { flags: [`--${key}=${items.map(String).join()}${unit}`], ignored: [] };
}

/** Reads etcd's configuration, an environment file, or the `etcd-arg` list of k3s and RKE2. */
function settingsInFile(file: string): Settings {
  try {
    const text = readText(file, CONFIG_BYTES_MAX);
    if (hasVariables(text)) {
      const settings = settingsInText(text);
      if (!settings.flags.some((flag) => CONFIG_FLAG.test(flag))) return settings;
      throw new Error('it names another configuration file, which replaces it; pass that one');
    }
    const entries: [string, unknown][] = Object.entries(yamlMapIn(text));
    const lists = entries.filter(([key]) => /^etcd-arg\+?$/.test(key));
    if (lists.length === 0) return merged(entries.map(settingsOfEntry));
    const items = lists.flatMap(([, list]) => list ?? []).map(String);
    return { flags: items.map((item) => item.replace(/^-*/, '--')), ignored: [] };
  } catch (error) {
    const reason = (error as Error).message.replace(/\.$/, '');
    throw new InvalidArgumentError(`--config-file ${file}: ${reason}.`);
  }
}

/** Returns the flags that tune a member, and prints one note about the others. */
export function readEtcdFlags(
  text: string,
  isUnwanted: (flag: string) => boolean = () => false,
): readonly string[] {
  const typed = settingsInText(text);
  const config = typed.flags.findLast((flag) => CONFIG_FLAG.test(flag));
  const { flags: all, ignored } = config
    ? settingsInFile(config.slice(config.indexOf('=') + 1))
    : typed;
  const dropped = all.filter(
    (flag) => reservedFlags.some((pattern) => pattern.test(flag)) || isUnwanted(flag),
  );
  const kept = all.filter((flag) => !dropped.includes(flag));
  const malformed = kept.find((flag) => /[\s']/.test(flag));
  if (malformed)
    throw new InvalidArgumentError(`The value of ${nameOf(malformed)} has a space or a quote.`);
  const notes = [
    dropped.length > 0 &&
      `Dropped ${listed(dropped.map(nameOf))}: test members get their own names, files, ` +
        'addresses and TLS.',
    ignored.length > 0 && `Ignored ${listed(ignored)}: only the tuning of etcd is read.`,
    config && typed.flags.length > 1 && 'As in etcd, --config-file replaces all other flags.',
  ].filter(Boolean);
  if (notes.length > 0) printWarning(`note: --etcd-flags: ${notes.join(' ')}`);
  return kept;
}

export function parseEtcdFlags(text: string): readonly string[] {
  return readEtcdFlags(text);
}
