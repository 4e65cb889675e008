/**
 * Reads a history in whatever format it is written.
 *
 * The format is told by the first lines of the text, never by the name of the file. An empty text
 * is an empty history: a run that recorded nothing.
 */

import { CsvReader, looksLikeCsv } from './foreign/custom/csv';
import { EdnHistoryReader, looksLikeEdn } from './foreign/jepsen/ednHistory';
import { HistoryError, quoted } from './errors';
import { EtcdReportReader, looksLikeEtcdReport } from './foreign/robustness/etcdReport';
import { parseJson } from './exactJson';
import { withInitial, withWhatWasRead } from './initial';
import { JepsenLogReader, looksLikeJepsenLog } from './foreign/jepsen/jepsenLog';
import { JsonlReader } from './jsonl/jsonl';
import { firstObject } from './text/jsonStream';
import { eventCharactersMax } from './text/limits';
import { TextCleaner } from './text/lines';
import { toldFieldsIn, wordsOfFields } from './foreign/custom/toldFields';
import {
  isPorcupineOperation,
  looksLikePorcupinePage,
  PorcupinePageReader,
} from './foreign/porcupine/porcupine';
import type { History, HistoryReader } from './types';

export type HistoryFormat = 'jsonl' | 'jepsen-log' | 'edn' | 'etcd-report' | 'csv';

export const historyFormats: readonly HistoryFormat[] = [
  'jsonl',
  'jepsen-log',
  'edn',
  'etcd-report',
  'csv',
];

/** What a text may leave open. */
export interface ReadOptions {
  /** The state the store began with. Default: `initial` of the meta line, or an empty store. */
  readonly initial?: unknown;
  /** Whether values are `[key value]` of Jepsen's independent keys. Default: told by the values. */
  readonly independent?: boolean | undefined;
  /** Whether transactions that Elle judges are read all the same. Default false. */
  readonly keepsTransactions?: boolean | undefined;
  /**
   * Whether a history of nothing but equal reads gets the write that they presuppose. Default true.
   */
  readonly addsWhatWasRead?: boolean | undefined;
  /**
   * Which field of its records holds what, as `value=data,key=name,answer=seen`. Default: what the
   * first line of the text says in the same words; else their names and contents tell.
   */
  readonly fields?: string | undefined;
  /** Called now and then while much is done at once; what it throws ends the reading. */
  readonly look?: (() => void) | undefined;
}

