/** Tests that the watch of all keys survives member restarts and reports compacted changes. */
import { EtcdClient } from '../../../../src/etcd/client';
import { ChangeFollower } from './changeFollower';
import type { RunningCluster } from '../../../cluster/targets/target';
import { etcdProcess } from '../../../cluster/targets/processes/etcdProcess';
import { describeWithEtcd, quickTimings } from '../../../testing';
import { waitFor } from '../../../time/wait';

describeWithEtcd('ChangeFollower', () => {
  let cluster: RunningCluster;
  let client: EtcdClient;
  let endpoints: readonly string[];
  const { signal } = new AbortController();

  beforeAll(async () => {
    cluster = await etcdProcess(quickTimings).start();
    endpoints = cluster.members().map(({ clientUrl }) => clientUrl);
    client = new EtcdClient({ endpoints: [...endpoints], timeoutMs: 5_000 });
  });
  afterAll(async () => {
    client.close();
    await cluster[Symbol.asyncDispose]();
  });

  /** Puts a value through the second member, retrying until it succeeds. */
  const put = (value: string): Promise<number> =>
    waitFor(
      async () => {
        const response = await client.put({ key: 'k', value }, { endpoint: 1 });
        return response.type === 'ok' ? response.revision : undefined;
      },
      { what: `the put of ${value}`, limitMs: 10_000 },
    );

  it('delivers each change exactly once across member restarts and compactions', async () => {
    const follower = new ChangeFollower(endpoints, 'kv');
    let revision = 0;
    for (const value of ['a', 'b']) revision = await put(value);
    expect(await follower.upTo(revision, 10_000, signal)).toMatchObject({
      changes: [{ value: 'a' }, { value: 'b' }],
    });
    await cluster.kill('m1');
    for (const value of ['c', 'd', 'e']) revision = await put(value);
    await follower.upTo(revision, 10_000, signal);
    await client.compact({ revision }, { endpoint: 1 });
    await cluster.start('m1');
    revision = await put('f');
    const read = await follower.upTo(revision, 10_000, signal);
    follower.close();
    expect(read.changes?.map(({ value }) => value)).toEqual(['a', 'b', 'c', 'd', 'e', 'f']);
    expect(read).not.toHaveProperty('problem');
  });

  it('reports that the changes are unavailable if the start revision was compacted', async () => {
    const revision = await put('g');
    await client.compact({ revision }, { endpoint: 1 });
    const follower = new ChangeFollower(endpoints, 'kv');
    const read = await follower.upTo(revision, 10_000, signal);
    follower.close();
    expect(read.changes).toBeUndefined();
    expect(read).toMatchObject({ reason: expect.stringContaining('is compacted') as string });
  });
});
