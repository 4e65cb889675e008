/** Tests that no workload or scenario sends forbidden requests to a live cluster or leaves data. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FaultyStore } from '../../../testing/faultyStores/faultyStore';
import { EtcdClient } from '../../../../src/etcd/client';
import type { CheckResult } from '../../../../reports';
import type { ClusterTest } from '../../../stage';
import { runChaos, runUnderFaults } from '../../../suites/harness/underFaults';
import { scenarios } from '../../../suites/fixed';
import { exploreTest } from '../../../suites/searches/explore/explore';
import { runScenarioList } from '../../../run/testing/parts';
import { endpoints } from './endpoints';
import { workloads } from '../../../stage/workloads';
import { Allowance } from './allowance';

const OPERATION_COUNT = 100;

let directory: string;
let store: FaultyStore;
const applicationKeys = Array.from({ length: 20 }, (_, i) => `key${i}`);
const { signal } = new AbortController();

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'crucible-in-use-'));
  store = await FaultyStore.start({}, {}, {});
  for (const key of applicationKeys) await withClient((client) => client.put({ key, value: 'x' }));
});
afterAll(async () => {
  await store.close();
  rmSync(directory, { recursive: true, force: true });
});

async function withClient<T>(request: (client: EtcdClient) => Promise<T>): Promise<T> {
  const client = new EtcdClient({ endpoints: store.urls, timeoutMs: 10_000 });
  try {
    return await request(client);
  } finally {
    client.close();
  }
}

async function allKeys(): Promise<readonly string[]> {
  const all = await withClient((client) => client.range({ key: '\0', end: '\0', keysOnly: true }));
  return all.type === 'ok' ? all.value.kvs.map(({ key }) => key) : [all.error];
}

it.each(Object.entries(workloads))(
  'on a live cluster, a workload touches only its own keys: %s',
  async (name, make) => {
    // Allow compaction only: the workload must still keep to its own keys.
    const allowance = new Allowance({ intrusions: ['compaction'] });
    const workload = make();
    const test: ClusterTest<readonly CheckResult[]> = {
      name,
      promise: workload.property,
      needs: workload.needs,
      seconds: 10,
      run: async (stage) => {
        const clients = stage.clients(workload, { clients: 4, isAlone: true });
        await clients.acknowledged(OPERATION_COUNT);
        await clients.finish();
        return [];
      },
    };
    const target = endpoints({ urls: store.urls, allowance });
    const options = { seed: 'own keys', directory: join(directory, name) };
    const { history } = await runUnderFaults(test, target, options);
    expect(history.history.operations.length).toBeGreaterThanOrEqual(OPERATION_COUNT);
    expect(allowance.notSent).toEqual([]);
    expect([...(await allKeys())].sort()).toEqual([...applicationKeys].sort());
  },
);

it('on a live cluster, a workload that needs compaction is skipped without --allow', async () => {
  const target = endpoints({ urls: store.urls });
  const { properties } = await runChaos({
    target,
    workload: workloads['compaction']!(),
    faults: [],
    seconds: 1,
    seed: 's',
    directory: join(directory, 'not-allowed'),
  });
  expect(properties.map(({ verdict, reason }) => `${verdict}: ${reason}`)).toEqual([
    'skipped: skipped, because others use this store (--allow compaction)',
  ]);
});

it('on a live cluster, explore passes and leaves no key', async () => {
  const allowance = new Allowance({ intrusions: [] });
  const { properties } = await runUnderFaults(
    exploreTest,
    endpoints({ urls: store.urls, allowance }),
    { seed: 'own keys', directory: join(directory, 'explore'), work: { cases: 6 } },
  );
  expect(properties).toMatchObject([{ verdict: 'ok', evidence: { counts: { cases: 6 } } }]);
  expect(allowance.notSent).toEqual([]);
  expect([...(await allKeys())].sort()).toEqual([...applicationKeys].sort());
});

it('a live cluster skips all scenarios except explore and leases', async () => {
  const results = await runScenarioList({
    scenarios: scenarios.filter(({ name }) => !['explore', 'leases'].includes(name)),
    makeCluster: () => Promise.resolve(endpoints({ urls: store.urls })),
    seed: 's',
    directory,
    seconds: 1,
    signal,
    onProgress: () => undefined,
  });
  expect(results).toHaveLength(scenarios.length - 2);
  for (const { properties } of results) {
    expect(properties).toHaveLength(1);
    expect(properties[0]).toMatchObject({ verdict: 'skipped' });
    expect(properties[0]!.reason).toMatch(/others use this store|not started by this run/);
  }
});
