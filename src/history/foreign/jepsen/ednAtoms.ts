/**
 * EDN scalars, and how to distinguish values that look the same in JavaScript.
 *
 * Models receive plain data: a keyword is the string ":name", a character or symbol is a string,
 * and `1.0` is 1. Such a value stays an `EdnOther` until the whole history is read (`ednKinds.ts`),
 * since only then is it known whether its plain form would collide with another value.
 */

/** Larger sets of numbers are sorted numerically, since sorting them as strings is slow. */
const LARGE_SET_MIN = 1000;

export type EdnValue =
  | null
  | boolean
  | number
  | bigint
  | string
  | EdnOther
  | readonly EdnValue[]
  | { readonly [key: string]: EdnValue };

/** An EDN value with no JavaScript equivalent: its canonical text and nearest plain value. */
export class EdnOther {
  constructor(
    readonly text: string,
    readonly plain: EdnValue,
  ) {}
}

export type EdnMap = { readonly [key: string]: EdnValue };

export function isEdnMap(value: EdnValue): value is EdnMap {
  const isObject = typeof value === 'object' && value !== null;
  return isObject && !Array.isArray(value) && !(value instanceof EdnOther);
}

const namedCharacters: Readonly<Record<string, string>> = {
  newline: '\n',
  space: ' ',
  tab: '\t',
  return: '\r',
  backspace: '\b',
  formfeed: '\f',
};

/** Parses a character literal from the text after its backslash. */
export function characterOf(name: string): EdnOther {
  const code = /^u([0-9a-fA-F]{4})$/.exec(name) ?? /^o([0-7]{1,3})$/.exec(name);
  const character =
    namedCharacters[name] ??
    (code === null
      ? name
      : String.fromCharCode(Number.parseInt(code[1]!, name[0] === 'u' ? 16 : 8)));
  if ([...character].length !== 1) throw new Error(`has the unknown character \\${name}`);
  const label = Object.entries(namedCharacters).find(([, v]) => v === character)?.[0] ?? character;
  return new EdnOther(`\\${label}`, character);
}

/** Returns a string value, wrapped if it starts with a colon and so looks like a keyword. */
export function stringOf(text: string): EdnValue {
  return text.charCodeAt(0) === 58 ? new EdnOther(JSON.stringify(text), text) : text;
}

export function isKeyword(value: EdnValue): value is string {
  return typeof value === 'string' && value.charCodeAt(0) === 58;
}

/** V8 copies substrings shorter than this; longer ones keep their parent string alive. */
const SLICE_LENGTH_MIN = 13;

/** Copies a substring, so that one value does not keep a megabyte of its file in memory. */
export function detachString(text: string): string {
  if (text.length < SLICE_LENGTH_MIN) return text;
  const joined = ` ${text}`;
  // Reading a character forces V8 to flatten the concatenation.
  return joined.charCodeAt(0) === 32 ? joined.slice(1) : text;
}

/** Cache of keywords, which make up most of a history and repeat constantly. */
const keywordCache = new Map<string, { readonly text: string; readonly name: string }>();
const KEYWORDS_MAX = 10_000;

function keywordOf(text: string): { readonly text: string; readonly name: string } {
  let keyword = keywordCache.get(text);
  if (keyword === undefined) {
    const copy = detachString(text);
    keyword = { text: copy, name: detachString(copy.slice(1)) };
    if (keywordCache.size < KEYWORDS_MAX) keywordCache.set(text, keyword);
  }
  return keyword;
}

/** Returns a keyword's name without the colon. */
export function nameOfKeyword(text: string): string {
  return keywordOf(text).name;
}

/** Parses a number, keyword, symbol, `nil`, `true` or `false`. */
export function atomOf(text: string): EdnValue {
  if (text.charCodeAt(0) === 58) return keywordOf(text).text;
  if (text === 'nil') return null;
  if (text === 'true') return true;
  if (text === 'false') return false;
  return /^[-+]?\d/.test(text) ? numberOf(text) : new EdnOther(text, text);
}

function numberOf(text: string): EdnValue {
  if (/^[-+]?(?:0|[1-9]\d*)N?$/.test(text)) return integerOf(BigInt(text.replace(/^\+|N$/g, '')));
  const hexadecimal = /^([-+]?)(0[xX][0-9a-fA-F]+)N?$/.exec(text);
  if (hexadecimal !== null) {
    return integerOf(BigInt(hexadecimal[2]!) * (hexadecimal[1] === '-' ? -1n : 1n));
  }
  const ratio = /^([-+]?\d+)\/(\d+)$/.exec(text);
  if (ratio !== null) return ratioOf(BigInt(ratio[1]!.replace('+', '')), BigInt(ratio[2]!));
  if (!/^[-+]?\d+(?:\.\d*)?(?:[eE][-+]?\d+)?M?$/.test(text)) {
    throw new Error(`has the malformed number ${text}`);
  }
  const value = Number(text.replace(/M$/, ''));
  if (text.endsWith('M')) return new EdnOther(decimalText(text), value);
  // In EDN, 1.0 is not equal to the integer 1.
  return Number.isInteger(value) ? new EdnOther(`${value}.0`, value) : value;
}

