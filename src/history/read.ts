/** Reads a history, detecting the format from its first lines. Empty text is an empty history. */

import { CsvReader, looksLikeCsv } from './foreign/custom/csv';
import { EdnHistoryReader, looksLikeEdn } from './foreign/jepsen/ednHistory';
import { HistoryError, quoted } from './errors';
import { etcdReportReader, looksLikeEtcdReport } from './foreign/robustness/etcdReport';
import { parseJsonOr } from './exactJson';
import { withInitial, withImpliedWrites } from './initial';
import { JepsenLogReader, looksLikeJepsenLog } from './foreign/jepsen/jepsenLog';
import { JoinedRecords } from './join';
import { withMissingValues } from './normalize/missingValues';
import { JsonlReader } from './jsonlReader';
import { firstObject } from './text/jsonStream';
import { EVENT_CHARACTERS_MAX } from './text/limits';
import { TextCleaner } from './text/lines';
import { parseFieldsOption, fieldsOptionIn } from './foreign/custom/specifiedFields';
import {
  isPorcupineOperation,
  looksLikePorcupinePage,
  PorcupinePageReader,
} from './foreign/porcupine/porcupine';
import type { History, HistoryReader } from './types';
import { isFields } from './values';

const formats = ['jsonl', 'jepsen-log', 'edn', 'etcd-report', 'csv'] as const;

export type HistoryFormat = (typeof formats)[number];
export const historyFormats: readonly HistoryFormat[] = formats;

/** Options that resolve ambiguities in the input. */
export interface ReadOptions {
  /** The store's initial state. Default: `initial` in the meta line, or an empty store. */
  readonly initial?: unknown;
  /** Whether values are `[key value]` pairs of Jepsen's independent keys. Default: detected. */
  readonly independent?: boolean | undefined;
  /** Whether to read rw-register transactions instead of rejecting them. Default false. */
  readonly keepsTransactions?: boolean | undefined;
  /** True accepts any Jepsen workload. False also rejects values that fit no built-in model. */
  readonly hasOwnModel?: boolean | undefined;
  /** Whether to add a write of the value read if a history has only equal reads. Default true. */
  readonly addsWhatWasRead?: boolean | undefined;
  /**
   * Which fields hold what, such as `value=data,key=name,answer=seen`. Default: a `fields` line at
   * the start of the text; otherwise this is inferred from the field names and values.
   */
  readonly fields?: string | undefined;
  /** The result of a read that means "not found". Default: usual words that nothing wrote. */
  readonly missing?: string | undefined;
  /** Called periodically while a large input is read. It can throw to abort reading. */
  readonly look?: (() => void) | undefined;
}

