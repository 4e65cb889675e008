/** Says what a round of repetitions has changed, and which changes prove a leak. */
import { sum } from '../../../src/base/helpers/lists';
import { MIB } from '../../../src/base/helpers/sizes';
import type { Amounts, Quantity, Role } from './meters';
import type { Sample, Work } from './roundTrip';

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
  readonly work: readonly Work[];
  readonly count: number;
  readonly before: Sample;
  readonly after: Sample;
  readonly changes: readonly Change[];
}

const PROOF_ROUNDS = 3;
const keptForWrite: Amounts = { objects: 8, bytes: 2_048, anonymous: 2_048 };
/** This much anonymous memory may be garbage, or free pages that the allocator has kept. */
const GARBAGE_BYTES = 64 * MIB;

/** A longer round may grow more, by `noiseScale`, or the slightest drift would never pass. */
export function roundOf(
  before: Sample,
  after: Sample,
  work: readonly Work[] = [],
  noiseScale = 1,
): Round {
  const writes = Math.max(0, after.keptWrites - before.keptWrites);
  const allowanceOf = (quantity: Quantity): number =>
    writes * (keptForWrite[quantity] ?? 0) +
    sum(work.map(({ trip, count }) => count * (trip.allowance?.[quantity] ?? 0)));
  const changes = after.readings.flatMap(({ role, amounts, noise }, at) =>
    (Object.keys(amounts) as Quantity[]).map((quantity) => ({
      at,
      role,
      quantity,
      growth: amounts[quantity]! - before.readings[at]!.amounts[quantity]!,
      noise: noise[quantity]! * noiseScale,
      limit: noise[quantity]! * noiseScale + allowanceOf(quantity),
    })),
  );
  return { work, count: sum(work.map(({ count }) => count)), before, after, changes };
}

/** A large drop is no pass either, since what an earlier round had left could hide a leak. */
export function isQuiet({ changes }: Round, bound: 'noise' | 'limit'): boolean {
  // Idle connections close by the dozen, and a leak of them would have hundreds.
  const dropFactorOf = ({ quantity }: Change): number =>
    quantity === 'goroutines' || quantity === 'files' ? 10 : 2;
  return changes.every(
    (one) => one.growth <= one[bound] && -one.growth <= dropFactorOf(one) * one[bound],
  );
}

export function excessesOf({ changes }: Round): readonly Change[] {
  return changes.filter(({ growth, limit }) => growth > limit);
}

/** Whether something has grown in each of the last two rounds, and has hardly slowed down. */
export function hasGrownAgain(rounds: readonly Round[], bound: 'noise' | 'limit'): boolean {
  const [earlier, later] = rounds.slice(-2);
  return (later?.changes ?? []).some((change, i) => {
    const { growth } = earlier!.changes[i]!;
    return Math.min(growth, change.growth) > change[bound] && 2 * change.growth > growth;
  });
}

export function totalOf(rounds: readonly Round[]): number {
  return sum(rounds.map(({ count }) => count));
}

/** Returns the changes that have grown in each of the last rounds, and are not slowing down. */
export function steadyChanges(rounds: readonly Round[]): readonly Change[] {
  if (rounds.length < PROOF_ROUNDS) return [];
  return rounds.at(-1)!.changes.filter(({ quantity, growth }, i) => {
    const recent = rounds.slice(-PROOF_ROUNDS).map((round) => round.changes[i]!);
    return (
      recent.every((change) => change.growth > change.limit) &&
      growth >= 1.5 * recent.at(-2)!.growth &&
      (quantity !== 'anonymous' || growth > GARBAGE_BYTES)
    );
  });
}
