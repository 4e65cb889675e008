/**
 * A worker's local copy of a bucket. If the worker stops while the bucket is unavailable, the next
 * worker on this machine takes the copy over and uploads the pending files.
 *
 * A random tag marks a copy's own files. Workers on two machines can have the same name and pid,
 * and would otherwise overwrite each other's records.
 */
import { randomBytes } from 'node:crypto';
import { readdirSync, renameSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { makeDirectories } from '../../../../base/runtime/makeDirectories';
import { fileNameOf } from '../../job';
import { orUsageError } from '../../../../base/runtime/command/usageError';
import { isAlive } from '../workplace';

export interface LocalCopy {
  readonly directory: string;
  /** File name suffix that marks the result records written by this worker. */
  readonly suffix: string;
}

/** Takes over a dead worker's bucket copy, or creates one. @throws UsageError if unwritable. */
export function takeLocalCopy(parent: string): LocalCopy {
  const copyFor = (tag: string): LocalCopy => ({
    directory: join(parent, `${fileNameOf(hostname())}-${process.pid}-${tag}`),
    suffix: `-${tag}`,
  });
  return orUsageError(`cannot keep a copy of the bucket in ${parent}`, () => {
    makeDirectories(parent);
    for (const name of readdirSync(parent)) {
      const tag = deadWorkerTag(name);
      if (tag === undefined) continue;
      const copy = copyFor(tag);
      if (!tryRename(join(parent, name), copy.directory)) continue;
      forgetOthers(copy);
      return copy;
    }
    const copy = copyFor(randomBytes(4).toString('hex'));
    makeDirectories(copy.directory);
    return copy;
  });
}

/** Returns the random tag in a copy's directory name if its worker ran on this host and is dead. */
function deadWorkerTag(name: string): string | undefined {
  const [, host, pid, tag] = /^(.+)-(\d+)-([\da-f]{8})$/.exec(name) ?? [];
  if (host !== fileNameOf(hostname())) return undefined;
  // A restarted container reuses its pids, so our own pid also means a dead worker.
  return Number(pid) === process.pid || !isAlive(Number(pid)) ? tag : undefined;
}

/** Renames a copy's directory. Returns false if another starting worker took it first. */
function tryRename(from: string, to: string): boolean {
  try {
    renameSync(from, to);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}

/** Deletes other workers' files from an adopted copy; those still in the bucket are refetched. */
function forgetOthers({ directory, suffix }: LocalCopy): void {
  for (const name of readdirSync(directory)) {
    if (name === 'runs' || name === 'records') continue;
    rmSync(join(directory, name), { recursive: true });
  }
  const records = join(directory, 'records');
  for (const name of readdirSync(records)) {
    if (!name.endsWith(`${suffix}.ndjson`)) rmSync(join(records, name));
  }
}
