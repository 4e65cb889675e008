/**
 * Keeps the user's secrets out of all output. Code that receives a command or a variable from the
 * user notes it here, and each output passes through `withoutSecrets`.
 *
 * Masking works by value, because a store may repeat a secret anywhere and in any encoding.
 */
import { existsSync } from 'node:fs';

import { credentialsIn, isCredentialName, type Secret } from '../helpers/credentials';

export const MASK = 'REDACTED';

/**
 * Reports are full of short words, numbers and addresses. Masking one of them everywhere would ruin
 * the report and reveal the secret too, so such a value is masked only after its name.
 */
const ORDINARY_VALUE =
  /^(?:.{0,5}|[a-z]{0,8}|\d{0,8}|\d+000|(?:localhost|(?:\d+\.){3}\d+)(?::\d+)?)$/;
/** Separators, or the text between a name and its value in etcd's log. */
const AFTER_NAME = String.raw`(?:[^\w\n]{1,5}(?:variable-value\W{1,5})?|(?<=-p))`;
/** A log may show the lines of a key one by one, and a pattern has a limited size. */
const PIECE = /.{1,300}/gu;
/** A text that was shortened may end inside a secret. This many characters give it away. */
const FRAGMENT_LENGTH_MIN = 4;
const ELLIPSIS = '...';
/** Marks a line of a log that may have lost its start, and so may begin inside a secret. */
export const CUT_LINE = '[line cut] ';
const AFTER_CUT = /(\[line cut\] ).+/g;
const VARIABLE_REFERENCE = /^\$\{?(\w+)\}?$/;

interface Noted extends Secret {
  /** The longest run of letters and digits in the value. Every spelling contains it. */
  readonly anchor: string;
}

/** Each secret by the source of the pattern that finds it. */
const secrets = new Map<string, Noted>();
/** The common spellings of each secret, whose start may remain in a shortened text. */
const shortenable = new Map<string, Secret>();

/** Matches a character as itself, or as JSON, a URL, a shell, Markdown or HTML escapes it. */
function characterPattern(character: string): string {
  if (/[a-z\d]/i.test(character)) return character;
  const units = character.split('').map((unit) => unit.charCodeAt(0).toString(16).padStart(4, '0'));
  const percent = Buffer.from(character).toString('hex').replaceAll(/../g, '%$&');
  const spellings = [
    String.raw`\\{0,3}${units.map((unit) => `\\u${unit}`).join('')}`,
    units.map((unit) => String.raw`\\{1,2}u${unit}`).join(''),
    percent,
    percent.toUpperCase(),
    String.raw`&#?\w{2,5};`,
    ...(character === "'" ? [String.raw`'[\\'"]{2,30}'`] : []),
    ...(character === ' ' ? [String.raw`\+`] : []),
  ];
  return `(?:${spellings.join('|')})`;
}

function patternOf(text: string): string {
  return Array.from(text, characterPattern).join('');
}

function percentDecoded(text: string): string {
  return text.replaceAll(/(?:%[\da-f]{2})+/gi, (bytes) =>
    Buffer.from(bytes.replaceAll('%', ''), 'hex').toString(),
  );
}

function add(source: string, secret: Secret): void {
  const [anchor = ''] = secret.value.split(/[^a-z\d]+/i).sort((a, b) => b.length - a.length);
  if (!secrets.has(source)) secrets.set(source, { ...secret, anchor });
}

export function noteSecret({ name, value }: Secret): void {
  for (const line of new Set(
    [value, percentDecoded(value)].flatMap((one) => one.match(PIECE) ?? []),
  )) {
    const secret = { name, value: line.trim() };
    if (secret.value === '' || secret.value === MASK) continue;
    const pattern = patternOf(secret.value);
    if (!ORDINARY_VALUE.test(secret.value) && !existsSync(secret.value)) {
      const base64 = Buffer.from(secret.value).toString('base64').replace(/.?=+$/, '');
      add(pattern, secret);
      add(patternOf(base64), { name, value: base64 });
      const json = JSON.stringify(secret.value).slice(1, -1);
      const url = encodeURIComponent(Buffer.from(secret.value).toString());
      for (const spelling of [secret.value, json, url, base64]) shortenable.set(spelling, secret);
    } else if (name !== '') {
      add(
        String.raw`${pattern}(?<=(?<!\w)${patternOf(name)}${AFTER_NAME}${pattern})(?!\w)`,
        secret,
      );
    }
  }
}

