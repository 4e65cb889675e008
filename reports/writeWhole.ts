/** A file that others may read at any time is complete or not there. */
import { renameSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

export function writeWhole(file: string, text: string): void {
  // Another ending, too: the collector of metrics reads all names that end in .prom.
  const temporary = join(dirname(file), `.${basename(file)}-${process.pid}`);
  writeFileSync(temporary, text);
  renameSync(temporary, file);
}
