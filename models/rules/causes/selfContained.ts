/**
 * Checks a counterexample again without the other operations of its history, and adds those that it
 * needs. The events of the watches stay, since a counterexample quotes them in its own lines.
 */

import type { Operation } from '../../../src/history';
import type { RuleInput } from '../subject';
import type { Proof } from './defect';

const ADDITIONS_MAX = 6;
/** Each check reads the events of the whole history, so a long one allows fewer of them. */
const CHECKED_OPERATIONS_MAX = 400_000;
const NEEDS_HISTORY = 'These steps may show the defect only together with the rest of the history.';

export function selfContained(
  proof: Proof,
  subject: RuleInput,
  showsDefect: (part: RuleInput) => boolean,
): Proof {
  let checksLeft = 1 + CHECKED_OPERATIONS_MAX / (subject.operations.length + 1);
  const shown = [...proof.operations];
  const suffices = (others: readonly Operation[]): boolean => {
    const ids = new Set([...shown, ...others].map(({ id }) => id));
    const operations = subject.operations.filter(({ id }) => ids.has(id));
    return --checksLeft >= 0 && showsDefect({ ...subject, operations });
  };
  const { culprit = shown.at(-1) } = proof;
  const time = (culprit && ('id' in culprit ? culprit.call : culprit.time)) ?? 0;
  let nearest = subject.operations.toSorted(
    (a, b) => Math.abs(a.call - time) - Math.abs(b.call - time),
  );
  while (!suffices([])) {
    if (shown.length - proof.operations.length === ADDITIONS_MAX || !suffices(nearest))
      return { ...proof, lines: [NEEDS_HISTORY, ...(proof.lines ?? [])] };
    // The last operation of the shortest list that suffices is needed.
    let [low, high] = [0, nearest.length];
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (suffices(nearest.slice(0, middle))) high = middle;
      else low = middle;
    }
    shown.push(nearest[low]!);
    nearest = nearest.slice(0, low);
  }
  if (shown.length === proof.operations.length) return proof;
  return { ...proof, operations: shown.sort((a, b) => a.call - b.call) };
}
