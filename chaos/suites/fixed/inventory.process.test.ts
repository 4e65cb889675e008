/**
 * Pins what generated cases draw, and which tests are skipped, on the reference store and on etcd.
 * Both follow from what a store says about itself, so a test could disappear while all runs pass.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import fc from 'fast-check';

import type { EarlierDefects } from '../../plans/triage/earlier';
import { scenarios, situations } from '.';
import { plans, type Scope } from '../../plans/draw/drawPlan';
import { featureNames } from '../../plans/draw/features';
import { survey } from '../../plans/search/survey';
import { fittedOrReason } from '../../plans/draw/fit';
import type { Plan } from '../../plans/format/plan';
import { readPlan, SAVED_FOLDER } from '../../plans/format/planFile';
import { runTest, type ClusterTest, type MakeCluster } from '../../stage';
import { versionOf } from '../../cluster/targets/processes/binaryVersions';
import { findOnPath } from '../../cluster/targets/processes/etcdProcess';
import { makeTarget } from '../../cluster/targets/makeTarget';
import { featuresOfCluster, featuresOfStep } from '../../plans/format/features';

const SEED = 1;
const PLAN_COUNT = 400;
const ETCD_VERSION = '3.4.23';
const NOT_SKIPPED = 'the test would start its cluster';

type Store = 'reference' | 'etcd';

/** What a store adds to the common lists. */
interface Inventory {
  readonly skippedFeatures: readonly string[];
  readonly flags: readonly string[];
  readonly skippedTests: readonly string[];
}

const words = (text: string): readonly string[] => text.trim().split(/\s+/);
const distinct = (all: readonly string[]): readonly string[] => [...new Set(all)].sort();

const peerFeatures = words(`
  damage leadership membership messages partition snapshot tampering unsafeChanges
`);
const singleMemberFeatures = words(`
  alarms auth calls cancellation compaction concurrency contention data expiry fileCalls flags
  gateway history inspection kill leases limits load maintenance manyLeases metadata nesting pause
  power quota repetition slowWatches stop tls transactions users watches
`);
const commonFlags = words(`
  --auto-compaction-retention=1s --experimental-corrupt-check-time=1s
  --experimental-initial-corrupt-check=true --log-level=debug --max-request-bytes=4096
  --max-request-bytes=8192 --max-request-bytes=16384 --max-request-bytes=32768
  --max-request-bytes=65536 --max-request-bytes=12582912 --max-txn-ops=4 --max-txn-ops=8
  --max-txn-ops=12 --max-txn-ops=300 --quota-backend-bytes=196608 --snapshot-count=5
  --snapshot-count=10 --strict-reconfig-check=false --strict-reconfig-check=true
`);
/** These need a companion process, or a second version of the store. */
const commonSkips = ['lists-while-the-database-disconnects', 'promoted-members-after-an-upgrade'];

const inventories: Record<Store, Inventory> = {
  reference: {
    skippedFeatures: ['claims', 'database', 'gateway'],
    flags: words(`
      --backend=memory --snapshot-catchup-entries=1 --watch-progress-notify-interval=100ms
    `),
    // These need etcd's gRPC proxy or its tools for disaster recovery.
    skippedTests: words(`
      forced-cluster-from-a-learner forced-cluster-from-the-log forced-cluster-from-the-snapshot
      proxy-leases-after-errors proxy-streams-after-outages proxy-watches-after-denials
      proxy-watches-after-errors restored-cluster restored-with-a-revision-bump
    `),
  },
  etcd: {
    skippedFeatures: ['claims', 'database'],
    flags: words(`
      --auth-token-ttl=1 --auth-token=jwt,sign-method=HS256,priv-key={secretFile}
      --backend-batch-interval=10ms --backend-batch-interval=10s --backend-batch-limit=1
      --enable-grpc-gateway=false --enable-v2=true
      --experimental-backend-bbolt-freelist-type=array --experimental-compaction-batch-limit=1
      --experimental-compaction-batch-limit=2 --experimental-enable-lease-checkpoint=true
      --experimental-warning-apply-duration=1ns
      --experimental-watch-progress-notify-interval=100ms --initial-election-tick-advance=false
      --logger=zap --max-concurrent-streams=200 --max-snapshots=1 --max-wals=1 --metrics=extensive
      --pre-vote=false --pre-vote=true
    `),
    skippedTests: [],
  },
};

