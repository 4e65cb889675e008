/** Marks failures found by the worker fleet as known if known.yaml lists them, like `--known`. */
import { excessOver } from '../../../reports/verdict/known/bounds';
import {
  describeKnownFailure,
  entriesFor,
  isCurrent,
} from '../../../reports/verdict/known/knownFailures';
import type { KnownFailure } from '../../../reports';
import type { FailureGroup } from './failures';

/** Marks each group that unexpired entries of known.yaml accept. `now` is in ISO 8601. */
export function markKnownGroups(
  groups: readonly FailureGroup[],
  known: readonly KnownFailure[],
  now: string,
): readonly FailureGroup[] {
  return groups.map((group) => {
    const { promise, target, signatures, measured = [] } = group;
    // A simulator failure has no signature, so match it by the name of its invariant.
    const names = signatures ?? (target === 'simulator' ? [promise] : []);
    const entries = entriesFor(known, { property: { id: promise }, names, target });
    const current = entries.filter(({ entry }) => isCurrent(entry, now.slice(0, 10)));
    const isWithinBounds = measured.every((finding) =>
      current.some(({ entry, name }) => excessOver(entry, name, finding) === undefined),
    );
    if (current.length === 0 || !isWithinBounds) return group;
    return { ...group, known: describeKnownFailure(current[0]!.entry) };
  });
}
