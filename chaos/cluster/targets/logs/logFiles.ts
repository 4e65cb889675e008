/**
 * Bounds the log of a process. A store writes straight to its file, since a pipe would block it
 * whenever the runner is busy. So a timer cuts the middle out of a log that has grown too long.
 *
 * Checks read a log as the store wrote it. Its secrets are masked only when its cluster is removed.
 */
import {
  closeSync,
  fstatSync,
  ftruncateSync,
  openSync,
  readSync,
  statSync,
  writeSync,
} from 'node:fs';

import { MIB } from '../../../../src/base/helpers/sizes';
import { maskFile } from '../../../../src/base/runtime/secretFiles';
import { CUT_LINE, hasSecrets } from '../../../../src/base/runtime/secrets';
import { panicOf, REASON_BYTES } from './exitReason';
import type { Panic } from '../target';
import { tryReadFile } from '../../../../src/base/runtime/systemFiles';

const LOG_MIB_DEFAULT = 32;
const CHECK_INTERVAL_MS = 50;
/** The share of the limit that a cut keeps, at each end of the log. */
const KEPT_SHARE = 1 / 16;

/** Where each log was cut, and how much of it is gone. */
const cuts = new Map<string, { readonly startBytes: number; readonly goneBytes: number }>();

/** The last panic in each log that has been masked. */
const maskedPanics = new Map<string, Panic>();

function logBytesMax(): number {
  const mebibytes = Number(process.env['CRUCIBLE_LOG_MIB']);
  return (mebibytes > 0 ? mebibytes : LOG_MIB_DEFAULT) * MIB;
}

function bytesAt(descriptor: number, position: number, length: number): Buffer {
  const buffer = Buffer.alloc(length);
  return buffer.subarray(0, readSync(descriptor, buffer, 0, length, position));
}

/** Keeps only whole lines, because masking would not recognise a part of a secret. */
function cutIfTooLong(file: string, descriptor: number, bytesMax: number): void {
  const { size } = fstatSync(descriptor);
  if (size <= bytesMax) return;
  const keptBytes = Math.floor(bytesMax * KEPT_SHARE);
  const startBytes =
    cuts.get(file)?.startBytes ?? bytesAt(descriptor, 0, keptBytes).lastIndexOf('\n') + 1;
  const tail = bytesAt(descriptor, fstatSync(descriptor).size - keptBytes, keptBytes);
  const end = tail.subarray(tail.indexOf('\n') + 1, tail.lastIndexOf('\n') + 1);
  const goneBytes = (cuts.get(file)?.goneBytes ?? 0) + size - startBytes - end.length;
  cuts.set(file, { startBytes, goneBytes });
  const notice =
    `[raft-crucible cut about ${Math.round(goneBytes / MIB)} MiB here, ` +
    `because the log exceeded ${bytesMax / MIB} MiB (CRUCIBLE_LOG_MIB)]\n`;
  // What the store writes during the cut is lost, so its next write may begin inside a line.
  const isInLine = tail.at(-1) !== '\n'.charCodeAt(0) || fstatSync(descriptor).size > size;
  const seam = isInLine && hasSecrets() ? CUT_LINE : '';
  const rest = Buffer.concat([Buffer.from(notice), end, Buffer.from(seam)]);
  // The store goes on appending. Truncating first puts its next lines after the kept ones.
  ftruncateSync(descriptor, startBytes + rest.length);
  writeSync(descriptor, rest, 0, rest.length, startBytes);
}

/**
 * Keeps a log within its limit until disposal. `read` is called before each check, so that it sees
 * the lines that a cut removes.
 */
export function superviseLog(file: string, read?: () => void): Disposable {
  const descriptor = openSync(file, 'r+');
  // A new cluster may reuse the directory of one whose logs were removed.
  if (fstatSync(descriptor).size <= (cuts.get(file)?.startBytes ?? 0)) cuts.delete(file);
  maskedPanics.delete(file);
  const check = (): void => cutIfTooLong(file, descriptor, logBytesMax());
  const timer = setInterval(() => {
    read?.();
    check();
  }, CHECK_INTERVAL_MS).unref();
  return {
    [Symbol.dispose]: () => {
      clearInterval(timer);
      check();
      closeSync(descriptor);
    },
  };
}

/** Returns a log, or undefined if it is missing or was cut: it then cannot show what is absent. */
export function wholeLog(file: string | undefined): string | undefined {
  return file === undefined || cuts.has(file) ? undefined : tryReadFile(file);
}

/** Returns the last `bytesMax` bytes of a log, in whole lines; empty if the log is missing. */
export function unmaskedTail(file: string, bytesMax = REASON_BYTES): string {
  let descriptor: number;
  try {
    descriptor = openSync(file, 'r');
  } catch {
    return '';
  }
  try {
    const { size } = fstatSync(descriptor);
    const start = Math.max(0, size - bytesMax);
    const text = bytesAt(descriptor, start, size - start).toString();
    return start === 0 ? text : text.replace(/^[^\n]*\n?/, '');
  } finally {
    closeSync(descriptor);
  }
}

/** Returns the last panic in a log as the store wrote it, even if its cluster has been removed. */
export function panicInLog(file: string): Panic {
  return maskedPanics.get(file) ?? panicOf(unmaskedTail(file));
}

/** Returns a function that finds a panic only in what a log gains from now on. */
export function watchForPanic(file: string): () => Panic {
  const sizeOf = (): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  const before = sizeOf();
  return () => {
    // A log that was cut meanwhile has no earlier text near its end.
    const gained = sizeOf() < before ? Infinity : sizeOf() - before;
    // One more byte holds the end of the previous line, so that the first new one counts as whole.
    return panicOf(unmaskedTail(file, Math.min(REASON_BYTES, gained + 1)));
  };
}

/** Masks the secrets in the log of a process that will not run again. */
export function maskLog(file: string | undefined): void {
  if (file === undefined || !hasSecrets()) return;
  const panic = panicInLog(file);
  if (panic.reason !== undefined) maskedPanics.set(file, panic);
  maskFile(file);
}
