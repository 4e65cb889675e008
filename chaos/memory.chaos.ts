/** Checks that memory is bounded, and does not leak. Run it with `npm run test:chaos -- memory`. */
import { KIB, MIB } from '../src/base/helpers/sizes';
import { withCluster } from './api';
import { runtime, store } from './testing/store';

test(
  `no member uses more than 256 MiB of memory while 384 MiB are written ${runtime}`,
  // With Docker, `store` is an image, and Testcontainers starts a container for each member.
  withCluster({ ...store, memoryBytesMax: 256 * MIB }, async (cluster) => {
    // A store that bounds its Raft log in entries, not bytes, keeps each of these values in memory.
    // Old revisions are compacted, so the store needs to keep only a part of the 384 MiB.
    await cluster.write({ count: 3_072, valueBytes: 128 * KIB, compactBytes: 64 * MIB });

    // This fails if a member exceeded the limit, or if its memory still grows with the bytes
    // written. If the samples are too noisy to decide that, it writes another 384 MiB.
    await cluster.boundedMemory({ isShort: true });

    // Every write took effect exactly once, and all members have the same data.
    await expect(cluster).toHold();
  }),
);

test(
  `no request, stream, lease, election or snapshot leaks memory ${runtime}`,
  withCluster({ ...store, electionMs: 1_000, profiling: true }, async (cluster) => {
    // This repeats each call of the API and its undoing, and counts the live objects of the leader
    // and a follower. What still grows after a cache would be full is named, with its allocation.
    await cluster.noLeaks();
  }),
);
