/**
 * Replaces a file in one step, so that no reader sees partial content and a failed write loses
 * nothing. The file keeps its mode, its owner, and the symbolic links that lead to it.
 */
import {
  chmodSync,
  chownSync,
  copyFileSync,
  existsSync,
  lstatSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
  type Stats,
} from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';

import { encodedLike } from './textFile';

/** Follows symbolic links, including one to a file that does not exist yet. */
export function realPathOf(file: string): string {
  if (existsSync(file)) return realpathSync(file);
  // `statSync` throws if the links form a loop.
  const isDangling = !statSync(file, allowMissing) && lstatSync(file, allowMissing) !== undefined;
  return isDangling ? realPathOf(resolve(realpathSync(dirname(file)), readlinkSync(file))) : file;
}

const allowMissing = { throwIfNoEntry: false } as const;

/** With `flush`, a power failure leaves the old or the new content too. */
export function writeAtomically(
  file: string,
  content: string | Buffer,
  { flush = false } = {},
): void {
  const old = statSync(file, allowMissing);
  // A device or a pipe, such as /dev/stdout, must not be replaced by a file.
  if (old?.isFile() === false) return writeFileSync(file, content);
  const path = realPathOf(file);
  // The temporary file gets another extension, because Prometheus collects every *.prom file.
  const temporary = join(dirname(path), `.${basename(path)}-${process.pid}`);
  try {
    writeFileSync(temporary, content, { flush, mode: old?.mode });
    if (old !== undefined) copyPermissions(old, temporary);
    renameSync(temporary, path);
  } catch (error) {
    // A file that is mounted into a container on its own can only be overwritten.
    if ((error as NodeJS.ErrnoException).code !== 'EBUSY') throw error;
    copyFileSync(temporary, path);
  } finally {
    rmSync(temporary, { force: true });
  }
}

function copyPermissions({ uid, gid, mode }: Stats, file: string): void {
  try {
    chownSync(file, uid, gid);
  } catch {
    // Only root may give a file away, so the file then belongs to the user who edited it.
  }
  chmodSync(file, mode);
}

/** Replaces the text of a user's file, which also keeps its line ends and its encoding. */
export function rewriteText(file: string, text: string): void {
  const isFile = statSync(file, allowMissing)?.isFile() === true;
  writeAtomically(file, isFile ? encodedLike(readFileSync(file), text) : text, { flush: true });
}
