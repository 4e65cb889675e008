/**
 * Reads EDN values, consecutive or wrapped in a vector, from a text that arrives in chunks.
 *
 * Invariant: the text after the last complete value is reparsed only when it has doubled, so a long
 * value costs at most twice its length.
 */

import { EdnReader, UnfinishedEdn } from './edn';
import type { EdnValue } from './ednAtoms';
import { EVENT_CHARACTERS_MAX, tooLong } from '../../text/limits';

/** An error this close to the end of a chunk may just be a truncated name or escape. */
const TRUNCATION_MARGIN = 64;

export class EdnStream {
  /** The 1-based line on which the current value starts. */
  line = 1;
  private buffer = '';
  private isInSequence = false;
  private retryAtLength = 0;

  /** `use` receives each parsed value. It may throw an error to reject the value. */
  constructor(private readonly use: (value: EdnValue, line: number) => void) {}

  push(chunk: string): void {
    this.buffer += chunk;
    if (this.buffer.length < this.retryAtLength) return;
    this.read(false);
    this.retryAtLength = 2 * this.buffer.length;
    if (this.buffer.length > EVENT_CHARACTERS_MAX) throw tooLong(`the value on line ${this.line}`);
  }

  /** Reads the remaining text. Throws UnfinishedEdn if it ends inside a value. */
  end(): void {
    this.read(true);
  }

  /** The text that has not been parsed yet. */
  get unread(): string {
    return this.buffer;
  }

  private read(isLast: boolean): void {
    const text = this.buffer;
    const reader = new EdnReader(text);
    let consumed = 0;
    const advanceTo = (offset: number): void => {
      for (; consumed < offset; consumed++) if (text.charCodeAt(consumed) === 10) this.line++;
    };
    try {
      for (;;) {
        const value = this.next(reader, isLast, text.length);
        if (value === 'nothing') break;
        if (value !== 'sign') {
          advanceTo(value.from);
          this.use(value.value, this.line);
        }
        advanceTo(reader.offset);
      }
    } finally {
      this.buffer = text.slice(consumed);
    }
  }

  /** Returns the next value; `sign` if it read a bracket, or `nothing` if more input is needed. */
  private next(
    reader: EdnReader,
    isLast: boolean,
    length: number,
  ): { readonly from: number; readonly value: EdnValue } | 'sign' | 'nothing' {
    try {
      if (reader.atEnd()) return 'nothing';
      if (reader.skipBracket(this.isInSequence ? '])' : '[(')) {
        this.isInSequence = !this.isInSequence;
        return 'sign';
      }
      const from = reader.offset;
      return { from, value: reader.read() };
    } catch (error) {
      const isTruncated =
        error instanceof UnfinishedEdn || reader.offset > length - TRUNCATION_MARGIN;
      if (isLast || !isTruncated) throw error;
      return 'nothing';
    }
  }
}
