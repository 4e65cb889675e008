/** Writes the configuration files of a member that runs as a process. */
import { closeSync, fsyncSync, mkdirSync, openSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

import type { FileContents } from './memberSetup';

export function writeFiles(files: FileContents): void {
  for (const [path, text] of files) {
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
