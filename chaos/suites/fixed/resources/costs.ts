/**
 * Compares the cost of calls with few and with many keys, revisions, leases or watches. The cost is
 * the member's CPU time, not latency, which a busy machine inflates. Each figure is the median of
 * small batches, so that GC pauses and other background work do not matter.
 */
import { median } from '../../../../models/memory';
import {
  allOf,
  violation,
  pass,
  inParallel,
  Undecided,
  Unsupported,
  unlessUnsupported,
  type TestVerdict,
  type Stage,
} from '../../../stage';
import { cpuTimeMs } from '../../../stage/gauges/cpuTime';
import { fillKeys, nthKey } from '../filling';
import { oneMemberAndClients, type Situation } from '../../harness/situation';
import { WatchCounter } from '../watches/watchCounter';
import { allKeys, rangeCalls, smallCalls, type Calls, type CallInputs } from './costlyCalls';

/** Allowed factor of cost increase; a full scan costs tens or hundreds of times more. */
const FACTOR_MAX = 5;
const BATCHES = 7;
/** A costly call is measured this many more times, since one GC cycle can outlast its batches. */
const REMEASUREMENTS = 4;
/** The pauses of `settle`, each longer than the interval between etcd's backend commits. */
const SETTLE_PAUSES = 3;
const SETTLE_PAUSE_MS = 200;
const CONCURRENCY = 4;
/** Number of keys in the store while revisions, leases or watches are added. */
const SOME_KEYS = 100;
const TTL_SECONDS = 3_600;

/** One way to grow the store (more keys, leases, ...), with the two sizes that are compared. */
export interface Growth {
  readonly name: string;
  /** Plural name of the items that are added, such as `keys`. */
  readonly itemName: string;
  readonly few: number;
  readonly many: number;
  /** The calls to measure. Default `smallCalls`; the cost of others may grow with the store. */
  readonly calls?: Calls;
  /** Calls in a batch. Default 12. */
  readonly batchSize?: number;
  /** Increases the number of items from `from` to `to`. */
  grow(stage: Stage, from: number, to: number): Promise<unknown>;
}

/** Returns the cost in microseconds of each call that the store supports. */
type Meter = (calls: Calls, batches?: number) => Promise<ReadonlyMap<string, number>>;

async function openMeter(stage: Stage, past: number, batchSize: number): Promise<Meter> {
  // Keep these calls out of the trace, where thousands of successes would be useless.
  const client = stage.connect({ isRecorded: false });
  const lanes: Omit<CallInputs, 'key'>[] = [];
  while (lanes.length < Math.min(CONCURRENCY, batchSize)) {
    const { lease } = (await stage.done(client.leaseGrant({ ttlSeconds: TTL_SECONDS }))).value;
    lanes.push({ client, lease, watches: new WatchCounter(stage), past });
  }
  const costOf = async (call: Calls[string], keys: number, batches: number): Promise<number> => {
    const costs: number[] = [];
    while (costs.length < batches) {
      const beforeMs = memberCpuMs(stage);
      await inParallel(lanes.length, lanes.length, async (lane) => {
        // Failed calls would look cheap, so they end the test.
        for (let i = lane; i < batchSize; i += lanes.length)
          await stage.done(call({ ...lanes[lane]!, key: nthKey('k', stage.random.integer(keys)) }));
      });
      costs.push(((memberCpuMs(stage) - beforeMs) * 1_000) / batchSize);
    }
    return median(costs);
  };
  return async (calls, batches = BATCHES) => {
    const keys = await keyCount(stage);
    if (keys === 0) throw new Undecided('the store has no keys');
    const costs = new Map<string, number>();
    for (const [name, call] of Object.entries(calls)) {
      const cost = await costOf(call, keys, batches).catch(unlessUnsupported);
      if (cost !== undefined) costs.set(name, cost);
    }
    return costs;
  };
}

function memberCpuMs({ cluster }: Stage): number {
  const cpuMs = cpuTimeMs(cluster.members()[0]!.pid);
  if (cpuMs === undefined) throw new Undecided('the member has exited');
  return cpuMs;
}

async function keyCount(stage: Stage): Promise<number> {
  return (await stage.done(stage.client.range({ ...allKeys, countOnly: true }))).value.count;
}

/**
 * Lets the effects of a burst of writes fade. etcd 3.4 copies its write buffer for every read, and
 * keeps that buffer at its peak size until it commits writes that touch no key.
 */
async function settle(stage: Stage): Promise<void> {
  for (let i = 0; i < SETTLE_PAUSES; i += 1) {
    await stage.done(stage.client.leaseGrant({ ttlSeconds: TTL_SECONDS }));
    await stage.sleep(SETTLE_PAUSE_MS);
  }
}

