/** Opens a member's state store: LMDB on disk, or memory if requested or if LMDB is missing. */
import { OverlayStore, StateMachine, type DurableTable } from '../../kv';
import { loadLmdb } from '../../stateStore/loadLmdb';
import { StateDirectory } from '../../stateStore/stateDirectory';
import { Distribution, exponentialBounds } from '../../../base/runtime/distribution';
import { NodeRuntime } from '../../../base/runtime/nodeRuntime';
import type { Timer } from '../../../base/runtime/runtime';
import { ConfigError } from '../config/clusterConfig';
import type { Logger } from '../config/logger';

/** After this long without a write, buffered writes are flushed from the heap to LMDB. */
const IDLE_FLUSH_MS = 200;

/** Histogram buckets from 1 ms to 8.2 s, as in etcd. */
const commitBucketsSeconds = exponentialBounds(0.001, 14);

export type StateBackend = 'lmdb' | 'memory';

export interface MemberStateStore {
  readonly machine: StateMachine;
  /** Size of the state file in bytes; undefined if there is no state file. */
  readonly diskBytes: () => number | undefined;
  /** Transaction commit durations in seconds; empty for the memory backend. */
  readonly commits: Distribution;
  /** Closes the store. Syncs it first if possible, so the next start has little log to replay. */
  close(): Promise<void>;
}

/** Opens the state store. Calls `failed` if the store later becomes unwritable. */
export async function openMemberState(
  path: string,
  requestedBackend: StateBackend,
  logger: Logger,
  failed: (error: Error) => void,
): Promise<MemberStateStore> {
  const commits = new Distribution(commitBucketsSeconds);
  const lmdb = requestedBackend === 'lmdb' ? await loadLmdb() : { missing: '' };
  if ('missing' in lmdb) {
    if (StateDirectory.exists(path)) {
      const reason = lmdb.missing === '' ? '' : `, and ${lmdb.missing}`;
      throw new ConfigError(`--backend memory: ${path} contains state written by lmdb${reason}`);
    }
    if (lmdb.missing !== '') {
      logger.warn('the state is kept in memory only, so it must fit in RAM', {
        reason: lmdb.missing,
      });
    }
    const machine = new StateMachine();
    const close = (): Promise<void> => Promise.resolve(machine.close());
    return { machine, diskBytes: () => undefined, commits, close };
  }
  const runtime = new NodeRuntime();
  const directory = new StateDirectory(lmdb, path, () => {
    const startMs = runtime.nowMs();
    return () => commits.observe((runtime.nowMs() - startMs) / 1000);
  });
  const later = (run: () => void): Timer => runtime.after(IDLE_FLUSH_MS, run);
  const storeOf = (table: DurableTable): OverlayStore => new OverlayStore(table, { failed, later });
  const machine = new StateMachine({
    store: storeOf(directory.open()),
    makeStore: () => storeOf(directory.create()),
  });
  return {
    machine,
    diskBytes: () => directory.bytes,
    commits,
    close: async () => {
      await syncState(machine);
      machine.close();
      await directory.closed();
    },
  };
}

/** Syncs the state store to disk. Ignores errors, which the store has already reported. */
function syncState(machine: StateMachine): Promise<void> {
  return new Promise((resolve) => {
    try {
      machine.durability?.sync(() => resolve());
    } catch {
      resolve();
    }
  });
}
