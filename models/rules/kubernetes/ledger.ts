/**
 * All known changes of the objects, from acknowledged writes, watch events and reads.
 *
 * It needs no watch on the whole store, and revisions may have gaps. Responses are compared with
 * known changes only, so an object may be missing wherever an unobserved deletion is possible:
 * through an indeterminate write or a lease expiry.
 */
import { addTo } from '../../../src/base/helpers/lists';
import type { Operation, WatchEvent, WatchLog } from '../../../src/history';
import { ExistingKeys } from '../../etcd/sortedKeys';
import { getOrInsert } from '../../lookups';
import { ChangeIndex } from '../changeIndex';
import { blame, type Violation } from '../rule';
import { eventsOf } from '../watchExpectations';
import { describeReceipt } from '../watchLines';
import {
  COMPACTION_KEY,
  objectViewOf,
  writeOf,
  type ObjectView,
  type ObjectWrite,
} from './requests';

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

function byRevision(a: LedgerChange, b: LedgerChange): number {
  return a.rev - b.rev || (a.key < b.key ? -1 : 1);
}

export class ObjectLedger {
  readonly writes: readonly ObjectWrite[];
  readonly views: readonly ObjectView[];
  readonly changes: ChangeIndex<LedgerChange>;
  /** Two sources that give different values for the same revision of an object. */
  contradiction: Readonly<Record<'one' | 'other', LedgerChange>> | undefined;
  /** A write whose header revision differs from the object's mod revision. */
  wrongHeader: { readonly write: ObjectWrite; readonly rev: number } | undefined;
  /** The changes by revision and key. */
  private readonly noted = new Map<string, LedgerChange>();
  private byRevision: ExistingKeys<LedgerChange> | undefined;
  private byTime: ExistingKeys<LedgerChange> | undefined;
  /** Per key: the writes that may have taken effect at an unknown revision. */
  private readonly unknown = new Map<string, ObjectWrite[]>();
  /** Maps each written value to its lease; a value identifies its write. */
  private readonly leases = new Map<string, string>();

  constructor(operations: readonly Operation[], watches: readonly WatchLog[]) {
    this.views = operations.flatMap((op) => objectViewOf(op) ?? []);
    const shown = observedRevisions(this.views, watches);
    this.writes = operations.flatMap((op) => {
      const write = writeOf(op);
      if (write === undefined) return [];
      const rev = write.outcome === 'done' ? (shown(write) ?? write.rev) : write.rev;
      if (rev !== write.rev) this.wrongHeader ??= { write, rev };
      return { ...write, rev };
    });
    const deletions = this.noteWrites();
    for (const log of watches) this.noteEvents(log);
    for (const { operation, output } of this.views) {
      const seen = { operation, knownAt: operation.return, isAcknowledged: false };
      for (const { key, mod, value } of output.kvs) this.note({ key, rev: mod, value, ...seen });
    }
    this.noteDeletions(deletions);
    this.changes = new ChangeIndex([...this.noted.values()].sort(byRevision));
  }

  /** Returns the keys of a range that must exist at a revision; without `end`, just `from`. */
  existingAt(revision: number, from: string, end: string | undefined): readonly string[] {
    this.byRevision ??= new ExistingKeys(this.changes.all, ({ rev }) => rev, this.existsAfter);
    return this.byRevision.before(revision + 1, from, end);
  }

