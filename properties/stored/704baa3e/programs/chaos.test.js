const { withCluster } = require('raft-crucible/chaos');
const { oneClient, store, workload } = require('../../da00c96/programs/setup');

test(
  'the workload of a sweep has a reset',
  withCluster({ ...store, fileCalls: true }, async (cluster) => {
    let count = 0;
    const step = (client) => client.add(++count);
    const reset = () => (count = 0);
    const clients = cluster.clients({ ...workload, step, reset }, oneClient);
    const options = { faults: ['kill'], visitsMax: 2 };
    const { visited } = await cluster.sweepCrashPoints(() => clients.acknowledged(5), options);
    expect(visited).toBeGreaterThan(0);
    await expect(clients).toHold();
  }),
);
