/** Removes a directory that another process may be removing at the same time. */
import { existsSync, rmSync } from 'node:fs';

/** The limit keeps an exit handler from hanging on a directory that never becomes empty. */
const PASSES_MAX = 100;

/** Removes a directory with its content. Returns false if it still exists. */
export function removeDirectory(directory: string): boolean {
  for (let pass = 1; pass <= PASSES_MAX; pass += 1) {
    // `rmSync` stops halfway, without an error, if an entry vanishes before it gets to it.
    rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
    if (!existsSync(directory)) return true;
  }
  return false;
}