  /** Returns the keys of a range that must exist, going by the changes known before `time`. */
  knownBefore(time: number, from: string, end: string | undefined): readonly string[] {
    this.byTime ??= new ExistingKeys(
      this.changes.keys
        .flatMap((key) => this.changes.newestOf(key))
        .sort((a, b) => a.knownAt - b.knownAt),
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
    return (this.unknown.get(change.key) ?? []).some(({ guard = 0, value, lease, operation }) => {
      const mayFollow = (guard === 0 || guard >= change.rev) && operation.call < before;
      return mayFollow && (value === null || lease !== undefined);
    });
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

  /** Records acknowledged puts and returns the deletions, which must be recorded last. */
  private noteWrites(): ObjectWrite[] {
    const deletions: ObjectWrite[] = [];
    for (const write of this.writes) {
      const { operation, key, value, lease, outcome, rev } = write;
      if (value !== null && lease !== undefined && lease !== '0') this.leases.set(value, lease);
      if (outcome === 'unknown' || (outcome === 'done' && rev === 0)) {
        addTo(this.unknown, key, write);
      } else if (outcome === 'done' && value === null) {
        if (!write.deletedNothing) deletions.push(write);
      } else if (outcome === 'done') {
        this.note({ key, rev, value, operation, knownAt: operation.return, isAcknowledged: true });
      }
    }
    return deletions;
  }

  /** Records only the first deletion of each existing object version; others changed nothing. */
  private noteDeletions(deletions: ObjectWrite[]): void {
    const deleted = new Set<string>();
    deletions.sort((a, b) => a.rev - b.rev);
    for (const { operation, key, guard, rev } of deletions) {
      const identity = `${guard} ${key}`;
      const isKnown = this.noted.has(identity) || this.mayBeRecreated(key, operation.return);
      if (guard !== undefined && (deleted.has(identity) || !isKnown)) continue;
      deleted.add(identity);
      const knownAt = operation.return;
      this.note({ key, rev, value: null, operation, knownAt, isAcknowledged: true });
    }
  }

  private noteEvents(log: WatchLog): void {
    for (const { events, time = Infinity } of log.responses) {
      for (const event of events) {
        const { key, rev, type, value = '', prev } = event;
        if (key === COMPACTION_KEY) continue;
        const seen = { log, event, knownAt: time, isAcknowledged: false };
        this.note({ key, rev, value: type === 'delete' ? null : value, ...seen });
        const { mod = 0 } = prev ?? {};
        if (prev !== undefined && mod > 0) this.note({ key, rev: mod, value: prev.value, ...seen });
      }
    }
  }

  private note(change: LedgerChange): void {
    const identity = `${change.rev} ${change.key}`;
    const known = getOrInsert(this.noted, identity, () => change);
    if (known.value !== change.value) this.contradiction ??= { one: known, other: change };
    const knownAt = Math.min(known.knownAt, change.knownAt);
    // The acknowledged write is the best evidence of a change.
    const best = change.isAcknowledged && !known.isAcknowledged ? change : known;
    if (best !== known || knownAt < known.knownAt) this.noted.set(identity, { ...best, knownAt });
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
 * Looks up the revision at which reads and watches show a write, to compare with its header. A put
 * is identified by its unique value, and a deletion by the revision that it removed.
 */
function observedRevisions(
  views: readonly ObjectView[],
  watches: readonly WatchLog[],
): (write: ObjectWrite) => number | undefined {
  const [byValue, byDeletion] = [new Map<string, number>(), new Map<string, number>()];
  // The first observed revision is kept; other rules report conflicting ones.
  const note = (key: string, value: string, mod: number): number =>
    getOrInsert(byValue, `${key} ${value}`, () => mod);
  for (const { output } of views) for (const kv of output.kvs) note(kv.key, kv.value, kv.mod);
  for (const { type, key, value = '', rev, prev } of watches.flatMap(eventsOf)) {
    const { mod = 0 } = prev ?? {};
    if (mod > 0) note(key, prev!.value, mod);
    if (type === 'put') note(key, value, rev);
    else if (mod > 0) byDeletion.set(`${mod} ${key}`, rev);
  }
  return ({ key, value, guard }) =>
    value === null ? byDeletion.get(`${guard} ${key}`) : byValue.get(`${key} ${value}`);
}

/** Blames an operation for contradicting a known change. */
export function contradicts(message: string, culprit: Operation, change?: LedgerChange): Violation {
  const { operations, lines = [] } = proofOf(change);
  return { ...blame(message, ...operations.filter((op) => op !== culprit), culprit), lines };
}
