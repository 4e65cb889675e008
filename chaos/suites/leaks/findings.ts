/** Describes a leak: its size, where it is allocated, and which requests cause it. */
import { findingKinds, findingOf } from '../../../models';
import { groupDigits } from '../../../reports';
import { largestOf } from '../../../reports/verdict/known/bounds';
import { sum } from '../../../src/base/helpers/lists';
import { capitalized, listed, plural } from '../../../src/base/helpers/words';
import type { ProvenFinding } from '../../stage';
import { signatureOf, type Leak } from './leaks';
import type { Amounts, Quantity, Role } from './meters';
import { isReached } from './roundTrip';
import { identifying, isLargerThan, type Allocation, type Sighting } from './sightings';

export interface LeakFinding extends ProvenFinding {
  readonly lines: readonly string[];
  /** The ids of the round trips that show it. */
  readonly tripIds: readonly string[];
}

export const roleNames: Readonly<Record<Role, string>> = {
  leader: 'the leader',
  follower: 'a follower',
  member: 'a member',
  proxy: 'the gRPC proxy',
};

/** In the order in which they make the best headline. */
const units: Readonly<Record<Quantity, readonly [singular: string, plural: string]>> = {
  goroutines: ['goroutine', 'goroutines'],
  files: ['open file', 'open files'],
  bytes: ['byte', 'bytes'],
  anonymous: ['byte of anonymous memory', 'bytes of anonymous memory'],
  objects: ['object', 'objects'],
};

const ALLOCATIONS_SHOWN = 5;
const ROUNDS_SHOWN = 3;
/** In another run, the samples could make a site of this share the largest. */
const RIVAL_SHARE = 0.5;
/** A smaller site may be lost in the noise of another run. */
const MAIN_SHARE = 0.2;

function rounded(amount: number): number {
  return Number(amount.toPrecision(2));
}

export function amountText(quantity: Quantity, amount: number): string {
  const own = rounded(amount);
  return `${own < 1_000 ? own : groupDigits(own)} ${plural(own, ...units[quantity])}`;
}

export function titleOf(sighting: Sighting): string {
  const { roles } = sighting;
  const subject = capitalized(listed(roles.map((role) => roleNames[role])));
  return `${subject} ${roles.length > 1 ? 'keep' : 'keeps'} ${rateOf(sighting)}`;
}

function rateOf({ trip, amounts }: Sighting): string {
  const { bytes = 0, anonymous = 0 } = amounts;
  // A small object in the heap may own a large allocation outside it.
  const isMinor = (one: Quantity): boolean => one === 'bytes' && anonymous > 2 * bytes;
  const quantity = (Object.keys(units) as Quantity[]).find(
    (one) => one in amounts && !isMinor(one),
  );
  const amount = quantity === undefined ? 'memory' : amountText(quantity, amounts[quantity]!);
  return `${amount} for each ${trip.what}`;
}

export function findingOfLeak({ sightings, requestSignatures, isWidespread }: Leak): LeakFinding {
  // Requests that did not end as their round trip says would blame the wrong ending.
  const reached = sightings.filter(({ trip }) => isReached(trip));
  const shown = reached.length > 0 ? reached : sightings;
  const first = shown[0]!;
  const byName = Map.groupBy(
    sightings.flatMap(({ allocations }) => allocations),
    ({ name }) => name,
  );
  const allocations = identifying([...byName.values()].map(([earliest]) => earliest!));
  const [head] = allocations;
  const rivals = largest(allocations, RIVAL_SHARE);
  const [signature = signatureOf(`${first.trip.id}:other`, first), ...otherSignatures] = [
    ...rivals.map(({ name }) => signatureOf(name, first)),
    ...requestSignatures,
  ];
  const total = groupDigits(sum(first.rounds.map(({ count }) => count)));
  const growth = [`still growing after ${total} repetitions`, first.trip.way ?? []].flat();
  const requests = [...new Set(shown.map(({ trip }) => trip.what))];
  const worst = sightings.findLast((one, i) => i > 0 && isLargerThan(one, sightings.slice(0, i)));
  const more = worst === undefined || worst === first ? [] : [`it also keeps ${rateOf(worst)}`];
  const finding = findingOf(findingKinds.leak, {
    title: titleOf(first),
    observed: [...(head ? [placeOf(head)] : []), growth.join(', '), ...more].join('; '),
    signature,
    size: sizeOf(sightings),
    leak: {
      allocations: allocations.map(({ name }) => name),
      mainAllocations: largest(allocations, MAIN_SHARE).map(({ name }) => name),
      requests,
      otherSignatures,
    },
  });
  const lines = [
    ...allocations.slice(0, ALLOCATIONS_SHOWN).map(describeAllocation),
    ...describeRequests(shown),
    ...(isWidespread ? ['other requests have this leak too'] : []),
    `the growth of ${roleNames[first.roles[0]!]} in the last rounds:`,
    ...first.rounds.slice(-ROUNDS_SHOWN).map(describeRound),
  ];
  return { finding, lines, tripIds: [...new Set(sightings.map(({ trip }) => trip.id))] };
}

/** The worst round trip sets the size, or an entry for a mild one would accept it too. */
function sizeOf(sightings: readonly Sighting[]): Amounts {
  const most = largestOf(sightings.map(({ amounts }) => amounts)) ?? {};
  return Object.fromEntries(entriesOf(most).map(([quantity, size]) => [quantity, rounded(size)]));
}

/** Returns the allocations that have at least this share of the first one. */
function largest(all: readonly Allocation[], share: number): readonly Allocation[] {
  const [head] = all;
  return all.filter((one) => one.quantity === head!.quantity && one.amount >= share * head!.amount);
}

function entriesOf(amounts: Amounts): readonly (readonly [Quantity, number])[] {
  return Object.entries(amounts) as [Quantity, number][];
}

function placeOf({ quantity, frames }: Allocation): string {
  return `${quantity === 'goroutines' ? 'waiting' : 'allocated'} in ${frames}`;
}

function describeAllocation(allocation: Allocation): string {
  return `${amountText(allocation.quantity, allocation.amount)} ${placeOf(allocation)}`;
}

function describeRequests(sightings: readonly Sighting[]): readonly string[] {
  if (sightings.length === 1) return [];
  return [...Map.groupBy(sightings, ({ trip }) => trip.what)].map(([what, own]) => {
    const ways = own.flatMap(({ trip }) => trip.way ?? []);
    return [`it leaks for each ${what}`, ...(ways.length > 0 ? [ways.join('; ')] : [])].join(': ');
  });
}

function describeRound({ count, growth }: Sighting['rounds'][number]): string {
  const amounts = entriesOf(growth).map(([quantity, amount]) => amountText(quantity, amount));
  return `${groupDigits(count)} repetitions: ${amounts.join(', ') || 'no growth'}`;
}
