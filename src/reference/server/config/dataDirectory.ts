/**
 * The data directory of a real member: the identity stored in it, and its lock.
 *
 * Layout: `member/identity.json`, `member/lock`, `member/wal/`, `member/snap/`, `member/state/`. As
 * in etcd, the stored identity overrides the initial cluster flags. A different name or cluster
 * token, and a removed member, are rejected. The lock identifies a process by pid *and* start time,
 * so a reused pid (e.g. after a container restart) is not mistaken for the owner.
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runProgramSync } from '../../../base/runtime/runProgram';
import { FileDisk } from '../../storage/fileDisk';
import { ConfigError } from './clusterConfig';

export interface DataDirectory {
  readonly wal: string;
  readonly snapshots: string;
  readonly state: string;
  /** The stored member identity; undefined for a new data directory. */
  readonly identity: Identity | undefined;
  /** Stores the identity atomically, so that a crash cannot leave a member unable to start. */
  writeIdentity(identity: Identity): void;
  release(): void;
}

export interface Identity {
  readonly clusterId: number;
  readonly memberId: number;
  readonly name: string;
  readonly token: string;
  /** True if the member joined a running cluster; false for an initial member. */
  readonly joined: boolean;
  /** True if the member was permanently removed from its cluster. */
  readonly removed: boolean;
}

const FORMAT = 2;

/** The member that is about to use a data directory. */
export interface DirectoryOwner {
  readonly name: string;
  readonly token: string;
}

/** The member was removed from its cluster and cannot rejoin. */
export class RemovedMemberError extends Error {
  constructor(path: string) {
    super(
      'this member was removed from its cluster, and a removed member cannot come back: to join ' +
        `again, delete its data directory (${path}) and add it as a new member`,
    );
    this.name = 'RemovedMemberError';
  }
}

/** Opens or creates a data directory. Throws ConfigError if it is locked or has another owner. */
export function openDataDirectory(path: string, owner: DirectoryOwner): DataDirectory {
  const memberDir = join(path, 'member');
  try {
    new FileDisk().createDirectory(memberDir, 0o700);
  } catch (error) {
    throw new ConfigError(`--data-dir ${path}: ${(error as Error).message}`);
  }
  const lockPath = join(memberDir, 'lock');
  takeLock(lockPath);
  const identityPath = join(memberDir, 'identity.json');
  let identity: Identity | undefined;
  try {
    identity = readIdentity(identityPath, owner);
    if (identity?.removed === true) throw new RemovedMemberError(path);
  } catch (error) {
    rmSync(lockPath, { force: true });
    throw error;
  }
  return {
    wal: join(memberDir, 'wal'),
    snapshots: join(memberDir, 'snap'),
    state: join(memberDir, 'state'),
    identity,
    writeIdentity: (newIdentity) => writeIdentity(identityPath, newIdentity),
    release: () => rmSync(lockPath, { force: true }),
  };
}

function writeIdentity(path: string, identity: Identity): void {
  const temporaryPath = `${path}.new`;
  const text = JSON.stringify({ format: FORMAT, ...identity }, null, 2);
  writeFileSync(temporaryPath, `${text}\n`, { flush: true });
  renameSync(temporaryPath, path);
  new FileDisk().syncDirectoryNow(dirname(path));
}

function readIdentity(path: string, owner: DirectoryOwner): Identity | undefined {
  const text = readIfExists(path);
  if (text === undefined) return undefined;
  let stored: Partial<Identity & { readonly format: number }>;
  try {
    stored = JSON.parse(text) as typeof stored;
  } catch {
    throw new ConfigError(`${path} is damaged: it is not JSON`);
  }
  if (stored.format !== FORMAT) {
    throw new ConfigError(`${path} has format ${stored.format}; expected format ${FORMAT}`);
  }
  for (const field of ['name', 'token'] as const) {
    if (stored[field] !== owner[field]) {
      throw new ConfigError(
        `${path} belongs to another member: its ${field} is ${stored[field]}, ` +
          `but the flags specify ${owner[field]}`,
      );
    }
  }
  return stored as Identity;
}

function takeLock(path: string): void {
  const lockText = `${process.pid} ${startTime(process.pid) ?? ''}`;
  try {
    writeFileSync(path, lockText, { flag: 'wx' });
    return;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') {
      throw new ConfigError(`cannot write ${path}: ${(error as Error).message}`);
    }
  }
  const [pidText, lockStart] = (readIfExists(path) ?? '').split(' ');
  const pid = Number(pidText);
  if (Number.isInteger(pid) && pid > 0 && pid !== process.pid && isAlive(pid, lockStart)) {
    throw new ConfigError(`the data directory is in use by process ${pid} (${path})`);
  }
  writeFileSync(path, lockText);
}

function isAlive(pid: number, lockStart: string | undefined): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    // EPERM means that another user's process has the pid, possibly through pid reuse.
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return false;
  }
  // A killed process keeps its pid until it is reaped, which can take long if it is an orphan.
  if (statFields(pid)?.[0] === 'Z') return false;
  const now = startTime(pid);
  return now === undefined || lockStart === undefined || lockStart === '' || now === lockStart;
}

/** Returns the fields of a process's `stat` file from its state on; undefined without /proc. */
function statFields(pid: number): readonly string[] | undefined {
  const stat = readIfExists(`/proc/${pid}/stat`);
  return stat?.slice(stat.lastIndexOf(')') + 2).split(' ');
}

/** Returns a process's start time as one word, to distinguish the lock owner from a reused pid. */
export function startTime(pid: number): string | undefined {
  if (process.platform === 'linux') return statFields(pid)?.[19];
  // Fix the locale and time zone, so that `ps` prints the same start time for every caller.
  const env = { ...process.env, LC_ALL: 'C', TZ: 'UTC' };
  const { stdout, exit } = runProgramSync('ps', ['-o', 'lstart=', '-p', String(pid)], { env });
  return exit === 0 ? stdout.trim().replaceAll(/\s+/g, '_') : undefined;
}

function readIfExists(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}
