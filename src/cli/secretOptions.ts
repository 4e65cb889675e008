/** The secrets on our own command line, and what is shown in their place. */
import { noteCredentials, noteSecret, noteVariables, withoutSecrets } from '../runtime/secrets';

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

/** Runs before the command line is parsed, since a usage error may repeat any of its words. */
export function noteSecretOptions(words: readonly string[]): void {
  noteCredentials(words);
  const parts = words.flatMap((word) => splitFlag(word));
  for (const [i, value = ''] of parts.entries()) {
    const flag = parts[i - 1];
    const [, name, assigned] = /^([^=]*)=(.*)$/s.exec(value) ?? [];
    if (flag === '--env' && name !== undefined) noteVariables({ [name]: assigned });
    if (flag === '--webhook') noteSecret({ name: flag, value });
  }
}

/** Returns the value of a flag as it may be shared. `--env NAME` reads the variable again. */
export function withoutSecret(flag: string, value: string): string {
  if (flag === '--user') return value.replace(/:.*/s, ':PASSWORD');
  if (flag === '--env') return value.replace(/=.*/s, '');
  noteCredentials(value);
  return placeholders.get(flag) ?? withoutSecrets(value);
}
