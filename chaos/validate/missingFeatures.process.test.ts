/** Tests the list of etcd features that a store is reported to lack. */
import { clientOf } from '../storeClient';
import { wholeStoreScope } from '../storeScope';
import { etcdProcess } from '../targets/etcdProcess';
import { describeWithEtcd, quickTimings } from '../testing';
import { missingEtcdFeatures } from './missingFeatures';
import { emptyClient, failingClient } from './testing';

describe('the list of missing etcd features', () => {
  const missingOn = (client: ReturnType<typeof emptyClient>): Promise<readonly string[]> =>
    missingEtcdFeatures(client, wholeStoreScope, undefined, false);

  it("includes every feature whose response differs from etcd's", async () => {
    const missing = await missingOn(emptyClient());
    expect(missing).toHaveLength(9);
    expect(missing).toContain('comparisons of CREATE');
  });

  it("includes permanently rejected features, with the store's error", async () => {
    const missing = await missingOn(failingClient('unimplemented', 'no such thing'));
    expect(missing).toHaveLength(9);
    expect(missing).toContain('deletions of ranges (unimplemented: no such thing)');
  });

  it('omits features that fail only temporarily', async () => {
    expect(await missingOn(failingClient('unavailable', 'no leader'))).toEqual([]);
  });
});

describeWithEtcd('a real etcd', () => {
  it('is not reported as missing any etcd feature', async () => {
    await using cluster = await etcdProcess({ ...quickTimings, memberCount: 1 }).start();
    const client = clientOf(cluster);
    try {
      expect(await missingEtcdFeatures(client, wholeStoreScope, undefined, false)).toEqual([]);
    } finally {
      client.close();
    }
  });
});
