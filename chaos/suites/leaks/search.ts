/**
 * Decides which round trips leak. A round trip leaves the data as it was, so whatever a process
 * holds afterwards is a cache, which levels off, or a leak, which does not.
 *
 * Round trips are repeated in groups, and a group that changes a measurement is halved. A single
 * suspect then gets rounds that double in length, so that a growing map is enlarged in each.
 */
import { partition, sum } from '../../../src/base/helpers/lists';
import { MIB } from '../../../src/base/helpers/sizes';
import { Undecided } from '../../stage';
import type { Amounts } from './meters';
import {
  excessesOf,
  hasGrownAgain,
  isQuiet,
  roundOf,
  steadyChanges,
  totalOf,
  type Change,
  type Round,
} from './rounds';
import {
  PROOF_COUNT,
  type Phase,
  type RoundTrip,
  type Sample,
  type Sampler,
  type Work,
} from './roundTrip';
import { explainedSightings, explaining, sightingsOf, type Sighting } from './sightings';

/** This growth in one round proves a leak, since more repetitions could exhaust the machine. */
const cacheMax: Amounts = { bytes: 64 * MIB, anonymous: 64 * MIB, goroutines: 2_000, files: 500 };
/** A suspect is inconclusive after this multiple of the repetitions of a proof. */
const PATIENCE = 16;
/** A measurement takes as long as a few thousand repetitions, so about this many share one. */
const GROUP_COUNT = 8_000;
/** A buffer that only a compaction empties would otherwise grow with the length of a round. */
const COUNT_PER_COMPACTION = 2_000;
/** A group that neither passes nor keeps growing in this many rounds is split too. */
const GROUP_ROUNDS_MAX = 4;
/** An outage leaves the store's buffers in more different states than other round trips do. */
const OUTAGE_NOISE_SCALE = 4;
const WARM_UP_SHARE = 0.1;
/** The second round of a suspect has this share of a proof, which a profile needs to name sites. */
const NAMING_SHARE = 1 / 15;
/** Half of a growth of this many times the noise still stands out. */
const CLEAR_FACTOR = 4;
/** A leak on a common path shows in every round trip. It is traced to this many of them. */
const SIGHTINGS_MAX = 16;
/** A store frees some things in a periodic task, as etcd does with leases twice a second. */
const settleMs = { round: 150, proof: 700 };