/** Detects the format of a history from its first lines. Returns `undefined` if none matches. */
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
  const object = /^[[{]/.test(text) ? firstObject(text.slice(0, HEAD_CHARACTERS_MAX)) : undefined;
  const fields = parseJsonOr(object ?? '', undefined);
  return isFields(fields) && isPorcupineOperation(fields);
}

/** The options of one file, which may be a part of a history that spans several. */
interface FileOptions extends ReadOptions {
  readonly joined?: JoinedRecords;
}

function readerOf(
  format: HistoryFormat,
  file: string,
  { fields, joined, ...rest }: FileOptions,
): HistoryReader {
  const parsed = { ...rest, fields: fields === undefined ? undefined : parseFieldsOption(fields) };
  const options = joined?.divert(parsed) ?? parsed;
  switch (format) {
    case 'jsonl':
      return new JsonlReader(file, options);
    case 'edn':
      return new EdnHistoryReader(file, options);
    case 'jepsen-log':
      return new JepsenLogReader(file, options);
    case 'etcd-report':
      return etcdReportReader(file);
    case 'csv':
      return new CsvReader(file, options);
  }
}

/**
 * Creates a reader, which detects the format unless it is given. `file` is the name used in error
 * messages. All formats share the handling of line endings, errors and the initial state.
 */
export function createReader(
  format: HistoryFormat | undefined,
  file: string,
  options: FileOptions = {},
): HistoryReader {
  const finish = (history: History): History =>
    options.joined === undefined ? completed(history, options) : history;
  const cleaner = new TextCleaner();
  const reader = deferredReader((head, isLast) => {
    const hasLine = head.trimStart().includes('\n') || head.length > FIELDS_LINE_CHARACTERS_MAX;
    if (!hasLine && !isLast) return undefined;
    const [line = ''] = /^\s*[^\n]*/.exec(head.slice(0, FIELDS_LINE_CHARACTERS_MAX)) ?? [];
    const fields = fieldsOptionIn(line);
    const resolved = { ...options, fields: options.fields ?? fields };
    const next = format ? readerOf(format, file, resolved) : detectingReader(file, resolved);
    // Blank out the `fields` line but keep its newlines, so that line numbers stay correct.
    next.push(
      fields === undefined ? head : line.replaceAll(/[^\n]/g, '') + head.slice(line.length),
    );
    return next;
  });
  const withFileInErrors = <Result>(read: () => Result): Result => {
    try {
      return read();
    } catch (error) {
      if (error instanceof HistoryError || !(error instanceof Error)) throw error;
      throw new HistoryError('damagedLine', `${file}: ${error.message}`);
    }
  };
  return {
    push: (chunk) => withFileInErrors(() => reader.push(cleaner.clean(chunk))),
    end: () => withFileInErrors(() => finish(reader.end())),
  };
}

/** Buffers the start of a text until `begin` has passed it to a reader, which gets the rest. */
function deferredReader(
  begin: (head: string, isLast: boolean) => HistoryReader | undefined,
): HistoryReader {
  let reader: HistoryReader | undefined;
  let head = '';
  return {
    push(chunk: string): void {
      if (reader === undefined) reader = begin((head += chunk), false);
      else reader.push(chunk);
    },
    end: () => (reader ?? begin(head, true))?.end() ?? { meta: {}, operations: [], faults: [] },
  };
}

/** Applies the options that add to what the file says: the initial state, and "not found". */
function completed(history: History, options: ReadOptions): History {
  const { sections, otherKeys, otherReadings } = history;
  if (sections !== undefined) {
    const all = sections.map((section) => completed(section, options));
    return { ...history, operations: all.flatMap(({ operations }) => operations), sections: all };
  }
  const initial = options.initial ?? history.meta['initial'] ?? undefined;
  const complete = (part: History): History => {
    // The initial state comes first, because a word that it contains is a value.
    if (initial !== undefined)
      return withMissingValues(withInitial(part, initial), options.missing);
    const found = withMissingValues(part, options.missing);
    return options.addsWhatWasRead === false ? found : withImpliedWrites(found);
  };
  const operationsOf = ({ operations }: Pick<History, 'operations'>): History['operations'] =>
    complete({ ...history, operations }).operations;
  const others = otherReadings?.map((other) => ({
    fields: other.fields,
    asRead: other.asRead,
    advice: other.advice,
    get operations() {
      return operationsOf(other);
    },
  }));
  return {
    ...complete(history),
    ...(otherKeys && { otherKeys: { ...otherKeys, operations: operationsOf(otherKeys) } }),
    ...(others && { otherReadings: others }),
  };
}

/** Reads several files as one history. Read each file to its end before the next one. */
export class JoiningReader {
  private readonly joined: JoinedRecords;

  /** `name` is used in error messages that concern the whole history. */
  constructor(
    name: string,
    private readonly options: ReadOptions = {},
  ) {
    this.joined = new JoinedRecords(name);
  }

  /** Returns the reader of the next file. Its format is detected unless `format` is given. */
  nextFile(file: string, format?: HistoryFormat): Pick<HistoryReader, 'push'> & { end(): void } {
    const options: FileOptions = { ...this.options, joined: this.joined };
    const reader = createReader(format, file, options);
    return {
      push: (chunk) => reader.push(chunk),
      end: () => this.joined.endFile(file, reader.end()),
    };
  }

  end(): History {
    return completed(this.joined.finish(), this.options);
  }
}

/** Maximum number of characters to buffer for format detection. */
const HEAD_CHARACTERS_MAX = 64 * 1024;
/** Maximum length of the `fields` directive line. */
const FIELDS_LINE_CHARACTERS_MAX = 2000;

/** Creates a reader that detects the format from the first lines. */
export function createDetectingReader(file: string, options: ReadOptions = {}): HistoryReader {
  return createReader(undefined, file, options);
}

function detectingReader(file: string, options: ReadOptions): HistoryReader {
  return deferredReader((head, isLast) => {
    // Wait for one full line, or two if the first is only a brace, as in an etcd report.
    const hasLine = /^\s*\S[^\n]+\n/.test(head) || /^\s*\S\s*\n[^\n]*\n/.test(head);
    const mustDecide = head.length > HEAD_CHARACTERS_MAX || (isLast && head.trim() !== '');
    const format = hasLine || mustDecide ? detectFormat(head) : undefined;
    if (format === undefined && mustDecide) throw unknownFormat(file, head);
    if (format === undefined) return undefined;
    const isPage = looksLikePorcupinePage(head.trimStart());
    const reader = isPage ? new PorcupinePageReader(file) : readerOf(format, file, options);
    reader.push(head);
    return reader;
  });
}

/** Common inputs that are not histories, each with advice for the user. */
const commonMistakes: readonly (readonly [RegExp, string])[] = [
  [/^\s*<(?:!doctype|html)/i, 'this HTML page has no history; only Porcupine pages are supported'],
  [/^\[?\s*\{\s*'/, 'this is a printed Python object, not JSON: write it with json.dumps'],
  [/^&?\[?\{\s*\w+:[^\s:]/, 'this is a printed Go struct, not JSON: write it with json.Marshal'],
];

function unknownFormat(file: string, head: string): HistoryError {
  const lines = head.split('\n');
  const first = lines.findIndex((line) => line.trim() !== '');
  const firstLine = quoted(lines[first]!.trim());
  const reason =
    commonMistakes.find(([begin]) => begin.test(head.trimStart()))?.[1] ??
    `not a known history format (${historyFormats.join(', ')}); see docs/reference/formats.md`;
  return new HistoryError('unknownFormat', `${file}:${first + 1}: ${reason}: ${firstLine}`);
}

/** Parses a history from a string. The format is detected unless `format` is given. */
export function readHistory(
  text: string,
  file = 'history',
  format?: HistoryFormat,
  options: ReadOptions = {},
): History {
  const reader = createReader(format, file, options);
  // Feed the text in chunks, so that limits apply as early as they do for a stream.
  for (let at = 0; at < text.length; at += EVENT_CHARACTERS_MAX) {
    reader.push(text.slice(at, at + EVENT_CHARACTERS_MAX));
  }
  return reader.end();
}
