/**
 * Restores a cluster of real members from a saved snapshot, after a failed restore in the same
 * place. The members must have all the data, accept writes and a new member, and close all files.
 */
import { existsSync, mkdtempSync, readdirSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { StateMachine } from '../../src/reference/kv';
import type { Driver } from '../../src/reference/member/driver';
import { restoreMember } from '../../src/reference/server/assembly/restoring';
import { Logger } from '../../src/reference/server/config/logger';
import { SavedSnapshotWriter } from '../../src/reference/server/maintenance/savedSnapshot';
import { MemberCluster } from '../../src/reference/server/testing/memberCluster';
import { assertTrue, assertSame } from '../checks/assertions';
import { asyncPropertyCheck, type ValueOf } from '../checks/check';
import { commands } from '../kv/commands';
import { assertAuditPasses } from '../kv/stateAudit';

const claim = {
  check: 'restores',
  sentence: 'A cluster restored from a saved snapshot has all its data and keeps working.',
};
const CHUNK_BYTES = 500;
const POLL_MS = 5;
/** Timeout for each wait: about fifty times the usual duration. */
const WAIT_MS = 10_000;
/** Long enough that no lease expires during the check. */
const TTL_SECONDS = 9_000;
const JOINER_ID = 99;
/** The directory in which Linux lists the files that this process has open. */
const OPEN_FILES = '/proc/self/fd';

const inputs = fc.record({
  list: fc.array(commands, { minLength: 1, maxLength: 30, size: 'max' }),
  size: fc.constantFrom(1, 2),
});

export const checkRestores = asyncPropertyCheck(claim, inputs, run, 1);

async function run({ list, size }: ValueOf<typeof inputs>): Promise<void> {
  const machine = new StateMachine();
  list.forEach((command, i) => {
    const longLived =
      command.kind === 'leaseGrant' ? { ...command, ttlSeconds: TTL_SECONDS } : command;
    machine.apply(longLived, i + 1);
  });
  const directory = mkdtempSync(join(tmpdir(), 'crucible-restores-'));
  const driver = { tickMs: 10, electionTicks: 10 };
  const cluster = await MemberCluster.make(join(directory, 'members'), size, driver);
  try {
    const file = join(directory, 'saved');
    save(machine, file, 10);
    const wasRestored = await restore(cluster, 'n1', file).then(
      () => true,
      () => false,
    );
    assertTrue(!wasRestored, 'a truncated snapshot was restored');
    save(machine, file);
    await restoreAndStart(cluster, file, size);
    await compare(cluster, machine);
    await addMember(cluster);
  } finally {
    await cluster.close();
    rmSync(directory, { recursive: true, force: true });
  }
  await until('all files to be closed', () => openFilesIn(directory).length === 0);
}

function openFilesIn(directory: string): readonly string[] {
  if (!existsSync(OPEN_FILES)) return [];
  return readdirSync(OPEN_FILES).filter((descriptor) => {
    try {
      return readlinkSync(join(OPEN_FILES, descriptor)).startsWith(directory);
    } catch {
      // The descriptor that was used to list the directory is already closed.
      return false;
    }
  });
}

/** Adds a learner, whose name must reach every member once it has started. */
async function addMember(cluster: MemberCluster): Promise<void> {
  const name = 'joiner';
  const member = { id: JOINER_ID, name: '', clientUrls: [], isLearner: true };
  const peerUrls = [await cluster.extend(name)];
  const drivers = [...cluster.running.values()].map(({ driver }) => driver);
  const change = { kind: 'add', member: { ...member, peerUrls } } as const;
  await new Promise((resolve) => leaderAmong(drivers)!.changeMembership(change, resolve));
  await cluster.start(name);
  await until('the name of the new member', () =>
    drivers.every(({ machine }) => machine.cluster.members.some((other) => other.name === name)),
  );
}

/** Saves a snapshot to `file`, without its last `missing` bytes. */
function save(machine: StateMachine, file: string, missing = 0): void {
  const source = machine.snapshot();
  const chunks = [...source.chunks(CHUNK_BYTES)].map((chunk) => Buffer.from(chunk));
  const bytes = Buffer.concat(chunks).subarray(0, missing === 0 ? undefined : -missing);
  source.release();
  const content = {
    index: machine.appliedIndex,
    totalBytes: bytes.length,
    read: (offset: number, bytesMax: number) => bytes.subarray(offset, offset + bytesMax),
  };
  const writer = new SavedSnapshotWriter(content, 1n, machine.revision, CHUNK_BYTES);
  const pieces: Buffer[] = [];
  for (let piece = writer.next(); piece !== undefined; piece = writer.next()) {
    pieces.push(piece.blob);
  }
  writeFileSync(file, Buffer.concat(pieces));
}

async function restore(cluster: MemberCluster, name: string, file: string): Promise<void> {
  const ignore = (): void => undefined;
  const { cluster: members, dataDir } = cluster.config(name);
  await restoreMember(file, dataDir, members, new Logger('error', ignore, () => 0));
}

async function restoreAndStart(cluster: MemberCluster, file: string, size: number): Promise<void> {
  const names = Array.from({ length: size }, (_, i) => `n${i + 1}`);
  for (const name of names) await restore(cluster, name, file);
  await cluster.start(...names);
}

async function compare(cluster: MemberCluster, saved: StateMachine): Promise<void> {
  const drivers = [...cluster.running.values()].map(({ driver }) => driver);
  for (const { machine } of drivers) {
    assertSame('the restored state', contentOf(machine), contentOf(saved));
    const names = machine.cluster.members.map(({ name }) => name).sort();
    assertSame('the member list', names, [...cluster.running.keys()]);
  }
  await until('a leader', () => leaderAmong(drivers) !== undefined);
  const put = { key: 'new', value: new Uint8Array(1), prevKv: false, lease: 0n };
  const request = { ...put, ignoreValue: false, ignoreLease: false };
  leaderAmong(drivers)!.propose({ kind: 'put', request }, () => undefined);
  await until('a write', () => drivers.every(({ machine }) => machine.revision > saved.revision));
  const [first, ...others] = drivers.map(({ machine }) => machine);
  assertAuditPasses(first!);
  for (const other of others) assertSame('the state', contentOf(other), contentOf(first!));
}

function contentOf(machine: StateMachine): object {
  const { revision, compactedRevision, keyCount } = machine;
  const leases = machine.leases().map(({ id }) => [id, machine.leaseKeys(id)]);
  return { revision, compactedRevision, keyCount, leases, hash: machine.hashKv() };
}

function leaderAmong(drivers: readonly Driver[]): Driver | undefined {
  return drivers.find(({ node }) => node.role === 'leader');
}

async function until(label: string, condition: () => boolean): Promise<void> {
  const deadline = performance.now() + WAIT_MS;
  while (!condition()) {
    assertTrue(performance.now() < deadline, `waited more than ${WAIT_MS} ms for ${label}`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}