async function compareCosts(stage: Stage, growth: Growth): Promise<TestVerdict> {
  const { itemName, few, many, calls = smallCalls, batchSize = 12 } = growth;
  if (cpuTimeMs(stage.cluster.members()[0]!.pid) === undefined) {
    throw new Unsupported('the CPU time of a member cannot be measured here');
  }
  const past = await fillKeys(stage, { prefix: 'k', count: Math.min(SOME_KEYS, few) });
  await growth.grow(stage, 0, few);
  const meter = await openMeter(stage, past, batchSize);
  const measure = async (count: number, chosen: Calls): ReturnType<Meter> => {
    const costs = await meter(chosen);
    const costTexts = [...costs].map(([name, cost]) => `${name} ${cost.toFixed(0)}`);
    stage.note(`CPU microseconds per call with ${count} ${itemName}: ${costTexts.join(', ')}`);
    return costs;
  };
  // Warm up, since the first requests of a process cost more than later ones.
  await meter(calls, 3);
  const small = await measure(few, calls);
  await growth.grow(stage, few, many);
  const allowedRatio = calls === smallCalls ? 1 : many / few;
  const factors = new Map<string, number>();
  let suspects = Object.entries(calls);
  for (let round = 0; round <= REMEASUREMENTS && suspects.length > 0; round += 1) {
    await settle(stage);
    for (const [name, cost] of await measure(many, Object.fromEntries(suspects)))
      factors.set(name, cost / small.get(name)!);
    suspects = suspects.filter(([name]) => (factors.get(name) ?? 0) > FACTOR_MAX * allowedRatio);
  }
  const expected = `at most ${FACTOR_MAX * allowedRatio} times`;
  const failure = allOf(
    suspects.map(([name]) => {
      const actual = `${name}: ${factors.get(name)!.toFixed(1)} times the CPU time`;
      return violation(actual, expected, { cause: name.replaceAll(/\W+/g, '-') });
    }),
  );
  if (failure !== undefined) return failure;
  const percent = Math.ceil((100 * Math.max(...factors.values())) / allowedRatio);
  return pass({ [itemName]: many, calls: small.size, 'percent at most': percent });
}

export function costSituation(growth: Growth): Situation {
  const { name, itemName, few, many, calls } = growth;
  const [small, large] = [few, many].map((count) => count.toLocaleString('en-US'));
  const promise =
    calls === undefined
      ? `Small requests cost about the same CPU time with ${large} ${itemName} as with ${small}`
      : `A range of ${large} ${itemName} costs no more CPU time per key than one of ${small}`;
  return {
    name,
    promise,
    failureTitle:
      calls === undefined
        ? `The CPU time of a small request grew with the number of ${itemName}`
        : `The CPU time of a range request grew faster than the number of ${itemName} in it`,
    category: 'resources',
    ...oneMemberAndClients,
    seconds: 15,
    run: (stage) => compareCosts(stage, growth),
  };
}

async function addKeys(stage: Stage, _: number, count: number): Promise<void> {
  await fillKeys(stage, { prefix: 'k', count });
  const storedCount = await keyCount(stage);
  if (storedCount < count) throw new Undecided(`only ${storedCount} of ${count} keys exist`);
}

export const keyGrowth: Growth = {
  name: 'one-key-of-many',
  itemName: 'keys',
  few: 1_000,
  many: 200_000,
  grow: addKeys,
};

const watchGrowth: Growth = {
  name: 'cost-of-many-watches',
  itemName: 'watches',
  few: 100,
  many: 20_000,
  // Adds watches on unused keys, half of them range watches. They close when the test ends.
  grow: (stage, from, to) => {
    const watches = Array.from({ length: to - from }, (_, i) => {
      const key = nthKey('quiet', from + i);
      return i % 2 === 0 ? { key } : { key, end: `${key}z` };
    });
    return new WatchCounter(stage).create(watches);
  },
};

const growths: readonly Growth[] = [
  keyGrowth,
  {
    ...keyGrowth,
    name: 'cost-of-large-ranges',
    few: 500,
    many: 20_000,
    calls: rangeCalls,
    batchSize: 1,
  },
  {
    name: 'cost-of-many-revisions',
    itemName: 'old values',
    few: 1_000,
    many: 100_000,
    grow: (stage, from, to) =>
      inParallel((to - from) / SOME_KEYS, 8, () =>
        fillKeys(stage, { prefix: 'k', count: SOME_KEYS }),
      ),
  },
  {
    name: 'cost-of-many-leases',
    itemName: 'leases',
    few: 100,
    many: 10_000,
    grow: (stage, from, to) => {
      const client = stage.connect({ isRecorded: false });
      return inParallel(to - from, 64, () =>
        stage.done(client.leaseGrant({ ttlSeconds: TTL_SECONDS })),
      );
    },
  },
  watchGrowth,
];

export const costSituations: readonly Situation[] = growths.map(costSituation);
