/**
 * Gives a wrong field that many rows have met to one of them, before that row is shrunk to a plan.
 *
 * Invariant: a mismatch is dropped only if another row fails with one that explains it.
 */
import { withMismatch } from './attempts';
import { explains, type Mismatch } from './mismatches';
import type { Row } from './profiles';
import { mayExplain } from './rowDefinition';
import type { Entry } from './validation';

export function isAbout({ fields = [] }: Row, { field, isOwn }: Mismatch): boolean {
  return isOwn || fields.includes(field);
}

/** Returns the final outcomes. The entries must be in the order of the table. */
export function withOwners(all: readonly Entry[]): readonly Entry[] {
  const met = all.flatMap(([row, { mismatches = [] }]) => mismatches.map((one) => ({ row, one })));
  type Met = (typeof met)[number];
  // Lost events have many causes, so those of one row explain none in another.
  const isCause = (cause: Met, { row, one }: Met): boolean =>
    cause.row !== row && cause.one.field !== 'events' && explains(cause.one, one);
  const isInControl = (effect: Met): boolean =>
    met.some((cause) => cause.row.title === effect.row.control && isCause(cause, effect));
  const rankOf = ({ row, one }: Met): number => (row.control ? 0 : isAbout(row, one) ? 1 : 2);
  const ranked = met.filter((one) => !isInControl(one)).sort((a, b) => rankOf(a) - rankOf(b));
  const isKept = (effect: Met, i: number): boolean =>
    effect.row.control !== undefined ||
    effect.one.isOwn ||
    !ranked.slice(0, i).some((cause) => mayExplain(cause.row) && isCause(cause, effect));
  const kept = new Set(ranked.filter(isKept));
  return all.map(([row, outcome]) => {
    const own = met.find((one) => one.row === row && kept.has(one));
    return [row, withMismatch(outcome, own?.one)];
  });
}
