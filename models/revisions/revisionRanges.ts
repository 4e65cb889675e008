/** For a revision that no response reports (a gap), finds the keys and writes that may fill it. */

import { sameValue } from '../../src/history';
import type { Candidates } from './revisionMatching';
import type { FailedCas, GapRange } from './revisionTimelines';
import { plainWriteOfKey, plainWriteOfValue, type IndeterminateWrites } from './revisionUnknowns';
import { countWhile } from '../../src/base/helpers/countWhile';

/** Whether a later failed cas expected this value, so that it cannot be written at `gap`. */
export function isRuledOutByCas(
  misses: readonly FailedCas[],
  gap: number,
  value: unknown,
): boolean {
  return misses.some((miss) => miss.gaps > gap && sameValue(miss.value, value));
}

/** Looks up which keys may have changed at a given unreported revision (a gap). */
export class OpenRangeIndex {
  private readonly byKey: ReadonlyMap<string, GapRange[]>;

  constructor(ranges: readonly GapRange[]) {
    this.byKey = Map.groupBy(ranges, ({ key }) => key);
    for (const list of this.byKey.values()) list.sort((a, b) => a.from - b.from);
  }

  at(gap: number): GapRange[] {
    const ranges: GapRange[] = [];
    for (const list of this.byKey.values()) {
      const before = countWhile(list, (candidate) => candidate.from <= gap);
      const range = list[before - 1];
      if (range !== undefined && gap < range.to) ranges.push(range);
    }
    return ranges;
  }
}

/** Offers candidates for an unreported revision: unconditional writes of keys that may change. */
export class OpenRanges {
  private keys = new OpenRangeIndex([]);
  private rangesOf: GapRange[][] = [];

  constructor(private readonly writes: IndeterminateWrites) {}

  open(ranges: readonly GapRange[], gapCount: number): void {
    this.keys = new OpenRangeIndex(ranges);
    this.rangesOf = new Array<GapRange[]>(gapCount);
  }

  rangesAt(gap: number): readonly GapRange[] {
    return (this.rangesOf[gap] ??= this.keys.at(gap)).filter((range) => range.from <= gap);
  }

  listsOf(gap: number): Candidates[] {
    const lists: Candidates[] = [];
    for (const { key, only } of this.rangesAt(gap)) {
      const name =
        only === undefined ? plainWriteOfKey(key) : plainWriteOfValue({ key, value: only.is });
      const list = this.writes.list(name);
      if (list !== undefined) lists.push(list);
    }
    return lists;
  }

  isExcluded(gap: number, operation: number): boolean {
    const { key, value } = this.writes.changesOf[operation]![0]!;
    const range = this.rangesAt(gap).find((open) => open.key === key);
    if (range === undefined || isRuledOutByCas(range.misses, gap, value)) return true;
    return range.only !== undefined && !sameValue(range.only.is, value);
  }
}
