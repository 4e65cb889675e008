/**
 * Gives a cluster a past: a few keys are overwritten, deleted and created again throughout its
 * life, on both sides of a compaction. A member that rebuilds its state wrongly brings one back.
 */
import { findingKinds, findingOf } from '../../../models';
import type { EtcdClient } from '../../../src/etcd/client';
import { op } from '../../../src/history';
import type { Random } from '../../time/random';
import type { ProvenFinding } from '../../stage';
import { WrittenState, type Read } from '../../stage/writtenState';
import { comeback } from '../format/kinds';

const range = { key: '/registry/past/', end: '/registry/past0' };
const keys = Array.from({ length: 60 }, (_, i) => range.key + i);
const CHANGES_PER_TXN = 20;
const TXNS = 4;
const DELETE_SHARE = 0.4;
const TIMEOUT_MS = 2_000;

export class Past {
  private readonly written = new WrittenState();
  private putCount = 0;

  /** Nothing else may write through `client`. */
  constructor(
    private readonly client: EtcdClient,
    private readonly random: Random,
    private readonly mayCompact: boolean,
  ) {
    this.written.observe(client);
  }

  /** Changes some keys, and compacts halfway. The first unsuccessful write stops this. */
  async extend(endpoint: number): Promise<void> {
    const { client, random } = this;
    const options = { endpoint, timeoutMs: TIMEOUT_MS };
    // The member may have been down, and a new connection avoids the backoff.
    client.reconnect(endpoint);
    for (let i = 1; i <= TXNS; i += 1) {
      const success = random
        .shuffled(keys)
        .slice(0, CHANGES_PER_TXN)
        .map((key) =>
          random.chance(DELETE_SHARE) ? op.delete(key) : op.put(key, `${++this.putCount}`),
        );
      const outcome = await client.txn({ success }, options);
      if (outcome.type !== 'ok') return;
      if (this.mayCompact && i === TXNS / 2)
        await client.compact({ revision: outcome.revision, physical: true }, options);
    }
  }

  async check(member: string, read: Read): Promise<ProvenFinding | undefined> {
    const mismatch = await this.written.wrongKey(read, range);
    if (mismatch === undefined) return undefined;
    const observed = `${member} has ${mismatch.actual}; expected: ${mismatch.expected}`;
    const kind = { ...findingKinds.lost, ...(mismatch.isComeback && comeback) };
    const finding = findingOf(kind, { observed, signature: 'lost:overwrite' });
    return { finding, lines: [observed] };
  }
}
