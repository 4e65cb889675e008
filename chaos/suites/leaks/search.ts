/**
 * Decides which round trips leak. A round trip leaves the data as it was, so whatever a process
 * holds afterwards is a cache, which levels off, or a leak, which does not.
 *
 * Round trips are repeated in groups, and a group that changes a measurement is halved. A single
 * suspect then gets rounds that double in length, so that a growing map is enlarged in each.
 */
import { groupBy, sum } from '../../../src/base/helpers/lists';
import { MIB } from '../../../src/base/helpers/sizes';
import { Undecided } from '../../stage';
import type { Amounts, Quantity, Reading, Role } from './meters';
import { grownSites } from './sites';

export interface RoundTrip {
  /** A stable name. The round trips that share it have one finding. */
  readonly id: string;
  /** Completes "for each", as in "lease that is granted and revoked". */
  readonly what: string;
  /** Where its requests are sent. Default: to no process in particular. */
  readonly way?: Role;
  /** The repetitions of the first round. More of them show a smaller leak. */
  readonly count: number;
  /**
   * How many repetitions prove a leak. Default: `PROOF_COUNT`. A round trip that sets it, as each
   * slow one does, runs alone and without a warm-up.
   */
  readonly proofCount?: number;
  /** Set if an earlier search has proven its leak. It then runs alone, and need only grow again. */
  readonly isProven?: boolean;
  /** What each repetition must add to the store. Default nothing. */
  readonly allowance?: Amounts;
  readonly repeat: (count: number) => Promise<unknown>;
}

export interface Sample {
  readonly readings: readonly Reading[];
  /** How many of the writes so far may still be in memory, in a long log or as old revisions. */
  readonly keptWrites: number;
}

export interface Sampler {
  /** Makes the store drop its old revisions. */
  compact(): Promise<void>;
  /** Waits for `idleMs`, and measures each process. */
  sample(idleMs: number): Promise<Sample>;
  /** Waits until the store's timers have freed what it held at `sinceMs`. */
  untilReleased(sinceMs: number): Promise<void>;
  progress(text: string, doneShare: number): void;
}

/** What one round has done to one quantity of one process. */
export interface Change {
  /** The position of the process among the readings. */
  readonly at: number;
  readonly role: Role;
  readonly quantity: Quantity;
  readonly growth: number;
  /** A change up to this size means nothing. */
  readonly noise: number;
  /** The noise, plus what the store may have had to keep. */
  readonly limit: number;
}

export interface Round {
  readonly count: number;
  readonly before: Sample;
  readonly after: Sample;
  readonly changes: readonly Change[];
}

export interface Leak {
  readonly trip: RoundTrip;
  readonly rounds: readonly Round[];
  /** The changes of the last round that prove it. */
  readonly proof: readonly Change[];
}

/** A cache that still grows after this many repetitions counts as a leak. */
export const PROOF_COUNT = 30_000;
/** So does this growth in one round, since more repetitions could exhaust the machine. */
const cacheMax: Amounts = { bytes: 64 * MIB, goroutines: 2_000, files: 500 };
const PROOF_ROUNDS = 3;
/** A suspect is inconclusive after this multiple of the repetitions of a proof. */
const PATIENCE = 16;
const WARM_UP_COUNT = 50;
/** A measurement takes as long as some hundred repetitions, so about this many share one. */
const GROUP_COUNT = 3_000;
/** A store frees some things in a periodic task, as etcd does with leases twice a second. */
const settleMs = { round: 150, proof: 700 };
const keptForWrite: Amounts = { objects: 8, bytes: 2_048 };

export class LeakSearch {
  readonly leaks: Leak[] = [];
  /** For each round trip that has passed, the smallest leak that would have shown. */
  readonly passed = new Map<RoundTrip, Amounts>();
  repetitions = 0;
  last!: Sample;
  private doneShare = 0;

  constructor(
    private readonly sampler: Sampler,
    private readonly leaksMax: number,
  ) {}

  /** @throws Undecided if it could not decide every round trip. The leaks so far still stand. */
  async run(trips: readonly RoundTrip[]): Promise<void> {
    // The first use of a request allocates buffers, metrics and compiled code.
    for (const { repeat, proofCount } of trips) if (!proofCount) await repeat(WARM_UP_COUNT);
    await this.sampler.compact();
    this.last = await this.sampler.sample(settleMs.proof);
    let total = 0;
    const groupOf = (trip: RoundTrip): unknown =>
      trip.proofCount || trip.isProven ? trip : Math.floor((total += trip.count) / GROUP_COUNT);
    for (const group of groupBy(trips, groupOf).values()) {
      await this.examine(group);
      this.doneShare += group.length / trips.length;
    }
  }

  private async examine(group: readonly RoundTrip[]): Promise<void> {
    if (this.leaks.length === this.leaksMax)
      throw new Undecided('the leak check stopped early, because it had found enough leaks');
    if (group.length === 1) return this.pursue(group[0]!);
    const round = await this.round(group, 1);
    // What one round trip may keep must not hide the leak of another.
    if (isQuiet(round, 'noise')) return this.pass(group, round, 1);
    const half = Math.ceil(group.length / 2);
    await this.examine(group.slice(0, half));
    await this.examine(group.slice(half));
  }

