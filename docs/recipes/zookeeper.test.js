const { models } = require('raft-crucible');
const { faults, withCluster } = require('raft-crucible/chaos');
const { keys, store } = require('./zookeeper');
const { openSession } = require('./zookeeperClient');

// Half of the clients only read, since a write blocks its session on a partitioned server.
const workload = (model) => ({
  model,
  connect: openSession,
  record: { get: (key) => ({ key }), put: (key, value) => ({ key, value }) },
  step: (zk, { random, unique, index }) => {
    const key = random.pick(keys);
    return index % 2 === 0 && random.chance(0.5) ? zk.put(key, `v${unique()}`) : zk.get(key);
  },
  readBack: (zk) => Promise.all(keys.map((key) => zk.get(key))),
  close: (zk) => zk.close(),
});

const partitions = (model) =>
  withCluster({ ...store, readyLimitMs: 60_000 }, async (cluster) => {
    const clients = cluster.clients(workload(model), { pauseMs: 50 });
    for (const role of ['follower', 'leader']) {
      await clients.acknowledged(200);
      await cluster.during(faults.partition(role), () => cluster.sleep(5000));
    }
    await clients.acknowledged(200);
    await expect(clients).toHold();
  });

test('safe: reads are sequentially consistent', partitions(models.sequential()));
test('weak: reads are linearizable', partitions(models.kv()));
