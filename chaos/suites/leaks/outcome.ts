/** Turns a search for leaks into findings, or into a pass that says what it could have missed. */
import { defineCheck, findingKinds, findingOf } from '../../../models';
import { failed, groupDigits, inconclusive, passed, type CheckResult } from '../../../reports';
import { isInternalError } from '../../../src/base/helpers/internalError';
import { capitalized, listed, plural } from '../../../src/base/helpers/words';
import { Undecided, Unsupported, type ProvenFinding } from '../../stage';
import type { Quantity, Role } from './meters';
import {
  LeakSearch,
  sitesOf,
  totalOf,
  type Leak,
  type Round,
  type RoundTrip,
  type Sampler,
} from './search';

export const leakCheck = defineCheck({
  ...findingKinds.leak,
  id: 'leaks',
  title: 'Finished requests, leases, watches, streams and faults leave no memory behind',
  evidence: 'every',
});

export interface LeakOutcome {
  readonly findings: readonly (ProvenFinding & {
    readonly lines: readonly string[];
    readonly tripId: string;
  })[];
  readonly counts: Readonly<Record<string, number>>;
  /** How small a leak would have shown. It completes "passed with". */
  readonly limits: string;
  /** Why some round trips are inconclusive. */
  readonly doubt: string | undefined;
}

const FRAMES_SHOWN = 3;

const roleNames: Readonly<Record<Role, string>> = {
  leader: 'the leader',
  follower: 'a follower',
  member: 'a member',
  proxy: 'the gRPC proxy',
};

/** In the order in which they make the best headline. */
const units: Readonly<Record<Quantity, string>> = {
  goroutines: 'goroutine',
  files: 'open file',
  bytes: 'byte',
  objects: 'object',
};

/** An error ends the search, and is thrown unless a leak was proven before it. */
export async function outcomeOf(
  sampler: Sampler,
  trips: readonly RoundTrip[],
  leaksMax: number,
  leftOut: readonly string[] = [],
): Promise<LeakOutcome> {
  const search = new LeakSearch(sampler, leaksMax);
  let doubt: string | undefined;
  await search.run(trips).catch((error: Error) => {
    if (isInternalError(error)) throw error;
    // The store has served each round trip once, so a rejection must not skip the test now.
    if (search.leaks.length === 0)
      throw error instanceof Unsupported ? new Undecided(error.message) : error;
    doubt = error.message;
  });
  const omission = leftOut.length > 0 ? `, without the unsupported ${listed(leftOut)}` : '';
  return {
    findings: search.leaks.map(describeLeak),
    counts: { 'round trips': search.passed.size, repetitions: search.repetitions },
    limits: `${describeLimits(search)}${omission}`,
    doubt,
  };
}

export function resultsOf({
  findings,
  counts,
  limits,
  doubt,
}: LeakOutcome): readonly CheckResult[] {
  if (findings.length === 0 && !doubt)
    return [{ ...passed(leakCheck, { counts }), reason: limits }];
  const failures = findings.map(({ finding, lines }, i) => ({
    ...failed(leakCheck, { counts }, finding, { title: finding.observed, lines }),
    ...(i > 0 && { id: `${leakCheck.id}-${i + 1}`, promise: leakCheck.id }),
  }));
  const rest = { ...leakCheck, id: `${leakCheck.id}-completed` };
  return doubt ? [...failures, inconclusive(rest, {}, doubt)] : failures;
}

function amountText(quantity: Quantity, amount: number): string {
  const rounded = Number(amount.toPrecision(2));
  return `${rounded < 1_000 ? rounded : groupDigits(rounded)} ${plural(rounded, units[quantity])}`;
}

/** Gives the worst limit of the quick round trips, and that of the slow ones. */
function describeLimits({ passed: trips, last }: LeakSearch): string {
  const { measure, amounts } = last.readings[0]!;
  const limitOf = (what: string, isSlow: boolean): readonly string[] => {
    const own = [...trips].filter(([{ proofCount }]) => (proofCount !== undefined) === isSlow);
    const worst = (quantity: Quantity): string =>
      amountText(quantity, Math.max(...own.map(([, smallest]) => smallest[quantity] ?? 0)));
    const text = (['bytes', 'objects'] as const).filter((one) => one in amounts).map(worst);
    return own.length > 0 ? [`${text.join(' or ')} per ${what}`] : [];
  };
  const limits = [...limitOf('round trip', false), ...limitOf('fault or slow call', true)];
  return `a detection limit in the ${measure} of ${limits.join(', and ')}`;
}

function describeLeak({ trip, rounds, proof }: Leak): LeakOutcome['findings'][number] {
  const last = rounds.at(-1)!;
  const { at, role } = proof[0]!;
  const changesIn = ({ changes }: Round) => changes.filter((change) => change.at === at);
  const isProven = (quantity: string): boolean =>
    proof.some((change) => change.at === at && change.quantity === quantity);
  const growthOf = (quantity: Quantity): number =>
    changesIn(last).find((change) => change.quantity === quantity)!.growth;
  // Leaked objects have a size, even if it is too small to prove the leak by itself.
  const quantity = (Object.keys(units) as Quantity[]).find(
    (one) => isProven(one) || (one === 'bytes' && growthOf(one) > 0),
  )!;
  const roles = [...new Set(proof.map((change) => roleNames[change.role]))];
  const subject = `${capitalized(listed(roles))} ${roles.length > 1 ? 'keep' : 'keeps'}`;
  const { measure } = last.after.readings[at]!;
  const sites = sitesOf(rounds, at, quantity, FRAMES_SHOWN).map(
    (site) => `${quantity === 'goroutines' ? 'waiting' : 'allocated'} in ${site}`,
  );
  const growthIn = (round: Round): string =>
    changesIn(round)
      .filter(({ growth, limit }) => growth > limit)
      .map((change) => amountText(change.quantity, change.growth))
      .join(', ');
  const way = trip.way ? `, sent to ${roleNames[trip.way]}` : '';
  const observed = `still growing after ${groupDigits(totalOf(rounds))} repetitions${way}`;
  const signature = `leak:${trip.id}${role === 'proxy' ? '@proxy' : ''}`;
  const amount = amountText(quantity, growthOf(quantity) / last.count);
  return {
    tripId: trip.id,
    finding: findingOf(leakCheck, {
      title: `${subject} ${amount} for each ${trip.what}`,
      observed: [...sites.slice(0, 1), observed].join('; '),
      signature,
    }),
    lines: [
      ...sites,
      `the growth of ${roleNames[role]} in the last rounds (${measure}):`,
      ...rounds.slice(-3).map((one) => `${groupDigits(one.count)} repetitions: ${growthIn(one)}`),
    ],
  };
}
