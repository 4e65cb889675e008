/**
 * Verifies a file from `etcdctl snapshot save`: the database followed by its SHA-256. A copy of
 * `member/snap/db` is rejected: it has no checksum, and its pages may be newer than its log.
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';

import { TargetError } from '../../cluster/targets/target';
import { BoltFile } from './boltFile';

const CHECKSUM_BYTES = 32;
/** The database consists of whole blocks of this size. */
const BLOCK_BYTES = 512;

/** Verifies a snapshot's checksum and returns its size. @throws TargetError if it is invalid. */
export async function checkSnapshot(path: string): Promise<number> {
  const invalid = (why: string): TargetError => new TargetError('notFound', `${path}: ${why}`);
  const size = await stat(path).then(
    (stats) => stats.size,
    (error: Error) => Promise.reject(invalid(error.message)),
  );
  if (size === 0) throw invalid('not a complete snapshot: the file is empty');
  const declaredBytes = declaredSizeOf(path);
  if (declaredBytes !== undefined && size < declaredBytes) {
    throw invalid(`not a complete snapshot: it is truncated to ${size} of ${declaredBytes} bytes`);
  }
  if (declaredBytes !== undefined && size % BLOCK_BYTES === 0) {
    throw invalid(
      'a copy of a database (member/snap/db), not a snapshot: it has no checksum, lacks the ' +
        'newest writes, which are only in the WAL, and may be inconsistent if etcd was running. ' +
        'etcdutl restores it only with --skip-hash-check; use "etcdctl snapshot save"',
    );
  }
  if (size <= BLOCK_BYTES || size % BLOCK_BYTES !== CHECKSUM_BYTES) {
    throw invalid(
      `not a complete snapshot (${size} bytes): it is truncated or another file type; ` +
        'take one with "etcdctl snapshot save"',
    );
  }
  const hash = createHash('sha256');
  let tail: Buffer = Buffer.alloc(0);
  for await (const chunk of createReadStream(path, { highWaterMark: 2 ** 20 })) {
    const buffered = Buffer.concat([tail, chunk as Buffer]);
    const contentBytes = Math.max(0, buffered.length - CHECKSUM_BYTES);
    hash.update(buffered.subarray(0, contentBytes));
    tail = buffered.subarray(contentBytes);
  }
  if (!hash.digest().equals(tail)) {
    throw invalid('its checksum (SHA-256) does not match its content: the file is damaged');
  }
  return size;
}

/** Returns undefined if the file does not begin like a database. */
function declaredSizeOf(path: string): number | undefined {
  try {
    using file = new BoltFile(path);
    return file.bytes;
  } catch (error) {
    if (error instanceof TargetError) return undefined;
    throw error;
  }
}
