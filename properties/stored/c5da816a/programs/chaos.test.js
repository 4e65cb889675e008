const { ok, strictEqual } = require('node:assert');
const { models } = require('raft-crucible');
const { faults, makeFault, withCluster } = require('raft-crucible/chaos');
const { call, oneClient, store, workload } = require('../../da00c96/programs/setup');

const kill = (cluster) => cluster.during(faults.kill('all'), () => cluster.sleep(50));
const untilServed = (cluster) => cluster.until('a response', () => call('pid').then(Boolean));

test(
  'data is compared with a named import',
  withCluster(store, async (cluster) => {
    await call('add/7');
    await kill(cluster);
    strictEqual(String(await call('all')), '7');
    await expect(cluster).toHold();
  }),
);

test(
  'the store comes back after a kill',
  withCluster(store, async (cluster) => {
    await kill(cluster);
    await expect(cluster).toHold();
  }),
);

test(
  'the store comes back under load',
  withCluster(store, async (cluster) => {
    const load = cluster.clients(workload, { ...oneClient, loadOnly: true });
    await kill(cluster);
    await load.acknowledged(5);
  }),
);

test(
  'a reload by SIGHUP loses nothing',
  withCluster(store, async (cluster) => {
    const pid = await call('pid');
    const reload = makeFault({ name: 'reload', inject: () => process.kill(pid, 'SIGHUP') });
    const clients = cluster.clients(workload, oneClient);
    await cluster.during(reload, () => cluster.until('the reload', () => call('reloads')));
    await clients.acknowledged(20);
    await expect(clients).toHold();
  }),
);

test(
  'a custom fault is injected by hand',
  withCluster(store, async (cluster) => {
    const pid = await call('pid');
    const reload = makeFault({ name: 'reload', inject: () => process.kill(pid, 'SIGHUP') });
    await reload.inject(cluster.control, ['m1']);
    await cluster.until('the reload', () => call('reloads'));
  }),
);

test(
  'a custom fault is healed on the cluster that it got',
  withCluster(store, (cluster) => {
    const injected = new WeakSet();
    const inject = (control) => injected.add(control);
    const heal = (control) => ok(injected.has(control));
    return cluster.during(makeFault({ name: 'own', inject, heal }), () => cluster.sleep(1));
  }),
);

test(
  'a fault that the store cannot have is optional',
  withCluster(store, async (cluster) => {
    await cluster.during(faults.diskFull('all'), () => undefined).catch(() => undefined);
  }),
);

test(
  'clients that only write are left unchecked',
  withCluster(store, async (cluster) => {
    const { readBack: _, ...writes } = workload;
    const clients = cluster.clients(writes, oneClient);
    await clients.acknowledged(5);
    await kill(cluster);
    ok((await call('all')).includes(1));
  }),
);

test(
  'the test writes by itself after toHold',
  withCluster(store, async (cluster) => {
    const read = async () => (await call('all')).at(-1) ?? null;
    const clients = cluster.clients(
      {
        model: models.register(),
        connect: () => ({ write: (number) => call(`add/${number}`), read }),
        record: { write: (value) => ({ value }), read: () => ({}) },
        step: (client, turn) => client.write(turn.unique()),
        readBack: (client) => client.read(),
      },
      oneClient,
    );
    await clients.acknowledged(5);
    await expect(clients).toHold();
    await call('add/1000000');
    await kill(cluster);
    strictEqual(await read(), 1_000_000);
  }),
);

test.each([
  ['map', (stop) => ['m1'].map(stop)],
  ['Array.from', (stop) => Array.from(new Set(['m1']), stop)],
])('stop is graceful when passed to %s', (_, stopAll) =>
  withCluster(store, async (cluster) => {
    await Promise.all(stopAll(cluster.control.stop));
    await cluster.control.start('m1');
    await untilServed(cluster);
    expect(await call('all')).toEqual([0]);
  })(),
);

test('a fault is made while another cluster runs', async () => {
  let onStarted, onMade;
  const started = new Promise((resolve) => (onStarted = resolve));
  const made = new Promise((resolve) => (onMade = resolve));
  const first = withCluster(store, () => (onStarted(), made))();
  await started;
  const fault = faults.kill('all');
  onMade();
  await first;
  await withCluster(store, (cluster) => cluster.during(fault, () => undefined))();
});
