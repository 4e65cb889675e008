/** Makes a follower lag until it needs a snapshot. Run it with `npm run test:chaos -- lag`. */
import { faults, withCluster } from './api';
import { store } from './testing/store';

// Frequent snapshots let the other members truncate their logs to the last 5,000 entries.
const flags = ['--snapshot-count', 200];

describe.each(['partition', 'kill'] as const)('a follower that lags after a %s', (cause) => {
  test(
    'recovers from a snapshot while clients work',
    // With Docker, `store` is an image, and Testcontainers starts a container for each member.
    withCluster({ ...store, flags }, async (cluster) => {
      const follower = await cluster.follower();

      // Ten clients read, write and compare-and-set on all members until `toHold` stops them.
      const clients = cluster.clients();
      await clients.acknowledged(200);

      // The other members accept writes until they have compacted entries the follower needs.
      await cluster.during(faults[cause]({ member: follower }), () =>
        cluster.write(() => cluster.needsSnapshot(follower)),
      );
      expect(await cluster.cameBackBy(follower)).toBe('snapshot');
      await clients.acknowledged(200);

      // The history is linearizable, so the follower served no stale read while it recovered.
      await expect(clients).toHold();
      // All members have the same data, and none exceeded the memory cap while it lagged.
      await expect(cluster).toHold();
    }),
  );
});
