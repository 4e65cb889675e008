/**
 * Quotes a value for the place where it is inserted into a shell script: bare, inside quotes, in a
 * here-document, or in the script of a nested `sh -c`. The shell then reads it as literal text.
 */
import { shellWord } from '../../../../src/base/helpers/shell';

type Kind = 'code' | 'single' | 'double' | 'backticks' | 'comment' | 'document' | 'rawDocument';

/** A construct that is still open. */
interface Context {
  readonly kind: Kind;
  /** The position of its first character. */
  readonly start: number;
  /** The text that closes it. */
  readonly end: RegExp;
}

const HERE_DOCUMENT = /<<-?[ \t]*(['"\\]?)([\w.-]+)['"]?/y;
/** Matches the text before an argument that another shell will parse. */
const NESTED_SHELL = /(?:\b(?:(?:ba|da|a|k|z)?sh|su|runuser|flock)\s[^\n;|&'"]*?-\w*c|\beval)\s+$/;

const openers: Readonly<Record<string, readonly [Kind, RegExp]>> = {
  "'": ['single', /'/y],
  '"': ['double', /"/y],
  '`': ['backticks', /`/y],
  '(': ['code', /\)/y],
  '#': ['comment', /(?=\n)/y],
};

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}

/** Whether the character at a position opens a construct inside one of this kind. */
function opens(kind: Kind, script: string, at: number): boolean {
  const [before = ' ', character] = [script[at - 1], script[at]!];
  if (kind === 'code') return character === '#' ? /[\s;&|(]/.test(before) : character in openers;
  const expands = kind === 'double' || kind === 'document';
  return expands && (character === '`' || (character === '(' && before === '$'));
}

/** Returns the innermost construct that is open at the end of a script. */
function openContext(script: string): Context | undefined {
  const open: Context[] = [];
  const documents: Omit<Context, 'start'>[] = [];
  for (let at = 0; at < script.length; at++) {
    const { kind = 'code', end } = open.at(-1) ?? {};
    const closing = end === undefined ? null : matchAt(end, script, at);
    const document = kind === 'code' ? matchAt(HERE_DOCUMENT, script, at) : null;
    if (closing !== null) {
      open.pop();
      at += closing[0].length - 1;
    } else if (document !== null) {
      const lastLine = new RegExp(`(?<=\\n)\\t*${document[2]!}(?=\\n)`, 'y');
      documents.push({ kind: document[1] === '' ? 'document' : 'rawDocument', end: lastLine });
      at += document[0].length - 1;
    } else if (script[at] === '\\') {
      if (kind !== 'single' && kind !== 'comment' && kind !== 'rawDocument') at++;
    } else if (script[at] === '\n' && kind === 'code' && documents.length > 0) {
      open.push({ ...documents.shift()!, start: at + 1 });
    } else if (opens(kind, script, at)) {
      const [inner, innerEnd] = openers[script[at]!]!;
      open.push({ kind: inner, end: innerEnd, start: at + 1 });
    }
  }
  return open.at(-1);
}

/** Returns the text that stands for `value` when it is appended to `script`. */
export function quotedAfter(script: string, value: string): string {
  const { kind = 'code', start = 0 } = openContext(script) ?? {};
  const isQuote = kind === 'single' || kind === 'double';
  const isScript =
    kind === 'backticks' || (isQuote && NESTED_SHELL.test(script.slice(0, start - 1)));
  const inner = script.slice(start);
  const innerScript = kind === 'double' ? inner.replaceAll(/\\([\\"$`])/g, '$1') : inner;
  const text = isScript ? quotedAfter(innerScript, value) : value;
  switch (kind) {
    case 'code':
      return shellWord(text);
    case 'single':
      return text.replaceAll("'", `'\\''`);
    case 'double':
      return text.replaceAll(/[\\"$`]/g, '\\$&');
    case 'backticks':
    case 'document':
      return text.replaceAll(/[\\$`]/g, '\\$&');
    case 'comment':
      return text.replaceAll('\n', ' ');
    case 'rawDocument':
      return text;
  }
}
