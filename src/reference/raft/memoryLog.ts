/** An in-memory, writable LogReader for tests, the conformance harness and diskless simulations. */
import {
  NOBODY,
  type ConfState,
  type Entry,
  type HardState,
  type InitialState,
  type Index,
  type LogReader,
  type SnapshotMetadata,
  type Term,
} from './types';
import { fail } from './assert';
import { entryBytes } from './log';
import { emptyConf } from './membership';

const emptyHardState: HardState = Object.freeze({ term: 0, vote: NOBODY, commit: 0 });

export class MemoryLog implements LogReader {
  private hard: HardState = emptyHardState;
  private conf: ConfState;
  private list: Entry[] = [];
  private first: Index = 1;
  /** Term of the last compacted entry, which precedes the first entry in the log. */
  private previousTerm: Term = 0;
  private latestSnapshot: SnapshotMetadata | undefined = undefined;

  /**
   * Creates an empty log. `conf` is the configuration before the first entry, and must be the same
   * on all members. A member that does not know it must start with `applySnapshot`.
   */
  constructor(conf: ConfState = emptyConf) {
    this.conf = conf;
  }

  initialState(): InitialState {
    return { hard: this.hard, conf: this.conf };
  }

  firstIndex(): Index {
    return this.first;
  }

  lastIndex(): Index {
    return this.first + this.list.length - 1;
  }

  term(index: Index): Term | undefined {
    if (index === this.first - 1) return this.previousTerm;
    return this.list[index - this.first]?.term;
  }

  entries(low: Index, high: Index, bytesMax: number): readonly Entry[] | undefined {
    if (low < this.first || high > this.lastIndex() + 1) return undefined;
    let bytes = 0;
    let end = low;
    while (end < high) {
      bytes += entryBytes(this.list[end - this.first]!);
      if (bytes > bytesMax && end > low) break;
      end++;
    }
    return this.list.slice(low - this.first, end - this.first);
  }

  snapshot(): SnapshotMetadata | undefined {
    return this.latestSnapshot;
  }

  setHardState(hard: HardState): void {
    this.hard = hard;
  }

  /** Sets the configuration at the applied index, which a restarted node starts with. */
  setConf(conf: ConfState): void {
    this.conf = conf;
  }

  /** Appends; entries at or after the first new one are replaced. */
  append(entries: readonly Entry[]): void {
    if (entries.length === 0) return;
    const from = entries[0]!.index;
    if (from < this.first || from > this.lastIndex() + 1) {
      fail(`entry ${from} does not continue the log [${this.first}, ${this.lastIndex()}]`);
    }
    this.list.length = from - this.first;
    for (const entry of entries) this.list.push(entry);
  }

  /** Records a snapshot of the state machine at `index`, which must be in the log. */
  createSnapshot(index: Index, conf: ConfState): SnapshotMetadata {
    const term = this.term(index);
    if (term === undefined) fail(`no term for a snapshot at ${index}`);
    if (this.latestSnapshot === undefined || index > this.latestSnapshot.index) {
      this.latestSnapshot = { index, term, conf };
    }
    return this.latestSnapshot;
  }

  /** Replaces the whole log with a received snapshot, unless it already has a newer snapshot. */
  applySnapshot(snapshot: SnapshotMetadata): void {
    if (this.latestSnapshot !== undefined && snapshot.index <= this.latestSnapshot.index) return;
    this.latestSnapshot = snapshot;
    this.conf = snapshot.conf;
    this.first = snapshot.index + 1;
    this.previousTerm = snapshot.term;
    this.list = [];
  }

  /** Drops all entries up to `index`, which must be in the log. */
  compact(index: Index): void {
    if (index < this.first) return;
    const term = this.term(index);
    if (term === undefined) fail(`compacting past last index ${this.lastIndex()}: ${index}`);
    this.list.splice(0, index + 1 - this.first);
    this.first = index + 1;
    this.previousTerm = term;
  }
}