export interface SearchLimits {
  /** Each proof takes many seconds, so the search stops after this many. */
  readonly proofsMax: number;
  /** Whether a leak is accepted with this size, and so needs no proof. Default: none is. */
  readonly isAccepted?: ((sighting: Sighting) => boolean) | undefined;
}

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
  /** Growth that has outlasted a wait is not waited for again until its round trip is known. */
  private lasting: Change[] = [];

  constructor(
    private readonly sampler: Sampler,
    private readonly limits: SearchLimits,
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
    // A call that has leaked in an earlier phase would make its whole group run many times.
    const leaking = this.sightings.map(({ trip }) => trip.id);
    const [suspects, others] = partition(
      trips,
      ({ id, setting }) => !setting && leaking.includes(id),
    );
    for (const group of [...groupsOf(others), ...Map.groupBy(suspects, ({ id }) => id).values()])
      await this.examine(group, 1);
  }

  private async examine(group: readonly RoundTrip[], scale: number): Promise<void> {
    if (this.proofCount >= this.limits.proofsMax)
      throw new Undecided('the leak check stopped early, because it had found enough leaks');
    if (group.length === 1) await this.pursue(group[0]!, scale);
    else {
      const grown = await this.growthOf(group, scale);
      if (grown !== undefined && !this.isOfWidespreadLeak(grown)) {
        for (const half of halvesOf(group)) await this.examine(half, scale * factorFor(grown));
        return;
      }
    }
    this.doneShare += group.length * this.sharePerTrip;
  }

  /** Passes a group, or returns a round in which it has grown. */
  private async growthOf(group: readonly RoundTrip[], scale: number): Promise<Round | undefined> {
    const { id, proofCount, setting } = group[0]!;
    // What one call may keep must not hide the leak of another.
    const bound = group.every((trip) => trip.id === id) ? 'limit' : 'noise';
    const work = workOf(group, scale);
    const noiseScale = setting ? OUTAGE_NOISE_SCALE : 1;
    const rounds: Round[] = [];
    while (rounds.length < GROUP_ROUNDS_MAX) {
      const round = await this.round(work, noiseScale);
      rounds.push(round);
      // A leak adds up over several rounds, and a buffer that fills and empties does not.
      const allWork = workOf(group, scale * rounds.length);
      const whole = roundOf(rounds[0]!.before, round.after, allWork, noiseScale * rounds.length);
      const quiet = [round, whole].find((one) => isQuiet(one, bound));
      if (quiet !== undefined) return void this.pass(quiet);
      // A buffer that has filled, or a connection that has timed out, does not do so again.
      const isCheap = proofCount === undefined;
      if ((isCheap && isClear(round)) || hasGrownAgain(rounds, bound)) break;
    }
    return rounds.at(-1);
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
      const explained = rounds.length > 1 ? this.knownSightings(rounds) : [];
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

  /** Returns what has grown in these rounds, if proven or accepted leaks explain all of it. */
  private knownSightings(rounds: readonly Round[]): readonly Sighting[] {
    const { sightings: proven, limits } = this;
    const all = sightingsOf(rounds, excessesOf(rounds.at(-1)!), proven);
    const isKnown = (one: Sighting): boolean =>
      explaining(one, proven).length > 0 || limits.isAccepted?.(one) === true;
    return all.every(isKnown) ? all : [];
  }

  private prove(rounds: readonly Round[], proof: readonly Change[]): void {
    this.proofCount += 1;
    this.lasting = [];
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
    // The slow round trips send their requests one by one, and leave none behind.
    const { proofCount, setting } = work[0]!.trip;
    if (proofCount === undefined || setting) await this.untilIdle(before, noiseScale);
    return roundOf(before, this.last, work, noiseScale);
  }

  /** A store may go on with a request after its client has left, and keep idle connections. */
  private async untilIdle(before: Sample, noiseScale: number): Promise<void> {
    const lingering = (): readonly Change[] =>
      excessesOf(roundOf(before, this.last, [], 2 * noiseScale)).filter(
        ({ quantity }) => quantity === 'goroutines' || quantity === 'files',
      );
    const isLasting = ({ at, quantity, growth }: Change): boolean =>
      this.lasting.some(
        (one) => one.at === at && one.quantity === quantity && growth >= one.growth / 2,
      );
    if (lingering().every(isLasting)) return;
    await this.sampler.untilReleased(performance.now());
    await this.sampler.compact();
    await this.settle(settleMs.round);
    this.lasting.push(...lingering());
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
          (Math.max(Math.abs(growth), noise) + noise) / count,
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
    const { id, count, setting, isProven, proofCount, allowance, lingersMs } = trip;
    if (setting !== undefined) return setting;
    if (isProven) return trip;
    if (proofCount !== undefined || allowance !== undefined || lingersMs) return id;
    if (!numbers.has(id)) numbers.set(id, Math.floor(total / GROUP_COUNT));
    total += count;
    return numbers.get(id);
  };
  return [...Map.groupBy(trips, groupOf).values()];
}

/** Splits between calls first, then between their endings, and last between their ways. */
function halvesOf(group: readonly RoundTrip[]): readonly (readonly RoundTrip[])[] {
  const keys = [(one: RoundTrip) => one.id, (one: RoundTrip) => one.what, (one: RoundTrip) => one];
  const parts = keys
    .map((keyOf) => [...Map.groupBy<unknown, RoundTrip>(group, keyOf).values()])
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
