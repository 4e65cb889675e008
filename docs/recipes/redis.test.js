const { models } = require('raft-crucible');
const { faults, Refused, withCluster } = require('raft-crucible/chaos');
const { open, store } = require('./redis');

// Clients add distinct numbers to a set. A write is acknowledged once `replicas` replicas have it.
const workload = (replicas) => ({
  model: models.set(),
  connect: (member) => {
    const redis = open(member);
    return {
      add: async (value) => {
        await redis.sadd('numbers', value).catch((error) => {
          throw error.message.startsWith('READONLY') ? new Refused(error.message) : error;
        });
        if ((await redis.wait(replicas, 500)) >= replicas) return true;
        throw new Error('too few replicas have the write');
      },
      read: async () => {
        if ((await redis.role())[0] !== 'master') throw new Refused('a replica may lag');
        return (await redis.smembers('numbers')).map(Number);
      },
      close: () => redis.disconnect(),
    };
  },
  record: { add: (value) => ({ value }), read: () => ({}) },
  step: (client, { unique }) => client.add(unique()),
  readBack: (client) => client.read(),
  close: (client) => client.close(),
});

const failOver = (replicas) =>
  withCluster({ ...store, healLimitMs: 60_000 }, async (cluster) => {
    const clients = cluster.clients(workload(replicas), { pauseMs: 50 });
    await clients.acknowledged(100);
    const old = await cluster.leader();
    await cluster.during(faults.partition([old, 'sentinel1']), () =>
      cluster.until('a new primary', async () => (await cluster.leader()) !== old),
    );
    await clients.acknowledged(100);
    await expect(clients).toHold();
  });

test('safe: a failover loses no write that both replicas have', failOver(2));
test('weak: a failover loses no write that the primary has', failOver(0));
