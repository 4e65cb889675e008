/**
 * Reads `--etcd-flags`, which users paste from a manifest, a unit file or a script.
 *
 * Invariant: no flag that names a real member, its files or its addresses reaches a test member, or
 * a stored command line. Errors and notes name only flags, since a value may be secret.
 */
import { InvalidArgumentError } from 'commander';
import { parseDocument } from 'yaml';

import { listed } from '../base/helpers/words';
import { readText } from '../base/runtime/textFile';
import { printWarning } from './output';

const CONFIG_BYTES_MAX = 65_536;

/** Copied from a real member, these would give a test member its data or its peers. */
const reservedFlags = [
  /^--?(?:name|force-new-cluster|log-outputs?|initial-cluster.*|discovery.*)(?:=|$)/,
  /^--?[\w-]+-(?:dir|urls|file|tls|cert-auth|transport-security)(?:=|$)/,
  /^--?[\w-]*log-rotation/,
];

/** Keys of etcd's sample configuration, which it ignores in a file but rejects as flags. */
const OBSOLETE_KEY = /^(?:enable-v2|proxy.*|debug|log-package-levels)$/;
/** A file gives a duration in nanoseconds, except for the two settings of Raft's clock. */
const DURATION_KEY =
  /^(?!heartbeat-interval|election-timeout).*-(?:time|interval|timeout|duration)$/;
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

/** Returns each flag as `--flag` or `--flag=value`, also if its value was the next word. */
function flagsIn(text: string): readonly string[] {
  const flags: string[] = [];
  for (const word of wordsOf(text)) {
    const last = flags.at(-1);
    if (/^--?[a-z]/i.test(word)) flags.push(word);
    else if (last?.includes('=') === false) flags[flags.length - 1] = `${last}=${word}`;
    else if (last !== undefined || !PROGRAM.test(word)) {
      const place = last === undefined ? 'first word' : `word after ${nameOf(last)}`;
      throw new InvalidArgumentError(`The ${place} is not --flag or --flag=value.`);
    }
  }
  return flags;
}

function nameOf(flag: string): string {
  return flag.split('=')[0]!;
}

function settingsIn(file: string): object {
  const document = parseDocument(readText(file, CONFIG_BYTES_MAX), {
    intAsBigInt: true,
    uniqueKeys: false,
  });
  const [error] = document.errors;
  // The parser's own message would quote the line.
  if (error) throw new Error(`line ${error.linePos?.[0].line} is not valid YAML`);
  const settings: unknown = document.toJS();
  if (settings?.constructor === Object) return settings;
  throw new Error('it is not a YAML map of settings');
}

function flagsInConfig(file: string): readonly string[] {
  try {
    return Object.entries(settingsIn(file)).flatMap(([key, value]: [string, unknown]) => {
      if (value === null || value === '' || OBSOLETE_KEY.test(key)) return [];
      const unit = typeof value === 'bigint' && DURATION_KEY.test(key) ? 'ns' : '';
      return `--${key}=${[value].flat().map(String).join()}${unit}`;
    });
  } catch (error) {
    throw new InvalidArgumentError(`--config-file ${file}: ${(error as Error).message}.`);
  }
}

/** Returns the flags that tune a member, and prints one note about the others. */
export function readEtcdFlags(
  text: string,
  isUnwanted: (flag: string) => boolean = () => false,
): readonly string[] {
  const typed = flagsIn(text);
  const config = typed.findLast((flag) => /^--?config-file=./.test(flag));
  const all = config ? flagsInConfig(config.slice(config.indexOf('=') + 1)) : typed;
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
    config && typed.length > 1 && 'As in etcd, --config-file replaces all other flags.',
  ].filter(Boolean);
  if (notes.length > 0) printWarning(`note: --etcd-flags: ${notes.join(' ')}`);
  return kept;
}

export function parseEtcdFlags(text: string): readonly string[] {
  return readEtcdFlags(text);
}
