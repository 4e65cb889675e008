/** Counts the events behind a member's metrics. All other values are read on each scrape. */
import type { KvEvent } from '../../kv';
import type { NodeId } from '../../raft/types';
import { Distribution, exponentialBounds } from '../../../base/runtime/distribution';
import type { Runtime } from '../../../base/runtime/runtime';
import { CallCounts } from '../services';

/** Histogram buckets from 1 ms to 8.2 s, as in etcd. */
const syncBucketsSeconds = exponentialBounds(0.001, 14);

export class MemberTelemetry {
  readonly calls: CallCounts;
  readonly syncDurations = new Distribution(syncBucketsSeconds);
  private leader: NodeId = 0;
  leaderChanges = 0;
  puts = 0;
  deletes = 0;

  constructor(clock: Pick<Runtime, 'nowMs'>) {
    this.calls = new CallCounts(() => clock.nowMs());
  }

  leaderChanged(leader: NodeId): void {
    if (leader !== 0 && leader !== this.leader) this.leaderChanges++;
    this.leader = leader;
  }

  applied(events: readonly KvEvent[]): void {
    for (const { type } of events) {
      if (type === 'put') this.puts++;
      else this.deletes++;
    }
  }

  synced(durationMs: number): void {
    this.syncDurations.observe(durationMs / 1000);
  }
}
