/**
 * Creates a directory and its parents one at a time. Node's recursive mkdir hangs where creation
 * fails with ENOENT (as in /proc), but a mistyped path must produce an error.
 */
import { mkdirSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';

/** Returns the topmost directory that was created, or undefined if all existed. */
export function makeDirectories(path: string, mode = 0o777): string | undefined {
  const missing: string[] = [];
  for (let at = resolve(path); !exists(at); at = dirname(at)) missing.push(at);
  for (const directory of [...missing].reverse()) {
    try {
      mkdirSync(directory, { mode });
    } catch (error) {
      // Another process may have created it concurrently, which is fine.
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }
  // Report a path that exists but is not a directory.
  if (!statSync(path).isDirectory()) {
    throw Object.assign(new Error(`ENOTDIR: not a directory, mkdir '${path}'`), {
      code: 'ENOTDIR',
      path,
    });
  }
  return missing.at(-1);
}

function exists(path: string): boolean {
  try {
    statSync(path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}
