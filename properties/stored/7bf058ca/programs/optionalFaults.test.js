const assert = require('node:assert');
const { assertHolds, faults, makeFault, withCluster } = require('raft-crucible/chaos');
const { call, oneClient, store, workload } = require('../../da00c96/programs/setup');

const isNightly = false;
const assertEmpty = (values) => assert.equal(values.length, 0);

test(
  'a test with node:assert injects its fault only at night',
  withCluster(store, async (cluster) => {
    const kill = faults.kill('all');
    const clients = cluster.clients(workload, oneClient);
    await clients.acknowledged(20);
    if (isNightly) await cluster.during(kill, () => cluster.sleep(10));
    assert.ok(clients.history().operations.length >= 20);
    await assertHolds(clients);
  }),
);

test(
  'a test that asserts in a helper injects its custom fault only at night',
  withCluster(store, async (cluster) => {
    const kill = makeFault({ name: 'own', inject: (control) => control.kill('m1') });
    if (isNightly) await cluster.during(kill, () => cluster.sleep(10));
    assertEmpty(await call('all'));
  }),
);

// This is what TypeScript emits for a named import.
const node_assert_1 = assert;
test(
  'a compiled test injects its fault only at night',
  withCluster(store, async (cluster) => {
    const kill = faults.kill('all');
    if (isNightly) await cluster.during(kill, () => cluster.sleep(10));
    (0, node_assert_1.strictEqual)((await call('all')).length, 0);
  }),
);

test('a test beside another one injects its fault only at night', async () => {
  let onStarted, onEnded;
  const started = new Promise((resolve) => (onStarted = resolve));
  const ended = new Promise((resolve) => (onEnded = resolve));
  const first = withCluster(store, () => (onStarted(), ended))();
  await started;
  const second = withCluster(store, async (cluster) => {
    const kill = faults.kill('all');
    if (isNightly) await cluster.during(kill, () => cluster.sleep(10));
  })();
  await Promise.all([first, second.finally(onEnded)]);
});
