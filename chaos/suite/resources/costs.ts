/**
 * Compares the cost of calls with few and with many keys, revisions, leases or watches. The cost is
 * the member's CPU time, not latency, which a busy machine inflates. Each figure is the median of
 * small batches, so that GC pauses and other background work do not matter.
 */
import { violation, pass, inParallel, noVerdict, Undecided, Unsupported } from '../../stage';
import type { TestVerdict, Stage } from '../../stage';
import { cpuTimeMs } from '../../stage/gauges/cpuTime';
import { fillKeys, nthKey } from '../filling';
import { oneMemberAndClients, type Situation } from '../situation';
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
  /** Calls in a batch. Default 24. */
  readonly batchSize?: number;
  /** Increases the number of items from `from` to `to`. */
  grow(stage: Stage, from: number, to: number): Promise<unknown>;
}

/** Sends calls concurrently and measures the CPU time that the member spends on them. */
class CpuMeter {
  private constructor(
    private readonly stage: Stage,
    private readonly inputs: readonly Omit<CallInputs, 'key'>[],
    private readonly batchSize: number,
  ) {}

  static async of(stage: Stage, past: number, batchSize: number): Promise<CpuMeter> {
    // Keep these calls out of the trace, where thousands of successes would be useless.
    const client = stage.connect({ isRecorded: false });
    const inputOf = async (): Promise<Omit<CallInputs, 'key'>> => {
      const { lease } = (await stage.done(client.leaseGrant({ ttlSeconds: TTL_SECONDS }))).value;
      return { client, lease, watches: new WatchCounter(stage), past };
    };
    const inputs = Array.from({ length: Math.min(CONCURRENCY, batchSize) }, inputOf);
    return new CpuMeter(stage, await Promise.all(inputs), batchSize);
  }

  /** Returns the cost in microseconds of each call that the store supports. */
  async costs(calls: Calls, keys: number, count = BATCHES): Promise<ReadonlyMap<string, number>> {
    const medians = new Map<string, number>();
    for (const [name, call] of Object.entries(calls)) {
      try {
        const costs: number[] = [];
        while (costs.length < count) costs.push(await this.batch(call, keys));
        medians.set(name, costs.sort((a, b) => a - b)[Math.floor(count / 2)]!);
      } catch (error) {
        if (!(error instanceof Unsupported)) throw error;
      }
    }
    return medians;
  }

  /** Returns CPU microseconds per call in a batch. Failed calls would look cheap, so they throw. */
  private async batch(call: Calls[string], keys: number): Promise<number> {
    const { stage, inputs: subjects, batchSize } = this;
    const lane = async (input: Omit<CallInputs, 'key'>, first: number): Promise<void> => {
      for (let i = first; i < batchSize; i += subjects.length) {
        await stage.done(call({ ...input, key: nthKey('k', stage.random.integer(keys)) }));
      }
    };
    const before = this.spentMs();
    await Promise.all(subjects.map(lane));
    return ((this.spentMs() - before) * 1_000) / batchSize;
  }

  private spentMs(): number {
    const cpuMs = cpuTimeMs(this.stage.cluster.members()[0]!.pid);
    if (cpuMs !== undefined) return cpuMs;
    throw new Undecided('the member has exited');
  }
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
  const { itemName, few, many, calls = smallCalls, batchSize = 24 } = growth;
  if (cpuTimeMs(stage.cluster.members()[0]!.pid) === undefined) {
    throw new Unsupported('the CPU time of a member cannot be measured here');
  }
  const past = await fillKeys(stage, { prefix: 'k', count: Math.min(SOME_KEYS, few) });
  await growth.grow(stage, 0, few);
  const fewKeys = await keyCount(stage);
  if (fewKeys === 0) return noVerdict('the store has no keys');
  const meter = await CpuMeter.of(stage, past, batchSize);
  const measure = async (count: number, chosen: Calls): Promise<ReadonlyMap<string, number>> => {
    const costs = await meter.costs(chosen, await keyCount(stage));
    const costTexts = [...costs].map(([name, cost]) => `${name} ${cost.toFixed(0)}`);
    stage.note(`CPU microseconds per call with ${count} ${itemName}: ${costTexts.join(', ')}`);
    return costs;
  };
  // Warm up, since the first requests of a process cost more than later ones.
  await meter.costs(calls, fewKeys, 3);
  const small = await measure(few, calls);
  await growth.grow(stage, few, many);
  const allowedRatio = calls === smallCalls ? 1 : many / few;
  const factorsOf = (costs: ReadonlyMap<string, number>) =>
    [...costs].map(([name, cost]) => ({ name, factor: cost / small.get(name)! }));
  const isCostly = ({ factor }: { readonly factor: number }) => factor > FACTOR_MAX * allowedRatio;
  await settle(stage);
  let large = await measure(many, calls);
  for (let round = 0; round < REMEASUREMENTS; round += 1) {
    const suspects = factorsOf(large).filter(isCostly);
    if (suspects.length === 0) break;
    await settle(stage);
    const suspectCalls = Object.fromEntries(suspects.map(({ name }) => [name, calls[name]!]));
    large = new Map([...large, ...(await measure(many, suspectCalls))]);
  }
  const factors = factorsOf(large);
  const costly = factors.filter(isCostly).map(({ name, factor }) => {
    return `${name}: ${factor.toFixed(1)} times the CPU time`;
  });
  if (costly.length > 0)
    return violation(costly.join('; '), `at most ${FACTOR_MAX * allowedRatio} times`);
  const percent = Math.ceil(100 * Math.max(...factors.map(({ factor }) => factor / allowedRatio)));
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
