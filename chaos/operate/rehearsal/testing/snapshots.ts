/** Stored snapshots of real clusters, and fake binaries that only print a version. */
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';

/** Returns a snapshot fixture. In `promotedLearners`, two members were promoted from learners. */
export function storedSnapshot(name: 'promotedLearners-3.5.16' | 'users-3.4.23'): Buffer {
  return gunzipSync(readFileSync(join(__dirname, `${name}.db.gz`)));
}

/** Writes a script that only prints `text`, and returns its path. */
export function writeFakeBinary(folder: string, name: string, text: string): string {
  const path = join(folder, name);
  writeFileSync(path, `#!/bin/sh\necho "${text}"\n`);
  chmodSync(path, 0o755);
  return path;
}
