/**
 * Distinguishes a member that has diverged from one that lags. Both return "future revision" for a
 * revision that another member has already reported.
 *
 * A member serves a linearizable read only after applying everything committed before the read
 * began. If it still rejects the revision, it derived different revisions from the same log. Other
 * clients' writes and lease expiry only raise its revision, and a busy machine only delays the
 * read, so none of these can cause a false alarm.
 */
import type { EtcdClient } from '../../../../src/etcd/client';
import { HEALTH_KEY } from '../../../../src/etcd/kubernetes';
import { historyRevision, type StoreScope } from '../../../cluster/targets/storeScope';

export interface DivergenceOptions {
  readonly client: Pick<EtcdClient, 'range'>;
  readonly scope: StoreScope;
  readonly endpoint: number;
  /** A revision that another member reported before the probe started. */
  readonly revision: number;
  /** How long the caller waits for the member. */
  readonly limitMs: number;
}

/** How long a member may serve stale reads before it counts as diverged rather than catching up. */
const CATCH_UP_MS_MAX = 5_000;

export class DivergenceProbe {
  private lastServed: { readonly revision: number; readonly sinceMs: number } | undefined;

  constructor(private readonly options: DivergenceOptions) {}

  /** Call after each "future revision". Returns the member's revision once divergence is proven. */
  async afterRejection(): Promise<number | undefined> {
    const { client, scope, endpoint, revision, limitMs } = this.options;
    const read = await client.range({ key: scope.keyPrefix || HEALTH_KEY }, { endpoint });
    if (read.type !== 'ok' || read.revision === 0) return undefined;
    const memberRevision = historyRevision(scope, read.revision);
    if (memberRevision >= revision) return undefined;
    if (this.lastServed?.revision !== memberRevision) {
      this.lastServed = { revision: memberRevision, sinceMs: performance.now() };
      return undefined;
    }
    const stuckMs = performance.now() - this.lastServed.sinceMs;
    return stuckMs >= Math.min(CATCH_UP_MS_MAX, limitMs / 2) ? memberRevision : undefined;
  }
}

/** Describes a divergence. The text follows the member's name in a sentence. */
export function describeDivergence(own: number, reported: number): string {
  return `serves linearizable reads at revision ${own}, after another member reported ${reported}`;
}
