/** Writes the configuration files of a member that runs as a process. */
import { closeSync, existsSync, fsyncSync, mkdirSync, openSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

import type { FileContents } from './memberSetup';

/**
 * Writes the files that do not exist: all at first, and later those that a wipe has removed. The
 * others are left alone, because stores such as Redis save their state in their configuration.
 */
export function writeMissingFiles(files: FileContents): void {
  for (const [path, text] of files) {
    if (existsSync(path)) continue;
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    const descriptor = openSync(path, 'w');
    try {
      writeFileSync(descriptor, text);
      // A file in the data directory would otherwise be empty after a power failure.
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  }
}
