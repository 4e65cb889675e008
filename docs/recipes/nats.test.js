const { execFileSync } = require('node:child_process');
const { jetstream, jetstreamManager } = require('@nats-io/jetstream');
const { models } = require('raft-crucible');
const { faults, withCluster } = require('raft-crucible/chaos');
const { open, store } = require('./nats');

async function readAll({ streams }) {
  const { state } = await streams.info('numbers');
  const read = (_, i) => streams.getMessage('numbers', { seq: i + 1 });
  const messages = await Promise.all(Array.from({ length: state.last_seq }, read));
  return messages.flatMap((message) => message?.json() ?? []);
}

// Clients publish distinct numbers. At the end, the stream must hold all acknowledged ones.
const workload = {
  model: models.set(),
  connect: async (member) => {
    const nats = await open(member);
    return {
      add: async (value) => Boolean(await jetstream(nats).publish('numbers', `${value}`)),
      read: () => jetstreamManager(nats).then(readAll),
      close: () => nats.close(),
    };
  },
  record: { add: (value) => ({ value }), read: () => ({}) },
  step: (client, { unique }) => client.add(unique()),
  readBack: (client) => client.read(),
  close: (client) => client.close(),
};
const pace = { pauseMs: 100, timeoutMs: 3000 };

async function makeLeader(cluster, name) {
  const nats = await open(cluster.members[0]);
  const leads = async () => {
    if ((await cluster.leader()) === name) return true;
    await nats.request('$JS.API.STREAM.LEADER.STEPDOWN.numbers');
    await cluster.sleep(1000);
    return false;
  };
  await cluster.until(`${name} to lead`, leads, 60_000).finally(() => nats.close());
}

test(
  'safe: a partition and a crash of a follower lose no message',
  withCluster(store, async (cluster) => {
    const clients = cluster.clients(workload, pace);
    for (const fault of [faults.partition('follower'), faults.kill('follower')]) {
      await clients.acknowledged(100);
      await cluster.during(fault, () => clients.acknowledged(100));
    }
    await expect(clients).toHold();
  }),
);

test(
  'weak: a power failure loses no message',
  withCluster({ ...store, disks: 'own' }, async (cluster) => {
    // Put the new stream on disk, so that only messages are at stake.
    execFileSync('sync', ['-f', ...cluster.members.map(({ dataDirectory }) => dataDirectory)]);
    const clients = cluster.clients(workload, pace);
    await clients.acknowledged(200);
    await cluster.during(faults.powerFailure('all'), () => {});
    await expect(clients).toHold();
  }),
);

test(
  'weak: a damaged file on one of three members loses no message',
  withCluster(store, async (cluster) => {
    const clients = cluster.clients(workload, pace);
    await clients.acknowledged(200);
    const file = /numbers\/msgs\/1\.blk/;
    const flipBits = faults.corrupt('follower', { file, replace: false });
    const [damaged] = await cluster.during(flipBits, (members) => members);
    await makeLeader(cluster, damaged);
    await expect(clients).toHold();
  }),
);
