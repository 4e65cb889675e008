/**
 * Streams the native format, one JSON object per line. Also accepts a JSON array, multi-line
 * objects and a wrapper object (`containers.ts`). `recordedOperations.ts` reads the operations.
 *
 * Lines: `{"meta":{...}}` first, then events, fault records, `{"watch":[[rev,key,value],...]}` and
 * `{"watcher":{name,request,responses}}` in any order. `{"moreMeta":{...}}` adds meta fields that
 * are known only at the end of a run. Another meta line starts a new history with its own clock and
 * ids. Unreadable text after the last newline is what a killed run leaves, and is reported as
 * `torn`. Any other unreadable line is an error, because guessing could change the verdict.
 */

import { isNote, eventListsIn } from './foreign/custom/containers';
import { damagedLine, HistoryError } from './errors';
import { parseJsonOr } from './exactJson';
import { faultFrom, isFault, watcherFrom } from './jsonl/jsonlFields';
import { JsonObjects } from './text/jsonStream';
import { requireWithinLimits } from './text/limits';
import { LineSplitter } from './text/lines';
import { RecordedOperations, type RecordOptions } from './foreign/recordedOperations';
import { joinSections } from './sections';
import {
  isLive,
  type FaultRecord,
  type History,
  type HistoryMeta,
  type TornLine,
  type WatchedChange,
} from './types';
import { formatValue, isFields, type Fields } from './values';
import type { WatchLog } from './watches';

/** Reads text in chunks; `end` returns the history. */
export class JsonlReader {
  private readonly sections: History[] = [];
  private operations: RecordedOperations;
  private faults: FaultRecord[] = [];
  private watched: WatchedChange[] | undefined;
  private meta: HistoryMeta | undefined;
  private watches: WatchLog[] = [];
  private isStarted = false;
  private recordCount = 0;
  private readonly lines = new LineSplitter((text) => this.readLine(text));
  /** Set when reading a JSON array, or objects that span several lines. */
  private objects: JsonObjects | undefined;
  private linesInObjects = 0;

  /** `file` is the name used in error messages. */
  constructor(
    private readonly file: string,
    private readonly options: RecordOptions = {},
  ) {
    this.operations = new RecordedOperations(file, options);
  }

  push(chunk: string): void {
    if (!this.isStarted && chunk.trim() !== '') {
      this.isStarted = true;
      // A JSON array may be one line of any length, so split it by object instead of by line.
      if (chunk.trimStart().startsWith('[')) this.beginObjects();
    }
    if (this.objects === undefined || this.linesInObjects > 0) this.lines.push(chunk);
    else this.objects.push(chunk);
  }

  end(): History {
    let torn: TornLine | undefined;
    const rest = this.lines.end();
    if (rest !== '' && this.objects === undefined && this.parse(rest) === undefined) {
      torn = { line: this.lines.line, text: rest };
    } else if (rest !== '') this.readLine(rest);
    const unfinished = this.objects?.end() ?? '';
    if (unfinished !== '') torn = { line: this.objects!.line, text: unfinished };
    return joinSections([...this.sections, this.finishSection()], torn);
  }

  private beginObjects(): void {
    this.objects = new JsonObjects((text) => this.readRecord(text, this.parse(text)), true);
    this.objects.push('\n'.repeat(this.lines.line));
  }

  private get line(): number {
    return this.objects?.line ?? this.lines.line;
  }

  private finishSection(): History {
    const section: History = {
      ...this.operations.finish(this.meta, this.faults),
      ...(this.watched === undefined ? {} : { watch: this.watched }),
      ...(this.watches.length > 0 ? { watches: this.watches } : {}),
    };
    this.operations = new RecordedOperations(this.file, this.options);
    this.faults = [];
    this.watched = undefined;
    this.watches = [];
    return section;
  }

  private readMeta(meta: HistoryMeta): void {
    if (this.meta !== undefined) this.sections.push(this.finishSection());
    this.meta = meta;
    this.operations.pairing.interpretsErrors = !isLive(meta);
  }