function integerOf(value: bigint): number | bigint {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

function ratioOf(numerator: bigint, denominator: bigint): EdnValue {
  if (denominator === 0n) throw new Error('has a ratio with the denominator 0');
  let [a, b] = [numerator < 0n ? -numerator : numerator, denominator];
  while (b !== 0n) [a, b] = [b, a % b];
  if (denominator === a) return integerOf(numerator / a);
  const text = `${numerator / a}/${denominator / a}`;
  return new EdnOther(text, text);
}

/** Normalizes a decimal literal by removing insignificant zeros. */
function decimalText(text: string): string {
  const [digits, exponent = '0'] = text.replace(/^\+|M$/g, '').split(/[eE]/);
  const [whole, fraction = ''] = digits!.split('.');
  const mantissa = BigInt(`${whole}${fraction}`);
  if (mantissa === 0n) return '0M';
  const zeros = /0*$/.exec(`${mantissa}`)![0].length;
  const power = Number(exponent) - fraction.length + zeros;
  return `${mantissa / 10n ** BigInt(zeros)}${power === 0 ? '' : `E${power}`}M`;
}

/** Builds a tagged value. Equal instants and UUIDs get the same canonical text. */
export function taggedOf(tag: string, value: EdnValue): EdnOther {
  const isText = typeof value === 'string';
  const plain =
    isText && tag === 'inst'
      ? instantText(value)
      : isText && tag === 'uuid'
        ? value.toLowerCase()
        : value;
  return new EdnOther(`#${tag} ${ednText(plain)}`, plain);
}

const INSTANT = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d+))?(Z|[+-]\d\d:\d\d)$/;

/** Normalizes an instant to UTC without trailing zeros. */
function instantText(text: string): string {
  const match = INSTANT.exec(text);
  if (match === null) return text;
  const [, seconds, fraction = '', zone] = match;
  const time = Date.parse(`${seconds}${zone!.replace('-00:00', 'Z')}`);
  if (Number.isNaN(time)) return text;
  const rest = fraction.replace(/0+$/, '');
  return `${new Date(time).toISOString().slice(0, 19)}${rest === '' ? '' : `.${rest}`}Z`;
}

/** Expands a namespaced map: `#:a{:x 1}` is short for `{:a/x 1}`. */
export function withNamespace(namespace: string, value: EdnValue): EdnValue {
  if (!isEdnMap(value)) throw new Error(`has a namespace :${namespace} without a map of keywords`);
  const nameOf = (name: string): string =>
    name.startsWith('_/') ? name.slice(2) : name.includes('/') ? name : `${namespace}/${name}`;
  return Object.fromEntries(Object.entries(value).map(([name, v]) => [nameOf(name), v]));
}

/** Parses `##Inf`, `##-Inf` and `##NaN`, which JSON cannot represent. */
export function symbolicOf(name: string): EdnOther {
  if (!/^(?:-?Inf|NaN)$/.test(name)) throw new Error(`has the unknown value ##${name}`);
  return new EdnOther(`##${name}`, name);
}

/** Builds a map with a key that is no keyword. As an `EdnOther`, `{"a" 1}` is not `{:a 1}`. */
export function mapOf(entries: readonly (readonly [EdnValue, EdnValue])[]): EdnOther {
  const nameOf = (key: EdnValue): string => (isKeyword(key) ? key.slice(1) : keyText(key));
  const map = Object.fromEntries(entries.map(([key, value]) => [nameOf(key), value]));
  const texts = entries.map(([key, value]) => `${ednText(key)} ${ednText(value)}`).sort();
  return new EdnOther(`{${texts.join(', ')}}`, map);
}

/** Builds an EDN set. Models receive it as a list in canonical order. */
export function ednSetOf(items: readonly EdnValue[]): EdnOther {
  const isNumbers = items.every((v) => typeof v === 'number');
  if (isNumbers && items.length > LARGE_SET_MIN) {
    const sorted = new Float64Array(items).sort();
    const distinct = Array.from(sorted).filter((v, i) => v !== sorted[i - 1]);
    if (distinct.length > LARGE_SET_MIN) {
      return new EdnOther(`#{${distinct.join(' ')}}`, distinct);
    }
  }
  const byText = new Map(items.map((v) => [ednText(v), v]));
  const texts = [...byText.keys()].sort();
  const plain = isNumbers
    ? ([...byText.values()] as number[]).sort((a, b) => a - b)
    : texts.map((text) => byText.get(text)!);
  return new EdnOther(`#{${texts.join(' ')}}`, plain);
}

/** Returns the canonical EDN text of a value, which is the same for equal values. */
export function ednText(value: EdnValue): string {
  if (value === null) return 'nil';
  if (value instanceof EdnOther) return value.text;
  if (typeof value === 'string') return value.startsWith(':') ? value : JSON.stringify(value);
  if (typeof value !== 'object') return `${value}`;
  if (Array.isArray(value)) return `[${value.map(ednText).join(' ')}]`;
  const members = Object.entries(value as EdnMap).map(([name, v]) => `:${name} ${ednText(v)}`);
  return `{${members.sort().join(', ')}}`;
}

/** Converts a key to a string: a string is unchanged, and anything else becomes its EDN text. */
export function keyText(value: EdnValue): string {
  const plain = value instanceof EdnOther ? value.plain : value;
  return typeof plain === 'string' ? plain : ednText(plain);
}

/** Sets a property safely; plain assignment to `__proto__` would change the prototype. */
export function setMember<Value>(members: Record<string, Value>, name: string, value: Value): void {
  if (name !== '__proto__') members[name] = value;
  else {
    const descriptor = { value, enumerable: true, configurable: true, writable: true };
    Object.defineProperty(members, name, descriptor);
  }
}
