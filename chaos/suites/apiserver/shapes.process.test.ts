/** Compares our Kubernetes workload's requests with those of a real API server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { runTest, Stage } from '../../stage';
import { runUnderFaults } from '../harness/underFaults';
import { exploreTest } from '../searches/explore/explore';
import { validate } from '../table/validate';
import { apiServerTest } from './apiServerTest';
import { kubernetesRanges, kubernetesShapes, unrecordedShapes } from './testing/recordedShapes';
import { startShapeStore } from './testing/shapeStore';

const LIMIT_MS = 300_000;
const binary = process.env['KUBE_APISERVER'];

function unknownShapes(shapes: ReadonlySet<string>): readonly string[] {
  return [...shapes].filter((shape) => !kubernetesShapes.includes(shape));
}

/** Matches the requests with which a run reserves its key range on a live cluster. */
const KEY_RESERVATION = /^(?:put|deleteRange|lease(?!Grant)|range key keysOnly limit)/;

/** A run reserves and clears its keys with ranges that have no object in them. */
function unknownRanges(ranges: ReadonlySet<string>): readonly string[] {
  return [...ranges].filter(
    (range) => !kubernetesRanges.includes(range) && range.includes('/registry'),
  );
}

it(
  'the Kubernetes workload uses the same RPCs and request fields as Kubernetes itself',
  async () => {
    await using store = await startShapeStore();
    await using stage = await Stage.open(store.target, { name: 'shapes', seed: 'shapes' });
    const clients = stage.clients('kubernetes', {
      isAlone: true,
      clients: 3,
      watchers: 1,
      pauseMs: 2,
      timeoutMs: 60_000,
    });
    const missingShapes = () => kubernetesShapes.filter((shape) => !store.shapes.has(shape));
    await stage.becomesTrue(LIMIT_MS / 2, () => missingShapes().length === 0);
    expect(missingShapes()).toEqual([]);
    expect(unknownShapes(store.shapes).filter((shape) => !KEY_RESERVATION.test(shape))).toEqual([]);
    await clients.finish();
    expect(unknownRanges(store.ranges)).toEqual([]);
  },
  LIMIT_MS,
);

it(
  'the conformance table and the generated cases send nothing else either',
  async () => {
    await using store = await startShapeStore();
    const directory = mkdtempSync(join(tmpdir(), 'crucible-test-'));
    const profile = 'kubernetes';
    await validate({ cluster: store.target, profile });
    const options = {
      profile,
      seed: 'shapes',
      directory,
      makeCluster: () => Promise.resolve(store.target),
    } as const;
    const run = await runTest(exploreTest, { ...options, work: { cases: 20 } }).finally(() =>
      rmSync(directory, { recursive: true }),
    );
    expect(run).toMatchObject({ result: [{ verdict: 'ok' }] });
    const others = unknownShapes(store.shapes).filter((shape) => !unrecordedShapes.includes(shape));
    expect(others.filter((shape) => !KEY_RESERVATION.test(shape))).toEqual([]);
    expect(unknownRanges(store.ranges)).toEqual([]);
  },
  LIMIT_MS,
);

if (binary === undefined) it.todo('skipped: KUBE_APISERVER is not set');
else {
  it(
    'a real API server passes on a correct store, and uses only the expected RPCs and fields',
    async () => {
      await using store = await startShapeStore();
      const directory = mkdtempSync(join(tmpdir(), 'crucible-test-'));
      const test = apiServerTest({ binary, faults: [], seconds: 20, clients: 4 });
      const options = { seed: 'real', directory };
      const { properties } = await runUnderFaults(test, store.target, options).finally(() =>
        rmSync(directory, { recursive: true }),
      );
      const checks = properties.filter(({ id }) => id.startsWith('apiserver-'));
      expect(checks.map(({ verdict, reason }) => reason ?? verdict)).toEqual(Array(6).fill('ok'));
      expect(unknownShapes(store.shapes).filter((shape) => !KEY_RESERVATION.test(shape))).toEqual(
        [],
      );
    },
    LIMIT_MS,
  );
}
