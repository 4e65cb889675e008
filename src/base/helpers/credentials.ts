/** Finds the credentials in a command or a configuration file by their shape. */
import { shellWord } from './shell';

export interface Secret {
  /** What stands before the value: the name of a variable, a flag, a field or a user. */
  readonly name: string;
  readonly value: string;
}

const CREDENTIAL_NAME =
  /pass(?:w|ph)|secret|token|credential|cookie|(?:pass|pwd?|\w[-_.]?key|auth|creds|bearer|basic)$/i;
/** These names describe a credential without holding it. */
const SETTING_NAME = /(?:file|path|dir|ttl|stdin|encryption|cert-auth)$/i;
/** A file name, a placeholder, the next flag, and etcd's default kind of token. */
const NO_CREDENTIAL = /^(?:\S*\.(?:pem|key|crt)|\{[\w.-]+\}(?:\/.*)?|--.*|simple)$/;

const SHELL_WORD = String.raw`(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\.|[^\s'"\\])+`;
const QUOTING = /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)/g;
/** The value is in a lookahead, because it may be a command with credentials of its own. */
const VALUE = `(?=(?<value>${SHELL_WORD}))`;

const assignment = new RegExp(
  String.raw`(?<![\w.-])(?<name>[\w.-]+)\\?["']?(?:[ \t]*[=:][ \t]*|[ \t]+)${VALUE}`,
  'g',
);
const commandShapes = [
  String.raw`(?:\s-u|--user\w*|user add|_user\w*(?==))[= ]*["']?(?<name>[^\s:'"]+):`,
  String.raw`\b(?:mysql|mariadb|sshpass).*?\s(?<name>-p) ?`,
  String.raw`\b(?:redis|valkey)-cli.*?\s(?<name>-a) `,
  String.raw`(?<name>identified by) `,
].map((shape) => new RegExp(shape + VALUE, 'gi'));
const literalShapes = [
  /\/\/(?<name>[^\s/:]*):(?<value>(?:(?!:\/\/)\S)+)@/g,
  /\/\/(?<name>)(?<value>[^\s/:@]+)@/g,
  /(?<![\w.-])(?<name>[\w.-]+):(?<value>[^\s:]+)@(?:tcp|unix)\(/g,
  /(?<name>PRIVATE KEY)-----(?<value>[^-]+)/g,
  /(?<name>authorization)["']?: *["']?(?:[a-z]+ +(?=[^\s'"-]))?(?<value>[^\s'"]+)/gi,
];
/** A command can hold a configuration file: an element of XML, a list, and a value of YAML. */
const fieldShapes = [
  /<(?<name>[\w.:-]+)(?: [^<>]*)?>(?:<!\[CDATA\[)?(?<value>[^<]+?)(?:\]\]>)?</g,
  /["'](?<name>-[\w.-]+)["'],\s*(?=(?<quote>["'])(?<value>.*?)\k<quote>)/g,
  /^ *- +["']?(?<name>-[\w.-]+)["']?\r?\n(?= *- +["']?(?<value>.*[^"'\s]))/gm,
  /^(?<indent> *)(?:- )?(?<name>[\w.-]+): +[>|][+\d-]*(?<value>(?:\r?\n\k<indent> +.*)+)/gm,
  /^[ -]*(?<name>[\w.-]+)(?::| =) +(?<value>[^\s"'>|].*?)(?: #.*)?$/gm,
];

export function isCredentialName(name: string): boolean {
  return CREDENTIAL_NAME.test(name) && !SETTING_NAME.test(name);
}

/** Whether the value of one of our options is a mere name or path, such as `kubernetes`. */
export function isPlainWord(value: string): boolean {
  return /^[\w.,:/#+-]*$/.test(value);
}

function matchesOf(text: string, shapes: readonly RegExp[]): readonly Secret[] {
  return shapes
    .flatMap((shape) => [...text.matchAll(shape)])
    .map(({ groups }) => ({ name: groups!['name']!, value: groups!['value']! }));
}

/** Nothing says whether a shell, a URL or a list holds the word, so this returns each reading. */
function readingsOf({ name, value }: Secret): readonly Secret[] {
  const unquoted = value.replaceAll(QUOTING, '$1$2$3');
  const readings = [
    unquoted,
    unquoted.replaceAll(/\\(.)/g, '$1'),
    /^(?:'[^']*|"[^"]*|[^'"&;,]*)/.exec(value)![0].replace(/^['"]/, ''),
  ];
  return readings.filter((one) => !NO_CREDENTIAL.test(one)).map((one) => ({ name, value: one }));
}

/** Returns the credentials in a text, or in the words of a command. Some may be listed twice. */
export function credentialsIn(text: string | readonly string[]): readonly Secret[] {
  if (typeof text !== 'string') {
    const quoted = text.map((word) => {
      const [names] = /^(?:[\w.-]+[=:])*/.exec(word)!;
      return names + shellWord(word.slice(names.length));
    });
    return [quoted.join(' '), ...text].flatMap(credentialsIn);
  }
  // A shell joins a line that ends in a backslash with the next one.
  const joined = text.replaceAll(/\\\r?\n/g, '');
  const named = (shapes: readonly RegExp[]): readonly Secret[] =>
    matchesOf(joined, shapes).filter(({ name }) => isCredentialName(name));
  const words = [...named([assignment]), ...matchesOf(joined, commandShapes)];
  const fields = named(fieldShapes).filter(({ value }) => !NO_CREDENTIAL.test(value));
  return [...words.flatMap(readingsOf), ...fields, ...matchesOf(joined, literalShapes)];
}
