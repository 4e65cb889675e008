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
import type { Amounts } from './meters';
import { excessesOf, isQuiet, roundOf, steadyChanges, totalOf } from './rounds';
import type { Change, Round } from './rounds';
import { PROOF_COUNT } from './roundTrip';
import type { Phase, RoundTrip, Sample, Sampler, Work } from './roundTrip';
import { explainedSightings, explaining, sightingsOf, type Sighting } from './sightings';

/** This growth in one round proves a leak, since more repetitions could exhaust the machine. */
const cacheMax: Amounts = { bytes: 64 * MIB, anonymous: 64 * MIB, goroutines: 2_000, files: 500 };
/** A suspect is inconclusive after this multiple of the repetitions of a proof. */
const PATIENCE = 16;
/** A measurement takes as long as a few thousand repetitions, so about this many share one. */
const GROUP_COUNT = 8_000;
/** A buffer that only a compaction empties would otherwise grow with the length of a round. */
const COUNT_PER_COMPACTION = 2_000;
const WARM_UP_SHARE = 0.1;
/** The second round of a suspect has this share of a proof, which a profile needs to name sites. */
const NAMING_SHARE = 1 / 15;
/** Half of a growth of this many times the noise still stands out. */
const CLEAR_FACTOR = 4;
/** A leak on a common path shows in every round trip. It is traced to this many of them. */
const SIGHTINGS_MAX = 16;
/** A store frees some things in a periodic task, as etcd does with leases twice a second. */
const settleMs = { round: 150, proof: 700 };

export class LeakSearch {
  readonly sightings: Sighting[] = [];
  /** The sightings whose leak has shown in further round trips, which were not told apart. */
  readonly widespread = new Set<Sighting>();
  /** For each round trip that has passed, the smallest leak that would have shown. */
  readonly passed = new Map<RoundTrip, Amounts>();
  repetitions = 0;
  last!: Sample;
  private proofCount = 0;
  private doneShare = 0;
  private sharePerTrip = 0;
  private uncompactedCount = 0;

  constructor(
    private readonly sampler: Sampler,
    private readonly proofsMax: number,
    private readonly onProof: (sighting: Sighting) => void,
  ) {}

  /** @throws Undecided if it could not decide every round trip. The leaks so far still stand. */
  async run({ trips, share }: Phase): Promise<void> {
    this.sharePerTrip = share / trips.length;
    // The first use of a request allocates buffers, metrics and compiled code.
    const quick = trips.filter(({ proofCount }) => proofCount === undefined);
    for (const group of groupsOf(quick)) await this.repeat(workOf(group, WARM_UP_SHARE));
    await this.sampler.compact();
    this.last = await this.sampler.sample(Math.max(settleMs.round, lingersMsOf(quick)));
    for (const group of groupsOf(trips)) await this.examine(group, 1);
  }

  private async examine(
    group: readonly RoundTrip[],
    scale: number,
    isRepeat = false,
  ): Promise<void> {
    if (this.proofCount >= this.proofsMax)
      throw new Undecided('the leak check stopped early, because it had found enough leaks');
    if (group.length === 1) await this.pursue(group[0]!, scale);
    else {
      const round = await this.round(workOf(group, scale));
      const isOneCall = group.every(({ id }) => id === group[0]!.id);
      // What one call may keep must not hide the leak of another.
      if (isQuiet(round, isOneCall ? 'limit' : 'noise')) this.pass(round);
      // A buffer that has filled, or a connection that has timed out, does not do so again.
      else if (!isRepeat && (!isClear(round) || group[0]!.proofCount))
        return this.examine(group, scale, true);
      else if (!this.isOfWidespreadLeak(round)) {
        for (const half of halvesOf(group)) await this.examine(half, scale * factorFor(round));
        return;
      }
    }
    this.doneShare += group.length * this.sharePerTrip;
  }

  private async pursue(trip: RoundTrip, firstScale: number): Promise<void> {
    const { proofCount = PROOF_COUNT } = trip;
    const rounds: Round[] = [];
    const startsMs: number[] = [];
    for (let scale = firstScale; totalOf(rounds) < PATIENCE * proofCount;) {
      startsMs.push(performance.now());
      const noiseScale = Math.max(1, scale / firstScale / 2);
      const round = await this.round(workOf([trip], scale), noiseScale);
      if (isQuiet(round, 'limit')) return this.pass(round);
      rounds.push(round);
      scale *= rounds.length === 1 ? firstFactorOf(round, proofCount) : 2;
      const explained = rounds.length === 2 ? explainedSightings(rounds, this.sightings) : [];
      if (explained.length > 0) return void this.sightings.push(...explained);
      const steady = steadyChanges(rounds);
      if (trip.isProven && steady.length > 0) return this.prove(rounds, steady);
      const isBeyondCaches = ({ quantity, growth }: Change): boolean =>
        totalOf(rounds) >= proofCount || growth > (cacheMax[quantity] ?? Infinity);
      if (!steady.some(isBeyondCaches)) continue;
      // A timeout would now free a quarter of the growth, which is enough to break the proof.
      await this.sampler.untilReleased(startsMs.at(-2)!);
      await this.settle(settleMs.proof);
      rounds[rounds.length - 1] = roundOf(round.before, this.last, round.work, noiseScale);
      const proof = steadyChanges(rounds);
      if (proof.length > 0) return this.prove(rounds, proof);
    }
    throw new Undecided(`memory neither levelled off nor grew steadily with each ${trip.what}`);
  }

