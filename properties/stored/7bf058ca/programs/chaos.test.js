const assert = require('node:assert');
const { faults, withCluster } = require('raft-crucible/chaos');
const { call, oneClient, store, workload } = require('../../da00c96/programs/setup');

test(
  'ownAssertions excuses a fault that is not injected',
  withCluster({ ...store, ownAssertions: true }, () => {
    faults.kill('all');
  }),
);

test(
  'expect excuses a fault that is not injected',
  withCluster(store, () => {
    expect(faults.kill('all').name).toBe('kill all');
  }),
);

test(
  'data is compared with node:assert',
  withCluster(store, async (cluster) => {
    await call('add/7');
    await cluster.during(faults.kill('all'), () => cluster.sleep(50));
    assert.deepEqual([...(await call('all'))], [7]);
    await expect(cluster).toHold();
  }),
);

test(
  'stop kills a member after its limit',
  withCluster(store, async (cluster) => {
    await cluster.control.stop('m1', 1);
    await cluster.control.start('m1');
    await cluster.until('a response', () => call('pid').then(Boolean));
  }),
);

test(
  'a sweep has a budget and a check',
  withCluster({ ...store, fileCalls: true }, async (cluster) => {
    const clients = cluster.clients(workload, oneClient);
    await clients.acknowledged(5);
    const check = async () => expect(await call('all')).toContain(1);
    const options = { faults: ['power', 'kill'], visitsMax: 2, exclude: ['LOG'], check };
    const result = await cluster.sweepCrashPoints(() => clients.acknowledged(5), options);
    expect(result).toMatchObject({ visited: 2, remaining: expect.any(Number) });
    await expect(clients).toHold();
  }),
);
