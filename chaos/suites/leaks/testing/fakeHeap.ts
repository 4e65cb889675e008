/** A simulated follower with noise and a sampled profile, on which the search for leaks runs. */
import { sum } from '../../../../src/base/helpers/lists';
import { KIB, MIB } from '../../../../src/base/helpers/sizes';
import { Random } from '../../../time/random';
import type { Reading, Role } from '../meters';
import { outcomeOf, type LeakOutcome } from '../outcome';
import type { RoundTrip, Sampler } from '../roundTrip';
import type { SearchLimits } from '../search';
import type { Site } from '../sites';

export const TRIP_COUNT = 120;
const PERIOD_BYTES = 16 * KIB;

/** Something that keeps objects: a leak or a cache. */
export interface Holder {
  /** The numbers of the round trips that add to it. */
  readonly trips: readonly number[];
  /** The bytes of each object, by the function that allocates them. Default: 160 in `keep`. */
  readonly sites?: Readonly<Record<string, number>>;
  /** The objects that it has after so many repetitions. Default: one for each. */
  readonly held?: (repetitions: number) => number;
  /** The bytes of each object that are outside the heap. Default 0. */
  readonly nativeBytes?: number;
}

export interface FakeStore {
  readonly holders: readonly Holder[];
  readonly seed?: number;
  /** Default: the ids are `call0`, `call1` and so on. */
  readonly ids?: readonly string[];
  readonly lacksProfile?: boolean;
  /** Whether a timeout frees everything. */
  readonly expires?: boolean;
  readonly keepsWrites?: boolean;
  readonly failsAt?: number;
  readonly isAccepted?: SearchLimits['isAccepted'];
}

export async function checkFake(store: FakeStore): Promise<LeakOutcome & { notices: string[] }> {
  const random = new Random(String(store.seed ?? 0));
  const counts = new Map(store.holders.map((holder) => [holder, 0]));
  const notices: string[] = [];
  const sampler: Sampler = {
    compact: () => Promise.resolve(),
    progress: () => undefined,
    notice: (text) => void notices.push(text),
    untilReleased: () => {
      if (store.expires) for (const holder of counts.keys()) counts.set(holder, 0);
      return Promise.resolve();
    },
    sample: () => {
      const read = (role: Role, own: typeof counts) => readingOf(role, own, store, random);
      const readings = [read('leader', new Map()), read('follower', counts)];
      return Promise.resolve({
        readings,
        keptWrites: store.keepsWrites ? sum(counts.values()) : 0,
      });
    },
  };
  const trips = Array.from({ length: TRIP_COUNT }, (_, i): RoundTrip => {
    const repeat = (count: number): Promise<void> => {
      if (i === store.failsAt && count >= 300) return Promise.reject(new Error('no response'));
      for (const [holder, earlier] of counts)
        if (holder.trips.includes(i)) counts.set(holder, earlier + count);
      return Promise.resolve();
    };
    return { id: store.ids?.[i] ?? `call${i}`, what: `call ${i}`, count: 300, repeat };
  });
  const limits = { proofsMax: 6, isAccepted: store.isAccepted };
  return { ...(await outcomeOf(sampler, trips, limits)), notices };
}

function readingOf(
  role: Role,
  counts: ReadonlyMap<Holder, number>,
  { lacksProfile }: FakeStore,
  random: Random,
): Reading {
  const sites = new Map<string, Site>();
  let [objects, bytes, nativeBytes] = [0, 0, 0];
  for (const [holder, repetitions] of counts) {
    const count = holder.held?.(repetitions) ?? repetitions;
    objects += count;
    nativeBytes += count * (holder.nativeBytes ?? 0);
    for (const [name, size] of Object.entries(holder.sites ?? { keep: 160 })) {
      bytes += count * size;
      const sampled = Math.floor((count * size) / PERIOD_BYTES) * PERIOD_BYTES;
      const amount = sampled + (sites.get(name)?.amount ?? 0);
      sites.set(name, { name, frames: name, isOwn: true, amount, variance: amount * PERIOD_BYTES });
    }
  }
  const anonymous = nativeBytes + random.integer(MIB);
  const noise = { bytes: 100_000, objects: 200, anonymous: (lacksProfile ? 2 : 8) * MIB };
  if (lacksProfile) return { role, amounts: { anonymous: anonymous + bytes }, noise, sites: {} };
  const inHeap = { bytes: bytes + random.integer(20_000), objects: objects + random.integer(100) };
  return { role, amounts: { ...inHeap, anonymous }, noise, sites: { bytes: sites } };
}
