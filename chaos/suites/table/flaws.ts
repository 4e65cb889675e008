/** Finds out which traits the failed rows show to be broken, and which failures may follow. */
import { isFailedRow } from '../../../reports/result/apiRows';
import { DELETIONS, FIELD, PROGRESS, type Flaw } from '../../cluster/targets/flaws';
import type { ProfileName } from '../../stage/workloads/profile';
import { isCommon, type Mismatch } from './mismatches';
import type { Entry } from './validation';

/** A hang or a crash is left to the supervisor, and shows no trait to be broken. */
export function failedAmong(all: Iterable<Entry>, profile: ProfileName): readonly Entry[] {
  return [...all].filter(
    ([row, { result, incident }]) => !incident && isFailedRow({ ...row, result }, profile),
  );
}

function brokenByField({ field, traits: [call] }: Mismatch): readonly string[] {
  if (field === 'prevKv') return [`${call} with prevKv`];
  if (field === 'watch-progress') return [PROGRESS];
  // Every check finds an event by its revision.
  if (field === 'mod' && call === 'watch') return [call];
  const readers = call === 'range' ? [`compare ${field}`, `range sorted by ${field}`] : [];
  return [FIELD + field, ...readers];
}

/** A wrong field leaves the rest of a request usable, and a race does not always show. */
export function brokenBy([row, { mismatch, mismatches = [] }]: Entry): readonly string[] {
  if (row.control) return [];
  if (mismatch?.traits.includes(DELETIONS)) return [DELETIONS];
  const { tests = [] } = mismatch && isCommon(mismatch) ? {} : row;
  return [...new Set([...tests, ...mismatches.flatMap(brokenByField)])];
}

export function flawsOf(failed: readonly Entry[]): readonly Flaw[] {
  return failed.flatMap((entry) =>
    brokenBy(entry).map((trait) => ({ feature: trait, row: entry[0].title })),
  );
}

export function flawsForTests(all: Iterable<Entry>, profile: ProfileName): readonly Flaw[] {
  return flawsOf(failedAmong(all, profile));
}

/** A second run might miss a race, so that stands unless its own request has such a trait. */
export function mayFollow([row, outcome]: Entry, flaws: readonly Flaw[]): boolean {
  const { used = [], mismatch } = outcome;
  const suspects = row.isConcurrent && mismatch ? mismatch.traits : used;
  return flaws.some(({ feature }) => used.includes(feature) && suspects.includes(feature));
}

/** Returns the failures that follow from no other. In a cycle, the first one leads. */
export function rootsAmong(failed: readonly Entry[]): readonly Entry[] {
  const follows = (one: Entry, other: Entry): boolean => mayFollow(one, flawsOf([other]));
  const roots = failed.filter((one, i) =>
    failed.every((other, j) => i === j || !follows(one, other) || (i < j && follows(other, one))),
  );
  return roots.length > 0 ? roots : failed.slice(0, 1);
}
