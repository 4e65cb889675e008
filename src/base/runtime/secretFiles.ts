/** Masks secrets in files that other programs wrote, such as the logs of a store. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { hasSecrets, withoutSecrets } from './secrets';

/** Histories and pages are masked as data before they are written, which keeps them valid. */
const TEXT_FILE = /\.(?:log|txt)$/;

/** Rewrites a file in place, so that a program that has it open still appends to it. */
export function maskFile(file: string): void {
  if (!hasSecrets()) return;
  try {
    const text = readFileSync(file, 'utf8');
    const masked = withoutSecrets(text);
    if (masked !== text) writeFileSync(file, masked);
  } catch (error) {
    // A file that is gone holds no secret, and neither does one that a full disk has cut short.
    if (!['ENOENT', 'ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? ''))
      throw error;
  }
}

export function maskFilesIn(directory: string): void {
  if (!hasSecrets()) return;
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) maskFilesIn(path);
    else if (entry.isFile() && TEXT_FILE.test(entry.name)) maskFile(path);
  }
}
