/** Formats a usage error: what is wrong, and the corrected command or where to find help. */
import { CommanderError, type Command } from 'commander';

import { escapeTerminalLines } from '../../base/helpers/escapes';
import { fitLines } from '../../base/helpers/wrap';
import { withoutSecrets } from '../../base/runtime/secrets';
import { splitFlag } from '../secretOptions';
import { correctedCommands, Mistake, type Correction } from './mistake';
import { closest } from './names';

/** Returns the commands that were being parsed, from the program down to the subcommand. */
function commandPath(command: Command): readonly Command[] {
  const next = command.commands.find((one) => one.name() === command.args[0]);
  return next === undefined ? [command] : [command, ...commandPath(next)];
}

function mistakeOf({ code, message }: CommanderError, command: Command): Mistake {
  // After a failed parse, `args` holds the operands, and then everything from the unknown flag on.
  const flag = command.args.find((word) => /^-\D/.test(word));
  if (code === 'commander.unknownCommand') return unknownCommand(command, command.args[0]!);
  const isAboutFlag = /^commander\.(?:unknownOption|missingMandatoryOptionValue)$/.test(code);
  if (isAboutFlag && flag !== undefined) return unknownFlag(command, flag);
  return new Mistake(message.replace(/^error: /, ''));
}

/** Returns the text for standard error. `words` are the arguments of `program` as typed. */
export function usageErrorText(
  error: Error,
  program: Command,
  words: readonly string[],
  columns: number,
): string {
  const path = commandPath(program);
  const mistake = error instanceof CommanderError ? mistakeOf(error, path.at(-1)!) : error;
  const message = `error: ${escapeTerminalLines(withoutSecrets(mistake.message))}`;
  // A program that asks for JSON, such as a fleet worker, reads the error as one line.
  if (words.includes('--json')) return `${message}\n`;
  const lines = [fitLines(message, columns)];
  if (mistake instanceof Mistake) {
    const commands = correctedCommands(mistake, words).map((line) => `  ${line}`);
    const help = `See "${path.map((command) => command.name()).join(' ')} --help".`;
    const question = commands.length === 1 ? 'Did you mean this?' : 'Did you mean one of these?';
    lines.push(...(commands.length === 0 ? [help] : [question, ...commands]));
  }
  return `${lines.join('\n')}\n`;
}

// Explains an unknown command or flag, including those that users know from etcdctl.

/** Words that users try as commands, and the words that do what they want. */
const commandSynonyms: ReadonlyMap<string, readonly string[]> = new Map([
  ['test', ['verify']],
  ['run', ['verify']],
  ['etcd', ['verify', 'etcd']],
  ['explore', ['chaos', 'explore']],
  ['health', ['advise']],
  ['status', ['advise']],
  ['upgrade', ['rehearse']],
  ['bench', ['compare']],
  ['version', ['--version']],
]);

/** Groups of flags that users take for one another. A command gets the first one that it has. */
const flagSynonyms: readonly (readonly string[])[] = [
  ['--observe', '--endpoints', '--endpoint'],
  ['--endpoints', '--target', '--endpoint', '--url', '--urls', '--host', '--address', '-e'],
  ['--target', '--store', '--binary', '--etcd', '-t'],
  ['--minutes', '--seconds', '--hours', '--budget-ms', '--duration', '--time', '--timeout'],
  ['--cacert', '--ca', '--ca-cert', '--ca-file', '--trusted-ca-file'],
  ['--cert', '--cert-file'],
  ['--key', '--key-file'],
  ['--user', '--username', '-u'],
  ['--out', '--output', '--output-dir', '-o'],
  ['--workers', '--threads'],
  ['--rows', '--verbose'],
  ['--only', '--scenario', '--scenarios'],
  ['--help', '--help-all'],
];