  private async pursue(trip: RoundTrip): Promise<void> {
    const { proofCount = PROOF_COUNT } = trip;
    const rounds: Round[] = [];
    const startsMs: number[] = [];
    for (let scale = 1; totalOf(rounds) < PATIENCE * proofCount; scale *= 2) {
      startsMs.push(performance.now());
      const round = await this.round([trip], scale);
      if (isQuiet(round, 'limit')) return this.pass([trip], round, scale);
      rounds.push(round);
      const steady = provenBy(rounds);
      if (steady.some(({ at }) => trip.isProven || this.isProvenSite(rounds, at)))
        return void this.leaks.push({ trip, rounds, proof: steady });
      const isBeyondCaches = ({ quantity, growth }: Change): boolean =>
        totalOf(rounds) >= proofCount || growth > (cacheMax[quantity] ?? Infinity);
      if (!steady.some(isBeyondCaches)) continue;
      // A timeout would now free a quarter of the growth, which is enough to break the proof.
      await this.sampler.untilReleased(startsMs.at(-2)!);
      await this.settle(settleMs.proof);
      rounds[rounds.length - 1] = this.roundSince(round.before, [trip], scale);
      const proof = provenBy(rounds);
      if (proof.length > 0) return void this.leaks.push({ trip, rounds, proof });
    }
    throw new Undecided(`memory neither levelled off nor grew steadily with each ${trip.what}`);
  }

  /** Code that another round trip has shown to grow without a bound needs no second long proof. */
  private isProvenSite(rounds: readonly Round[], at: number): boolean {
    const sites = sitesOf(rounds, at, 'bytes', 1);
    return this.leaks.some(
      (leak) =>
        leak.proof.some((change) => change.at === at) &&
        sitesOf(leak.rounds, at, 'bytes', 1).includes(sites[0]!),
    );
  }

  private async round(group: readonly RoundTrip[], scale: number): Promise<Round> {
    const { sampler, last: before } = this;
    for (const { what, count, repeat } of group) {
      sampler.progress(`${scale * count} times: ${what}`, this.doneShare);
      // A buffer that only a compaction empties would otherwise grow with the length of the round.
      for (let i = 0; i < scale; i += 1) await repeat(count).then(() => sampler.compact());
      this.repetitions += scale * count;
    }
    this.last = await sampler.sample(0);
    if (!isQuiet(this.roundSince(before, group, scale), 'noise')) await this.settle(settleMs.round);
    return this.roundSince(before, group, scale);
  }

  /** Samples until nothing falls any more, since a store may clean up in the background. */
  private async settle(idleMs: number): Promise<void> {
    const before = this.last;
    this.last = await this.sampler.sample(idleMs);
    if (changesBetween(before, this.last, 1).some(({ growth, limit }) => growth < -limit))
      await this.settle(idleMs);
  }

  private roundSince(before: Sample, group: readonly RoundTrip[], scale: number): Round {
    const { last: after, leaks } = this;
    const isReported = (role: Role): boolean =>
      leaks.some(
        ({ trip, proof }) =>
          group.every(({ id }) => id === trip.id) &&
          proof.some((change) => (change.role === 'proxy') === (role === 'proxy')),
      );
    const { allowance = {} } = group[0]!;
    const count = scale * group[0]!.count;
    const changes = changesBetween(before, after, scale)
      .filter(({ role }) => !isReported(role))
      .map((one) => ({ ...one, limit: one.limit + count * (allowance[one.quantity] ?? 0) }));
    return { count, before, after, changes };
  }

  private pass(group: readonly RoundTrip[], { changes }: Round, scale: number): void {
    for (const trip of group) {
      const smallest: Amounts = {};
      // Noise may have hidden as much again.
      for (const { quantity, growth, noise } of changes)
        smallest[quantity] = Math.max(
          smallest[quantity] ?? 0,
          (Math.max(growth, noise) + noise) / (scale * trip.count),
        );
      this.passed.set(trip, smallest);
    }
  }
}

function changesBetween(before: Sample, after: Sample, scale: number): readonly Change[] {
  const writes = Math.max(0, after.keptWrites - before.keptWrites);
  // A longer round may grow more, or the slightest drift would be pursued for ever.
  const noiseScale = Math.max(1, scale / 2);
  return after.readings.flatMap(({ role, amounts, noise }, i) =>
    (Object.keys(amounts) as Quantity[]).map((quantity) => ({
      at: i,
      role,
      quantity,
      growth: amounts[quantity]! - before.readings[i]!.amounts[quantity]!,
      noise: noise[quantity]! * noiseScale,
      limit: noise[quantity]! * noiseScale + writes * (keptForWrite[quantity] ?? 0),
    })),
  );
}

export function sitesOf(
  rounds: readonly Round[],
  at: number,
  quantity: Quantity,
  depth: number,
): readonly string[] {
  const profileIn = (sample: Sample) => sample.readings[at]!.profiles[quantity] ?? '';
  return grownSites(profileIn(rounds[0]!.before), profileIn(rounds.at(-1)!.after), depth);
}

export function totalOf(rounds: readonly Round[]): number {
  return sum(rounds.map(({ count }) => count));
}

/** A large drop is no pass either, since what an earlier round had left could hide a leak. */
function isQuiet({ changes }: Round, bound: 'noise' | 'limit'): boolean {
  return changes.every((one) => one.growth <= one[bound] && one.growth >= -2 * one[bound]);
}

/** Returns the changes that have grown in each of the last rounds, and are not slowing down. */
function provenBy(rounds: readonly Round[]): readonly Change[] {
  if (rounds.length < PROOF_ROUNDS) return [];
  const { changes, after } = rounds.at(-1)!;
  return changes.filter(({ at, quantity, growth }, i) => {
    const recent = rounds.slice(-PROOF_ROUNDS).map((round) => round.changes[i]!);
    const { garbageBytes } = after.readings[at]!;
    return (
      recent.every((change) => change.growth > change.limit) &&
      growth >= 1.5 * recent.at(-2)!.growth &&
      (quantity !== 'bytes' || growth > garbageBytes)
    );
  });
}
