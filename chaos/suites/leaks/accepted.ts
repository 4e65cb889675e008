/** Recognizes the leaks that known.yaml accepts, so that a run only has to measure them. */
import { failed, type KnownFailure } from '../../../reports';
import { isFitting, matchesIn } from '../../../reports/verdict/known/knownFailures';
import type { Stage } from '../../stage';
import { findingOfLeak } from './findings';
import { leaksOf } from './leaks';
import { leakCheck } from './outcome';
import type { SearchLimits } from './search';

/** An entry without a bound would accept a cache that is still filling, which is no finding. */
export async function acceptedLeaksOn(
  { cluster, names, healLimitMs }: Stage,
  entries: readonly KnownFailure[] = [],
): Promise<SearchLimits['isAccepted']> {
  const bounded = entries.filter(({ size, release }) => size ?? release);
  if (bounded.length === 0) return undefined;
  const { target: name, how, memberCount } = cluster.description;
  const { version } = await cluster.status(names[0]!, healLimitMs);
  const target = { name, how, memberCount, version };
  return (sighting) => {
    const properties = leaksOf([sighting]).map((leak) =>
      failed(leakCheck, {}, findingOfLeak(leak).finding),
    );
    const matches = matchesIn({ properties, target, notes: [] }, bounded);
    return [...matches.values()].every((own) => own.some(isFitting));
  };
}
