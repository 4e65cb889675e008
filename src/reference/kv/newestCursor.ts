/** Iterates the live keys of a range via the newest-version index, loading values on demand. */
import {
  headOfNewest,
  newestBound,
  NEWEST_PREFIX,
  prefixOfNewest,
  versionKeyOfNewest,
} from './layout';
import type { OrderedReader } from './store/orderedStore';
import {
  newestVersion,
  recordAt,
  visitSingle,
  type KeyRange,
  type LiveCursor,
  type ScanBudget,
  type VisitVersion,
} from './versions';

export class NewestCursor implements LiveCursor {
  private nextKey: string;
  private readonly endKey: string;

  constructor(
    private readonly range: KeyRange,
    private readonly visit: VisitVersion,
    /** If true, records are not copied, and each is valid only until the next one is loaded. */
    private readonly isZeroCopy: boolean,
  ) {
    this.nextKey = newestBound(range.from);
    this.endKey = newestBound(range.to);
  }

  advance(reader: OrderedReader, budget: ScanBudget): boolean {
    if (this.range.single) {
      visitSingle(newestVersion(reader, this.range.from), this.visit);
      return false;
    }
    let { entries, bytes } = budget;
    let isBudgetSpent = false;
    reader.scan(this.nextKey, this.endKey, (storeKey, newest) => {
      const prefix = prefixOfNewest(storeKey);
      const versionKey = versionKeyOfNewest(prefix, newest);
      entries--;
      bytes -= storeKey.length + newest.length;
      const load = (): Uint8Array => {
        const record = recordAt(reader, versionKey, this.isZeroCopy);
        bytes -= record.length;
        return record;
      };
      if (this.visit(prefix, versionKey, load, () => headOfNewest(newest)) === false) return false;
      if (entries > 0 && bytes > 0) return true;
      this.nextKey = `${storeKey}\0`;
      isBudgetSpent = true;
      return false;
    });
    return isBudgetSpent;
  }
}

/** Throws if a store with live keys has no newest-version index; reads would find nothing. */
export function assertNewestIndexed(reader: OrderedReader): void {
  if (reader.ceiling(NEWEST_PREFIX)?.key.startsWith(NEWEST_PREFIX) === true) return;
  throw new Error(
    'the state has keys but no index of their newest versions: an older version of this ' +
      'program wrote it; empty the data directory and let the member fetch it from its peers',
  );
}
