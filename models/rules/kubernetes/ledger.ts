/**
 * All known changes of the objects, from acknowledged writes, watch events and reads.
 *
 * It needs no watch on the whole store, and revisions may have gaps. Responses are compared with
 * known changes only, so an object may be missing wherever an unobserved deletion is possible:
 * through an indeterminate write or a lease expiry.
 */
import { addTo } from '../../../src/basics/lists';
import type { Operation, WatchLog } from '../../../src/history';
import { ChangeIndex } from '../changeIndex';
import type { Violation } from '../rule';
import { describeReceipt } from '../watchLines';
import { ExistingObjects, type LedgerChange } from './existingObjects';
import { COMPACTION_KEY, objectViewOf, writeOf } from './requests';
import type { ObjectView, ObjectWrite } from './requests';

export type { LedgerChange };

/** Two sources that give different values for the same revision of an object. */
export interface ValueConflict {
  readonly one: LedgerChange;
  readonly other: LedgerChange;
}

function byRevision(a: LedgerChange, b: LedgerChange): number {
  return a.rev - b.rev || (a.key < b.key ? -1 : 1);
}

export class ObjectLedger {
  readonly writes: readonly ObjectWrite[];
  readonly views: readonly ObjectView[];
  readonly changes: ChangeIndex<LedgerChange>;
  contradiction: ValueConflict | undefined;
  /** A write whose header revision differs from the object's mod revision. */
  wrongHeader: { readonly write: ObjectWrite; readonly rev: number } | undefined;
  private byRevision: ExistingObjects | undefined;
  private byTime: ExistingObjects | undefined;
  /** Per key: the writes that may have taken effect at an unknown revision. */
  private readonly unknown = new Map<string, ObjectWrite[]>();
  /** Maps each written value to its lease; a value identifies its write. */
  private readonly leases = new Map<string, string>();

  constructor(operations: readonly Operation[], watches: readonly WatchLog[]) {
    this.views = operations.flatMap((op) => objectViewOf(op) ?? []);
    const shown = new ObservedRevisions(this.views, watches);
    this.writes = operations.flatMap((op) => {
      const write = writeOf(op);
      if (write === undefined) return [];
      const rev = write.outcome === 'done' ? (shown.revisionOf(write) ?? write.rev) : write.rev;
      if (rev !== write.rev) this.wrongHeader ??= { write, rev };
      return { ...write, rev };
    });
    const changes = new Map<string, LedgerChange>();
    const note = (change: LedgerChange): void => this.note(changes, change);
    const deletions = this.noteWrites(note);
    for (const log of watches) this.noteEvents(log, note);
    for (const view of this.views) this.noteObjects(view, note);
    this.noteDeletions(deletions, changes, note);
    this.changes = new ChangeIndex([...changes.values()].sort(byRevision));
  }

  /** Returns the keys of a range that must exist at a revision; without `end`, just `from`. */
  existingAt(revision: number, from: string, end: string | undefined): readonly string[] {
    this.byRevision ??= new ExistingObjects(this.changes.all, ({ rev }) => rev, this.existsAfter);
    return this.byRevision.before(revision + 1, from, end);
  }

  /** Returns the keys of a range that must exist, going by the changes known before `time`. */
  knownBefore(time: number, from: string, end: string | undefined): readonly string[] {
    this.byTime ??= new ExistingObjects(
      this.changes.keys.flatMap((key) => this.changes.newestOf(key)),
      ({ knownAt }) => knownAt,
      this.existsAfter,
    );
    return this.byTime.before(time, from, end);
  }

  /** Whether the object must exist after the change; a leased one may expire unobserved. */
  private readonly existsAfter = (change: LedgerChange): boolean =>
    change.value !== null && this.leaseOf(change) === undefined;

  leaseOf({ value }: Pick<LedgerChange, 'value'>): string | undefined {
    return value === null ? undefined : this.leases.get(value);
  }

  /** Whether the object may have been deleted or expired unobserved after this change. */
  mayBeGone(change: LedgerChange, before: number): boolean {
    if (this.leaseOf(change) !== undefined) return true;
    return this.possibleWritesAfter(change, before).some(
      ({ value, lease }) => value === null || lease !== undefined,
    );
  }

  /** Whether an indeterminate delete may explain a deletion that a watch delivered. */
  mayBeDeleted({ key }: LedgerChange, before: number): boolean {
    const writes = this.unknown.get(key) ?? [];
    return writes.some(({ value, operation }) => value === null && operation.call < before);
  }

  /** Returns the linearizable reads that were called after `time`. */
  newestViewsAfter(time: number): readonly ObjectView[] {
    const before = this.views.findLastIndex(({ operation }) => operation.call <= time);
    return this.views.slice(before + 1).filter(({ isNewest }) => isNewest);
  }

  /** Whether an indeterminate write may have recreated the object. */
  mayBeRecreated(key: string, before: number): boolean {
    const writes = this.unknown.get(key) ?? [];
    return writes.some(({ value, operation }) => value !== null && operation.call < before);
  }

  /** Returns the indeterminate writes whose guards allow them to have applied after a change. */
  private possibleWritesAfter({ key, rev }: LedgerChange, before: number): readonly ObjectWrite[] {
    return (this.unknown.get(key) ?? []).filter(({ guard, operation }) => {
      const isPossible = guard === undefined || guard === 0 || guard >= rev;
      return isPossible && operation.call < before;
    });
  }

