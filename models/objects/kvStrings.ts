/**
 * Splits each string that a get returned into the put and appends that built it, if unambiguous.
 *
 * A string is an optional put value followed by appended values, which in most logs are unique.
 * Strings are parsed in sorted order, so the prefix shared with the previous one is reused.
 */

import { addTo } from '../../src/base/helpers/lists';
import type { Partition } from '../checker/decider';
import type { Conflict } from '../checker/conflict';
import type { Operation } from '../../src/history';
import { ModelError } from '../modelError';

/** @throws ModelError if the value is neither a string nor a number. */
export function stringValueOf(operation: Operation, value: unknown): string {
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return String(value);
  throw new ModelError(operation, `the value of a ${operation.f} is not a string`);
}

export interface Pieces {
  /** Maps each get to the put or append that wrote the end of its result; -1 if it is empty. */
  readonly lastWriteOf: ReadonlyMap<number, number>;
  /** Maps each observed write to the write before it; -1 if it was the first. */
  readonly previousOf: ReadonlyMap<number, number>;
}

const NONE = -1;
const AMBIGUOUS = 2;

/** Splits get results into the written values; undefined if that is ambiguous or unsupported. */
export function piecesOf({ operations }: Partition): Pieces | Conflict | undefined {
  const byText = new Map<string, number>();
  const gets = new Map<string, number[]>();
  for (let i = 0; i < operations.length; i++) {
    const operation = operations[i]!;
    const { f, input, output } = operation;
    if (f === 'get') {
      const text = stringValueOf(operation, output ?? '');
      addTo(gets, text, i);
      continue;
    }
    if (f === 'delete') return undefined;
    const text = stringValueOf(operation, input);
    if (text === '' || byText.has(text)) return undefined;
    byText.set(text, i);
  }
  const isPut = (i: number): boolean => operations[i]!.f === 'put';
  const splitter = new StringSplitter(byText, isPut);
  const lastWriteOf = new Map<number, number>();
  for (const text of [...gets.keys()].sort()) {
    const readers = gets.get(text)!;
    const lastWrite = splitter.read(text, readers[0]!);
    if (lastWrite === undefined || typeof lastWrite === 'object') return lastWrite;
    for (const i of readers) lastWriteOf.set(i, lastWrite);
  }
  return { lastWriteOf, previousOf: splitter.previousOf };
}

class StringSplitter {
  readonly previousOf = new Map<number, number>();
  private readonly getByWrite = new Map<number, number>();
  private readonly writeLengths: readonly number[];
  private lastText = '';
  /** For each prefix of the last parsed string: the number of ways to split it into writes. */
  private readonly splitCounts: number[] = [1];
  private readonly lastWrites: number[] = [NONE];
  /** For each prefix of the string: whether its last write is already in `previousOf`. */
  private readonly isRecorded: boolean[] = [true];

  constructor(
    private readonly byText: ReadonlyMap<string, number>,
    private readonly isPut: (operation: number) => boolean,
  ) {
    this.writeLengths = [...new Set([...byText.keys()].map(({ length }) => length))];
  }

  /** Splits a get's result into writes, and returns the index of the last put or append. */
  read(text: string, get: number): number | Conflict | undefined {
    const common = commonLength(this.lastText, text);
    for (let end = common + 1; end <= text.length; end++) this.countSplits(text, end);
    this.lastText = text;
    if (this.splitCounts[text.length] === 0) {
      return { culprit: get, involved: [], why: 'no sequence of puts and appends gives its value' };
    }
    if (this.splitCounts[text.length]! >= AMBIGUOUS) return undefined;
    for (let end = text.length; !this.isRecorded[end]!;) {
      const piece = this.lastWrites[end]!;
      const other = this.getByWrite.get(piece);
      if (other !== undefined) {
        const why = 'another get returned the same substring at a different position';
        return { culprit: Math.max(get, other), involved: [piece, Math.min(get, other)], why };
      }
      this.isRecorded[end] = true;
      this.getByWrite.set(piece, get);
      end -= this.lengthOf(text, end);
      this.previousOf.set(piece, this.lastWrites[end]!);
    }
    return this.lastWrites[text.length]!;
  }

  private countSplits(text: string, end: number): void {
    let splitCounts = 0;
    let last = NONE;
    for (const length of this.writeLengths) {
      const start = end - length;
      if (start < 0 || this.splitCounts[start] === 0) continue;
      const piece = this.byText.get(text.slice(start, end));
      if (piece === undefined || (start > 0 && this.isPut(piece))) continue;
      splitCounts += this.splitCounts[start]!;
      last = piece;
    }
    this.splitCounts[end] = Math.min(splitCounts, AMBIGUOUS);
    this.lastWrites[end] = last;
    this.isRecorded[end] = false;
  }

  /** Returns the length of the written value that ends at position `end` of the text. */
  private lengthOf(text: string, end: number): number {
    const piece = this.lastWrites[end]!;
    return this.writeLengths.find(
      (length) => length <= end && this.byText.get(text.slice(end - length, end)) === piece,
    )!;
  }
}

function commonLength(a: string, b: string): number {
  if (b.startsWith(a)) return a.length;
  let length = 0;
  while (length < b.length && a.charCodeAt(length) === b.charCodeAt(length)) length++;
  return length;
}
