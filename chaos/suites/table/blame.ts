/**
 * Makes one defect fail one row, although many rows may have met it.
 *
 * Invariant: a mismatch is dropped only if another row fails with one that explains it.
 */
import { withMismatch } from './attempts';
import { explains, type Mismatch } from './mismatches';
import type { Row } from './profiles';
import type { Outcome } from './validation';

type Entry = readonly [Row, Outcome];

function shows({ mismatches = [] }: Outcome, mismatch: Mismatch): boolean {
  return mismatches.some((one) => explains(one, mismatch));
}

/** Whether a row is quick and harmless enough to be run only to explain the mismatch of another. */
export function mayExplain(row: Row): boolean {
  const { needs, isSlow, mayDestroy, isSummary, needsFollowers } = row;
  return !needs && !isSlow && !mayDestroy && !isSummary && !needsFollowers;
}

/**
 * Returns the mismatch for which a row fails. A topic belongs to the rows that are about it, as a
 * failed assertion or a control shows, and otherwise to the first row that has met it.
 */
export function ownMismatch([row, outcome]: Entry, all: readonly Entry[]): Mismatch | undefined {
  const position = all.findIndex(([one]) => one === row);
  const controlShows = ({ control }: Row, mismatch: Mismatch): boolean =>
    all.some(([{ title }, other]) => title === control && shows(other, mismatch));
  const belongsToOther = (mismatch: Mismatch): boolean =>
    all.some(([one, other], i) => {
      if (one === row || !mayExplain(one) || !shows(other, mismatch)) return false;
      return one.control ? !controlShows(one, mismatch) : other.result === 'wrong' || i < position;
    });
  return outcome.mismatches?.find((mismatch) =>
    row.control ? !controlShows(row, mismatch) : !belongsToOther(mismatch),
  );
}

/** Returns the final outcomes. The entries must be in the order of the table. */
export function withBlame(all: readonly Entry[]): readonly Entry[] {
  return withoutConsequences(
    all.map((entry) => [entry[0], withMismatch(entry[1], ownMismatch(entry, all))]),
  );
}

/** A row cannot show its own behaviour if a row that it builds on is wrong. */
function withoutConsequences(all: readonly Entry[]): readonly Entry[] {
  const hasFailed = ({ result, isLate }: Outcome): boolean => result === 'wrong' || isLate === true;
  const wrongBasisOf = ({ basis }: Row): Row | undefined => {
    const [row, outcome] = all.find(([{ title }]) => title === basis) ?? [];
    return row && (wrongBasisOf(row) ?? (hasFailed(outcome!) ? row : undefined));
  };
  return all.map(([row, outcome]) => {
    if (!hasFailed(outcome) || outcome.incident) return [row, outcome];
    const wrongRow = wrongBasisOf(row);
    if (wrongRow === undefined) return [row, { ...outcome, wrongRow: row }];
    const how = `it builds on the wrong row "${wrongRow.title}", and fails too: ${outcome.how}`;
    return [row, { ...outcome, wrongRow, result: 'notTested', how, ownHow: outcome.how }];
  });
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
