/** Kills members while clients work. Run it with `npm run test:chaos -- kill`. */
import { faults, withCluster } from './api';
import { runtime, runtimeOf, store, storeWithPower } from './testing/store';

test(
  `no acknowledged write is lost when the leader, a follower or every member is killed ${runtime}`,
  // With Docker, `store` is an image, and Testcontainers starts a container for each member.
  withCluster(store, async (cluster) => {
    // Ten clients read, write and compare-and-set until `toHold` stops them.
    const clients = cluster.clients();
    await clients.acknowledged(200);

    // `during` sends SIGKILL, waits for the callback, and restarts the members on their data.
    await cluster.during(faults.kill('leader'), () => clients.acknowledged(200));
    await cluster.during(faults.kill('follower'), () => clients.acknowledged(200));
    await cluster.during(faults.kill('all'), () => cluster.sleep(500));
    await clients.acknowledged(200);

    // The history is linearizable, every acknowledged write survived, and the members agree.
    await expect(clients).toHold();
  }),
);

test(
  `no acknowledged write is lost when every member loses power ${runtimeOf(storeWithPower)}`,
  withCluster(storeWithPower, async (cluster) => {
    cluster.require('power'); // Where that is impossible, this skips the test and says why.
    const clients = cluster.clients();

    // SIGKILL keeps the page cache. A power failure also discards what a member has not synced:
    // all of it the first time, and a random part after that.
    const powerFailure = faults.powerFailure('all');
    for (let round = 0; round < 3; round++) {
      await clients.acknowledged(200);
      await cluster.during(powerFailure, () => cluster.sleep(100));
    }
    await clients.acknowledged(200);

    await expect(clients).toHold();
  }),
);
