/**
 * Reads the log of a running process for defects that do not end it: the panic of a single thread,
 * a report of Go's race detector, or one of a sanitizer. Its exit status would never show them.
 */
import { closeSync, openSync, readSync, statSync } from 'node:fs';

import { MIB } from '../../../../src/base/helpers/sizes';
import type { UnexpectedExit } from '../target';
import { isSurvivedPanic, isToolReport, lastLines, panicOf } from './exitReason';

/** A report gets this long to be written in full, and its process to exit. */
export const SETTLE_MS = 100;
/** A poll reads at most this much of the end of a log, however fast the log grows. */
const READ_BYTES_MAX = 4 * MIB;
/** The race detector can report without end, and nobody reads a longer list. */
const REPORTS_MAX = 50;
/** A data race is named after both of its stacks. */
const EXCERPT_LINES = 150;

export class SurvivedPanics {
  readonly all: UnexpectedExit[] = [];
  /** Where the first line begins that has not been examined. */
  private offset = 0;
  /** When a report was first seen that may still be incomplete. */
  private seenMs: number | undefined;
  /** After one thread has panicked, others often panic on the locks that it held. */
  private hasPanicked = false;

  /** `mayFail` says whether the test has ended the process, or allows it to fail. */
  constructor(
    private readonly member: string,
    private readonly file: string,
    private readonly mayFail: () => boolean,
  ) {}

  /** Passes over the log of earlier processes. */
  beginProcess(): void {
    this.offset = this.size();
    this.seenMs = undefined;
    this.hasPanicked = false;
  }

  /** Forgets the reports so far, and the one that is being written. */
  forget(): void {
    this.all.length = 0;
    this.beginProcess();
  }

  /** Whether `poll` has seen a report that it will return once that is complete. */
  get isSettling(): boolean {
    return this.seenMs !== undefined;
  }

  poll(): readonly UnexpectedExit[] {
    const size = this.size();
    if (this.mayFail() || this.hasPanicked || this.all.length >= REPORTS_MAX) this.offset = size;
    if (size === this.offset) return this.all;
    // A log that was cut is shorter than before.
    const start = Math.max(size < this.offset ? 0 : this.offset, size - READ_BYTES_MAX);
    const bytes = this.read(start, size);
    const whole = bytes.subarray(0, bytes.lastIndexOf('\n') + 1);
    const lines = whole.toString().split('\n');
    const starts = lines.flatMap((line, i) => (isSurvivedPanic(line) ? i : []));
    if (starts.length > 0) {
      this.seenMs ??= performance.now();
      if (performance.now() - this.seenMs < SETTLE_MS) return this.all;
    }
    for (const [i, first] of starts.slice(0, REPORTS_MAX).entries())
      this.add(lines[first]!, lines.slice(i === 0 ? 0 : first, starts[i + 1]));
    this.offset = start + whole.length;
    this.seenMs = undefined;
    return this.all;
  }

  private add(headline: string, lines: readonly string[]): void {
    if (this.hasPanicked) return;
    this.hasPanicked = !isToolReport(headline);
    const survived = { atMs: this.seenMs!, isDamaged: this.hasPanicked };
    const log = lines.join('\n');
    const report = { logTail: lastLines(log, EXCERPT_LINES), panic: panicOf(log) };
    this.all.push({ member: this.member, exitCode: null, signal: null, ...report, survived });
  }

  private size(): number {
    return statSync(this.file, { throwIfNoEntry: false })?.size ?? 0;
  }

  private read(start: number, end: number): Buffer {
    const descriptor = openSync(this.file, 'r');
    try {
      const buffer = Buffer.alloc(end - start);
      return buffer.subarray(0, readSync(descriptor, buffer, 0, buffer.length, start));
    } finally {
      closeSync(descriptor);
    }
  }
}
