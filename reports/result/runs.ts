/**
 * Manages `reports/runs`: one directory per run, named by its start time, a `latest` link, and a
 * page that lists the runs.
 *
 * The directory is created and tested for write access before anything starts, so that an hour-long
 * run is not lost because it cannot store its history.
 */
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';

import { makeDirectories } from '../../src/base/runtime/makeDirectories';
import { orUsageError } from '../../src/base/runtime/command/usageError';

/** Returns a name such as `2026-01-31T12-00-00.000Z`, which sorts by time and is portable. */
export function runDirectoryName(startedAt: Date): string {
  return startedAt.toISOString().replaceAll(':', '-');
}

/**
 * Creates the directory of a new run and verifies that it is writable.
 * @returns its absolute path.
 * @throws UsageError with the reason.
 */
export function createRunDirectory(root: string, startedAt: Date): string {
  const parent = resolve(root);
  return orUsageError(`cannot write reports to ${parent}`, () => {
    makeDirectories(parent);
    const name = runDirectoryName(startedAt);
    for (let attempt = 1; ; attempt += 1) {
      const directory = join(parent, attempt === 1 ? name : `${name}-${attempt}`);
      try {
        mkdirSync(directory);
      } catch (error) {
        // Two runs can start in the same millisecond; any other error is fatal.
        if ((error as NodeJS.ErrnoException).code === 'EEXIST' && attempt < 100) continue;
        throw error;
      }
      const probe = join(directory, '.probe');
      writeFileSync(probe, 'x');
      rmSync(probe);
      return directory;
    }
  });
}

/**
 * Points `latest` to a run: as a symlink, or as a text file with the directory name if symlinks are
 * not supported. The replacement is atomic, so `latest` always exists for readers.
 */
export function updateLatestLink(directory: string): void {
  const root = resolve(directory, '..');
  const name = basename(directory);
  const temporary = join(root, `.latest-${process.pid}`);
  rmSync(temporary, { force: true });
  try {
    symlinkSync(name, temporary, 'dir');
  } catch {
    writeFileSync(temporary, `${name}\n`);
  }
  renameSync(temporary, join(root, 'latest'));
}