  /** Records acknowledged puts and returns the deletions, which must be recorded last. */
  private noteWrites(note: (change: LedgerChange) => void): ObjectWrite[] {
    const deletions: ObjectWrite[] = [];
    for (const write of this.writes) {
      const { operation, key, value, lease, outcome, rev } = write;
      if (value !== null && lease !== undefined && lease !== '0') this.leases.set(value, lease);
      if (outcome === 'unknown' || (outcome === 'done' && rev === 0)) {
        addTo(this.unknown, key, write);
      } else if (outcome === 'done' && value === null) {
        if (!write.deletedNothing) deletions.push(write);
      } else if (outcome === 'done') {
        note({ key, rev, value, operation, knownAt: operation.return, isAcknowledged: true });
      }
    }
    return deletions;
  }

  /** Records only the first deletion of each existing object version; others changed nothing. */
  private noteDeletions(
    deletions: ObjectWrite[],
    changes: ReadonlyMap<string, LedgerChange>,
    note: (change: LedgerChange) => void,
  ): void {
    const deleted = new Set<string>();
    deletions.sort((a, b) => a.rev - b.rev);
    for (const { operation, key, guard, rev } of deletions) {
      const identity = `${guard} ${key}`;
      const isKnown = changes.has(identity) || this.mayBeRecreated(key, operation.return);
      if (guard !== undefined && (deleted.has(identity) || !isKnown)) continue;
      deleted.add(identity);
      const knownAt = operation.return;
      note({ key, rev, value: null, operation, knownAt, isAcknowledged: true });
    }
  }

  private noteEvents(log: WatchLog, note: (change: LedgerChange) => void): void {
    for (const { events, time = Infinity } of log.responses) {
      for (const event of events) {
        const { key, rev, type, value = '', prev } = event;
        if (key === COMPACTION_KEY) continue;
        const seen = { log, event, knownAt: time, isAcknowledged: false };
        note({ key, rev, value: type === 'delete' ? null : value, ...seen });
        const { mod = 0 } = prev ?? {};
        if (prev !== undefined && mod > 0) note({ key, rev: mod, value: prev.value, ...seen });
      }
    }
  }

  private noteObjects(
    { operation, output }: ObjectView,
    note: (change: LedgerChange) => void,
  ): void {
    const seen = { operation, knownAt: operation.return, isAcknowledged: false };
    for (const { key, mod, value } of output.kvs) note({ key, rev: mod, value, ...seen });
  }

  private note(changes: Map<string, LedgerChange>, change: LedgerChange): void {
    const identity = `${change.rev} ${change.key}`;
    const known = changes.get(identity);
    if (known === undefined) {
      changes.set(identity, change);
      return;
    }
    if (known.value !== change.value) this.contradiction ??= { one: known, other: change };
    const knownAt = Math.min(known.knownAt, change.knownAt);
    // The acknowledged write is the best evidence of a change.
    const best = change.isAcknowledged && !known.isAcknowledged ? change : known;
    if (best !== known || knownAt < known.knownAt) changes.set(identity, { ...best, knownAt });
  }
}

/** Describes a change and its source. */
export function describeLedgerChange({ value, rev, log, isAcknowledged }: LedgerChange): string {
  const verb = value === null ? 'deleted' : 'written';
  if (isAcknowledged) return `${verb} at revision ${rev}`;
  const source = log === undefined ? 'a response' : `watch ${log.name}`;
  return `${verb} at revision ${rev}, as ${source} shows`;
}

/** Returns the operations or watch events that prove these changes, for a violation. */
export function proofOf(
  ...changes: readonly (LedgerChange | undefined)[]
): Pick<Violation, 'operations' | 'lines'> {
  const operations = changes.flatMap((change) => change?.operation ?? []);
  const lines = changes.flatMap((change) => {
    const { log, event, operation } = change ?? {};
    if (log === undefined || event === undefined || operation !== undefined) return [];
    const response = log.responses.find(({ events }) => events.includes(event));
    return [describeReceipt(log, response?.time, event)];
  });
  return lines.length === 0 ? { operations } : { operations, lines };
}

/**
 * The mod revisions seen in reads and watches, to compare with the headers of the writes. A put is
 * identified by its unique value, and a deletion by the revision that it removed.
 */
class ObservedRevisions {
  private readonly byValue = new Map<string, number>();
  private readonly byDeletion = new Map<string, number>();

  constructor(views: readonly ObjectView[], watches: readonly WatchLog[]) {
    for (const { output } of views) {
      for (const { key, value, mod } of output.kvs) this.note(key, value, mod);
    }
    for (const { responses } of watches) {
      for (const { events } of responses) {
        for (const { type, key, value = '', rev, prev } of events) {
          const { mod = 0 } = prev ?? {};
          if (prev !== undefined && mod > 0) this.note(key, prev.value, mod);
          if (type === 'put') this.note(key, value, rev);
          else if (mod > 0) this.byDeletion.set(`${mod} ${key}`, rev);
        }
      }
    }
  }

  /** Returns the observed revision of a write; undefined if it was never observed. */
  revisionOf({ key, value, guard }: ObjectWrite): number | undefined {
    if (value === null) return this.byDeletion.get(`${guard} ${key}`);
    return this.byValue.get(`${key} ${value}`);
  }

  /** Keeps the first observed revision; other rules report conflicting ones. */
  private note(key: string, value: string, mod: number): void {
    const identity = `${key} ${value}`;
    if (!this.byValue.has(identity)) this.byValue.set(identity, mod);
  }
}
