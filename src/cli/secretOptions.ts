/** The secrets on our own command line, and what is shown in their place. */
import { isPlainWord } from '../base/helpers/credentials';
import { noteCredentials, noteOption, withoutSecrets } from '../base/runtime/secrets';

const placeholders: ReadonlyMap<string, string> = new Map([
  ['--password', 'PASSWORD'],
  ['--webhook', 'URL'],
  ['--on-finish', 'COMMAND'],
]);

/** The flags whose values can contain a token. */
export const secretFlags: readonly string[] = [...placeholders.keys()];

/** Splits `--flag=value` into its two parts. Any other word has no value. */
export function splitFlag(word: string): readonly [flag: string, value?: string] {
  const [, flag, value] = /^(-[^=]+)=(.*)$/s.exec(word) ?? [];
  return flag === undefined ? [word] : [flag, value!];
}

/** Reads the value of `--env`, which may give only the name of one of our own variables. */
export function entryOf(text: string): readonly [name: string, value: string] {
  const at = text.indexOf('=');
  return at < 0 ? [text, process.env[text]!] : [text.slice(0, at), text.slice(at + 1)];
}

/** Runs before the command line is parsed, since a usage error may repeat any of its words. */
export function noteSecretOptions(words: readonly string[]): void {
  const parts = words.flatMap((word) => splitFlag(word));
  noteCredentials(words);
  let flag = '';
  // A user may give one flag several values by mistake, as in `--env A=1 B=2`.
  for (const part of parts as string[]) {
    noteOption(flag, part);
    if (flag !== '--env' || part.startsWith('-')) flag = part;
  }
}

/** Returns the value of a flag as it may be shared. `--env NAME` reads the variable again. */
export function withoutSecret(flag: string, value: string): string {
  if (flag === '--user') return value.replace(/:.*/s, ':PASSWORD');
  if (flag === '--env') return value.replace(/=.*/s, '');
  noteOption(flag, value);
  return placeholders.get(flag) ?? (isPlainWord(value) ? value : withoutSecrets(value));
}
