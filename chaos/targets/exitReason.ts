/** Extracts a crash's reason and source location from a log, to tell different bugs apart. */

import { shortened } from '../../src/basics/words';
import type { UnexpectedExit } from '../target';
import type { Crash } from '../../models';

/** Bytes to search at the end of a log; many, as Go dumps all goroutines after the reason. */
export const REASON_BYTES = 512 * 1024;
const CHARACTERS_MAX = 200;
/** Fatal error patterns of Go, common Go loggers, Rust and Java. */
const FATAL_PATTERNS = new RegExp(
  [
    '^panic: ',
    '^fatal error: ',
    // Go's report of a fatal signal, as from the C code of SQLite.
    '^SIG(?:ABRT|BUS|FPE|ILL|SEGV): ',
    '"level":"(?:panic|fatal)"',
    '\\blevel=(?:panic|fatal)\\b',
    '^[\\d-]+ [\\d:.]+ C \\| ',
    "^thread '.*' panicked at ",
    // These are the text formats of klog and zap.
    '^F\\d{4} [\\d:.]+ +\\d+ ',
    '^\\S+\\t(?:fatal|FATAL)\\t',
    '^Exception in thread ',
  ].join('|'),
);
/** The time, level and place that a logger writes before a message. */
const LOG_PREFIX = /^(?:.* C \| |F\d{4} .*?\] |\S+\t(?:fatal|FATAL)\t(?:\S+:\d+\t)?)/;
const LINES_MAX = 30;
const LINES_BEFORE = 8;
const LINE_LENGTH_MAX = 400;

function reasonLineIndex(lines: readonly string[]): number {
  return lines.findLastIndex((line) => FATAL_PATTERNS.test(line));
}

/** Whether a member exited because another process had taken its port. */
export function hasLostPort({ logTail }: Pick<UnexpectedExit, 'logTail'>): boolean {
  return /address already in use|EADDRINUSE/i.test(logTail);
}

/** Returns why and where a process panicked, as far as its log shows. */
export function panicOf(log: string): Pick<Crash, 'reason' | 'function' | 'line'> {
  const lines = log.split('\n');
  const index = reasonLineIndex(lines);
  if (index < 0) return {};
  const line = lines[index]!;
  // Rust prints the message on the line after the location.
  const fullLine = line.startsWith('thread ')
    ? `${line} ${lines[index + 1] ?? ''}`.trimEnd()
    : line;
  const message =
    /(?:"msg":|\bmsg=)"((?:[^"\\]|\\.)*)"/.exec(line)?.[1] ?? fullLine.replace(LOG_PREFIX, '');
  const location =
    goLocationIn(lines.slice(index + 1)) ?? otherLocationIn(line, lines[index + 1] ?? '');
  // One fatal message can stand for many errors. Without a line, it is the crash's signature too.
  const [, error] = /"level":"fatal".*?"error":"((?:[^"\\]|\\.)*)"/.exec(line) ?? [];
  const reason = error && location.line !== undefined ? `${message}: ${error}` : message;
  return { reason: shortened(reason, CHARACTERS_MAX), ...location };
}

export function exitReason(log: string): string | undefined {
  const { reason, function: location } = panicOf(log);
  return location === undefined ? reason : `${reason}, in ${location}`;
}

/** The lines that Node prints after the message of an uncaught or fatal error. */
const TRACE_LINE = /^(?:\s|$|Node\.js v|at |\d+: 0x|#$|#FailureMessage |-+ Native stack trace)/;

/** Returns the last log line that is not part of a stack trace; empty if there is none. */
export function lastLine(log: string): string {
  const message = log.split('\n').findLast((line) => !TRACE_LINE.test(line));
  return shortened(message ?? '', CHARACTERS_MAX);
}

/** Returns a readable excerpt of a log: the lines around the panic, or else its end. */
export function lastLines(log: string): string {
  const lines = log.trimEnd().split('\n');
  const index = reasonLineIndex(lines);
  const start = index < 0 ? lines.length - LINES_MAX : index - LINES_BEFORE;
  const end = index < 0 ? lines.length : start + LINES_MAX;
  const excerpt = lines
    .slice(Math.max(0, start), end)
    .map((line) => shortened(line, LINE_LENGTH_MAX));
  return excerpt.map((line) => `${line}\n`).join('');
}

/** Maximum number of counterexample lines that the terminal prints. */
const EXCERPT_LINES_MAX = 18;

/** Returns the most relevant lines of a crash log. */
export function crashExcerpt(log: string): readonly string[] {
  const lines = log.trimEnd().split('\n');
  const index = reasonLineIndex(lines);
  if (index < 0) return lines.slice(-EXCERPT_LINES_MAX);
  const start = Math.max(0, index - LINES_BEFORE);
  return lines.slice(start, start + EXCERPT_LINES_MAX);
}

/** Describes an exit: `m1 crashed (exit code 2): panic: it broke`. */
export function describeExit({ member, exitCode, signal, logTail }: UnexpectedExit): string {
  const reason = exitReason(logTail) ?? lastLine(logTail);
  const status = signal ?? `exit code ${exitCode}`;
  return `${member} crashed (${status})${reason === '' ? '' : `: ${reason}`}`;
}

type Location = Pick<Crash, 'function' | 'line'>;

/** Frames of loggers and of the standard library, which many different defects pass through. */
const LIBRARY_FRAMES = new RegExp(
  '^(?:runtime|log|zap|zapcore|capnslog|logrus|klog|v2\\.(?:Fatal|Panic)\\w*|' +
    'sort|slices|maps|bytes|strings|strconv|binary|reflect|sync|atomic|list|heap|rand|time)\\b',
);

/** Returns the first frame of store code after the last `panic` of the first stack trace. */
function goLocationIn(lines: readonly string[]): Location | undefined {
  const start = lines.findIndex((line) => /^goroutine \d+ .*:$/.test(line)) + 1;
  if (start === 0) return undefined;
  const length = lines.slice(start).indexOf('');
  const trace = lines.slice(start, length < 0 ? undefined : start + length);
  const frames = trace.flatMap((line, i) => {
    if (!/^\S.*\(.*\)$/.test(line)) return [];
    const name = line.replace(/\([^()]*\)$/, '').replace(/^.*\//, '');
    const source = /([\w.-]+\.\w+:\d+)(?: \+0x|$)/.exec(trace[i + 1] ?? '')?.[1];
    return [{ function: name, ...(source !== undefined && { line: source }) }];
  });
  const afterPanic = frames.slice(frames.findLastIndex((frame) => frame.function === 'panic') + 1);
  return afterPanic.find((frame) => !LIBRARY_FRAMES.test(frame.function)) ?? afterPanic[0];
}

const LOGGED_LOCATION =
  /(?:panicked at (?:'.*', )?|"caller":"|^F\d{4} \S+ +\d+ |\tfatal\t)(?:\S*\/)?([\w.-]+:\d+)/i;

/** Returns the location from a Rust panic, a structured log line or the first Java frame. */
function otherLocationIn(line: string, next: string): Location {
  const source = LOGGED_LOCATION.exec(line)?.[1] ?? /^\s+at .*\(([\w.$-]+:\d+)\)/.exec(next)?.[1];
  // zap starts its stack trace at the function that logged.
  const name = /"stacktrace":"(?:[^"\\]*\/)?([^"\\/]+)\\n/.exec(line)?.[1];
  if (source === undefined) return {};
  return { ...(name !== undefined && { function: name }), line: source };
}
