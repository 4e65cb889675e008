/**
 * Reads the log of a Jepsen run from any version, and its `history.txt`.
 *
 * An event has columns for the process, type, function and value: `0 :invoke :cas [1 2]`. In a log
 * it follows the logger `jepsen.util` (`jepsen.print` since 2025), with or without a timestamp.
 * Other lines are skipped, but a line with a partial event is an error. A failed or indeterminate
 * operation may have a reason (`:timed-out`) as its value, which becomes its error.
 *
 * In the 2014 logs, which have no time or thread, a failed cas saw a different value. In later
 * logs, a failure only means that nothing happened.
 */

import { EdnReader, parseEdn } from './edn';
import type { EdnValue } from './ednAtoms';
import { counted } from '../../../base/helpers/words';
import { damagedLine, HistoryError } from '../../errors';
import { LineSplitter } from '../../text/lines';
import { joinSections } from '../../sections';
import { NO_EFFECT, ProcessPairing, type JepsenOptions } from './processes';
import type { History, Outcome, TornLine } from '../../types';

const LOGGER = String.raw`.*?\bjepsen\.(?:util|print)(?::|\s+-)?\s+`;
const COLUMNS = String.raw`(\d+|:nemesis)\s+:(invoke|ok|fail|info)\s+:(\S+)\s*([^]*)$`;
const EVENT_LINE = new RegExp(`^(?:${LOGGER})?${COLUMNS}`);
/** Matches a log line that contains part of an event, such as a truncated one. */
const PART_OF_EVENT = new RegExp(`^${LOGGER}(?:\\d+|:nemesis)\\s|\\t:(?:invoke|ok|fail|info)\\t:`);
const LOG_LINE_2014 = /^[A-Z]+\s+jepsen\.util\s+-\s/;
const BEGINS_RUN = /\bjepsen\.core(?::|\s+-)?\s+Running test/;
/** Starts an ANSI colour code. */
const ESCAPE = '\u001b';
const COLOURS = new RegExp(`${ESCAPE}\\[[\\d;]*m`, 'g');
const LEVELS = 'TRACE|DEBUG|INFO|WARN|ERROR|FATAL';
const LOG_LINE = new RegExp(`^(?:[\\d-]+[ T][\\d:.,]+\\S*\\s+)?(?:${LEVELS})\\s.*jepsen`, 'm');

/** Whether the text starts like a Jepsen log. */
export function looksLikeJepsenLog(head: string): boolean {
  const text = head.replaceAll(COLOURS, '');
  return LOG_LINE.test(text) || new RegExp(`^${COLUMNS}`, 'm').test(text);
}

export class JepsenLogReader {
  private readonly lines = new LineSplitter((text) => this.readLine(text));
  private processes: ProcessPairing;
  private eventCount = 0;
  /** Histories of earlier runs, since one console log may contain several. */
  private readonly runs: History[] = [];

  constructor(
    private readonly file: string,
    private readonly options: JepsenOptions = {},
  ) {
    this.processes = new ProcessPairing(file, options);
  }

  push(chunk: string): void {
    this.lines.push(chunk);
  }

  end(): History {
    const lastLine = this.lines.end();
    let torn: TornLine | undefined;
    if (lastLine !== '') {
      if (isCompleteLine(lastLine)) this.readLine(lastLine);
      else torn = { line: this.lines.line, text: lastLine };
    }
    if (this.eventCount === 0 && this.lines.line > 0) {
      const reason = `no jepsen.util or jepsen.print event in ${counted(this.lines.line, 'line')}`;
      throw new HistoryError('unknownFormat', `${this.file}: ${reason}`);
    }
    return joinSections([...this.runs, this.processes.finish({}, torn)], torn);
  }

  private readLine(rawLine: string): void {
    const text = rawLine.includes(ESCAPE) ? rawLine.replaceAll(COLOURS, '') : rawLine;
    const match = EVENT_LINE.exec(text);
    if (match === null) {
      if (BEGINS_RUN.test(text) && this.processes.count > 0) {
        this.runs.push(this.processes.finish({}, undefined));
        this.processes = new ProcessPairing(this.file, this.options);
      }
      if (PART_OF_EVENT.test(text)) throw this.lineError(text, 'not a valid jepsen.util event');
      return;
    }
    this.eventCount++;
    this.processes.line = this.lines.line;
    const [, process, type, f, value] = match as unknown as readonly string[];
    try {
      if (process === ':nemesis') this.processes.fault(f!, value);
      else {
        const is2014Log = LOG_LINE_2014.test(text);
        this.readEvent(Number(process), type as 'invoke' | Outcome, f!, value!, is2014Log);
      }
    } catch (error) {
      throw this.lineError(text, (error as Error).message);
    }
  }

  private readEvent(
    process: number,
    type: 'invoke' | Outcome,
    f: string,
    text: string,
    is2014Log: boolean,
  ): void {
    if (type === 'invoke') {
      this.processes.invoke(process, f, undefined, readValue(text));
    } else if (type === 'ok') {
      this.processes.complete(process, { f, type, value: readValue(text) });
    } else {
      const end = valueOrError(text);
      const hasNoDetail = type === 'fail' && !is2014Log && end.error === undefined;
      const error = hasNoDetail ? { error: NO_EFFECT } : {};
      this.processes.complete(process, { f, type, ...end, ...error });
    }
  }

  private lineError(text: string, reason: string): Error {
    return damagedLine({ file: this.file, line: this.lines.line }, text, reason);
  }
}

/** Parses a value, with fast paths for numbers and nil, which are nearly all values. */
function readValue(text: string): EdnValue {
  if (text === 'nil') return null;
  const code = text.charCodeAt(0);
  if (code >= 49 && code <= 57 && /^\d{1,15}$/.test(text)) return Number(text);
  return parseEdn(text);
}

/** Parses the last column of a failed or indeterminate operation: a value, an error or both. */
function valueOrError(text: string): { value?: EdnValue; error?: string } {
  if (text.startsWith(':')) return { error: text.slice(1) };
  try {
    const reader = new EdnReader(text);
    const value = reader.read();
    const error = text.slice(reader.offset).trim();
    return error === '' ? { value } : { value, error: error.replace(/^:/, '') };
  } catch {
    return { error: text };
  }
}

/** Whether a last line without a newline is complete. */
function isCompleteLine(text: string): boolean {
  const value = EVENT_LINE.exec(text)?.[4];
  if (value === undefined) return !PART_OF_EVENT.test(text);
  try {
    new EdnReader(value).read();
    return true;
  } catch {
    return false;
  }
}
