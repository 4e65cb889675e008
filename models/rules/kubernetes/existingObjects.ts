/**
 * Tracks which objects must exist at a given time or revision. Few of a run's many objects exist at
 * once, so responses are compared with those only. Queries near the previous one are cheap.
 */
import type { Operation, WatchEvent, WatchLog } from '../../../src/history';
import { SortedKeys } from '../../etcd/sortedKeys';

/** One known change of a Kubernetes object, with the best available evidence for it. */
export interface LedgerChange {
  readonly key: string;
  readonly rev: number;
  /** The new value of the object; null for a deletion. */
  readonly value: string | null;
  /** The acknowledged write, or else the read that revealed the change. */
  readonly operation?: Operation;
  /** The watch that delivered the change, and its event. */
  readonly log?: WatchLog;
  readonly event?: WatchEvent;
  /** When a client first learned of the change. */
  readonly knownAt: number;
  readonly isAcknowledged: boolean;
}

interface Transition {
  readonly at: number;
  readonly key: string;
  readonly existed: boolean;
  readonly exists: boolean;
}

export class ExistingObjects {
  private readonly transitions: readonly Transition[];
  private readonly existing = new SortedKeys();
  /** Number of `transitions` that have been applied to `existing`. */
  private cursor = 0;

  /** `at` returns a change's time or revision. `existsAfter` says if its object must then exist. */
  constructor(
    changes: readonly LedgerChange[],
    at: (change: LedgerChange) => number,
    existsAfter: (change: LedgerChange) => boolean,
  ) {
    const present = new Set<string>();
    const ordered = [...changes].sort((a, b) => at(a) - at(b));
    this.transitions = ordered.map((change) => {
      const { key } = change;
      const existed = present.has(key);
      const exists = existsAfter(change);
      if (exists) present.add(key);
      else present.delete(key);
      return { at: at(change), key, existed, exists };
    });
  }

  /** Returns the keys of a range that exist after all changes before `point`. */
  before(point: number, from: string, end: string | undefined): readonly string[] {
    // For a single key, skip the existence check: the caller can look it up more cheaply.
    if (end === undefined || end === '') return [from];
    while (this.cursor < this.transitions.length && this.transitions[this.cursor]!.at < point) {
      const { key, existed, exists } = this.transitions[this.cursor++]!;
      this.set(key, existed, exists);
    }
    while (this.cursor > 0 && this.transitions[this.cursor - 1]!.at >= point) {
      const { key, existed, exists } = this.transitions[--this.cursor]!;
      this.set(key, exists, existed);
    }
    return this.existing.range(from, end);
  }

  private set(key: string, existed: boolean, exists: boolean): void {
    if (exists && !existed) this.existing.add(key);
    if (!exists && existed) this.existing.delete(key);
  }
}
