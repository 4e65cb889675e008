/** Only the member that owns a data directory may open it. A corrupt snapshot file is rejected. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { ConfigError } from '../../src/reference/server/config/clusterConfig';
import {
  openDataDirectory,
  RemovedMemberError,
  type Identity,
} from '../../src/reference/server/config/dataDirectory';
import {
  SavedSnapshotError,
  SavedSnapshotFile,
  SavedSnapshotWriter,
} from '../../src/reference/server/maintenance/savedSnapshot';
import { assertTrue, assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'memberFiles',
  sentence: "A member rejects another member's or a locked directory, and a corrupt snapshot.",
};
const RUNS = 2;
const identity: Identity = {
  clusterId: 77,
  memberId: 5,
  name: 'n1',
  token: 't',
  joined: false,
  removed: false,
};

const inputs = fc.record({
  content: fc.uint8Array({ maxLength: 1_500 }),
  pieceBytes: fc.integer({ min: 1, max: 2_000 }),
  damagedAt: fc.nat(),
  joined: fc.boolean(),
});

type Input = ValueOf<typeof inputs>;

export const checkMemberFiles = propertyCheck(claim, inputs, run, RUNS);

function run(input: Input): void {
  const path = mkdtempSync(join(tmpdir(), 'crucible-files-'));
  try {
    checkDirectory(join(path, 'data'), input);
    checkSaved(join(path, 'saved'), input);
  } finally {
    rmSync(path, { recursive: true });
  }
}

/** Returns the error that `run` throws, if any. */
function errorOf(run: () => void): unknown {
  try {
    run();
    return undefined;
  } catch (error) {
    return error;
  }
}

function checkDirectory(path: string, { joined }: Input): void {
  const { name, token } = identity;
  const open = (owner = { name, token }) => openDataDirectory(path, owner);
  const first = open();
  assertSame('the identity in a new directory', first.identity, undefined);
  first.writeIdentity({ ...identity, joined });
  first.release();
  const reopened = open();
  assertSame('the identity after a restart', reopened.identity, { format: 2, ...identity, joined });
  reopened.release();
  for (const other of [
    { name: 'n2', token },
    { name, token: 'u' },
  ]) {
    const error = errorOf(() => void open(other));
    assertTrue(error instanceof ConfigError, `${JSON.stringify(other)} opened n1's directory`);
  }
  // Lock the directory in the name of PID 1, which is always running.
  const lock = join(path, 'member', 'lock');
  writeFileSync(lock, '1 ');
  assertTrue(errorOf(() => void open()) instanceof ConfigError, 'a locked directory was opened');
  // Stale locks: a PID that does not exist, and a PID that another process has reused.
  for (const staleLock of ['999999999 ', '1 7']) {
    writeFileSync(lock, staleLock);
    const error = errorOf(() => open().release());
    assertTrue(error === undefined, `the stale lock '${staleLock}' was honored: ${String(error)}`);
  }
  const last = open();
  last.writeIdentity({ ...identity, removed: true });
  last.release();
  assertTrue(errorOf(() => void open()) instanceof RemovedMemberError, 'a removed member started');
}

function checkSaved(path: string, { content, pieceBytes, damagedAt }: Input): void {
  const source = {
    index: 7,
    totalBytes: content.length,
    read: (offset: number, max: number) => content.subarray(offset, offset + max),
  };
  const writer = new SavedSnapshotWriter(source, 0xabcn, 9, pieceBytes);
  const pieces: Buffer[] = [];
  for (let piece = writer.next(); piece !== undefined; piece = writer.next()) {
    pieces.push(piece.blob);
  }
  const file = Buffer.concat(pieces);
  mkdirSync(join(path, '..'), { recursive: true });
  writeFileSync(path, file);
  const saved = SavedSnapshotFile.open(path);
  const { index, revision, clusterId } = saved.head;
  assertSame('the head of a saved snapshot', [index, revision, clusterId], [7, 9, 'abc']);
  const contentRead = [...saved.read(0, 10_000)];
  saved.close();
  assertSame('the content of a saved snapshot', contentRead, [...content]);
  const at = damagedAt % file.length;
  // Flipping the last digit of a header number leaves valid JSON, which is hard to detect.
  const digit = file.indexOf(',"contentBytes"') - 1;
  for (const corruptFile of [flipBit(file, at), flipBit(file, digit), file.subarray(0, at)]) {
    writeFileSync(path, corruptFile);
    const error = errorOf(() => SavedSnapshotFile.open(path).close());
    assertTrue(error instanceof SavedSnapshotError, 'a corrupt snapshot was opened');
  }
}

function flipBit(file: Buffer, at: number): Buffer {
  const damaged = Buffer.from(file);
  damaged[at]! ^= 1;
  return damaged;
}
