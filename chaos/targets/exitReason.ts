/**
 * Why a member ended, from its log: what it printed last that is not the state of its threads, and
 * where that was. Two ends for the same reason at different places are two defects.
 */

import { shortened } from '../../src/basics/words';
import type { UnexpectedExit } from '../target';

/** A program in Go prints all its goroutines after the reason. */
export const reasonBytes = 512 * 1024;
const charactersMax = 200;
/** As programs in Go, their loggers, Rust and Java say that they give up. */
const reasons = new RegExp(
  [
    '^panic: ',
    '^fatal error: ',
    '"level":"(?:panic|fatal)"',
    '\\blevel=(?:panic|fatal)\\b',
    '^[\\d-]+ [\\d:.]+ C \\| ',
    "^thread '.*' panicked at ",
    '^Exception in thread ',
  ].join('|'),
);
const linesMax = 30;
const linesBefore = 8;
const lineLengthMax = 400;

function reasonIn(lines: readonly string[]): number {
  return lines.findLastIndex((one) => reasons.test(one));
}

export function exitReason(log: string): string | undefined {
  const lines = log.split('\n');
  const at = reasonIn(lines);
  if (at < 0) return undefined;
  const line = lines[at]!;
  // Behind the place of a panic Rust begins a new line.
  const whole = line.startsWith('thread ') ? `${line} ${lines[at + 1] ?? ''}`.trimEnd() : line;
  const message = /"msg":"((?:[^"\\]|\\.)*)"/.exec(line)?.[1] ?? whole.replace(/^.* C \| /, '');
  const short = shortened(message, charactersMax);
  const place = placeIn(lines.slice(at + 1));
  return place === undefined ? short : `${short}, in ${place}`;
}

/** The last thing that a program without such a reason said; empty when it said nothing. */
export function lastLine(log: string): string {
  const isSaid = (line: string): boolean => /^\S/.test(line) && !/^(?:Node\.js v|at )/.test(line);
  return shortened(log.split('\n').findLast(isSaid) ?? '', charactersMax);
}

/**
 * The last lines of a log, as many as can be read: those around the reason where there is one, and
 * not the state of all threads that comes after it.
 */
export function lastLines(log: string): string {
  const lines = log.trimEnd().split('\n');
  const at = reasonIn(lines);
  const start = at < 0 ? lines.length - linesMax : at - linesBefore;
  const end = at < 0 ? lines.length : start + linesMax;
  const shown = lines.slice(Math.max(0, start), end).map((line) => shortened(line, lineLengthMax));
  return shown.map((line) => `${line}\n`).join('');
}

/** As many lines as a terminal shows of a counterexample. */
const shownMax = 18;

/** The lines of the end that matter most. */
export function linesOfEnd(log: string): readonly string[] {
  const lines = log.trimEnd().split('\n');
  const at = reasonIn(lines);
  if (at < 0) return lines.slice(-shownMax);
  const start = Math.max(0, at - linesBefore);
  return lines.slice(start, start + shownMax);
}

/** `m1 has ended by itself (exit code 2): panic: it broke`. */
export function howEnded({ member, exitCode, signal, logTail }: UnexpectedExit): string {
  const said = exitReason(logTail) ?? lastLine(logTail);
  const how = signal ?? `exit code ${exitCode}`;
  return `${member} has ended by itself (${how})${said === '' ? '' : `: ${said}`}`;
}

/** The function that failed: behind the last `panic` of the first trace, where there is one. */
function placeIn(lines: readonly string[]): string | undefined {
  const start = lines.findIndex((line) => /^goroutine \d+ .*:$/.test(line)) + 1;
  if (start === 0) return undefined;
  const length = lines.slice(start).indexOf('');
  const trace = lines.slice(start, length < 0 ? undefined : start + length);
  const calls = trace.filter((line) => /^\S.*\(.*\)$/.test(line));
  const call = calls[calls.findLastIndex((line) => line.startsWith('panic(')) + 1];
  return call?.replace(/\([^()]*\)$/, '').replace(/^.*\//, '');
}