/** The unit of a bare number after each flag, so that a correction keeps the duration. */
const units: ReadonlyMap<string, string> = new Map([
  ['--seconds', 's'],
  ['--minutes', 'm'],
  ['--hours', 'h'],
]);

/** The flags of etcdctl that have no counterpart, and what applies instead. */
const etcdctlFlags: readonly (readonly [RegExp, string])[] = [
  [
    /^--insecure-skip-tls-verify$/,
    'certificates are always verified: pass the CA with --cacert, and use --server-name if the ' +
      'certificate names another host',
  ],
  [/^--insecure-transport$/, 'TLS is used for https:// endpoints, and with --cacert or --cert'],
  [/^--(?:dial-|command-|keepalive-)time(?:out)?$/, 'crucible sets its own timeouts'],
  [/^(?:-d|--discovery-srv.*|--cluster)$/, 'list the members with --endpoints HOST:PORT,HOST:PORT'],
  [/^(?:-w|--write-out)$/, 'use --json for output that programs can read'],
];

function replacingWord(typed: string, ...meant: readonly string[]): Correction {
  return (words) => words.toSpliced(words.indexOf(typed), 1, ...meant);
}

function unknownCommand(parent: Command, typed: string): Mistake {
  const names = parent.commands.map((command) => command.name());
  const close = closest(typed, names);
  const synonym = parent.parent === null ? commandSynonyms.get(typed) : undefined;
  const meant = synonym ?? (close === undefined ? undefined : [close]);
  const message = `unknown command "${typed}"`;
  return meant === undefined
    ? new Mistake(`${message}; choose from ${names.join(', ')}`)
    : new Mistake(message, replacingWord(typed, ...meant));
}

/** Explains `word`, an argument of `command` that looks like a flag but is not one. */
function unknownFlag(command: Command, word: string): Mistake {
  const [typed, value] = splitFlag(word);
  const message = `unknown option ${typed}`;
  const subcommand = command.commands.find((one) => command.args.includes(one.name()))?.name();
  if (subcommand !== undefined) {
    return new Mistake(`${typed} must come after the command`, (words) =>
      words.toSpliced(words.indexOf(subcommand), 1).toSpliced(words.indexOf(word), 0, subcommand),
    );
  }
  const options = [...command.options, ...command.createHelp().visibleOptions(command)];
  const flags = [...new Set(options.map(({ long }) => long!))];
  if (flags.includes(typed)) {
    const meant = /^(?:false|f|0)$/i.test(value ?? '') ? [] : [typed];
    return new Mistake(`${typed} takes no value`, replacingWord(word, ...meant));
  }
  const advice = etcdctlFlags.find(([pattern]) => pattern.test(typed))?.[1];
  if (advice !== undefined && flags.includes('--endpoints'))
    return new Mistake(`${message}: ${advice}`);
  const meant = flagMeantBy(typed, flags);
  if (meant === undefined) return new Mistake(message);
  return new Mistake(message, (words) => {
    const at = words.indexOf(word);
    const argument = value ?? words[at + 1] ?? '';
    const unit = /^[\d.]+$/.test(argument) ? (units.get(typed) ?? '') : '';
    if (value !== undefined) return words.with(at, `${meant}=${value}${unit}`);
    return unit === '' ? words.with(at, meant) : words.toSpliced(at, 2, meant, argument + unit);
  });
}

function flagMeantBy(typed: string, flags: readonly string[]): string | undefined {
  const synonyms = flagSynonyms.filter((group) => group.includes(typed)).flat();
  const synonym = synonyms.find((flag) => flags.includes(flag));
  if (synonym !== undefined) return synonym;
  if (typed === '-v' && flags.includes('--version')) return '--version';
  const names = flags.map((flag) => flag.slice(2));
  const name = closest(typed.replace(/^-+/, ''), names);
  // `--own` lifts every safeguard on a live cluster, so a typo must not lead to it.
  return name === undefined || name === 'own' ? undefined : `--${name}`;
}
