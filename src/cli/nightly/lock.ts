/**
 * Keeps two nights out of one folder.
 *
 * The lock is the kernel's, and belongs to a file that this process keeps open. It ends with the
 * process however that ends, so there is no stale lock, and no process id or clock to trust.
 */
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';

import { runProgramSync } from '../../base/runtime/runProgram';

export class FolderInUse extends Error {}

export interface FolderLock extends Disposable {
  /** Why the folder is not locked, if this machine or file system cannot lock it. */
  readonly problem?: string;
}

const FLOCK_LIMIT_MS = 60_000;

/** @throws FolderInUse if another night holds the lock. */
function lock(folder: string): FolderLock {
  const descriptor = openSync(join(folder, '.lock'), 'a');
  const release = (): void => closeSync(descriptor);
  // Node has no flock(2). The program locks our open file, which stays locked after it has exited.
  const { exit, stderr, error } = runProgramSync('flock', ['-n', '3'], {
    stdio: ['ignore', 'ignore', 'pipe', descriptor],
    limitMs: FLOCK_LIMIT_MS,
  });
  if (exit === 0) return { [Symbol.dispose]: release };
  // BusyBox exits with 1 for its errors too, but prints those.
  if (exit === 1 && stderr === '') {
    release();
    throw new FolderInUse(`another night is still running in ${folder}`);
  }
  const problem = error?.message ?? (stderr.trim() || `flock exited with ${exit}`);
  return { problem, [Symbol.dispose]: release };
}

/** Tests that start no process replace the lock. */
export const locker: { lock(folder: string): FolderLock } = { lock };
