/**
 * Shifts a running program's wall clock with libfaketime. Timers are unaffected, and so are
 * programs that get the time directly from the kernel, as Go programs do.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { tryListDirectory } from '../../../../src/base/runtime/systemFiles';

const libraryDirs = ['/usr/lib', '/usr/local/lib', '/usr/lib64'];

const LIBRARY = 'faketime/libfaketime.so.1';
let libraries: readonly string[] | undefined;

/** Returns the path of libfaketime, if it is installed. */
export function fakeClockLibrary(): string | undefined {
  libraries ??= libraryDirs
    .flatMap((root) => ['', ...tryListDirectory(root)].map((folder) => join(root, folder, LIBRARY)))
    .filter(existsSync);
  return libraries[0];
}

/** The marker that the Go linker puts into every binary. */
const goMarker = Buffer.from('\xff Go buildinf:', 'latin1');
const goPrograms = new Map<string, boolean>();

/** Returns why a program's clock cannot be shifted; undefined if it can. */
export function fakeClockSkipReason(program: string): string | undefined {
  if (fakeClockLibrary() === undefined) return 'libfaketime is not installed';
  if (!goPrograms.has(program)) goPrograms.set(program, readFileSync(program).includes(goMarker));
  if (!goPrograms.get(program)) return undefined;
  return 'Go programs get the time directly from the kernel, bypassing libfaketime';
}

/** Returns the environment variables that let `file` control a program's clock. */
export function clockEnvironment(file: string): Readonly<Record<string, string>> {
  const library = fakeClockLibrary();
  if (library === undefined) return {};
  return {
    LD_PRELOAD: library,
    FAKETIME_TIMESTAMP_FILE: file,
    // Read the file on every call, or a change would take effect only after a delay.
    FAKETIME_NO_CACHE: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    DONT_FAKE_MONOTONIC: '1',
  };
}

const REQUEST_MS = 1_000;

/** Returns how far a member's clock is ahead, to the second of its `Date` header, if known. */
export async function clockAheadMs(clientUrl: string): Promise<number | undefined> {
  try {
    const response = await fetch(`${clientUrl}/health`, {
      signal: AbortSignal.timeout(REQUEST_MS),
    });
    await response.arrayBuffer();
    const memberMs = Date.parse(response.headers.get('date') ?? '');
    return Number.isNaN(memberMs) ? undefined : memberMs - Date.now();
  } catch {
    return undefined;
  }
}

/** Formats an offset for libfaketime: signed seconds. */
export function clockOffset(offsetMs: number): string {
  return `${offsetMs < 0 ? '-' : '+'}${(Math.abs(offsetMs) / 1_000).toFixed(3)}\n`;
}
