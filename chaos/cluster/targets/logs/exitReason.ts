/**
 * Extracts a crash's reason and source location from a log, to tell different bugs apart. The log
 * is not masked, or a variable could change a signature. The texts for people are masked here.
 */

import { shortened } from '../../../../src/base/helpers/words';
import { withoutSecrets } from '../../../../src/base/runtime/secrets';
import type { Panic, UnexpectedExit } from '../target';

/** Bytes to search at the end of a log; many, as Go dumps all goroutines after the reason. */
export const REASON_BYTES = 512 * 1024;
const CHARACTERS_MAX = 200;
const RUST_PANIC = /\bpanicked at (?:'.*', )?\S+\.rs:\d+|^thread '.*' (?:\(\d+\) )?panicked at /;
/** Go's HTTP server and Kubernetes' libraries recover from a panic, and log it. */
const RECOVERED_PANIC = /\bhttp2?: panic serving |\bObserved a panic\b/;
const DATA_RACE = 'WARNING: DATA RACE';
/** A sanitizer ends its report with a summary, except for undefined behaviour under GCC. */
const TOOL_REPORT = new RegExp(
  `^${DATA_RACE}|^SUMMARY: \\w+Sanitizer: |^\\S+:\\d+:\\d+: runtime error: `,
);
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
    ...[RUST_PANIC, RECOVERED_PANIC, TOOL_REPORT].map(({ source }) => source),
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

/** Whether a line of a log comes from Go's race detector or from a sanitizer. */
export function isToolReport(line: string): boolean {
  return TOOL_REPORT.test(line);
}

/** Whether a line of a log reports a defect after which the process may go on running. */
export function isSurvivedPanic(line: string): boolean {
  return RUST_PANIC.test(line) || RECOVERED_PANIC.test(line) || isToolReport(line);
}

function reasonLineIndex(lines: readonly string[]): number {
  return lines.findLastIndex((line) => FATAL_PATTERNS.test(line));
}

/** Whether a member exited because another process had taken its port. */
export function hasLostPort({ logTail }: Pick<UnexpectedExit, 'logTail'>): boolean {
  return /address already in use|EADDRINUSE/i.test(logTail);
}

/** Returns the line with which a process that has not exited says that it cannot serve. */
export function fatalLineIn(log: string): string | undefined {
  const lostPort = log.split('\n').findLast((logTail) => hasLostPort({ logTail }));
  const { reason = lostPort } = panicOf(log);
  if (reason === undefined || isToolReport(reason)) return undefined;
  return withoutSecrets(shortened(reason, CHARACTERS_MAX));
}

/** Returns why and where a process panicked, as far as its log shows. */
export function panicOf(log: string): Panic {
  const lines = log.split('\n');
  const index = reasonLineIndex(lines);
  if (index < 0) return {};
  const line = lines[index]!;
  if (isToolReport(line))
    return { reason: shortened(line, CHARACTERS_MAX), ...reportedLocationIn(lines.slice(index)) };
  // Rust prints the message on the line after the location. The thread's id differs in each run.
  const fullLine = RUST_PANIC.test(line)
    ? `${line.replace(/' \(\d+\) /, "' ")} ${lines[index + 1] ?? ''}`.trimEnd()
    : line;
  const message =
    /(?:"msg":|\bmsg=)"((?:[^"\\]|\\.)*)"/.exec(line)?.[1] ?? fullLine.replace(LOG_PREFIX, '');
  const location =
    goLocationIn(lines.slice(index + 1)) ?? otherLocationIn(line, lines.slice(index + 1));
  // One fatal message can stand for many errors, unless earlier signatures were made of it alone.
  const [, error] = /"level":"fatal".*?"error":"((?:[^"\\]|\\.)*)"/.exec(line) ?? [];
  const reason = error && location.line !== undefined ? `${message}: ${error}` : message;
  return { reason: shortened(reason, CHARACTERS_MAX), ...location };
}

export function exitReason(log: string, panic = panicOf(log)): string | undefined {
  const { reason, function: location } = panic;
  if (reason === undefined) return undefined;
  return `${withoutSecrets(reason)}${location === undefined ? '' : `, in ${location}`}`;
}

