/**
 * JSON with integers of any size, which the built-in `JSON` rounds beyond 2^53 or rejects.
 *
 * Invariant: `parseJson(jsonOf(value))` equals `value` (`sameValue`). Input without such integers,
 * which is nearly all input, is handled by the built-in `JSON`.
 */

import { isEdnLiteral, isJson, valueText, type Fields } from './values';

/** Serializes a value on one line. Values that JSON cannot represent become an `EdnLiteral`. */
export function jsonOf(value: unknown): string {
  if (isJson(value)) return JSON.stringify(value);
  switch (typeof value) {
    case 'bigint':
      return `${value}`;
    case 'number':
      return Number.isFinite(value) ? `${BigInt(value)}` : ednLiteralJson(value);
    case 'object':
      return writeObject(value!);
    default:
      return 'null';
  }
}

function writeObject(value: object): string {
  if (Array.isArray(value)) return `[${value.map(jsonOf).join(',')}]`;
  if (value instanceof Map || value instanceof Set) return ednLiteralJson(value);
  if (isEdnLiteral(value)) return JSON.stringify(value);
  const { toJSON } = value as { readonly toJSON?: unknown };
  if (typeof toJSON === 'function') return jsonOf(toJSON.call(value, ''));
  if (value instanceof Uint8Array) return JSON.stringify(Buffer.from(value));
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members.map(([name, item]) => `${JSON.stringify(name)}:${jsonOf(item)}`).join(',')}}`;
}

function ednLiteralJson(value: unknown): string {
  return JSON.stringify({ '#edn': valueText(value).slice(1) });
}

/** @throws SyntaxError if the text is not valid JSON. */
export function parseJson(text: string): unknown {
  const value: unknown = JSON.parse(text);
  return mayBeRounded(value) ? new ExactParser(text).parse() : value;
}

/** Whether the value contains a number outside the safe integer range. */
function mayBeRounded(value: unknown): boolean {
  if (typeof value === 'number') {
    return value > Number.MAX_SAFE_INTEGER || value < Number.MIN_SAFE_INTEGER;
  }
  if (typeof value !== 'object' || value === null) return false;
  if (Array.isArray(value)) return value.some(mayBeRounded);
  for (const name in value) if (mayBeRounded((value as Fields)[name])) return true;
  return false;
}

const NUMBER = /-?(?:0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?/y;
const WHITESPACE = /[ \t\n\r]*/y;

/** Parses JSON that contains large integers. Strings with escapes are delegated to `JSON`. */
class ExactParser {
  private position = 0;

  constructor(private readonly text: string) {}

  parse(): unknown {
    const value = this.value();
    if (this.next() !== undefined) throw this.unexpected();
    return value;
  }

  /** Skips whitespace and returns the next character. */
  private next(): string | undefined {
    const code = this.text.charCodeAt(this.position);
    if (code <= 32) {
      WHITESPACE.lastIndex = this.position;
      WHITESPACE.test(this.text);
      this.position = WHITESPACE.lastIndex;
    }
    return this.text[this.position];
  }

  private value(): unknown {
    switch (this.next()) {
      case '{':
        return this.object();
      case '[':
        return this.list();
      case '"':
        return this.string();
      case 't':
        return this.word('true', true);
      case 'f':
        return this.word('false', false);
      case 'n':
        return this.word('null', null);
      default:
        return this.number();
    }
  }

  private word<Value>(word: string, value: Value): Value {
    if (!this.text.startsWith(word, this.position)) throw this.unexpected();
    this.position += word.length;
    return value;
  }

  private number(): number | bigint {
    NUMBER.lastIndex = this.position;
    const match = NUMBER.exec(this.text);
    if (match === null) throw this.unexpected();
    this.position = NUMBER.lastIndex;
    const [text, fraction = '', exponent] = match;
    const value = Number(text);
    // Treat `1.0` as an integer, since some tools write every number with a decimal point.
    const isInteger = exponent === undefined && /^(?:\.0+)?$/.test(fraction);
    if (!isInteger || Number.isSafeInteger(value)) return value;
    return BigInt(text.slice(0, text.length - fraction.length));
  }

  private string(): string {
    const start = this.position + 1;
    let end = this.text.indexOf('"', start);
    // A quote after an odd number of backslashes is part of the string.
    while (end !== -1 && this.isEscaped(end, start)) end = this.text.indexOf('"', end + 1);
    if (end === -1) throw this.unexpected();
    this.position = end + 1;
    const text = this.text.slice(start, end);
    // oxlint-disable-next-line no-control-regex -- JSON forbids them within a string.
    return /[\\\u0000-\u001f]/.test(text) ? (JSON.parse(`"${text}"`) as string) : text;
  }

  private isEscaped(at: number, start: number): boolean {
    let first = at;
    while (first > start && this.text[first - 1] === '\\') first--;
    return (at - first) % 2 === 1;
  }

  private list(): unknown[] {
    const items: unknown[] = [];
    this.position++;
    if (this.next() === ']') return this.consumeClose(items);
    for (;;) {
      items.push(this.value());
      const character = this.next();
      if (character === ']') return this.consumeClose(items);
      if (character !== ',') throw this.unexpected();
      this.position++;
    }
  }

  private object(): Record<string, unknown> {
    const members: Record<string, unknown> = {};
    this.position++;
    if (this.next() === '}') return this.consumeClose(members);
    for (;;) {
      if (this.next() !== '"') throw this.unexpected();
      const name = this.string();
      if (this.next() !== ':') throw this.unexpected();
      this.position++;
      setMember(members, name, this.value());
      const character = this.next();
      if (character === '}') return this.consumeClose(members);
      if (character !== ',') throw this.unexpected();
      this.position++;
    }
  }

  private consumeClose<Value>(value: Value): Value {
    this.position++;
    return value;
  }

  private unexpected(): SyntaxError {
    const character = this.text[this.position];
    const token = character === undefined ? 'end of the text' : `${JSON.stringify(character)}`;
    return new SyntaxError(`unexpected ${token} at position ${this.position}`);
  }
}

/** Sets a property safely; plain assignment to `__proto__` would change the prototype. */
export function setMember<Value>(members: Record<string, Value>, name: string, value: Value): void {
  if (name !== '__proto__') members[name] = value;
  else {
    const descriptor = { value, enumerable: true, configurable: true, writable: true };
    Object.defineProperty(members, name, descriptor);
  }
}
