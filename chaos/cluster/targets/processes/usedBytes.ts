/** Measures the disk space of a directory that a running store keeps changing. */
import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';

import { sum } from '../../../../src/base/helpers/lists';

const BLOCK_BYTES = 512;

/** Counts allocated blocks, as a database's file may be sparse. A vanished file counts as empty. */
export async function usedBytes(path: string): Promise<number> {
  try {
    const stats = await lstat(path);
    if (!stats.isDirectory()) return stats.blocks * BLOCK_BYTES;
    const names = await readdir(path);
    return sum(await Promise.all(names.map((name) => usedBytes(join(path, name)))));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0;
    throw error;
  }
}
