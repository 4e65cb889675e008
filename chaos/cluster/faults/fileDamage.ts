/** Damages a data file, without any knowledge of its format. */
import { open, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { counted } from '../../../src/base/helpers/words';
import type { Random } from '../../time/random';

export const damageKinds = ['flip', 'truncate', 'delete', 'rollback'] as const;
export type DamageKind = (typeof damageKinds)[number];

const BLOCK_BYTES = 4_096;
const zeros = Buffer.alloc(BLOCK_BYTES);
/** The numbers of bits to flip. Most single flips land in free space or in old data. */
const flipCounts = [1, 10, 100];

/** Lists the files below a directory that have at least this size, as sorted relative paths. */
export async function dataFiles(directory: string, bytesMin = 1): Promise<readonly string[]> {
  const files: string[] = [];
  for (const path of (await readdir(directory, { recursive: true })).sort()) {
    // A running member may delete a file at any time.
    const stats = await stat(join(directory, path)).catch(() => undefined);
    if (stats?.isFile() && stats.size >= bytesMin) files.push(path);
  }
  return files;
}

/** Returns the offsets of the blocks that are not all zero. Stores preallocate their files. */
async function usedBlocks(path: string): Promise<readonly number[]> {
  const offsets: number[] = [];
  const chunk = Buffer.alloc(256 * BLOCK_BYTES);
  await using file = await open(path, 'r');
  for (let start = 0; ; start += chunk.length) {
    const { bytesRead } = await file.read(chunk, 0, chunk.length, start);
    for (let at = 0; at < bytesRead; at += BLOCK_BYTES) {
      const block = chunk.subarray(at, Math.min(at + BLOCK_BYTES, bytesRead));
      if (!block.equals(zeros.subarray(0, block.length))) offsets.push(start + at);
    }
    if (bytesRead < chunk.length) return offsets;
  }
}

async function flipBits(path: string, offsets: ReadonlySet<number>, random: Random): Promise<void> {
  await using file = await open(path, 'r+');
  for (const offset of offsets) {
    const { buffer } = await file.read(Buffer.alloc(1), 0, 1, offset);
    await file.write(Buffer.of(buffer[0]! ^ (1 << random.integer(8))), 0, 1, offset);
  }
}

/**
 * Damages the file of a stopped member. `earlier` is the content that a rollback restores.
 * @returns what was done, or undefined if the file is gone or the damage would change nothing.
 */
export async function damageFile(
  path: string,
  kind: DamageKind,
  random: Random,
  earlier?: Buffer,
): Promise<string | undefined> {
  const size = (await stat(path).catch(() => undefined))?.size;
  if (size === undefined) return undefined;
  if (kind === 'delete') return rm(path).then(() => 'deleted');
  if (kind === 'rollback') {
    if (earlier === undefined || earlier.equals(await readFile(path))) return undefined;
    return writeFile(path, earlier).then(() => 'rolled back to an earlier state');
  }
  const blocks = await usedBlocks(path);
  if (blocks.length === 0) return undefined;
  const drawOffset = (): number => {
    const block = random.pick(blocks);
    return block + random.integer(Math.min(BLOCK_BYTES, size - block));
  };
  if (kind === 'truncate') {
    const length = drawOffset();
    return truncate(path, length).then(() => `truncated to ${length} of ${size} bytes`);
  }
  const offsets = new Set(Array.from({ length: random.pick(flipCounts) }, drawOffset));
  await flipBits(path, offsets, random);
  return `${counted(offsets.size, 'bit')} flipped`;
}
