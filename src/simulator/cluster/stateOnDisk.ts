/** Tracks which copies of a member's state would survive a power failure, for `DurableState`. */
import type { MemoryTables } from '../../reference/kv';
import { decodeCounters } from '../../reference/kv/counters';
import { COUNTERS_KEY } from '../../reference/kv/layout';
import { LongKeys } from '../../reference/kv/store/longKeys';
import type { Index } from '../../reference/raft/types';
import type { LogStore } from '../../reference/storage/logStore';
import type { SimDisk } from '../../reference/storage/simulated/simDisk';
import type { ReplayRange, RestartView } from '../invariants/durableState';

/** The name of a finished snapshot starts with its index, in hexadecimal. */
const SNAPSHOT_NAME = /^([0-9a-f]+)-[0-9a-f]+\.snap$/;

export function replayRangeOf(log: LogStore): ReplayRange {
  const from = Math.max(log.snapshot()?.index ?? 0, log.firstIndex() - 1);
  return { from, to: log.lastIndex() };
}

export class StateOnDisk {
  /** The range of the log as of its last completed sync. */
  syncedLog: ReplayRange = { from: 0, to: 0 };

  constructor(
    private readonly disk: SimDisk,
    private readonly tables: MemoryTables,
  ) {}

  view(writtenLog: ReplayRange): RestartView {
    const states = [this.storeIndex(), ...this.snapshotIndexes()];
    return { states, writtenLog, syncedLog: this.syncedLog };
  }

  /** The applied index in the store that a restart opens; 0 if the state is kept in memory. */
  private storeIndex(): Index {
    const { claimed } = this.tables;
    const bytes = claimed && new LongKeys(claimed).get(COUNTERS_KEY);
    return bytes === undefined ? 0 : decodeCounters(bytes).appliedIndex;
  }

  private snapshotIndexes(): Index[] {
    const { disk } = this;
    return disk.list('snapshots').flatMap((name) => {
      const index = SNAPSHOT_NAME.exec(name)?.[1];
      return index !== undefined && disk.isDurable(`snapshots/${name}`) ? parseInt(index, 16) : [];
    });
  }
}
