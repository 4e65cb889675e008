/** Each deliberate side effect on a live cluster fails its own check; harmless work fails none. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { FROM_KEY } from '../../../etcd/client';
import { etcdVersion } from '../../../etcd/client/testing/etcdProcess';
import { withProgram } from '../../../etcd/client/testing/withProgram';
import { op } from '../../../history';
import { LiveCluster } from './liveCluster';
import { variants, type ClusterVariant } from './variants';

withProgram(describe, 'etcd', ['--version'])('the side-effect checks on a live cluster', () => {
  let directory: string;
  let store: ClusterVariant;

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-in-use-'));
    store = await variants['plain']!('etcd', join(directory, 'store'));
  });
  afterEach(async () => {
    await store[Symbol.asyncDispose]();
    rmSync(directory, { recursive: true, force: true });
  });

  async function failedChecksOf(actions: () => Promise<void>): Promise<readonly string[]> {
    using cluster = await LiveCluster.start(store.members, store.client);
    await actions();
    const checks = await cluster.checks();
    return checks.filter(({ problem }) => problem !== undefined).map(({ name }) => name);
  }

  it('no side effect is reported if temporary keys and leases are removed again', async () => {
    const { etcd } = store.client;
    const failed = await failedChecksOf(async () => {
      const lease = await etcd.leaseGrant({ ttlSeconds: 60 });
      const id = lease.type === 'ok' ? lease.value.lease : '0';
      await etcd.put({ key: 'crucible/a', value: '1', lease: id });
      await etcd.put({ key: 'crucible/b', value: '2' });
      await etcd.deleteRange({ key: 'crucible/', end: 'crucible0' });
      await etcd.leaseRevoke(id);
    });
    expect(failed).toEqual([]);
  });

  it('leaked leases, stray writes, defragmentation and compaction are all reported', async () => {
    const { etcd } = store.client;
    const failed = await failedChecksOf(async () => {
      await etcd.leaseGrant({ ttlSeconds: 600 });
      await etcd.put({ key: 'elsewhere', value: '1' });
      await etcd.deleteRange({ key: 'app/7' });
      await etcd.defragment();
      await etcd.compact({ revision: 1_000 });
    });
    expect(failed).toEqual([
      'nothing was compacted',
      'each old revision can be read',
      'watches got each event once and in order',
      'no key was written outside of crucible/',
      'the keys are those of the application',
      'no lease is left, none is gone',
      'no administrative request was sent',
    ]);
  });

  it('divergence after a txn reads a future revision (etcd < 3.7) is reported', async () => {
    const { etcd } = store.client;
    const failed = await failedChecksOf(async () => {
      const success = [
        op.put('crucible/a', '1'),
        op.range('crucible/', { end: FROM_KEY, revision: 1_000_000 }),
      ] as const;
      await etcd.txn({ success });
      await etcd.deleteRange({ key: 'crucible/', end: 'crucible0' });
    });
    const isAtLeast37 = /^3\.(?:[7-9]|\d\d)/.test(etcdVersion()!);
    expect(failed.includes('the members hold the same data')).toBe(!isAtLeast37);
  });
});
