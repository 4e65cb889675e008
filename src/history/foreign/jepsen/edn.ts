/** Parses EDN, the data notation of Clojure and Jepsen. Scalars are in `ednAtoms.ts`. */

import {
  atomOf,
  characterOf,
  detachString,
  ednSetOf,
  isKeyword,
  mapOf,
  nameOfKeyword,
  setMember,
  stringOf,
  symbolicOf,
  taggedOf,
  withNamespace,
  type EdnValue,
} from './ednAtoms';
import {
  EVENT_VALUES_MAX,
  INTEGER_DIGITS_MAX,
  NESTING_MAX,
  tooManyDigits,
  tooManyValues,
} from '../../text/limits';

/** Matches up to the next delimiter. A name may contain a quote (`f'`). */
const TOKEN = /[^\s,()[\]{}";]*/y;
/** Matches a character literal, which may itself be a delimiter. */
const CHARACTER = /[^]\p{M}*[^\s,()[\]{}"';]*/uy;
const escapes: Readonly<Record<string, string>> = {
  n: '\n',
  t: '\t',
  r: '\r',
  b: '\b',
  f: '\f',
  '"': '"',
  '\\': '\\',
};
const HASH = 35;
const COMMA = 44;
const SEMICOLON = 59;
const CARET = 94;
const UNDERSCORE = 95;
const CLOSING_BRACE = 125;

/** The previous map's keys, a cache: events repeat the same keywords in the same positions. */
const lastKeys: string[] = [];
const lastValues: string[] = [];
const CACHED_KEYS_MAX = 20;

/** Integers with up to this many digits are exact as doubles. */
const DIGITS_MAX = 15;

/** Whether a character code ends a token. End of input does not: more digits may follow. */
function endsAtom(code: number): boolean {
  return code === 32 || code === COMMA || code === 93 || code === CLOSING_BRACE || code === 10;
}

function keywordEntries(map: Readonly<Record<string, EdnValue>>): [EdnValue, EdnValue][] {
  return Object.entries(map).map(([name, value]) => [`:${name}`, value]);
}

/** The capacity that V8 gives an array on its first push. */
const GROWN_ARRAY_CAPACITY = 17;

/** Thrown when the text ends inside a value that more text could complete. */
export class UnfinishedEdn extends Error {}

/** Reads consecutive values from a text, throwing a descriptive Error for invalid input. */
export class EdnReader {
  private position = 0;
  private depth = 0;
  /** Number of values read within the current top-level value. */
  private valueCount = 0;

  constructor(private readonly text: string) {}

  /** Whether only whitespace and comments remain. */
  atEnd(): boolean {
    this.skipSpace();
    return this.position >= this.text.length;
  }

  /** Position of the next character, for error messages. */
  get offset(): number {
    return this.position;
  }

  /** Consumes one of these brackets, if it is next, so that items can be read one by one. */
  skipBracket(brackets: '[(' | '])'): boolean {
    if (this.atEnd() || !brackets.includes(this.text[this.position]!)) return false;
    this.position++;
    return true;
  }

  read(): EdnValue {
    this.skipSpace();
    const character = this.text[this.position];
    if (character === undefined) throw new UnfinishedEdn('ends in the middle of a value');
    if (this.depth === 0) this.valueCount = 0;
    if (++this.valueCount > EVENT_VALUES_MAX) throw tooManyValues();
    if (++this.depth > NESTING_MAX) throw new Error(`is nested deeper than ${NESTING_MAX}`);
    const value = this.readFrom(character);
    this.depth--;
    return value;
  }

  private readFrom(character: string): EdnValue {
    switch (character) {
      case '"':
        return stringOf(this.readString());
      case '[':
        return this.readSequence(']');
      case '(':
        return this.readSequence(')');
      case '{':
        return this.readMap();
      case '#':
        return this.readDispatch();
      case '\\':
        return this.readCharacter();
      case ')':
      case ']':
      case '}':
        throw new Error(`has an unexpected ${character}`);
      default:
        return this.readInteger() ?? this.readAtom();
    }
  }

  private readAtom(): EdnValue {
    const text = this.readToken();
    if (text.length > INTEGER_DIGITS_MAX && /^[-+]?\d/.test(text)) throw tooManyDigits();
    return atomOf(text);
  }

  /** Fast path for short integers, without allocating a string; undefined for anything else. */
  private readInteger(): number | undefined {
    const { text } = this;
    const start = this.position;
    let at = start;
    let value = 0;
    for (let code = text.charCodeAt(at); code >= 48 && code <= 57; code = text.charCodeAt(++at)) {
      value = value * 10 + code - 48;
    }
    const digits = at - start;
    const hasLeadingZero = digits > 1 && text.charCodeAt(start) === 48;
    if (digits === 0 || digits > DIGITS_MAX || hasLeadingZero || !endsAtom(text.charCodeAt(at))) {
      return undefined;
    }
    this.position = at;
    return value;
  }

  private readDispatch(): EdnValue {
    this.position++;
    const next = this.text[this.position];
    if (next === '{') return ednSetOf(this.readSequence('}'));
    if (next === '#') {
      this.position++;
      return symbolicOf(this.readToken());
    }
    if (next === '<') return this.readUnreadable();
    const tag = this.readToken();
    const value = this.read();
    return tag.startsWith(':') ? withNamespace(tag.slice(1), value) : taggedOf(tag, value);
  }

  /** Reads `#<SocketTimeoutException ...>`, which is how old Clojure versions print objects. */
  private readUnreadable(): string {
    const start = this.position;
    let depth = 0;
    for (; this.position < this.text.length; this.position++) {
      const character = this.text[this.position];
      if (character === '<') depth++;
      else if (character === '>' && --depth === 0) {
        return this.text.slice(start - 1, ++this.position);
      }
    }
    throw new UnfinishedEdn('ends in the middle of an object');
  }

  private readToken(): string {
    const start = this.position;
    TOKEN.lastIndex = start;
    TOKEN.test(this.text);
    this.position = TOKEN.lastIndex;
    if (this.position === start) throw new Error('has no value where one is expected');
    return this.text.slice(start, this.position);
  }

  private readCharacter(): EdnValue {
    CHARACTER.lastIndex = this.position + 1;
    const name = CHARACTER.exec(this.text)?.[0];
    if (name === undefined) throw new UnfinishedEdn('ends in the middle of a value');
    this.position = CHARACTER.lastIndex;
    return characterOf(name);
  }

  private readString(): string {
    const start = this.position + 1;
    const end = this.text.indexOf('"', start);
    const value = this.text.slice(start, end === -1 ? undefined : end);
    if (end === -1 || value.includes('\\')) return this.readEscapedString();
    this.position = end + 1;
    return detachString(value);
  }

  private readEscapedString(): string {
    let value = '';
    let start = ++this.position;
    for (;;) {
      const character = this.text[this.position];
      if (character === undefined) throw new UnfinishedEdn('ends in the middle of a string');
      if (character === '"') break;
      if (character === '\\') {
        value += this.text.slice(start, this.position) + this.readEscape();
        start = this.position + 1;
      }
      this.position++;
    }
    value += this.text.slice(start, this.position++);
    return value;
  }

  /** Decodes a backslash escape, and leaves the position at its last character. */
  private readEscape(): string {
    const escape = this.text[++this.position] ?? '';
    const code = escape === 'u' ? this.text.slice(this.position + 1, this.position + 5) : undefined;
    if (code !== undefined && /^[0-9a-fA-F]{4}$/.test(code)) {
      this.position += 4;
      return String.fromCharCode(Number.parseInt(code, 16));
    }
    const character = escapes[escape];
    if (character === undefined && escape !== '') {
      throw new Error(`has the unknown escape \\${escape} in a string`);
    }
    return character ?? '';
  }

  /** Reads a value, with a fast path for the keyword at the same position in the previous map. */
  private readWithKeywordCache(cache: string[], at: number): EdnValue {
    const { text, position } = this;
    const guess = cache[at];
    if (guess !== undefined && text.startsWith(guess, position)) {
      const end = position + guess.length;
      if (endsAtom(text.charCodeAt(end))) {
        this.position = end;
        return guess;
      }
    }
    const value = this.read();
    if (isKeyword(value) && at < CACHED_KEYS_MAX) cache[at] = value;
    return value;
  }

  private readSequence(close: string): EdnValue[] {
    this.position++;
    const items: EdnValue[] = [];
    for (;;) {
      this.skipSpace();
      if (this.text[this.position] === close) break;
      items.push(this.read());
    }
    this.position++;
    // Copy to drop spare array capacity, which would dominate memory when values are pairs.
    return items.length < GROWN_ARRAY_CAPACITY ? items.slice() : items;
  }

  private readMap(): EdnValue {
    this.position++;
    const map: Record<string, EdnValue> = {};
    /** Key-value pairs, collected instead of `map` once a non-keyword key appears. */
    let entries: [EdnValue, EdnValue][] | undefined;
    for (let at = 0; ; at++) {
      this.skipSpace();
      if (this.text.charCodeAt(this.position) === CLOSING_BRACE) break;
      const key = this.readWithKeywordCache(lastKeys, at);
      this.skipSpace();
      if (this.text.charCodeAt(this.position) === CLOSING_BRACE) {
        throw new Error('has a map with a key but no value');
      }
      const value = this.readWithKeywordCache(lastValues, at);
      if (entries === undefined && isKeyword(key)) setMember(map, nameOfKeyword(key), value);
      else (entries ??= keywordEntries(map)).push([key, value]);
    }
    this.position++;
    return entries === undefined ? map : mapOf(entries);
  }

  private skipSpace(): void {
    for (;;) {
      const code = this.text.charCodeAt(this.position);
      // Fast path: the next character is nearly never whitespace or a comment.
      if (code > COMMA && code !== SEMICOLON && code !== CARET) return;
      if (code === SEMICOLON) {
        const end = this.text.indexOf('\n', this.position);
        this.position = end === -1 ? this.text.length : end;
      } else if (code === 32 || code === COMMA || (code >= 9 && code <= 13)) {
        this.position++;
      } else if (code === CARET) {
        this.skipForm(1);
      } else if (code === HASH && this.text.charCodeAt(this.position + 1) === UNDERSCORE) {
        this.skipForm(2);
      } else {
        return;
      }
    }
  }

  /** Skips an ignored form and its prefix (`^` or `#_`). */
  private skipForm(prefixLength: number): void {
    this.position += prefixLength;
    this.read();
  }
}

/** Parses a text that contains exactly one value, and throws otherwise. */
export function parseEdn(text: string): EdnValue {
  const reader = new EdnReader(text);
  const value = reader.read();
  if (!reader.atEnd()) throw new Error(`has extra text after the value`);
  return value;
}