  private readLine(text: string): void {
    if (text.trim() === '') return;
    const isOpen = (): boolean => this.recordCount === 0 && /[[{,]\s*$/.test(text);
    const fields = this.objects === undefined ? this.parse(text) : undefined;
    if (fields !== undefined || (this.objects === undefined && !isOpen())) {
      this.readRecord(text, fields);
      return;
    }
    if (this.objects === undefined) {
      this.beginObjects();
      this.linesInObjects = this.lines.line;
    }
    // The splitter skips empty lines, so add them back to keep line numbers correct.
    this.objects!.push(`${'\n'.repeat(this.lines.line - this.linesInObjects)}${text}`);
    this.linesInObjects = this.lines.line;
  }

  private parse(text: string): Fields | undefined {
    try {
      requireWithinLimits(text);
    } catch (error) {
      throw damagedLine({ file: this.file, line: this.line }, text, (error as Error).message);
    }
    return parseFields(text);
  }

  private readRecord(text: string, fields: Fields | undefined): void {
    try {
      if (fields === undefined) throw new Error('not a JSON object');
      if (!this.readSpecial(fields)) this.operations.add(fields, this.line);
      this.recordCount++;
    } catch (error) {
      if (error instanceof HistoryError) throw error;
      throw damagedLine({ file: this.file, line: this.line }, text, (error as Error).message);
    }
  }

  /** Reads a record that is not an operation, such as a fault. Returns false for operations. */
  private readSpecial(fields: Fields): boolean {
    if (fields['type'] !== undefined || fields['call'] !== undefined) return false;
    const { meta, moreMeta, watch, watcher } = fields;
    const isOnlyField = Object.keys(fields).length === 1;
    if (isFault(fields)) this.faults.push(faultFrom(fields));
    else if (isOnlyField && meta !== undefined) this.readMeta(meta as HistoryMeta);
    else if (isOnlyField && moreMeta !== undefined) {
      this.meta = { ...this.meta, ...(moreMeta as HistoryMeta) };
    } else if (isOnlyField && watch !== undefined) this.readWatch(watch);
    else if (isOnlyField && watcher !== undefined) this.watches.push(watcherFrom(watcher));
    else if (this.recordCount === 0 && isHeader(fields)) this.readMeta(fields);
    else return this.readLists(fields);
    return true;
  }

  /** Reads an object that wraps a whole history, like `recorder.history()`; false if it is not. */
  private readLists(fields: Fields): boolean {
    const { operations, history, events } = fields;
    const list = operations ?? history ?? events;
    const hasList = Array.isArray(list) && this.recordCount === 0;
    if (!hasList && !isNote(fields)) return false;
    const lists = hasList ? [list as readonly Fields[]] : eventListsIn(fields);
    if (lists.length === 0) return false;
    const { meta } = fields;
    if (typeof meta === 'object' && meta !== null) this.readMeta(meta as HistoryMeta);
    for (const record of lists.flat()) {
      if (!this.readSpecial(record)) this.operations.add(record, this.line);
    }
    for (const fault of (fields['faults'] ?? []) as readonly Fields[]) {
      this.faults.push(faultFrom(fault));
    }
    return true;
  }

  private readWatch(rows: unknown): void {
    if (!Array.isArray(rows)) throw new Error('"watch" is not a list');
    this.watched ??= [];
    for (const row of rows as unknown[]) {
      if (!Array.isArray(row) || !Number.isSafeInteger(row[0]) || typeof row[1] !== 'string') {
        throw new Error(`a watched change is not [revision, key, value]: ${formatValue(row)}`);
      }
      this.watched.push({ rev: row[0] as number, key: row[1], value: (row as unknown[])[2] });
    }
  }
}

/** Whether a record is a header line, such as `{"model":"register"}`. */
function isHeader(fields: Fields): boolean {
  const { model, initial } = fields;
  return (typeof model === 'string' || initial !== undefined) && isNote(fields);
}

/** Matches strings, and the non-JSON numbers that Python and Go write. */
const NON_JSON_NUMBERS = /"(?:[^"\\]|\\.)*"|-?\bInfinity\b|\bNaN\b/g;

/** Parses a JSON object, reading Infinity and NaN as null; undefined if the text is invalid. */
function parseFields(text: string): Fields | undefined {
  let parsed = parseJsonOr(text, undefined);
  if (parsed === undefined && /Infinity|NaN/.test(text)) {
    const valid = text.replaceAll(NON_JSON_NUMBERS, (token) => (token[0] === '"' ? token : 'null'));
    parsed = parseJsonOr(valid, undefined);
  }
  return isFields(parsed) ? parsed : undefined;
}
