/**
 * Ties the Kubernetes profile to real API servers: the table, the workload and the generated cases
 * must each send every request shape of the recordings, and no other.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { KUBERNETES_VERSIONS } from '../../../src/etcd/kubernetes';
import { runTest, Stage } from '../../stage';
import { runUnderFaults } from '../harness/underFaults';
import { exploreTest } from '../searches/explore/explore';
import { validate } from '../table/validate';
import { apiServerVersion } from './apiServers';
import { apiServerTest } from './apiServerTest';
import { kubernetesShapes, recordings, saveRecording } from './testing/recordedShapes';
import { FOREIGN_KEY, startShapeStore, type ShapeStore } from './testing/shapeStore';
import { recordShapes } from './testing/tour';

jest.setTimeout(600_000);

const LIMIT_MS = 300_000;
const PROFILE = 'kubernetes';
const binary = process.env['KUBE_APISERVER'];
const directory = mkdtempSync(join(tmpdir(), 'crucible-test-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Matches the requests with which a run reserves its key range on a live cluster. */
const KEY_RESERVATION = new RegExp(`^lease(?!Grant)|${FOREIGN_KEY}`);

function missingFrom({ shapes }: ShapeStore): readonly string[] {
  return kubernetesShapes.filter((shape) => !shapes.has(shape));
}

function differencesOf(store: ShapeStore) {
  const unrecorded = [...store.shapes].filter(
    (shape) => !kubernetesShapes.includes(shape) && !KEY_RESERVATION.test(shape),
  );
  return { missing: missingFrom(store), unrecorded };
}

it('the profile claims exactly the releases that were recorded', () => {
  const recorded = [...recordings.keys()].map((release) => release.split('.', 2).join('.'));
  expect(KUBERNETES_VERSIONS).toEqual(recorded.sort());
});

it('the table sends the recorded requests', async () => {
  await using store = await startShapeStore();
  await validate({ cluster: store.target, profile: PROFILE });
  // This row keeps its id, and cannot fail a store.
  const unrecorded = ['range folder keysOnly'];
  expect(differencesOf(store)).toEqual({ missing: [], unrecorded });
});

it('the workload sends the recorded requests', async () => {
  await using store = await startShapeStore();
  await using stage = await Stage.open(store.target, { name: 'shapes', seed: 'shapes' });
  const options = { isAlone: true, clients: 3, watchers: 2, pauseMs: 2, timeoutMs: 60_000 };
  const clients = stage.clients('kubernetes', options);
  await stage.becomesTrue(LIMIT_MS, () => missingFrom(store).length === 0);
  await clients.finish();
  expect(differencesOf(store)).toEqual({ missing: [], unrecorded: [] });
});

it('the generated cases send the recorded requests', async () => {
  await using store = await startShapeStore();
  const makeCluster = () => Promise.resolve(store.ownTarget);
  for (let round = 0; round < 10 && missingFrom(store).length > 0; round++) {
    const options = { profile: PROFILE, seed: `shapes ${round}`, directory, makeCluster } as const;
    const run = await runTest(exploreTest, { ...options, work: { cases: 20 } });
    expect(run).toMatchObject({ result: [{ verdict: 'ok' }] });
  }
  expect(differencesOf(store)).toEqual({ missing: [], unrecorded: [] });
});

if (binary === undefined) it.todo('skipped: KUBE_APISERVER is not set');
else {
  it('a real API server sends what the recording of its release has', async () => {
    const release = (await apiServerVersion(binary)).replace('Kubernetes v', '');
    const shapes = await recordShapes(binary);
    if (process.env['UPDATE_RECORDING'] === '1') saveRecording(release, shapes);
    else if (recordings.has(release)) expect(shapes).toEqual(recordings.get(release));
    else expect(kubernetesShapes).toEqual(expect.arrayContaining(shapes));
  });

  it('a real API server passes on a correct store', async () => {
    await using store = await startShapeStore();
    const test = apiServerTest({ binary, faults: [], seconds: 20, clients: 4 });
    const { properties } = await runUnderFaults(test, store.target, { seed: 'real', directory });
    const checks = properties.filter(({ id }) => id.startsWith('apiserver-'));
    expect(checks.map(({ verdict, reason }) => reason ?? verdict)).toEqual(Array(7).fill('ok'));
    expect(differencesOf(store).unrecorded).toEqual([]);
  });
}
