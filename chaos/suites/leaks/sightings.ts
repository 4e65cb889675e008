/** Says where the growth of a round trip was allocated, and whether a proven leak explains it. */
import { sum } from '../../../src/base/helpers/lists';
import { KIB } from '../../../src/base/helpers/sizes';
import type { Amounts, Quantity, Role } from './meters';
import { excessesOf, totalOf, type Change, type Round } from './rounds';
import type { RoundTrip, Sample } from './roundTrip';
import { grownSites, type Site } from './sites';

/** A site that has grown. Its amount is that of one repetition. */
export interface Allocation extends Omit<Site, 'variance'> {
  readonly quantity: Quantity;
}

/** One round trip that leaks, in the members or in the proxy. */
export interface Sighting {
  readonly trip: RoundTrip;
  readonly roles: readonly Role[];
  /** What each repetition adds to the process that keeps the most. */
  readonly amounts: Amounts;
  /** The largest first. It is empty without a profile. */
  readonly allocations: readonly Allocation[];
  /** What each round has added to the first of those processes. */
  readonly rounds: readonly { readonly count: number; readonly growth: Amounts }[];
}

/** A site has grown if that is this many standard deviations of its samples, and no trifle. */
const DEVIATIONS_MIN = 3;
const trifles: Amounts = { bytes: 48 * KIB, goroutines: 5 };
/** Between rounds that double, a leak doubles too, but its samples are noisy. */
const SITE_RATIO_MIN = 1.2;
/** A leak keeps more or less of a request, depending on that request. */
const SIZE_TOLERANCE = 1.5;

export function isAtProxy({ roles }: Pick<Sighting, 'roles'>): boolean {
  return roles.includes('proxy');
}

/** Shared code allocates for many callers, so it identifies a leak only if nothing else does. */
export function identifying(allocations: readonly Allocation[]): readonly Allocation[] {
  const own = allocations.filter(({ isOwn }) => isOwn);
  return own.length > 0 ? own : allocations;
}

/** Returns a sighting for the members, and one for the proxy, if these changes are theirs. */
export function sightingsOf(
  rounds: readonly Round[],
  grown: readonly Change[],
  proven: readonly Sighting[],
): readonly Sighting[] {
  const leaking = proven.flatMap(({ allocations }) => allocations.map(({ name }) => name));
  const last = rounds.at(-1)!;
  return [...Map.groupBy(grown, ({ role }) => role === 'proxy').values()].map((own) => {
    // Leaked objects have a size, even if it is too small to prove the leak by itself.
    const hasObjects = (at: number): boolean =>
      own.some((one) => one.at === at && one.quantity === 'objects');
    const sizes = last.changes.filter(({ at, quantity }) => quantity === 'bytes' && hasObjects(at));
    const changes = [...new Set([...own, ...sizes])].filter(({ growth }) => growth > 0);
    const amounts: Amounts = {};
    for (const { quantity, growth } of changes)
      amounts[quantity] = Math.max(amounts[quantity] ?? 0, growth / last.count);
    const all = changes.flatMap((change) => allocationsOf(rounds, change, leaking));
    const byName = Map.groupBy(all.sort(byImportance), ({ name }) => name);
    return {
      trip: last.work[0]!.trip,
      roles: [...new Set(own.map(({ role }) => role))],
      amounts,
      allocations: [...byName.values()].map(([largest]) => largest!),
      rounds: rounds.map((round) => ({ count: round.count, growth: growthIn(round, own[0]!.at) })),
    };
  });
}

/** Whether a sighting keeps clearly more of some quantity than any of the others does. */
export function isLargerThan({ amounts }: Sighting, others: readonly Sighting[]): boolean {
  return (Object.keys(amounts) as Quantity[]).some((quantity) => {
    const sizes = others.flatMap((other) => other.amounts[quantity] ?? []);
    // A few large objects may have been too few to count in the others.
    if (sizes.length === 0) return quantity !== 'objects';
    return amounts[quantity]! > SIZE_TOLERANCE * Math.max(...sizes);
  });
}