/** `undefined` when no format fits. */
export function detectFormat(head: string): HistoryFormat | undefined {
  const text = head.trimStart();
  if (looksLikePorcupinePage(text) || looksLikePorcupine(text)) return 'jsonl';
  if (looksLikeEtcdReport(text)) return 'etcd-report';
  if (/^(?:\[\s*)?\{\s*"/.test(text) || /^\[\s*\]/.test(text)) return 'jsonl';
  if (looksLikeEdn(text)) return 'edn';
  if (looksLikeJepsenLog(text)) return 'jepsen-log';
  if (looksLikeCsv(text)) return 'csv';
  return undefined;
}

function looksLikePorcupine(text: string): boolean {
  const object = /^[[{]/.test(text) ? firstObject(text.slice(0, headCharactersMax)) : undefined;
  if (object === undefined) return false;
  try {
    return isPorcupineOperation(parseJson(object) as Readonly<Record<string, unknown>>);
  } catch {
    return false;
  }
}

function readerOf(
  format: HistoryFormat,
  file: string,
  { fields, ...options }: ReadOptions,
): HistoryReader {
  const told = fields === undefined ? {} : { fields: toldFieldsIn(fields) };
  switch (format) {
    case 'jsonl':
      return new JsonlReader(file, { ...options, ...told });
    case 'edn':
      return new EdnHistoryReader(file, { ...options, ...told });
    case 'jepsen-log':
      return new JepsenLogReader(file, options);
    case 'etcd-report':
      return new EtcdReportReader(file);
    case 'csv':
      return new CsvReader(file, { ...options, ...told });
  }
}

/** What all formats have in common: marks and line ends, limits, and the state they begin with. */
function completed(
  make: (options: ReadOptions) => HistoryReader,
  file: string,
  options: ReadOptions,
): HistoryReader {
  const cleaner = new TextCleaner();
  const reader = new ToldReader(make, options);
  const named = <Result>(read: () => Result): Result => {
    try {
      return read();
    } catch (error) {
      if (error instanceof HistoryError || !(error instanceof Error)) throw error;
      throw new HistoryError('damagedLine', `${file}: ${error.message}`);
    }
  };
  return {
    push: (chunk) => named(() => reader.push(cleaner.clean(chunk))),
    end: () => named(() => begun(reader.end(), options)),
  };
}

/** Reads the first line, which may say what the fields are, before it makes its reader. */
class ToldReader implements HistoryReader {
  private reader: HistoryReader | undefined;
  private head = '';

  constructor(
    private readonly make: (options: ReadOptions) => HistoryReader,
    private readonly options: ReadOptions,
  ) {}

  push(chunk: string): void {
    if (this.reader !== undefined) return this.reader.push(chunk);
    this.head += chunk;
    const hasLine = this.head.trimStart().includes('\n');
    if (hasLine || this.head.length > toldCharactersMax) this.begin();
  }

  end(): History {
    return (this.reader ?? this.begin()).end();
  }

  private begin(): HistoryReader {
    const { head, options } = this;
    const [line = ''] = /^\s*[^\n]*/.exec(head.slice(0, toldCharactersMax)) ?? [];
    const fields = wordsOfFields(line);
    this.reader = this.make({ ...options, fields: options.fields ?? fields });
    // The lines behind it keep their numbers.
    const rest = fields === undefined ? head : head.slice(line.length);
    this.head = '';
    this.reader.push(`${fields === undefined ? '' : line.replaceAll(/[^\n]/g, '')}${rest}`);
    return this.reader;
  }
}

function begun(history: History, options: ReadOptions): History {
  const { sections } = history;
  if (sections === undefined) {
    const initial = options.initial ?? history.meta['initial'] ?? undefined;
    if (initial !== undefined) return withInitial(history, initial);
    return options.addsWhatWasRead === false ? history : withWhatWasRead(history);
  }
  const all = sections.map((section) => begun(section, options));
  return { ...history, operations: all.flatMap(({ operations }) => operations), sections: all };
}

/** `file` is the name that errors give. */
export function createReader(
  format: HistoryFormat,
  file: string,
  options: ReadOptions = {},
): HistoryReader {
  return completed((told) => readerOf(format, file, told), file, options);
}

/** Characters that tell the format at the latest; the first lines do it earlier. */
const headCharactersMax = 64 * 1024;
/** Characters of a line that tells what the fields are. */
const toldCharactersMax = 2000;

/** A reader that finds out the format from the first lines. */
export function createDetectingReader(file: string, options: ReadOptions = {}): HistoryReader {
  return completed((told) => detectingReader(file, told), file, options);
}

function detectingReader(file: string, options: ReadOptions): HistoryReader {
  let reader: HistoryReader | undefined;
  let head = '';
  const detect = (isLast: boolean): void => {
    const format = detectFormat(head);
    if (format === undefined && !isLast) return;
    if (format === undefined) throw unknownFormat(file, head);
    const isPage = looksLikePorcupinePage(head.trimStart());
    reader = isPage ? new PorcupinePageReader(file) : readerOf(format, file, options);
    reader.push(head);
  };
  return {
    push(chunk: string): void {
      if (reader !== undefined) return reader.push(chunk);
      head += chunk;
      // A report of etcd may begin with a line that is only a brace.
      const hasLine = /^\s*\S[^\n]+\n/.test(head) || /^\s*\S\s*\n[^\n]*\n/.test(head);
      const isLong = head.length > headCharactersMax;
      if (hasLine || isLong) detect(isLong);
    },
    end(): History {
      if (reader === undefined && head.trim() !== '') detect(true);
      return reader?.end() ?? { meta: {}, operations: [], faults: [] };
    },
  };
}

/** What programs print of their objects, with what writes them down. */
const printed: readonly (readonly [RegExp, string])[] = [
  [
    /^\s*<(?:!doctype|html)/i,
    'is a page without a history: of pages only those of Porcupine hold one',
  ],
  [/^\[?\s*\{\s*'/, 'is what Python prints of an object: write it with json.dumps'],
  [/^&?\[?\{\s*\w+:[^\s:]/, 'is what Go prints of a struct: write it with json.Marshal'],
];

function unknownFormat(file: string, head: string): HistoryError {
  const lines = head.split('\n');
  const first = lines.findIndex((line) => line.trim() !== '');
  const shown = quoted(lines[first]!.trim());
  const what =
    printed.find(([begin]) => begin.test(head.trimStart()))?.[1] ??
    `is no history in any format known (${historyFormats.join(', ')}); see docs/histories.md`;
  return new HistoryError('unknownFormat', `${file}:${first + 1}: ${what}: ${shown}`);
}

/** Reads a whole text at once. */
export function readHistory(
  text: string,
  file = 'history',
  format?: HistoryFormat,
  options: ReadOptions = {},
): History {
  const reader =
    format === undefined
      ? createDetectingReader(file, options)
      : createReader(format, file, options);
  // A text at once has no more in it than one in chunks, and limits are reached as early.
  for (let at = 0; at < text.length; at += eventCharactersMax) {
    reader.push(text.slice(at, at + eventCharactersMax));
  }
  return reader.end();
}
