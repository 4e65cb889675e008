/**
 * A worker's scratch directory, which also announces it to other workers on the machine. A worker
 * that runs chaos tests must be alone, since they measure time and memory. The next worker removes
 * what a killed one left.
 */
import { chmodSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { UsageError } from '../../../base/runtime/command/usageError';
import { removeDirectory } from '../../../base/runtime/removeDirectory';

const MODE_FILE = 'mode';
type Mode = 'shares' | 'alone';

export class WorkerDirectory implements Disposable {
  private constructor(readonly directory: string) {}

  /** Creates the worker's directory. Throws if it or another worker needs the machine to itself. */
  static take(isAlone: boolean, parent = join(tmpdir(), 'crucible-workers')): WorkerDirectory {
    try {
      mkdirSync(parent);
      // The workers of all users on the machine share this directory.
      chmodSync(parent, 0o1777);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
    const workplace = new WorkerDirectory(join(parent, String(process.pid)));
    rmSync(workplace.directory, { recursive: true, force: true });
    mkdirSync(workplace.directory);
    const mode: Mode = isAlone ? 'alone' : 'shares';
    writeFileSync(join(workplace.directory, MODE_FILE), mode);
    // Register before listing the others, so that two workers that start together see each other.
    const otherWorkers = othersIn(parent);
    const conflicting = otherWorkers.find((worker) => isAlone || worker.mode === 'alone');
    if (conflicting === undefined) return workplace;
    workplace[Symbol.dispose]();
    const { pid } = conflicting;
    throw new UsageError(
      isAlone
        ? `chaos tests need the machine to themselves, but worker ${pid} is running`
        : `worker ${pid} runs chaos tests here and needs the machine to itself`,
    );
  }

  /** Returns an empty directory for the next job. */
  clear(): string {
    const directory = join(this.directory, 'job');
    rmSync(directory, { recursive: true, force: true });
    mkdirSync(directory);
    return directory;
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}

function othersIn(parent: string): readonly { readonly pid: number; readonly mode: string }[] {
  return readdirSync(parent).flatMap((name) => {
    const pid = Number(name);
    if (!Number.isInteger(pid) || pid === process.pid) return [];
    try {
      if (isAlive(pid)) return [{ pid, mode: readFileSync(join(parent, name, MODE_FILE), 'utf8') }];
      removeDirectory(join(parent, name));
    } catch {
      // The worker has just exited, or its directory belongs to another user.
    }
    return [];
  });
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}
