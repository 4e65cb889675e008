/**
 * Joins the findings that a run has linked to one probable cause, such as a wrong row of the
 * conformance table. The link excuses nothing, so the entry for known.yaml names each of them.
 */
import { placeOf } from '../result/checkNames';
import { joinedEntries } from './known/knownLines';
import type { RootCause } from './rootCause';

const SHORT_STEPS_MAX = 4;

/** The title of a situation, or a fault, would claim more than a cause that needs neither. */
function leaderOf(group: readonly RootCause[]): RootCause {
  const plain = group.filter(
    ({ finding: { explainedBy, fault, trigger }, witness }) =>
      !explainedBy || (!fault && trigger === 'client' && placeOf(witness) !== 'situations'),
  );
  const worst = plain.filter(({ harm }) => harm === plain[0]!.harm);
  // A shrunk plan comes with a script, and a row says more than a long plan does.
  return (
    plain.find(({ finding }) => finding.breaks) ??
    worst.find(({ finding }) => (finding.counts?.['steps'] ?? Infinity) <= SHORT_STEPS_MAX) ??
    worst.find(({ finding }) => !finding.explainedBy) ??
    worst[0] ??
    group[0]!
  );
}

/** `all` is sorted by severity. A finding with an upstream issue stays apart. */
export function joinedCauses(all: readonly RootCause[]): readonly RootCause[] {
  const keyOf = ({ finding, witness, known }: RootCause): string =>
    [witness.target, known === undefined, finding.explainedBy ?? finding.signature].join();
  const groups = Map.groupBy(all, (cause) => (cause.upstream ? cause : keyOf(cause)));
  const byLeader = new Map([...groups.values()].map((group) => [leaderOf(group), group]));
  return all.flatMap((leader) => {
    const others = byLeader.get(leader)?.filter((one) => one !== leader);
    if (others === undefined) return [];
    return {
      ...leader,
      symptoms: [
        ...leader.symptoms,
        ...others.flatMap((one) => [...one.properties, ...one.symptoms]),
      ],
      ...joinedEntries([leader, ...others].flatMap(({ entries }) => entries)),
    };
  });
}
