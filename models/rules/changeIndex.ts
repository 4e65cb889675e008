/**
 * Looks up known changes by key, by revision, and by the time at which a client learned of them.
 *
 * The caller decides which changes count as known, because the rules for etcd, for Kubernetes'
 * requests and for an API server do not trust the same sources.
 */
import { countWhile } from '../../src/base/helpers/countWhile';

export interface IndexedChange {
  readonly key: string;
  readonly rev: number;
  /** When a client first learned of the change. */
  readonly knownAt: number;
}

function countUpTo(changes: readonly IndexedChange[], revision: number): number {
  return countWhile(changes, ({ rev }) => rev <= revision);
}

export class ChangeIndex<Change extends IndexedChange> {
  /** All changes, sorted by revision. Those of one revision keep their order. */
  readonly all: readonly Change[];
  private readonly byKey: ReadonlyMap<string, readonly Change[]>;
  private readonly newestByKey = new Map<string, readonly Change[]>();

  constructor(changes: Iterable<Change>) {
    this.all = [...changes].sort((a, b) => a.rev - b.rev);
    this.byKey = Map.groupBy(this.all, ({ key }) => key);
  }

  get keys(): readonly string[] {
    return [...this.byKey.keys()];
  }

  ofKey(key: string): readonly Change[] {
    return this.byKey.get(key) ?? [];
  }

  /** Returns the changes with revisions in (low, high], of one key or of all. */
  between(low: number, high: number, key?: string): readonly Change[] {
    const changes = key === undefined ? this.all : this.ofKey(key);
    return changes.slice(countUpTo(changes, low), countUpTo(changes, high));
  }

  at(revision: number, key?: string): readonly Change[] {
    return this.between(revision - 1, revision, key);
  }

  /** Returns the last change of a key up to a revision. */
  last(key: string, revision: number): Change | undefined {
    const changes = this.ofKey(key);
    return changes[countUpTo(changes, revision) - 1];
  }

  /** Returns the first matching change of a key after a revision. */
  firstAfter(
    { key, rev }: Pick<IndexedChange, 'key' | 'rev'>,
    matches: (change: Change) => boolean = () => true,
  ): Change | undefined {
    const changes = this.ofKey(key);
    for (let i = countUpTo(changes, rev); i < changes.length; i++) {
      if (matches(changes[i]!)) return changes[i];
    }
    return undefined;
  }

  /** Returns the newest change of a key that was known before `time`. */
  lastKnownBefore(key: string, time: number): Change | undefined {
    const newest = this.newestOf(key);
    return newest[countWhile(newest, ({ knownAt }) => knownAt < time) - 1];
  }

  /** Returns the changes of a key that were its newest when they became known, in that order. */
  newestOf(key: string): readonly Change[] {
    const cached = this.newestByKey.get(key);
    if (cached !== undefined) return cached;
    const newest: Change[] = [];
    for (const change of this.ofKey(key).toSorted((a, b) => a.knownAt - b.knownAt)) {
      if (change.rev > (newest.at(-1)?.rev ?? 0)) newest.push(change);
    }
    this.newestByKey.set(key, newest);
    return newest;
  }
}
