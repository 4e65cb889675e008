/**
 * Fixture for fault effect tests: a running cluster, a client, and the sequence inject, assert,
 * heal, verify. A fault is healed once all members follow one leader and a write succeeds.
 */
import { EtcdClient } from '../../../../src/etcd/client';
import type { Capability, Cluster, RunningCluster } from '../../targets/target';
import { waitFor } from '../../../time/wait';
import { untilAllFollowOneLeader, type Fault } from '../fault';

const healOptions = { limitMs: 30_000 };

/** A test of the observable effect of one fault. */
export interface FaultEffect {
  readonly title: string;
  readonly needs: readonly Capability[];
  readonly verify: (bench: EffectBench) => Promise<void>;
}

export class EffectBench {
  private constructor(
    readonly cluster: RunningCluster,
    readonly client: EtcdClient,
  ) {}

  static async start(target: Cluster): Promise<EffectBench> {
    const cluster = await target.start();
    const endpoints = cluster.members().map(({ clientUrl }) => clientUrl);
    const client = new EtcdClient({ endpoints, timeoutMs: 5_000 });
    return new EffectBench(cluster, client);
  }

  async close(): Promise<void> {
    this.client.close();
    await this.cluster[Symbol.asyncDispose]();
  }

  get names(): readonly string[] {
    return this.cluster.members().map(({ name }) => name);
  }

  endpointOf(name: string): number {
    return this.names.indexOf(name);
  }

  member(name: string) {
    return this.cluster.members()[this.endpointOf(name)]!;
  }

  /** Reconnects, so that a connection broken by one fault is not blamed on the next. */
  reconnect(): void {
    this.names.forEach((_, endpoint) => this.client.reconnect(endpoint));
  }

  async during(
    fault: Fault,
    targets: readonly string[],
    verify: () => Promise<void>,
  ): Promise<void> {
    const { cluster } = this;
    await fault.inject(cluster, targets);
    try {
      await verify();
    } finally {
      await fault.heal(cluster, targets);
      await fault.verifyHealed(cluster, targets, healOptions).catch((cause: unknown) => {
        const logs = cluster
          .unexpectedExits()
          .map(({ member, logTail }) => `${member}: ${logTail}`);
        throw new Error([`${fault.name} was not healed`, ...logs].join('\n'), { cause });
      });
    }
    await untilAllFollowOneLeader(cluster, healOptions);
    await this.untilWritten('after');
  }

  /** Returns the leader, and the followers in cluster order. */
  async roles(): Promise<{ readonly leader: string; readonly followers: readonly string[] }> {
    await untilAllFollowOneLeader(this.cluster, healOptions);
    const leader = (await this.cluster.leader())!;
    return { leader, followers: this.names.filter((name) => name !== leader) };
  }

  async untilLedBy(isWanted: (leader: string) => boolean): Promise<string> {
    return this.eventually('another leader', async () => {
      const leader = await this.cluster.leader(300);
      return leader !== undefined && isWanted(leader) ? leader : undefined;
    });
  }

  /** Retries a write on the given members in turn until one acknowledges it. */
  async untilWritten(key: string, members: readonly string[] = this.names): Promise<void> {
    let attempt = 0;
    await this.eventually(`a write of ${key}`, async () => {
      const endpoint = this.endpointOf(members[attempt++ % members.length]!);
      const put = await this.client.put({ key, value: 'x' }, { endpoint, timeoutMs: 1_000 });
      return put.type === 'ok' ? true : undefined;
    });
  }

  /** Whether a member has a key in its local state. */
  async has(name: string, key: string): Promise<boolean> {
    const options = { endpoint: this.endpointOf(name) };
    const read = await this.client.range({ key, serializable: true }, options);
    return read.type === 'ok' && read.value.kvs.length === 1;
  }

  eventually<T>(what: string, verify: () => Promise<T | undefined>): Promise<T> {
    return waitFor(verify, { what, limitMs: 20_000, intervalMs: 50 });
  }

  /** Measures the latency of one write on the leader. */
  async putMs(value: string): Promise<number> {
    const { leader } = await this.roles();
    const start = performance.now();
    const endpoint = this.endpointOf(leader);
    const put = await this.client.put({ key: 'timed', value }, { timeoutMs: 20_000, endpoint });
    expect(put.type).toBe('ok');
    return performance.now() - start;
  }

  /** Asserts that no member acknowledges a write. */
  async expectNoWrite(): Promise<void> {
    for (const endpoint of this.names.keys()) {
      const put = await this.client.put({ key: 'no', value: 'x' }, { timeoutMs: 700, endpoint });
      expect(put.type).not.toBe('ok');
    }
  }
}
