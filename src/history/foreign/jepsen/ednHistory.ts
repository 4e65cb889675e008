/**
 * Reads histories of EDN maps, either consecutive or wrapped in a vector:
 * `{:process 0, :type :invoke, :f :append, :key "4", :value "x 0 1 y"}`.
 *
 * Porcupine's KV logs and Jepsen's `history.edn` use this format. A map may span lines, but ends at
 * a line that starts another map. Only an unterminated last line may fail to parse.
 */

import { EdnReader, UnfinishedEdn } from './edn';
import { EdnEvents } from './ednEvents';
import { EdnStream } from './ednStream';
import { damagedLine } from '../../errors';
import { EVENT_CHARACTERS_MAX, tooLong } from '../../text/limits';
import { LineSplitter } from '../../text/lines';
import type { RecordOptions } from '../recordedOperations';
import type { History, TornLine } from '../../types';

/** Captures the first character after whitespace and comments. */
const FIRST_CHARACTER = /^(?:[\s,]|;[^\n]*\n)*([^\s,;])/;

/** Parse attempts for a multi-line map. After that it is parsed only when the next map starts. */
const PARSE_TRIES_MAX = 20;

/** Whether the text starts like an EDN history. */
export function looksLikeEdn(head: string): boolean {
  const reader = new EdnReader(head);
  try {
    reader.skipBracket('[(');
    if (reader.atEnd()) return false;
  } catch {
    return false;
  }
  return /^(?:#[\w.$/-]+\s*)?\{[\s,]*:/.test(head.slice(reader.offset, reader.offset + 200));
}

export class EdnHistoryReader {
  private readonly lines = new LineSplitter((text) => this.readLine(text));
  private readonly events: EdnEvents;
  /** Input buffered until it is known whether the text starts with a vector. */
  private head: string | undefined = '';
  /** Streaming reader that is used if the events are wrapped in one EDN vector. */
  private vector: EdnStream | undefined;
  /** A map that continues on the next line. */
  private unfinished: { readonly line: number; text: string; tries: number } | undefined;

  constructor(
    private readonly file: string,
    options: RecordOptions = {},
  ) {
    this.events = new EdnEvents(file, options);
  }

  push(chunk: string): void {
    if (this.head === undefined) return this.feed(chunk);
    this.head += chunk;
    const first = FIRST_CHARACTER.exec(this.head)?.[1];
    if (first === undefined) return;
    // Metadata and discarded forms may precede a vector.
    if (/^[[(^]/.test(first) || /^[^#]*#_/.test(this.head)) {
      this.vector = new EdnStream((event, line) => this.events.read(event, line));
    }
    const text = this.head;
    this.head = undefined;
    this.feed(text);
  }

  private feed(text: string): void {
    if (this.vector === undefined) this.lines.push(text);
    else this.readVector(() => this.vector!.push(text));
  }

  end(): History {
    if (this.vector !== undefined) {
      return this.events.finish(this.readVector(() => this.vector!.end()));
    }
    const rest = this.lines.end();
    if (/^[{#]/.test(rest) && (this.unfinished?.tries ?? 0) > PARSE_TRIES_MAX) this.finishMap();
    if (rest !== '') {
      const line = this.unfinished?.line ?? this.lines.line;
      const text = this.unfinished === undefined ? rest : `${this.unfinished.text}\n${rest}`;
      this.unfinished = undefined;
      if (!this.readEvents(text, line)) return this.events.finish({ line, text });
    }
    this.finishMap();
    return this.events.finish(undefined);
  }

  /** Runs `read` on the EDN vector. Returns the last event if a crash cut it off. */
  private readVector(read: () => void): TornLine | undefined {
    try {
      read();
      return undefined;
    } catch (error) {
      const { unread } = this.vector!;
      const text = unread.trimStart();
      const whitespace = unread.slice(0, unread.length - text.length);
      const line = this.vector!.line + whitespace.split('\n').length - 1;
      if (error instanceof UnfinishedEdn && !/\n\s*(?:#\S+\s*)?\{/.test(text)) {
        return text === '' ? undefined : { line, text };
      }
      throw this.lineError(line, text.split('\n')[0]!, (error as Error).message);
    }
  }

  private readLine(text: string): void {
    const { unfinished } = this;
    if (unfinished === undefined) {
      const { line } = this.lines;
      if (!this.readEvents(text, line)) this.unfinished = { line, text, tries: 0 };
      return;
    }
    if (/^[{#]/.test(text)) {
      this.finishMap();
      return this.readLine(text);
    }
    unfinished.text += `\n${text}`;
    if (unfinished.text.length > EVENT_CHARACTERS_MAX) throw tooLong(`line ${unfinished.line}`);
    // Only a line with a closing brace can end the map.
    if (!text.includes('}') || ++unfinished.tries > PARSE_TRIES_MAX) return;
    this.unfinished = undefined;
    if (!this.readEvents(unfinished.text, unfinished.line)) this.unfinished = unfinished;
  }

  /** Reads all maps in a text. Returns false if the text ends inside a map. */
  private readEvents(text: string, line: number): boolean {
    try {
      const reader = new EdnReader(text);
      // There is nearly always only one map, and pushing to an empty array allocates 17 slots.
      const events = reader.atEnd() ? [] : [reader.read()];
      while (!reader.atEnd()) events.push(reader.read());
      for (const event of events) this.events.read(event, line);
    } catch (error) {
      if (error instanceof UnfinishedEdn) return false;
      throw this.lineError(line, text, (error as Error).message);
    }
    return true;
  }

  private finishMap(): void {
    if (this.unfinished === undefined) return;
    const { line, text } = this.unfinished;
    this.unfinished = undefined;
    if (this.readEvents(text, line)) return;
    throw this.lineError(line, text.split('\n')[0]!, 'ends in the middle of a value');
  }

  private lineError(line: number, text: string, reason: string): Error {
    return damagedLine({ file: this.file, line }, text, reason);
  }
}
