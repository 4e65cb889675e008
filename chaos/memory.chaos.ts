/**
 * Overwrites one large value thousands of times. A store that bounds its Raft log in entries, not
 * bytes, keeps every copy in memory. Run it with `npm run test:chaos -- memory`.
 */
import { KIB, MIB } from '../src/base/helpers/sizes';
import { withCluster } from './api';
import { runtime, store } from './testing/store';

test(
  `no member uses more than 256 MiB of memory while 384 MiB are written ${runtime}`,
  // With Docker, `store` is an image, and Testcontainers starts a container for each member.
  withCluster({ ...store, memoryBytesMax: 256 * MIB }, async (cluster) => {
    // Old revisions are compacted, so the store needs to keep only a part of the 384 MiB.
    await cluster.write({ count: 3_072, valueBytes: 128 * KIB, compactBytes: 64 * MIB });

    // This fails if a member exceeded the limit, or if its memory still grows with the bytes
    // written. If the samples are too noisy to decide that, it writes another 384 MiB.
    await cluster.boundedMemory({ isShort: true });

    // Every write took effect exactly once, and all members have the same data.
    await expect(cluster).toHold();
  }),
);
