/**
 * Reads CSV-like tables: a header line, then one record per line. Empty cells have no value, and
 * lines above the header are skipped. Field roles are inferred by `foreignRecords.ts`.
 */

import { listed } from '../../../base/helpers/words';
import { damagedLine } from '../../errors';
import { hasCommonName, parseTimeFieldName } from '../../normalize/fieldNames';
import { canonicalName } from '../../normalize/operationNames';
import { CellReader, readDecimalCommas, type Cell } from './csvCells';
import { LineSplitter } from '../../text/lines';
import { RecordedOperations, type RecordOptions } from '../recordedOperations';
import type { History } from '../../types';
import { EVENT_CHARACTERS_MAX, EVENT_VALUES_MAX, tooLong, tooManyValues } from '../../text/limits';

const separators = [',', ';', '\t', '|'];
const CELLS_MIN = 3;

/** The cells of a record that have been parsed so far. */
interface Row {
  readonly cells: Cell[];
  /** A quoted cell that continues on the next line. */
  readonly open?: string;
}

/** Parses one line. Only a quote at the start of a cell is special, as in RFC 4180. */
function parseRow(line: string, separator: string, { cells, open }: Row = { cells: [] }): Row {
  let quoted = open === undefined ? undefined : `${open}\n`;
  for (let at = 0; at <= line.length; quoted = undefined) {
    if (quoted === undefined) {
      let first = at;
      while (line[first] === ' ') first++;
      if (line[first] === '"') {
        quoted = '';
        at = first + 1;
      }
    }
    if (quoted !== undefined) {
      let close = line.indexOf('"', at);
      while (close !== -1 && line[close + 1] === '"') close = line.indexOf('"', close + 2);
      quoted += line.slice(at, close === -1 ? undefined : close).replaceAll('""', '"');
      if (close === -1) return { cells, open: quoted };
      at = close + 1;
    }
    const next = line.indexOf(separator, at);
    const end = next === -1 ? line.length : next;
    const rest = line.slice(at, end);
    cells.push({
      text: quoted === undefined ? rest : quoted + rest.trimEnd(),
      isQuoted: quoted !== undefined,
    });
    if (cells.length > EVENT_VALUES_MAX) throw tooManyValues();
    at = end + 1;
  }
  return { cells };
}

const isBlank = ({ text }: Cell): boolean => text.trim() === '';

interface Header {
  readonly separator: string;
  readonly cells: readonly Cell[];
}

/** Parses a header line; undefined if the line names no operation, or no time or event type. */
function parseHeader(line: string): Header | undefined {
  for (const separator of separators) {
    const rawCells = parseRow(line, separator).cells;
    const cells = rawCells.slice(0, rawCells.findLastIndex((cell) => !isBlank(cell)) + 1);
    const names = cells.map(({ text }) => text.trim());
    const areNames = names.length >= CELLS_MIN && names.every((name) => /^[A-Za-z]/.test(name));
    const operation = names.findLast((name) => hasCommonName(name, 'f'));
    const ordersEvents = (name: string): boolean =>
      parseTimeFieldName(name) !== undefined ||
      (names.some((other) => other !== name && hasCommonName(other, 'f')) &&
        /^(?:event|type|phase|kind)$/i.test(name));
    if (areNames && operation !== undefined && names.some(ordersEvents))
      return { separator, cells };
  }
  return undefined;
}

/**
 * Returns how to trim unquoted data. Spaces around a cell are layout, but appended strings often
 * end with one, so a table with appends is trimmed only on the sides where that word is padded.
 */
function trimmerFor(append: string | undefined): (text: string) => string {
  if (append === undefined || append !== append.trimEnd()) return (text) => text.trim();
  return append === append.trimStart() ? (text) => text : (text) => text.trimStart();
}

const HEAD_LINES_MAX = 10;

/** Whether the text starts like a CSV table of operations. */
export function looksLikeCsv(head: string): boolean {
  return head
    .split('\n', HEAD_LINES_MAX)
    .some((line) => line.length < 2000 && parseHeader(line) !== undefined);
}

export class CsvReader {
  private readonly operations: RecordedOperations;
  private readonly lines = new LineSplitter((text) => this.readLine(text));
  private header: Header | undefined;
  private readonly rows: (readonly [cells: Cell[], line: number])[] = [];
  /** A record whose last cell continues on the next line. */
  private partial: { readonly line: number; readonly text: string; readonly row: Row } | undefined;

  /** `file` is the name used in error messages. */
  constructor(
    private readonly file: string,
    options: RecordOptions = {},
  ) {
    // CSV is never in the native format, so always infer what the columns mean.
    this.operations = new RecordedOperations(file, { ...options, fields: options.fields ?? {} });
  }

  push(chunk: string): void {
    this.lines.push(chunk);
  }

  end(): History {
    const lastLine = this.lines.end();
    if (lastLine !== '') this.readLine(lastLine);
    if (this.partial !== undefined) {
      const { line, text } = this.partial;
      // Only the last line may be cut off by a crash. Tolerating more would silently drop records.
      if (line < this.lines.line) {
        throw damagedLine({ file: this.file, line }, text, 'opens a quote that is never closed');
      }
      return { ...this.finish(), torn: { line, text } };
    }
    return this.finish();
  }

  private finish(): History {
    const header = this.header?.cells ?? [];
    const isAppend = ({ text }: Cell): boolean => canonicalName(text) === 'append';
    const append = this.rows.find(([cells]) => cells.some(isAppend))?.[0].find(isAppend);
    if (this.header?.separator === ';')
      readDecimalCommas(
        header,
        this.rows.map(([cells]) => cells),
      );
    const reader = new CellReader(header, trimmerFor(append?.text));
    this.rows.reverse();
    for (let row = this.rows.pop(); row !== undefined; row = this.rows.pop()) {
      this.operations.add(reader.recordOf(row[0]), row[1]);
    }
    const history = this.operations.finish(undefined, []);
    if (reader.droppedWords.size === 0) return history;
    const note = `${listed([...reader.droppedWords])} without quotes was read as no value`;
    return { ...history, readings: [...(history.readings ?? []), note] };
  }

  private readLine(text: string): void {
    if (this.header === undefined) {
      this.header = parseHeader(text);
      return;
    }
    const start = this.partial ?? { line: this.lines.line, text };
    const row = parseRow(text, this.header.separator, this.partial?.row);
    this.partial = row.open === undefined ? undefined : { ...start, row };
    if (row.open === undefined) this.readRecord(start.text, start.line, row.cells);
    else if (row.open.length > EVENT_CHARACTERS_MAX) throw tooLong(`a cell on line ${start.line}`);
  }

  private readRecord(text: string, line: number, cells: Cell[]): void {
    const fields = this.header!.cells;
    if (cells.every(isBlank)) return;
    if (!cells.slice(fields.length).every(isBlank)) {
      const reason = `has ${cells.length} cells, but the header has ${fields.length}`;
      throw damagedLine({ file: this.file, line }, text, reason);
    }
    this.rows.push([cells, line]);
  }
}
