/** Turns a search for leaks into findings, or into a pass that says what it could have missed. */
import { defineCheck, findingKinds } from '../../../models';
import { median } from '../../../models/memory';
import { failed, inconclusive, passed, type CheckResult } from '../../../reports';
import { isInternalError } from '../../../src/base/helpers/internalError';
import { Undecided, Unsupported } from '../../stage';
import { amountText, findingOfLeak, titleOf, type LeakFinding } from './findings';
import { leaksOf } from './leaks';
import { isReached, type Phase, type RoundTrip, type Sampler } from './roundTrip';
import { LeakSearch, type SearchLimits } from './search';

export const leakCheck = defineCheck({
  ...findingKinds.leak,
  id: 'leaks',
  title: 'Finished requests, leases, watches, streams and faults leave no memory behind',
  evidence: 'every',
});

export interface LeakOutcome {
  readonly findings: readonly LeakFinding[];
  readonly counts: Readonly<Record<string, number>>;
  /** How small a leak would have shown. It completes "passed with". */
  readonly limits: string;
  /** Why some round trips are inconclusive. */
  readonly doubt: string | undefined;
}

const ADVICE =
  'to find smaller leaks, serve /debug/pprof/heap or give withCluster the option liveHeap';

/** An error ends the search, and is thrown unless a leak was proven before it. */
export async function outcomeOf(
  sampler: Sampler,
  trips: readonly RoundTrip[] | AsyncIterable<Phase>,
  limits: SearchLimits,
): Promise<LeakOutcome> {
  const search: LeakSearch = new LeakSearch(sampler, limits, (sighting) => {
    const { sightings } = leaksOf(search.sightings).findLast(({ sightings: own }) =>
      own.some(({ trip }) => trip === sighting.trip),
    )!;
    const verb = sightings.length === 1 ? 'found a leak' : 'found it again';
    sampler.notice?.(`${verb}: ${titleOf(sighting)}`);
  });
  let doubt: string | undefined;
  try {
    const phases = Symbol.asyncIterator in trips ? trips : [{ trips, share: 1 }];
    for await (const phase of phases) if (phase.trips.length > 0) await search.run(phase);
  } catch (error) {
    const { message } = error as Error;
    if (isInternalError(error)) throw error;
    // The store has served each round trip once, so a rejection must not skip the test now.
    if (search.sightings.length === 0)
      throw error instanceof Unsupported ? new Undecided(message) : error;
    doubt = message;
  }
  const reached = [...search.passed.keys()].filter(isReached);
  return {
    findings: leaksOf(search.sightings, search.widespread).map(findingOfLeak),
    counts: { 'round trips': reached.length, repetitions: search.repetitions },
    limits: describeLimits(search, reached),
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

/** Gives the limits of the quick round trips and of the slow ones, as their counts differ much. */
function describeLimits({ passed: limits, last }: LeakSearch, trips: readonly RoundTrip[]): string {
  const { amounts } = last.readings[0]!;
  const quantities = (['bytes', 'objects', 'anonymous'] as const).filter((one) => one in amounts);
  const textOf = (own: readonly RoundTrip[], choose: (all: number[]) => number): string[] =>
    quantities.map((one) =>
      amountText(one, choose(own.map((trip) => limits.get(trip)![one] ?? 0))),
    );
  const limitOf = (what: string, isSlow: boolean): readonly string[] => {
    const own = trips.filter(({ proofCount }) => (proofCount !== undefined) === isSlow);
    if (own.length === 0) return [];
    const [usual, worst] = [textOf(own, median), textOf(own, (all) => Math.max(...all))];
    const spread = usual[0] === worst[0] ? '' : ` (the median; at worst ${worst[0]})`;
    return [`${usual.join(' or ')} per ${what}${spread}`];
  };
  const all = [...limitOf('round trip', false), ...limitOf('fault or slow call', true)];
  const text = `a detection limit of ${all.join(', and of ')}`;
  if (!('anonymous' in amounts)) return `${text}; memory outside the heap could not be measured`;
  return 'bytes' in amounts ? text : `${text}; ${ADVICE}`;
}