/** Adds the capabilities that only this machine lacks, such as those that need root. */
function onAnyMachine(kind: Store): MakeCluster {
  return async (directory, options) => {
    const target = await makeTarget({ kind, runtime: 'process' }, directory, options);
    return {
      description: target.description,
      capabilities: new Set([...target.capabilities, ...(target.machineLacks ?? [])]),
      ...(target.flagChoices && { flagChoices: target.flagChoices.bind(target) }),
      start: (signal) => target.start(signal),
    };
  };
}

async function scopeOf(store: Store, directory: string): Promise<Scope> {
  const clusterOptions = { memberCount: 1 };
  const run = await runTest(
    { name: 'survey', promise: '', needs: [], seconds: 1, clusterOptions, run: survey },
    { seed: String(SEED), directory, makeCluster: onAnyMachine(store) },
  );
  if (run.stop) throw run.stop.error;
  return run.result.scope;
}

/** Runs a test up to the start of its cluster. */
async function isSkipped(
  test: ClusterTest<unknown, EarlierDefects>,
  store: Store,
  directory: string,
) {
  const makeCluster: MakeCluster = async (...args) => ({
    ...(await onAnyMachine(store)(...args)),
    start: () => Promise.reject(new Error(NOT_SKIPPED)),
  });
  const { stop } = await runTest(test, { seed: String(SEED), directory, makeCluster });
  if (stop?.verdict === 'skipped') return true;
  expect(stop?.reason).toBe(NOT_SKIPPED);
  return false;
}

describe.each<Store>(['reference', 'etcd'])(`on %s, with seed ${SEED},`, (store) => {
  const etcd = findOnPath('etcd');
  if (store === 'etcd' && (etcd === undefined || versionOf(etcd) !== ETCD_VERSION)) {
    it.todo(`skipped: no etcd ${ETCD_VERSION} on PATH`);
    return;
  }
  const expected = inventories[store];
  let directory: string;
  let scope: Scope;
  let drawn: readonly Plan[];

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-inventory-'));
    scope = await scopeOf(store, directory);
    drawn = fc.sample(plans(scope), { seed: SEED, numRuns: PLAN_COUNT });
  });

  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  it.each([1, 3, 5])('clusters of size %d skip only the listed features', (size) => {
    const skipped = featureNames.filter((name) => !scope.features.get(size)!.includes(name));
    const listed = [...expected.skippedFeatures, ...(size === 1 ? peerFeatures : [])];
    expect(distinct(skipped)).toEqual(distinct(listed));
  });

  it('cases use the listed features', () => {
    const used = drawn.flatMap(({ cluster, steps }) => [
      ...featuresOfCluster(cluster),
      ...steps.flatMap(featuresOfStep),
      ...(steps.some((step) => 'bySnapshot' in step) ? ['snapshot'] : []),
    ]);
    const all = distinct([...singleMemberFeatures, ...peerFeatures]);
    expect(distinct(used)).toEqual(all.filter((name) => !expected.skippedFeatures.includes(name)));
  });

  it('cases set the listed flags', () => {
    const flags = drawn.flatMap(({ cluster }) => cluster.flags ?? []);
    expect(distinct(flags)).toEqual(distinct([...commonFlags, ...expected.flags]));
  });

  it('cases use every cluster size and option', () => {
    expect(new Set(drawn.map(({ cluster }) => cluster.members))).toEqual(new Set([1, 3, 5]));
    const options = drawn.flatMap(({ cluster }) => Object.keys(cluster));
    expect(distinct(options)).toEqual(['flags', 'keys', 'members', 'tls']);
  });

  it('explore can run all saved plans but one', () => {
    const unusable = readdirSync(SAVED_FOLDER)
      .filter((file) => file.endsWith('.json'))
      .filter(
        (file) => typeof fittedOrReason(readPlan(join(SAVED_FOLDER, file)), scope) === 'string',
      );
    // Its restore counts as a membership change, which a single member cannot have.
    expect(distinct(unusable)).toEqual(['restored-with-a-revision-bump.json']);
  });

  it('only the listed situations and scenarios are skipped', async () => {
    const skipped: string[] = [];
    for (const test of [...situations, ...scenarios.flatMap(({ tests }) => tests)])
      if (await isSkipped(test, store, directory)) skipped.push(test.name);
    expect(distinct(skipped)).toEqual(distinct([...commonSkips, ...expected.skippedTests]));
  });
});