/** Notes the credentials in a command or a configuration file. */
export function noteCredentials(text: string | readonly string[]): void {
  for (const { name, value } of credentialsIn(text)) {
    const [, variable] = VARIABLE_REFERENCE.exec(value) ?? [];
    const isReference = variable !== undefined && /^[A-Z_\d]+$/.test(variable);
    if (!isReference) noteSecret({ name, value });
    if (variable !== undefined) noteSecret({ name: variable, value: process.env[variable] ?? '' });
  }
}

/** Notes variables that the user set for a store. Any of their values may be a secret. */
export function noteVariables(variables: Readonly<Record<string, unknown>> = {}): void {
  for (const [name, value] of Object.entries(variables)) {
    noteSecret({ name, value: String(value) });
    noteCredentials(String(value));
  }
}

/** Notes the secrets in an option of our own command line. */
export function noteOption(flag: string, value: string): void {
  const [, name, assigned] = /^([^=]*)=(.*)$/s.exec(value) ?? [];
  if (flag === '--env' && name !== undefined) noteVariables({ [name]: assigned });
  else if (flag === '--webhook') noteSecret({ name: flag, value });
  else noteCredentials(value);
}

/** Notes the credentials among our own variables, which a store inherits. */
export function noteInheritedCredentials(): void {
  for (const [name, value = ''] of Object.entries(process.env)) {
    if (isCredentialName(name) && !existsSync(value)) noteSecret({ name, value });
    else if (value.includes('://')) noteCredentials(value);
  }
}

export function hasSecrets(): boolean {
  return secrets.size > 0;
}

type Replace = (spelling: string, secret: Secret) => string;

/** Replaces each secret that was noted. `replace` also gets the secret as the text spells it. */
export function withoutSecrets(text: string, replace: Replace = () => MASK): string {
  if (secrets.size === 0) return text;
  const parts = withoutWholeSecrets(text.replaceAll(AFTER_CUT, `$1${MASK}`), replace).split(
    ELLIPSIS,
  );
  const last = parts.pop()!;
  return [...parts.map((part) => withoutFragment(part, replace)), last].join(ELLIPSIS);
}

function withoutWholeSecrets(text: string, replace: Replace): string {
  const likely = [...secrets].filter(([, { anchor }]) => text.includes(anchor));
  if (likely.length === 0) return text;
  // The longest secret comes first, since a shorter one may be a part of it.
  likely.sort(([, a], [, b]) => b.value.length - a.value.length);
  const pattern = new RegExp(likely.map(([source]) => `(${source})`).join('|'), 'g');
  return text.replaceAll(pattern, (spelling, ...groups: readonly unknown[]) =>
    replace(spelling, likely[groups.indexOf(spelling)]![1]),
  );
}

/** Replaces the start of a secret at the end of a text. */
function withoutFragment(text: string, replace: Replace): string {
  for (const [spelling, secret] of shortenable) {
    const start = spelling.slice(0, FRAGMENT_LENGTH_MIN);
    let at = text.indexOf(start, text.length - spelling.length);
    while (at >= 0 && !spelling.startsWith(text.slice(at))) at = text.indexOf(start, at + 1);
    if (at >= 0) return text.slice(0, at) + replace(text.slice(at), secret);
  }
  return text;
}

/** Whether to keep a string. `path` names its fields, such as `finding.kind`, without indexes. */
type IsOwn = (path: string, text: string, owner: object) => boolean;

/** Masks the other strings in plain data. Parts without a secret are shared with the original. */
export function withoutSecretsIn<Data>(data: Data, isOwn: IsOwn, path = ''): Data {
  const isList = Array.isArray(data);
  const isPlain = isList || (data as object | undefined)?.constructor === Object;
  if (!isPlain || secrets.size === 0) return data;
  let copy: object | undefined;
  for (const [key, value] of Object.entries(data as Record<string, unknown>)) {
    const inner = isList ? path : `${path}${path && '.'}${key}`;
    const isText = typeof value === 'string';
    const masked = isText ? withoutSecrets(value) : withoutSecretsIn(value, isOwn, inner);
    if (Object.is(masked, value) || (isText && isOwn(inner, value, data as object))) continue;
    copy = Object.assign(copy ?? (isList ? [...data] : { ...(data as object) }), { [key]: masked });
  }
  return (copy ?? data) as Data;
}
