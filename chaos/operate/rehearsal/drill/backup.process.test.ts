/** Tests what a drill accepts as its backup and flags, and what it quotes from a log. */
import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, statfsSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

import { findOnPath } from '../../../cluster/targets/processes/etcdProcess';
import { storedSnapshot } from '../testing/snapshots';
import { openBackup } from './backup';
import { publicReason, StepFailure } from './failures';
import { assertStaysLocal, lagWritesOf, quotaOf } from './members';

const ROOT = mkdtempSync(join(tmpdir(), 'crucible-backups-'));
const FILE = join(ROOT, 'file');
const snapshot = storedSnapshot('users-3.4.23');
afterAll(() => rmSync(ROOT, { recursive: true }));

function open(bytes?: Buffer) {
  if (bytes) writeFileSync(FILE, bytes);
  return openBackup(FILE, mkdtempSync(join(ROOT, 'copy-')), new AbortController().signal);
}

const packers = ['cat', 'gzip -c', 'zstd -c', 'xz -c', 'bzip2 -c', 'zip -q -', 'tar -czf -'];

it.each(packers.filter((line) => findOnPath(line.split(' ')[0]!)))(
  'a backup from "%s" is copied for its owner alone',
  async (packer) => {
    const { checksum } = await open(snapshot);
    const backup = await open(execSync(`${packer} file`, { cwd: ROOT }));
    expect(backup).toMatchObject({ checksum, databaseBytes: snapshot.length });
    expect(statSync(backup.snapshot).mode & 0o777).toBe(0o600);
  },
);

const wiped = Buffer.from(snapshot.subarray(0, -32)).fill(0xff, 8_192);

it.each([
  ['the file is empty', Buffer.alloc(0)],
  ['truncated to 8192 of', snapshot.subarray(0, 8_192)],
  ['gzip cannot unpack', gzipSync(snapshot).subarray(0, -20)],
  ['does not match its content', Buffer.from(snapshot).fill(7, 9_000, 9_010)],
  ['a copy of a database', snapshot.subarray(0, -32)],
  ['another file type', Buffer.alloc(4_096, '<html>')],
  ['past the end of the file', Buffer.concat([wiped, createHash('sha256').update(wiped).digest()])],
])('a backup fails with the cause "%s"', async (cause, bytes) => {
  const opening = open(bytes);
  await expect(opening).rejects.toThrow(StepFailure);
  await expect(opening).rejects.toThrow(cause);
});

it('a backup that the disk could hold only twice is rejected before it is copied', async () => {
  const { bavail, bsize } = statfsSync(ROOT);
  writeFileSync(FILE, '');
  truncateSync(FILE, (bavail * bsize) / 2);
  await expect(open()).rejects.toThrow('too little disk space');
});

it.each([
  ['panic: failed to decode key /secret', 'failed to decode key [...]'],
  ['{"level":"fatal","msg":"failed to decode key","key":"secret"}', 'failed to decode key'],
  ['panic: /registry/secret is wrong', 'its message is withheld, since it may quote the data'],
])('the log "%s" is quoted only as far as the binary has its words', (log, expected) => {
  writeFileSync(FILE, '\x7fELF failed to decode key %s');
  expect(publicReason(log, FILE)).toBe(expected);
});

it.each([
  '--enable-distributed-tracing',
  '--proxy=on',
  '--auth-token=jwt,priv-key=real.pem',
  '--future=/var/lib/etcd',
  '--future=real:2379',
])('the flag %s is rejected', (flag) => {
  expect(() => assertStaysLocal([flag])).toThrow('no other file or address');
});

it('the flags set the quota and the length of a lag', () => {
  const flags = ['--quota-backend-bytes=8_000', '--experimental-snapshot-catchup-entries=20000'];
  assertStaysLocal([...flags, '--feature-gates=A=true,B=false']);
  expect([quotaOf(flags), quotaOf([]), lagWritesOf(flags)]).toEqual([8_000, 2 ** 31, 21_500]);
});
