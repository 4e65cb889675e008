/** Marks failures found by the worker fleet as known if known.yaml lists them, like `--known`. */
import {
  describeKnownFailure,
  entriesFor,
  isCurrent,
} from '../../../reports/verdict/known/knownFailures';
import type { KnownFailure } from '../../../reports';
import type { FailureGroup } from './failures';

/** Marks each group that has an unexpired entry in known.yaml. `now` is in ISO 8601. */
export function markKnownGroups(
  groups: readonly FailureGroup[],
  known: readonly KnownFailure[],
  now: string,
): readonly FailureGroup[] {
  return groups.map((group) => {
    const { promise, target, signatures } = group;
    // A simulator failure has no signature, so match it by the name of its invariant.
    const names = signatures ?? (target === 'simulator' ? [promise] : []);
    const entries = entriesFor(known, { property: { id: promise }, names, target });
    const entry = entries.find((match) => isCurrent(match.entry, now.slice(0, 10)))?.entry;
    return entry === undefined ? group : { ...group, known: describeKnownFailure(entry) };
  });
}