/**
 * Returns the proven sightings that explain this one; none if it may have another cause too. A
 * larger one needs its own proof, since it raises the size that known.yaml must accept.
 */
export function explaining(one: Sighting, proven: readonly Sighting[]): readonly Sighting[] {
  const own = identifying(one.allocations);
  const has = ({ allocations }: Sighting, name: string): boolean =>
    allocations.some((allocation) => allocation.name === name);
  const alike = proven.filter(
    (other) => isAtProxy(other) === isAtProxy(one) && own.some(({ name }) => has(other, name)),
  );
  const hasSites = own.every(({ name }) => alike.some((other) => has(other, name)));
  const factor = SIZE_TOLERANCE * Math.max(...alike.map(bytesPerNamedByte));
  return hasSites && !isLargerThan(one, alike) && bytesPerNamedByte(one) <= factor ? alike : [];
}

/** Like `sightingsOf`, if proven leaks explain all that has grown in the last of these rounds. */
export function explainedSightings(
  rounds: readonly Round[],
  proven: readonly Sighting[],
): readonly Sighting[] {
  const sightings = sightingsOf(rounds, excessesOf(rounds.at(-1)!), proven);
  return sightings.every((one) => explaining(one, proven).length > 0) ? sightings : [];
}

/** Growth that no site accounts for may be a further leak, as of a buffer outside V8's heap. */
function bytesPerNamedByte({ amounts, allocations }: Sighting): number {
  const named = allocations.filter(({ quantity }) => quantity === 'bytes');
  const namedBytes = sum(named.map(({ amount }) => amount));
  return namedBytes === 0 ? 1 : Math.max(1, (amounts.bytes ?? 0) / namedBytes);
}

function allocationsOf(
  rounds: readonly Round[],
  { at, quantity }: Change,
  leaking: readonly string[],
): readonly Allocation[] {
  const between = (before: Sample, after: Sample): readonly Site[] => {
    const [earlier, later] = [before, after].map(({ readings }) => readings[at]!.sites[quantity]);
    return earlier && later ? grownSites(earlier, later) : [];
  };
  const last = rounds.at(-1)!;
  // What a leak has kept before is in both profiles with the same samples, and so adds no noise.
  const noiseOf = ({ name, variance }: Site): number =>
    leaking.includes(name) ? 0 : DEVIATIONS_MIN * Math.sqrt(variance);
  const inWhole = between(rounds[0]!.before, last.after).filter(
    (site) => site.amount > Math.max(trifles[quantity]!, noiseOf(site)),
  );
  const [previous = [], latest = []] = rounds
    .slice(-2)
    .map((one) => between(one.before, one.after));
  const growthOf = (sites: readonly Site[], name: string): number =>
    sites.find((site) => site.name === name)?.amount ?? 0;
  // A cache or a buffer may fill beside a leak, but it does not keep pace through a whole proof.
  const keepsPace = ({ name }: Site): boolean =>
    growthOf(previous, name) > 0 &&
    growthOf(latest, name) >= SITE_RATIO_MIN * growthOf(previous, name);
  const steady = rounds.length > 2 ? inWhole.filter(keepsPace) : inWhole;
  const count = totalOf(rounds);
  return steady.map(({ variance: _, ...site }) => ({
    ...site,
    quantity,
    amount: site.amount / count,
  }));
}

/** A goroutine that waits keeps memory too, but its place says more about the bug. */
function byImportance(a: Allocation, b: Allocation): number {
  const rankOf = ({ quantity }: Allocation): number => Number(quantity !== 'goroutines');
  return rankOf(a) - rankOf(b) || b.amount - a.amount;
}

function growthIn(round: Round, process: number): Amounts {
  const own = excessesOf(round).filter(({ at }) => at === process);
  return Object.fromEntries(own.map(({ quantity, growth }) => [quantity, growth]));
}
