/**
 * Iterates the live keys of a range at a past revision. Each key's versions are stored newest
 * first, so the first version at or before that revision is the visible one.
 */
import {
  isTombstone,
  isVersionOf,
  lastOfPrefix,
  newestSuffix,
  prefixOfVersion,
  revisionOfVersion,
} from './layout';
import type { LoadValue, OrderedReader } from './store/orderedStore';
import {
  versionAt,
  visitSingle,
  type KeyRange,
  type LiveCursor,
  type ScanBudget,
  type VisitVersion,
} from './versions';
import type { Revision } from './types';

/** Number of versions that a scan skips one by one before it seeks past the rest. */
const STEPS_BEFORE_SEEK = 16;
/** After skipping this many versions of a key, the scan loads values only on demand. */
const STEPS_BEFORE_KEY_SCAN = 2;

export class PastCursor implements LiveCursor {
  private nextKey: string;
  /** Store key at which to resume after the scan was interrupted. */
  private resumeKey: string | undefined = undefined;
  private prefix = '';
  private isKeyResolved = false;
  private skippedVersions = 0;
  private entriesLeft = 0;
  private bytesLeft = 0;
  private isDone = false;
  private isKeyScan = false;

  constructor(
    private readonly range: KeyRange,
    private readonly revision: Revision,
    private readonly visit: VisitVersion,
  ) {
    this.nextKey = range.from;
  }

  advance(reader: OrderedReader, budget: ScanBudget): boolean {
    const { range, revision } = this;
    if (range.single) {
      visitSingle(versionAt(reader, range.from, revision), this.visit);
      return false;
    }
    this.entriesLeft = budget.entries;
    this.bytesLeft = budget.bytes;
    while (this.nextKey < range.to && !this.isDone) {
      if (this.entriesLeft <= 0 || this.bytesLeft <= 0) return true;
      this.resumeKey = undefined;
      if (this.isKeyScan) reader.scanKeys(this.nextKey, range.to, this.stepKey);
      else reader.scan(this.nextKey, range.to, this.step);
      if (this.resumeKey === undefined) return false;
      this.nextKey = this.resumeKey;
    }
    return false;
  }

  private readonly step = (storeKey: string, record: Uint8Array): boolean =>
    this.consume(storeKey, this.isVisible(storeKey) ? record : undefined, record.length);

  private readonly stepKey = (storeKey: string, load: LoadValue): boolean => {
    const record = this.isVisible(storeKey) ? load() : undefined;
    return this.consume(storeKey, record, record?.length ?? 0);
  };

  /** Whether this entry is the version of its key that is visible at the requested revision. */
  private isVisible(storeKey: string): boolean {
    if (this.prefix === '' || !isVersionOf(storeKey, this.prefix)) {
      this.prefix = prefixOfVersion(storeKey);
      this.isKeyResolved = false;
      this.skippedVersions = 0;
    }
    return !this.isKeyResolved && revisionOfVersion(storeKey) <= this.revision;
  }

  private consume(storeKey: string, record: Uint8Array | undefined, valueBytes: number): boolean {
    this.entriesLeft--;
    this.bytesLeft -= storeKey.length + valueBytes;
    if (!(record === undefined ? this.stepOver(storeKey) : this.take(storeKey, record))) {
      return false;
    }
    if (this.entriesLeft > 0 && this.bytesLeft > 0) return true;
    this.resumeKey = `${storeKey}\0`;
    return false;
  }

  private take(storeKey: string, record: Uint8Array): boolean {
    this.isKeyResolved = true;
    this.skippedVersions = 0;
    const load = (): Uint8Array => record;
    this.isDone = !isTombstone(record) && this.visit(this.prefix, storeKey, load, load) === false;
    return !this.isDone;
  }

  private stepOver(storeKey: string): boolean {
    this.skippedVersions++;
    if (!this.isKeyScan && this.skippedVersions > STEPS_BEFORE_KEY_SCAN) {
      this.isKeyScan = true;
      this.resumeKey = `${storeKey}\0`;
      return false;
    }
    if (this.skippedVersions <= STEPS_BEFORE_SEEK) return true;
    this.skippedVersions = 0;
    const { prefix, revision } = this;
    this.resumeKey = this.isKeyResolved ? lastOfPrefix(prefix) : prefix + newestSuffix(revision);
    return false;
  }
}
