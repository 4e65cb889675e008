const { faults, withCluster } = require('raft-crucible/chaos');
const { oneClient, store, workload } = require('./setup');

test(
  'writes survive a kill',
  withCluster(store, async (cluster) => {
    const clients = cluster.clients(workload, oneClient);
    await clients.acknowledged(20);
    await cluster.during(faults.kill('all'), () => cluster.sleep(50));
    await expect(clients).toHold();
  }),
);

test(
  'the reference store survives a killed leader',
  withCluster(async (cluster) => {
    const clients = cluster.clients('kv');
    await clients.acknowledged(50);
    await cluster.during(faults.kill('leader'), () => clients.acknowledged(50));
    await expect(clients).toHold();
    await expect(cluster).toHold();
  }),
);
