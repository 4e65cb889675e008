/**
 * Creates the data directory of an initial member of a new cluster from a saved snapshot.
 *
 * Every initial member is restored from the same file and member list, so all get the same state at
 * the same index; each log starts right after it, in term 1. Keys, revisions and leases are kept.
 * Members, removed ids and alarms are not, since this is a new cluster. The identity is written
 * last; a directory without one counts as empty.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { StateMachine } from '../../kv';
import { emptyConf } from '../../raft';
import { FileDisk } from '../../storage/fileDisk';
import { LogStore } from '../../storage/logStore';
import { SnapshotStore } from '../../storage/snapshotStore';
import type { SnapshotMetadata } from '../../raft/types';
import { ConfigError, type ClusterConfig } from '../config/clusterConfig';
import { openDataDirectory, type DataDirectory } from '../config/dataDirectory';
import type { Logger } from '../config/logger';
import { initialMembers } from './memberParts';
import { openMemberState } from './memberState';
import { fillState } from '../../member/snapshots/recovery';
import { SavedSnapshotFile, type SavedSnapshotHeader } from '../maintenance/savedSnapshot';
import { untilDone } from './promises';

export interface RestoreResult {
  readonly head: SavedSnapshotHeader;
  readonly keys: number;
  readonly revision: number;
}

const CHUNK_BYTES = 1024 * 1024;
const FIRST_TERM = 1;

/** Restores a snapshot file. Throws SavedSnapshotError, CorruptData or ConfigError (directory). */
export async function restoreMember(
  file: string,
  dataDir: string,
  cluster: ClusterConfig,
  logger: Logger,
): Promise<RestoreResult> {
  if (existsSync(dataDir) && readdirSync(dataDir).length > 0) {
    throw new ConfigError(`--data-dir ${dataDir} exists and is not empty`);
  }
  const savedSnapshot = SavedSnapshotFile.open(file);
  try {
    const { self, token, clusterId } = cluster;
    const directory = openDataDirectory(dataDir, { name: self.name, token });
    try {
      const result = await restoreStores(savedSnapshot, directory, cluster, logger);
      const identity = { clusterId, memberId: self.id, name: self.name, token };
      directory.writeIdentity({ ...identity, joined: false, removed: false });
      return result;
    } catch (error) {
      rmSync(join(dataDir, 'member'), { recursive: true, force: true });
      throw error;
    } finally {
      directory.release();
    }
  } finally {
    savedSnapshot.close();
  }
}

async function restoreStores(
  savedSnapshot: SavedSnapshotFile,
  directory: DataDirectory,
  cluster: ClusterConfig,
  logger: Logger,
): Promise<RestoreResult> {
  let failure: Error | undefined;
  const state = await openMemberState(directory.state, 'lmdb', logger, (error) => {
    failure = error;
  });
  try {
    const { machine } = state;
    fillState(machine, savedSnapshot);
    machine.resetCluster(initialMembers(cluster));
    const voters = cluster.members.map(({ id }) => id).sort((a, b) => a - b);
    const conf = { ...emptyConf, voters };
    const metadata = { index: machine.appliedIndex, term: FIRST_TERM, conf };
    await storeSnapshot(machine, directory.snapshots, metadata);
    await initializeLog(directory.wal, metadata);
    if (failure !== undefined) throw failure;
    return { head: savedSnapshot.head, keys: machine.keyCount, revision: machine.revision };
  } finally {
    await state.close();
  }
}

/** Stores a Raft snapshot of the state, which a member with the memory backend starts from. */
async function storeSnapshot(
  machine: StateMachine,
  path: string,
  metadata: SnapshotMetadata,
): Promise<void> {
  const store = SnapshotStore.open(new FileDisk(), path);
  const source = machine.snapshot();
  try {
    const writer = store.create(metadata);
    for (const chunk of source.chunks(CHUNK_BYTES)) writer.append(chunk);
    await untilDone((done) => writer.commit(done));
  } finally {
    source.release();
    store.close();
  }
}

async function initializeLog(path: string, snapshot: SnapshotMetadata): Promise<void> {
  const log = LogStore.open(new FileDisk(), path);
  try {
    log.append({ hard: { term: FIRST_TERM, vote: 0, commit: snapshot.index }, snapshot });
    await untilDone((done) => log.sync(done));
  } finally {
    log.close();
  }
}
