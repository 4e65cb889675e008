/**
 * Makes one wrong field fail one row, although many rows may have met it.
 *
 * Invariant: a mismatch is dropped only if another row fails with one that explains it.
 */
import { withMismatch } from './attempts';
import { explains, type Mismatch } from './mismatches';
import type { Row } from './profiles';
import type { Outcome } from './validation';

export type Entry = readonly [Row, Outcome];

/** Lost events have many causes, so those of one row explain none in another. */
function causesIn({ mismatches = [] }: Outcome, mismatch: Mismatch): readonly Mismatch[] {
  return mismatches.filter((one) => one.field !== 'events' && explains(one, mismatch));
}

export function isAbout({ fields = [] }: Row, { field, isOwn }: Mismatch): boolean {
  return isOwn || fields.includes(field);
}

/** Whether a row is quick and harmless enough to be run only to explain the mismatch of another. */
export function mayExplain(row: Row): boolean {
  const { needs, isSlow, mayDestroy, isSummary, needsFollowers } = row;
  return !needs && !isSlow && !mayDestroy && !isSummary && !needsFollowers;
}

/**
 * Returns the mismatch for which a row fails. A topic belongs to the rows that are about it, as
 * their requests, their fields or a control show, and otherwise to the first row that has met it.
 */
function ownMismatch([row, outcome]: Entry, all: readonly Entry[]): Mismatch | undefined {
  const position = all.findIndex(([one]) => one === row);
  const controlShows = ({ control }: Row, mismatch: Mismatch): boolean =>
    all.some(([{ title }, other]) => title === control && causesIn(other, mismatch).length > 0);
  const belongsToOther = (mismatch: Mismatch): boolean =>
    all.some(([one, other], i) => {
      const causes = one !== row && mayExplain(one) ? causesIn(other, mismatch) : [];
      if (one.control) return causes.length > 0 && !controlShows(one, mismatch);
      return causes.some((cause) =>
        isAbout(one, cause) === isAbout(row, mismatch) ? i < position : isAbout(one, cause),
      );
    });
  return outcome.mismatches?.find((mismatch) =>
    row.control ? !controlShows(row, mismatch) : mismatch.isOwn || !belongsToOther(mismatch),
  );
}

/** Returns the final outcomes. The entries must be in the order of the table. */
export function withBlame(all: readonly Entry[]): readonly Entry[] {
  return all.map((entry) => [entry[0], withMismatch(entry[1], ownMismatch(entry, all))]);
}

/** A failed set-up fails no row, so the table is incomplete unless some row reports that error. */
export function unexplainedSetUp(all: readonly Entry[]): string | undefined {
  const reported = all.flatMap(([, { result, code }]) =>
    result === 'wrong' || result === 'unsupported' ? [code] : [],
  );
  const [row, outcome] =
    all.find(
      ([, { result, isOfSetUp, code }]) =>
        result === 'notTested' && isOfSetUp && !reported.includes(code),
    ) ?? [];
  return row && `in "${row.title}", ${outcome!.how}`;
}