/** The lines that Node prints after the message of an uncaught or fatal error. */
const TRACE_LINE = /^(?:\s|$|Node\.js v|at |\d+: 0x|#$|#FailureMessage |-+ Native stack trace)/;
/** A Go program that uses cobra prints its help after any error. */
const HELP_HEADING = /^(?:Usage|Aliases|Examples|(?:Global )?Flags):$/;

/** Returns the last log line that is not part of a stack trace; empty if there is none. */
export function lastLine(log: string): string {
  const message = log
    .split('\n')
    .findLast((line) => !TRACE_LINE.test(line) && !HELP_HEADING.test(line));
  return shortened(message ?? '', CHARACTERS_MAX);
}

/** Returns the panic in a log, or else its last line. */
export function whyExited(log: string, panic?: Panic): string {
  return exitReason(log, panic) ?? withoutSecrets(lastLine(log));
}

/** Returns a readable excerpt of a log: the lines around the panic, or else its end. */
export function lastLines(log: string, linesMax = LINES_MAX): string {
  const lines = log.trimEnd().split('\n');
  const index = reasonLineIndex(lines);
  const start = index < 0 ? lines.length - linesMax : index - LINES_BEFORE;
  const end = index < 0 ? lines.length : start + linesMax;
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
  const start = Math.max(0, index < 0 ? lines.length - EXCERPT_LINES_MAX : index - LINES_BEFORE);
  return lines.slice(start, start + EXCERPT_LINES_MAX).map((line) => withoutSecrets(line));
}

/** Describes an exit: `m1 crashed (exit code 2): panic: it broke`. */
export function describeExit(exit: UnexpectedExit): string {
  const { member, exitCode, signal, logTail, panic, survived } = exit;
  const reason = whyExited(logTail, panic);
  const event = survived ? SURVIVAL : `crashed (${signal ?? `exit code ${exitCode}`})`;
  return `${member} ${event}${reason === '' ? '' : `: ${reason}`}`;
}

export const SURVIVAL = 'logged an internal error and kept running';

type Location = Omit<Panic, 'reason'>;

/** Frames of loggers and of the standard library, which many different defects pass through. */
const LIBRARY_FRAMES = new RegExp(
  '^(?:runtime|log|zap|zapcore|capnslog|logrus|klog|v2\\.(?:Fatal|Panic)\\w*|' +
    'sort|slices|maps|bytes|strings|strconv|binary|reflect|sync|atomic|list|heap|rand|time)\\b',
);

/** A store's own wrapper of a logger, or a frame of the runtime of Rust or Java. */
const WRAPPER_FRAMES = new RegExp(
  'Logger\\)?\\.|\\.(?:Panic|Fatal)(?:f|ln|w)?$|^<?(?:std|core|alloc|log|tracing|__rustc)::|' +
    '^rust_begin_unwind|^(?:java|jdk|sun)\\.',
);

/** Locates a crash at its first own frame. Earlier releases took the frame `former` for that. */
function locationOf(frames: readonly Location[], former: Location): Location {
  const [first = former, next] = frames.filter(
    ({ function: name = '' }) => !LIBRARY_FRAMES.test(name) && !WRAPPER_FRAMES.test(name),
  );
  const formerPlace = [former.function, former.line].filter(Boolean).join('@');
  return {
    ...first,
    ...(next?.function !== undefined && { caller: next.function }),
    ...(first.function !== former.function && former.line !== undefined && { formerPlace }),
  };
}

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
  const former = afterPanic.find((frame) => !LIBRARY_FRAMES.test(frame.function)) ?? afterPanic[0];
  return former && locationOf(afterPanic, former);
}

/** Returns the place that the race detector or a sanitizer blames. */
function reportedLocationIn([headline = '', ...rest]: readonly string[]): Location {
  if (headline !== DATA_RACE) {
    const [, line, name] = /([\w.+-]+:\d+)(?::\d+)?(?: in ([^(\s]+))?/.exec(headline) ?? [];
    // Without debug information, a sanitizer knows only the function.
    const inFunction = name ?? / in ([^(\s]+)/.exec(headline)?.[1];
    return { ...(line && { line }), ...(inFunction && { function: inFunction }) };
  }
  const accesses = rest.join('\n').split('\n\n', 2);
  const locations = accesses.flatMap((access) => {
    const frames = access.split('\n').map((text) => text.trim());
    return goLocationIn(['goroutine 0 [racing]:', ...frames]) ?? [];
  });
  // Either access can come first, and the race must have the same name in both orders.
  return locations.sort((a, b) => String(a.line).localeCompare(String(b.line)))[0] ?? {};
}

const LOGGED_LOCATION =
  /(?:panicked at (?:'.*', )?|"caller":"|^F\d{4} \S+ +\d+ |\tfatal\t)(?:\S*\/)?([\w.-]+:\d+)/i;

const JAVA_FRAME = /^\s+at (?:\S+\/)?([\w.$<>]+)\(([\w.$-]+:\d+)\)/;
const RUST_FRAME = /^ +\d+: +(?:0x\w+ - )?(.+?)(?:::h[\da-f]{16})?$/;

/** Returns the location from a Rust panic, a structured log line or a Java exception. */
function otherLocationIn(line: string, rest: readonly string[]): Location {
  const source = LOGGED_LOCATION.exec(line)?.[1] ?? JAVA_FRAME.exec(rest[0] ?? '')?.[2];
  if (source === undefined) return {};
  // zap starts its stack trace at the function that logged.
  const trace = /"stacktrace":"((?:[^"\\]|\\.)*)"/.exec(line)?.[1] ?? '';
  const logged = [...trace.matchAll(/([^\\/]+)\\n\\t(?:[^\\]*\/)?([^\\/]+)(?:\\n|$)/g)].map(
    ([, name, place]) => ({ function: name!, line: place! }),
  );
  const printed = rest.slice(0, LINES_MAX).flatMap((text) => {
    const [, name, place = source] = JAVA_FRAME.exec(text) ?? RUST_FRAME.exec(text) ?? [];
    return name === undefined ? [] : { function: name, line: place };
  });
  const former = { ...logged[0], line: source };
  return locationOf(
    logged.length > 0 ? logged.with(0, { ...logged[0]!, ...former }) : printed,
    former,
  );
}
