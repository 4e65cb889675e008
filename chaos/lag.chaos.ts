/** Makes a follower lag behind large writes. Run it with `npm run test:chaos -- lag`. */
import { KIB, MIB } from '../src/base/helpers/sizes';
import { faults, withCluster } from './api';
import { compareValues } from './testing/compareValues';
import { holdLeases } from './testing/heldLeases';
import { runtime, store } from './testing/store';

// Frequent snapshots let the members truncate their logs to the last 5,000 entries.
const options = { ...store, flags: ['--snapshot-count', 200], healLimitMs: 120_000 };
const valueBytes = 256 * KIB;
// Faults make memory rise and fall, so the limit decides if the samples show no clear trend.
const memoryLimit = { memoryBytesMax: 192 * MIB, allowUnclearMemoryTrend: true };

test(
  `memory and disk stay bounded while a follower is slow, paused or cut off ${runtime}`,
  withCluster({ ...options, ...memoryLimit }, async (cluster) => {
    // Ten clients read, write and compare-and-set on all members until `toHold` stops them.
    const clients = cluster.clients('register', { pauseMs: 100 });
    const slow = cluster.control.capabilities.has('bandwidth')
      ? faults.bandwidth('follower', 1_000_000)
      : faults.slowProcessor('follower', 0.02);
    const cutOff = faults.partition('follower');

    for (const fault of [slow, faults.pause('follower'), cutOff]) {
      const lagging = await cluster.during(fault, async ([follower]) => {
        // A member that holds these 192 MiB in a cache or a queue exceeds the limit.
        await cluster.write({ count: 768, valueBytes, compactBytes: 32 * MIB });
        // The disk holds the catch-up window of 256 MiB, and not all 576 MiB of the three rounds.
        await cluster.boundedDisk(512 * MIB);
        if (fault === cutOff) await cluster.write(() => cluster.needsSnapshot(follower));
        return follower;
      });
      await cluster.cameBackBy(lagging); // This waits until it has caught up.
      await expect(cluster).toHold(); // The members agree, and none has exceeded the limit.
    }
    await expect(clients).toHold(); // The history is linearizable, so no read was stale.
  }),
);

test(
  `a follower recovers from an interrupted snapshot, restarts and leads ${runtime}`,
  withCluster(options, async (cluster) => {
    const clients = cluster.clients('register', { pauseMs: 100 });
    const follower = await cluster.follower();

    // The follower can get these leases and 256 MiB of values only through a snapshot.
    const leases = await cluster.during(faults.kill([follower]), async () => {
      const held = await holdLeases(cluster);
      await cluster.write({ count: 1_024, valueBytes, key: (i) => `large/${i}` });
      await cluster.write(() => cluster.needsSnapshot(follower));
      // This starts the follower, and kills it when its log shows that the snapshot is arriving.
      await cluster.interruptSnapshot(follower);
      return held;
    });
    expect(await cluster.cameBackBy(follower)).toBe('snapshot');
    await expect(cluster).toHold(); // The snapshot did not take a member over its memory limit.
    await compareValues(cluster, follower, 'large/');
    await leases.expireOneUnderLeader(follower);

    // After a restart, it must find all of that on its own disk.
    await cluster.during(faults.kill([follower]), () => clients.acknowledged(20));
    await leases.expireOneUnderLeader(follower);
    await expect(clients).toHold();
    await expect(cluster).toHold();
  }),
);