  private prove(rounds: readonly Round[], proof: readonly Change[]): void {
    this.proofCount += 1;
    for (const sighting of sightingsOf(rounds, proof, this.sightings)) {
      this.sightings.push(sighting);
      this.onProof(sighting);
    }
  }

  private isOfWidespreadLeak(round: Round): boolean {
    const causes = explainedSightings([round], this.sightings).map((one) =>
      explaining(one, this.sightings),
    );
    if (causes.length === 0 || causes.some(({ length }) => length < SIGHTINGS_MAX)) return false;
    for (const [first] of causes) this.widespread.add(first!);
    return true;
  }

  private async round(work: readonly Work[], noiseScale = 1): Promise<Round> {
    const { sampler, last: before } = this;
    await this.repeat(work);
    await sampler.compact();
    this.last = await sampler.sample(0);
    if (!isQuiet(roundOf(before, this.last, work, noiseScale), 'noise'))
      await this.settle(Math.max(settleMs.round, lingersMsOf(work.map(({ trip }) => trip))));
    return roundOf(before, this.last, work, noiseScale);
  }

  private async repeat(work: readonly Work[]): Promise<void> {
    const { setting } = work[0]!.trip;
    if (setting !== undefined) {
      this.report(work[0]!);
      await setting.run(work);
    } else for (const one of work) await this.repeatAlone(one);
    this.repetitions += sum(work.map(({ count }) => count));
  }

  private async repeatAlone(work: Work): Promise<void> {
    const { trip, count } = work;
    this.report(work);
    for (let left = count; left > 0; left -= trip.count) {
      const size = Math.min(left, trip.count);
      await trip.repeat(size);
      this.uncompactedCount += size;
      if (this.uncompactedCount < COUNT_PER_COMPACTION) continue;
      await this.sampler.compact();
      this.uncompactedCount = 0;
    }
  }

  private report({ trip, count }: Work): void {
    this.sampler.progress(`${count} times: ${trip.what}`, this.doneShare);
  }

  /** Samples until nothing falls any more, since a store may clean up in the background. */
  private async settle(idleMs: number): Promise<void> {
    const before = this.last;
    this.last = await this.sampler.sample(idleMs);
    if (roundOf(before, this.last).changes.some(({ growth, limit }) => growth < -limit))
      await this.settle(Math.min(idleMs, settleMs.proof));
  }

  private pass({ work, changes }: Round): void {
    for (const { trip, count } of work) {
      const smallest: Amounts = {};
      // Noise may have hidden as much again.
      for (const { quantity, growth, noise } of changes)
        smallest[quantity] = Math.max(
          smallest[quantity] ?? 0,
          (Math.max(growth, noise) + noise) / count,
        );
      this.passed.set(trip, smallest);
    }
  }
}

function workOf(trips: readonly RoundTrip[], scale: number): readonly Work[] {
  return trips.map((trip) => ({ trip, count: Math.ceil(scale * trip.count) }));
}

function lingersMsOf(trips: readonly RoundTrip[]): number {
  return Math.max(0, ...trips.map(({ lingersMs = 0 }) => lingersMs));
}

/** The round trips of one call stay together, so that a leak that they all have adds up. */
function groupsOf(trips: readonly RoundTrip[]): readonly (readonly RoundTrip[])[] {
  const numbers = new Map<string, number>();
  let total = 0;
  const groupOf = (trip: RoundTrip): unknown => {
    const { id, count, setting, isProven, proofCount, allowance } = trip;
    if (setting !== undefined) return setting;
    if (isProven) return trip;
    if (proofCount !== undefined || allowance !== undefined) return id;
    if (!numbers.has(id)) numbers.set(id, Math.floor(total / GROUP_COUNT));
    total += count;
    return numbers.get(id);
  };
  return [...groupBy(trips, groupOf).values()];
}

/** Splits between calls first, then between their endings, and last between their ways. */
function halvesOf(group: readonly RoundTrip[]): readonly (readonly RoundTrip[])[] {
  const keys = [(one: RoundTrip) => one.id, (one: RoundTrip) => one.what, (one: RoundTrip) => one];
  const parts = keys
    .map((keyOf) => [...groupBy<unknown, RoundTrip>(group, keyOf).values()])
    .find(({ length }) => length > 1)!;
  const half = Math.ceil(parts.length / 2);
  return [parts.slice(0, half).flat(), parts.slice(half).flat()];
}

function isClear(round: Round): boolean {
  return excessesOf(round).some(({ growth, limit }) => growth >= CLEAR_FACTOR * limit);
}

/** A small leak in both halves would otherwise pass in each of them. */
function factorFor(round: Round): number {
  return isClear(round) || excessesOf(round).length === 0 ? 1 : 2;
}

/** A small leak skips the short rounds, each of which would cost a measurement. */
function firstFactorOf({ count, changes }: Round, proofCount: number): number {
  const shares = changes.map(({ quantity, growth }) => growth / (cacheMax[quantity] ?? Infinity));
  const safe = 1 / (4 * Math.max(0, ...shares));
  return Math.max(2, Math.ceil(Math.min(safe, (NAMING_SHARE * proofCount) / count)));
}
