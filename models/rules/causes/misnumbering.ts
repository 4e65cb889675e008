/** Catches a store whose revisions are wrong in a way that no lost write can explain. */

import { countWhile } from '../../../src/basics/countWhile';
import type { SightingIndex } from './sightings';

/** Whether a value has two revisions, or outlived a later write that has no higher revision. */
export function isMisnumbered(sightings: SightingIndex): boolean {
  const writes = sightings.attempts.flatMap((write) => {
    const seen = (sightings.sightingsOf(write) ?? []).filter(({ rev }) => rev > 0);
    if (write.outcome !== 'done' || seen.length === 0) return [];
    const reads = seen.filter(({ source }) => source === 'read');
    const { rev } = seen[0]!;
    const heldAt = reads.reduce((time, { from }) => Math.max(time, from), -Infinity);
    return { op: write.operation, rev, heldAt, isAmbiguous: reads.some((one) => one.rev !== rev) };
  });
  writes.sort((a, b) => a.op.call - b.op.call);
  const sentUntil = (time: number): number => countWhile(writes, ({ op }) => op.call <= time);
  // The lowest revision from each write on keeps the search linear where revisions only grow.
  let min = Infinity;
  const lowest = writes
    .toReversed()
    .map(({ rev }) => (min = Math.min(min, rev)))
    .reverse();
  return writes.some(({ op, rev, heldAt, isAmbiguous }) => {
    const next = sentUntil(op.return);
    const later = (lowest[next] ?? Infinity) > rev ? [] : writes.slice(next, sentUntil(heldAt));
    return isAmbiguous || later.some((one) => one.rev <= rev && one.op.return < heldAt);
  });
}
