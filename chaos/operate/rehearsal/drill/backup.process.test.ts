/** Tests what a drill accepts as its backup and flags, and what it quotes from a log. */
import { execSync } from 'node:child_process';
import { createCipheriv, createHash } from 'node:crypto';
import {
  mkdirSync,
  mkdtempSync,
  rmSync,
  statfsSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { brotliCompressSync, deflateSync, gzipSync } from 'node:zlib';

import { findOnPath } from '../../../cluster/targets/processes/etcdProcess';
import { storedSnapshot } from '../testing/snapshots';
import { openBackup } from './backup';
import { choiceNotes, choiceWarnings } from './backupFolder';
import { publicReason, StepFailure } from './failures';
import { assertStaysLocal, lagWritesOf, quotaOf } from './members';

const ROOT = mkdtempSync(join(tmpdir(), 'crucible-backups-'));
const FILE = join(ROOT, 'file');
const snapshot = storedSnapshot('users-3.4.23');
afterAll(() => rmSync(ROOT, { recursive: true }));

function open(bytes?: Buffer) {
  if (bytes) writeFileSync(FILE, bytes);
  return openBackup(
    FILE,
    mkdtempSync(join(ROOT, 'copy-')),
    new AbortController().signal,
    () => undefined,
  );
}

const packers = [
  'cat',
  'gzip -c',
  'zstd -c',
  'xz -c',
  'bzip2 -c',
  'zip -q -',
  'tar -czf -',
  'lz4 -c',
  'pzstd -qc',
];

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
  ['gzip cannot unpack it (gzip: ', gzipSync(snapshot).subarray(0, -20)],
  ['does not match its content', Buffer.from(snapshot).fill(7, 9_000, 9_010)],
  ['a copy of a database', snapshot.subarray(0, -32)],
  ['another file type', Buffer.alloc(4_096, '<html>')],
  ['past the end of the file', Buffer.concat([wiped, createHash('sha256').update(wiped).digest()])],
])('a backup fails with the cause "%s"', async (cause, bytes) => {
  const opening = open(bytes);
  await expect(opening).rejects.toThrow(StepFailure);
  await expect(opening).rejects.toThrow(cause);
});

it('bytes after the end of a compressed backup do not make it fail', async () => {
  const backup = await open(Buffer.concat([gzipSync(snapshot), Buffer.from('done\n')]));
  expect(backup.databaseBytes).toBe(snapshot.length);
});

if (findOnPath('zstd'))
  it('a backup may need the largest window of zstd', async () => {
    const backup = await open(execSync('zstd -1c --long=29', { input: snapshot }));
    expect(backup.databaseBytes).toBe(snapshot.length);
  });
else it.todo('skipped: there is no zstd on PATH');

type Files = Readonly<Record<string, Buffer | string>>;

/** Writes the files, of which the last is the newest. */
function folderOf(files: Files): string {
  const folder = mkdtempSync(join(ROOT, 'folder-'));
  for (const [i, [name, content]] of Object.entries(files).entries()) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
    utimesSync(join(folder, name), i, i);
  }
  return folder;
}

/** Returns the chosen file, and the revision in it or the reason why it failed. */
async function choiceIn(files: Files): Promise<readonly [string | undefined, number | string]> {
  const folder = folderOf(files);
  let chosen: string | undefined;
  const copies = mkdtempSync(join(ROOT, 'copy-'));
  const outcome = await openBackup(folder, copies, new AbortController().signal, ({ path }) => {
    chosen = relative(folder, path);
  }).then(
    ({ revision }) => revision,
    (error: Error) => (error instanceof StepFailure ? error.message : Promise.reject(error)),
  );
  return [chosen, outcome];
}

describe('a folder of backups', () => {
  const archiveOf = (files: Files, command = 'tar -czf - .'): Buffer =>
    execSync(command, { cwd: folderOf(files) });
  const packed = gzipSync(snapshot);
  const database = snapshot.subarray(0, -32);

  it.each<[string, Files]>([
    ['b.db', { 'a.db': 'damaged', 'b.db': snapshot, 'b.db.sha256': 'ab', 'c.db.part': '' }],
    ['snapshot_1.db', { 'snapshot_1.db': snapshot, 'static_1.tar.gz': archiveOf({ a: 'b' }) }],
    ['Full-1.gz', { 'Full-1.gz': packed, 'Incr-2.gz': gzipSync('[]'), 'job.log': '' }],
    ['2/etcd.gz', { '1/etcd.gz': '', '2/etcd.gz': packed, '2/meta': '{}' }],
    ['s/etcd-1', { 's/etcd-1': snapshot, '.metadata/etcd-1': '{}' }],
    ['1/snapshot.db', { '1/snapshot.db': snapshot, '1/member/snap/db': database }],
    ['a', { a: archiveOf({ 'ca.pem': 'x', 'member/snap/db': database, '-é [1]*': packed }) }],
  ])('has its backup in %s', async (name, files) => {
    expect(await choiceIn(files)).toEqual([name, expect.any(Number)]);
  });

  if (findOnPath('zip'))
    it('has its backup in a zip file with further files', async () => {
      const zip = archiveOf({ 'backup/a[1]': snapshot, 'etc/a.rkestate': '{}' }, 'zip -qr - .');
      expect(await choiceIn({ zip })).toEqual(['zip', expect.any(Number)]);
    });
  else it.todo('skipped: there is no zip on PATH');

  it('has its backup in the snapshot of an archive with the highest revision', async () => {
    const other = storedSnapshot('promotedLearners-3.5.16');
    const revisions = [(await open(snapshot)).revision, (await open(other)).revision];
    for (const files of [
      { a: snapshot, b: other },
      { a: other, b: snapshot },
    ]) {
      const backup = await open(archiveOf(files, 'tar -cf - a b'));
      expect(backup.revision).toBe(Math.max(...revisions));
    }
  });

  it.each<[string, Buffer | string, string]>([
    ['new', snapshot.subarray(0, 8_192), 'truncated'],
    ['new', Buffer.from(snapshot).fill(0, 0, 4_096), 'does not match'],
    ['new', packed.subarray(0, 30), 'gzip cannot unpack'],
    ['new.db', '', 'the file is empty'],
    ['new.gz', '', 'the file is empty'],
    ['new.db.gz', gzipSync('Error: context deadline exceeded'), 'no etcd database'],
    ['etcd-Tue-10', Buffer.alloc(snapshot.length), 'no etcd database'],
    ['etcd-Tue-10', archiveOf({ state: '{}' }), 'no etcd database'],
    ['2/member/snap/db', database, '--skip-hash-check'],
    ['new', archiveOf({ 'member/snap/db': database }), '--skip-hash-check'],
  ])('fails for the newer, damaged %s (%#)', async (name, content, reason) => {
    const files = { 'etcd-Mon-9': snapshot, [name]: content, 'job.log': 'done' };
    expect(await choiceIn(files)).toEqual([name, expect.stringContaining(reason)]);
  });

  const cipher = createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16));
  const encrypted = cipher.update(snapshot);
  const after = (head: string): Buffer => Buffer.concat([Buffer.from(head, 'latin1'), encrypted]);

  it.each<[string, Buffer | string]>([
    ['OpenSSL', after('Salted__')],
    ['OpenSSL', gzipSync(after('Salted__'))],
    ['age', archiveOf({ 'a/b': after('age-encryption.org/v1\n'), log: 'done' })],
    ['OpenPGP', after('\x8c\x0d\x04')],
    ['OpenPGP', after('\x85\x01\x8c\x03')],
    ['7-Zip', after("7z\xbc\xaf'\x1c")],
    ['zlib', deflateSync(snapshot)],
    ['base64', packed.toString('base64')],
    ['unknown format', encrypted],
    ['unknown format', brotliCompressSync(snapshot)],
    ['packed over 4 times', gzipSync(gzipSync(gzipSync(gzipSync(packed))))],
  ])('fails for a newer file of any name, and says "%s" (%#)', async (format, content) => {
    const reason = expect.stringMatching(`${format}.*Decrypt or unpack it`) as string;
    expect(await choiceIn({ 'a.db': snapshot, new: content })).toEqual(['new', reason]);
  });

  it.each(['a.db.gpg', 'a.db.sig', 'pki.tar.gz.age'])('may have %s beside a.db', async (name) => {
    const files = { 'a.db': snapshot, [name]: encrypted };
    expect(await choiceIn(files)).toEqual(['a.db', expect.any(Number)]);
  });

  it.each<[string, (folder: string) => void]>([
    ['unknown format', (folder) => writeFileSync(join(folder, 'a.db.gpg'), encrypted)],
    ['a link to a file', (folder) => symlinkSync('gone', join(folder, 'b.db'))],
  ])('fails with "%s" for a file that is days newer than a.db', async (reason, add) => {
    const folder = folderOf({ 'a.db': snapshot });
    add(folder);
    const opening = openBackup(folder, folderOf({}), new AbortController().signal, () => undefined);
    await expect(opening).rejects.toThrow(reason);
  });

  it('reports the newer files, an unfinished backup, and a date in the future', () => {
    const fileOf = (path: string) => ({ path, modifiedMs: 1e9, bytes: 1 });
    expect(choiceNotes(fileOf('a.db'), [], 1e9)).toEqual([]);
    const newer = ['log', 'b.db.part'].map(fileOf);
    expect(choiceNotes(fileOf('a.db'), newer, 0)).toEqual([
      'Newer, but no readable snapshot: log and b.db.part.',
      expect.stringContaining('12 days in the future'),
    ]);
    expect(choiceWarnings(newer)).toEqual(['a later backup was not finished: b.db.part']);
    expect(choiceWarnings([fileOf('log')])).toEqual([]);
  });

  it('fails if it has no snapshot', async () => {
    const expected = [undefined, expect.stringContaining('holds no etcd snapshot')];
    expect(await choiceIn({ 'job.log': 'done' })).toEqual(expected);
  });
});

it('a backup that the disk could hold only twice is rejected before it is copied', async () => {
  const { bavail, bsize } = statfsSync(ROOT);
  writeFileSync(FILE, snapshot);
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
