/**
 * The changes that a history proves, each at its true revision.
 *
 * Any source can be the faulty one: a header, a read, a watch or the full history. A change is
 * `isConfirmed` only if something besides its own header shows its revision. A change that only one
 * doubtful source shows is left out.
 */

import { addTo } from '../../../src/base/helpers/lists';
import { covers, type Operation } from '../../../src/history';
import { countWhile } from '../../../src/base/helpers/countWhile';
import { getOrInsert, highestBefore } from '../../lookups';
import { ChangeIndex } from '../changeIndex';
import { isLinearizable } from '../revisions';
import { precedes } from '../rule';
import type { RuleInput } from '../subject';
import { coversKey, type WriteAttempt, type ReturnedKey, type ReadView } from './observations';
import { SightingIndex, type Sighting } from './sightings';

export interface KnownChange {
  readonly key: string;
  readonly rev: number;
  /** Null for a deletion; undefined for an append whose result was never observed. */
  value: string | null | undefined;
  /** The write that made the change, whether or not it was acknowledged. */
  readonly writer: WriteAttempt | undefined;
  isConfirmed: boolean;
  /** When a client first learned of the change. */
  knownAt: number;
  /** The operation that first revealed the change; undefined for a watch. */
  knownBy: Operation | undefined;
  /** The latest time at which the change was certainly not lost yet. */
  heldAt: number;
}

/** A change that a read should reflect but does not. */
export interface MissedChange {
  readonly change: KnownChange;
  /** What the read returned instead; undefined if the key was missing. */
  readonly shown: ReturnedKey | undefined;
}

/** Finds the writes that were in flight during a period, without scanning all earlier ones. */
class WritesByTime {
  private readonly byCall: readonly WriteAttempt[];
  /** For each write, the latest return among it and those called before it. */
  private readonly latestReturns: readonly number[];

  constructor(writes: readonly WriteAttempt[]) {
    this.byCall = writes.toSorted((a, b) => a.operation.call - b.operation.call);
    let latest = -Infinity;
    this.latestReturns = this.byCall.map(
      ({ operation }) => (latest = Math.max(latest, operation.return)),
    );
  }

  /** Whether `matches` accepts a write called by `to`. It may skip those that end before `from`. */
  some(from: number, to: number, matches: (write: WriteAttempt) => boolean): boolean {
    let at = countWhile(this.byCall, ({ operation }) => operation.call <= to) - 1;
    for (; at >= 0 && this.latestReturns[at]! >= from; at--)
      if (matches(this.byCall[at]!)) return true;
    return false;
  }
}

const cache = new WeakMap<RuleInput, KnownChanges>();

export function knownChangesOf(input: RuleInput): KnownChanges {
  return getOrInsert(cache, input, () => new KnownChanges(input));
}

export class KnownChanges {
  readonly sightings: SightingIndex;
  readonly changes: ChangeIndex<KnownChange>;
  /** The true revision of each acknowledged write whose header is wrong. */
  readonly corrected = new Map<Operation, number>();
  /** The full watch history has every revision up to this one, without gaps. */
  readonly completeUpTo: number;
  private readonly missed = new Map<ReadView, readonly MissedChange[]>();
  private readonly keys: readonly string[];
  /** Deletions by key; range deletions are under `undefined`. */
  private readonly deletions = new Map<string | undefined, WritesByTime>();
  /** Per key: the revisions that attached it to a lease, in ascending order. */
  private readonly leasedRevisions = new Map<string, number[]>();
  /** Delete requests by the revision in their response; those without a response are under 0. */
  private readonly deletionsByRev = new Map<number, WriteAttempt[]>();
  private readonly seenDeletions = new Map<string, number[]>();
  private readonly byCall: readonly KnownChange[];
  private readonly suffixMinRevs: readonly number[];
  /** Whether some long transaction was recorded with part of its operations omitted. */
  private readonly isAbridged: boolean;
  private floors: ((time: number) => Operation | undefined) | undefined;

  constructor(private readonly input: RuleInput) {
    this.sightings = new SightingIndex(input);
    const { attempts, all: sightings } = this.sightings;
    this.keys = [...new Set([...attempts, ...sightings].map(({ key }) => key))].sort();
    const deletions = attempts.filter(
      ({ text, outcome }) => text === null && outcome !== 'rejected',
    );
    for (const write of deletions) addTo(this.deletionsByRev, write.operation.rev ?? 0, write);
    for (const [key, writes] of Map.groupBy(deletions, (write) =>
      write.end ? undefined : write.key,
    )) {
      this.deletions.set(key, new WritesByTime(writes));
    }
    this.isAbridged = input.operations.some(({ input }) => 'omitted' in Object(input));
    const acked = attempts.filter(({ outcome }) => outcome === 'done');
    this.correctHeaders(acked);
    const changes = new Map<string, KnownChange[]>();
    for (const attempt of acked) this.noteAcknowledged(changes, attempt);
    for (const sighting of sightings) this.noteSighting(changes, sighting);
    for (const revisions of this.seenDeletions.values()) revisions.sort((a, b) => a - b);
    this.changes = new ChangeIndex([...changes.values()].flat());
    for (const change of this.changes.all) {
      if (change.writer?.isLeased) addTo(this.leasedRevisions, change.key, change.rev);
    }
    this.byCall = this.changes.all
      .filter(({ writer, isConfirmed }) => writer !== undefined && isConfirmed)
      .sort((a, b) => a.writer!.operation.call - b.writer!.operation.call);
    const lowest = this.byCall.map(({ rev }) => rev);
    for (let i = lowest.length - 2; i >= 0; i--) lowest[i] = Math.min(lowest[i]!, lowest[i + 1]!);
    this.suffixMinRevs = lowest;
    let complete = 1;
    for (const { rev } of input.replay?.events ?? []) if (rev === complete + 1) complete = rev;
    this.completeUpTo = complete;
  }

  /** Returns the revision of an operation, corrected if its header is wrong; 0 for none. */
  revisionOf(operation: Operation): number {
    return this.corrected.get(operation) ?? operation.rev ?? 0;
  }

  /** Whether any source shows a deletion of the key above `low` and up to `high`. */
  wasDeleted(key: string, low: number, high: number): boolean {
    const revisions = this.seenDeletions.get(key) ?? [];
    return (revisions[countWhile(revisions, (rev) => rev <= low)] ?? NaN) <= high;
  }

  /** Returns the confirmed changes of other operations at the same revision. */
  rivalsOf({ rev, writer }: KnownChange): readonly KnownChange[] {
    const isRival = (change: KnownChange): boolean =>
      change.writer?.operation !== writer?.operation;
    return this.changes.at(rev).filter((change) => change.isConfirmed && isRival(change));
  }

  /** The highest plausible revision that a response had reported when an operation was sent. */
  floorOf({ call }: Operation): { readonly rev: number; readonly operation?: Operation } {
    this.floors ??= highestBefore(
      this.input.operations.filter((op) => {
        const rev = this.revisionOf(op);
        return op.return < Infinity && isLinearizable(op) && rev > 0 && rev <= this.ceilingOf(op);
      }),
      (op) => op.return,
      (op) => this.revisionOf(op),
    );
    const operation = this.floors(call);
    return operation ? { rev: this.revisionOf(operation), operation } : { rev: 0 };
  }

  /** The highest revision that the store can have had when an operation returned. */
  ceilingOf({ return: end }: Operation): number {
    const later = countWhile(this.byCall, ({ writer }) => writer!.operation.call <= end);
    return (this.suffixMinRevs[later] ?? Infinity) - 1;
  }

  /** Returns the changes that were known before the read was sent but that it misses. */
  missedBefore(view: ReadView): readonly MissedChange[] {
    const lastKnown = (key: string) => this.changes.lastKnownBefore(key, view.operation.call);
    return getOrInsert(this.missed, view, () =>
      this.missesOf(view, this.ceilingOf(view.operation), lastKnown),
    );
  }

  /** Number of linearizable reads that missed a change which a later read returned. */
  get staleReads(): number {
    const isReadLater = ({ operation }: ReadView, { change }: MissedChange): boolean => {
      const sightings = (change.writer && this.sightings.sightingsOf(change.writer)) ?? [];
      return sightings.some(({ source, from }) => source === 'read' && from > operation.return);
    };
    const isStale = (view: ReadView) =>
      this.missedBefore(view).some((one) => isReadLater(view, one));
    return this.sightings.currentViews.filter(isStale).length;
  }

  /** Returns the changes up to a revision that the read misses. */
  missedUpTo(view: ReadView, revision: number, ceiling = revision): readonly MissedChange[] {
    return this.missesOf(view, ceiling, (key) => this.changes.last(key, revision));
  }

  /** Returns changes that a read misses although it shows a newer one, as no real state could. */
  omittedIn(view: ReadView): readonly MissedChange[] {
    const newest = view.kvs.reduce((most, { mod }) => Math.max(most, mod), 0);
    let ceiling = this.ceilingOf(view.operation);
    for (const { key, mod } of view.kvs) {
      const next = this.changes.firstAfter({ key, rev: mod });
      if (next?.isConfirmed && next.rev > newest) ceiling = Math.min(ceiling, next.rev - 1);
    }
    return this.missedUpTo(view, newest, ceiling);
  }

  private missesOf(
    view: ReadView,
    ceiling: number,
    expectedChangeOf: (key: string) => KnownChange | undefined,
  ): readonly MissedChange[] {
    const misses: MissedChange[] = [];
    const shownKeys = new Map(view.kvs.map((kv) => [kv.key, kv]));
    const { keys } = this;
    for (let i = countWhile(keys, (key) => key < view.key); i < keys.length; i++) {
      const key = keys[i]!;
      if (!covers(view, key)) break;
      const [change, shown] = [expectedChangeOf(key), shownKeys.get(key)];
      if (change === undefined || change.writer?.operation === view.operation) continue;
      const isMissed = shown
        ? this.isOlder(shown, change)
        : coversKey(view, key) && this.mustExist(view.operation, change, ceiling);
      if (isMissed) misses.push({ change, shown });
    }
    return misses;
  }

  /** Whether the read returned a real version of the key from before the change. */
  private isOlder({ key, value, mod }: ReturnedKey, change: KnownChange): boolean {
    if (mod >= change.rev || (value !== undefined && value === change.value)) return false;
    const changes = mod === 0 ? this.changes.ofKey(key) : this.changes.at(mod, key);
    const version = changes.findLast(
      (other) =>
        (mod > 0 && (value === undefined || other.value === undefined)) || other.value === value,
    );
    if (version === undefined || version.value === null || version.rev >= change.rev) return false;
    const older = version.writer?.operation;
    if (older !== undefined && older.call > change.knownAt) return false;
    return change.isConfirmed || (older !== undefined && precedes(older, change.writer!.operation));
  }

  /** Whether the changed key still existed for `reader`, because nothing can have deleted it. */
  mustExist(reader: Operation, change: KnownChange, ceiling: number): boolean {
    const { key, rev, value, writer, isConfirmed } = change;
    if (value === null || writer === undefined || writer.isLeased || this.isAbridged) return false;
    if (this.wasDeleted(key, rev, ceiling)) return false;
    const upTo = Math.min(ceiling, this.changes.all.at(-1)!.rev);
    if (isConfirmed && upTo <= this.completeUpTo) return true;
    // The read is at the revision of the change itself, so no deletion can lie in between.
    if (reader.rev === rev && rev <= this.completeUpTo + 1) return true;
    const leased = this.leasedRevisions.get(key) ?? [];
    if ((leased[countWhile(leased, (other) => other <= rev)] ?? NaN) <= ceiling) return false;
    const mayDelete = (write: WriteAttempt): boolean => {
      const { operation } = write;
      const isAcknowledged = operation.outcome === 'ok' && (operation.rev ?? 0) > 0;
      const isEarlier = isAcknowledged && isConfirmed && operation.rev! < rev;
      if (!covers(write, key) || precedes(operation, writer.operation)) return false;
      return !(isEarlier && operation.call < change.knownAt);
    };
    return ![key, undefined].some((name) => {
      return this.deletions.get(name)?.some(writer.operation.call, reader.return, mayDelete);
    });
  }

  /** Corrects a write's header revision if reads and watch events agree on a different one. */
  private correctHeaders(acked: readonly WriteAttempt[]): void {
    const unseen = new Set<string>();
    const seen = acked.map((attempt) => [attempt, this.sightings.sightingsOf(attempt)] as const);
    const confirmed = new Set<Operation>();
    for (const [{ key, operation }, sightings] of seen) {
      if (sightings?.length === 0) unseen.add(`${operation.rev} ${key}`);
      if (sightings?.some(({ rev }) => rev === operation.rev)) confirmed.add(operation);
    }
    for (const [{ key, operation }, sightings = []] of seen) {
      const logged = sightings.filter(({ source }) => source === 'log');
      const revisions = new Set((logged.length > 0 ? logged : sightings).map(({ rev }) => rev));
      revisions.delete(0);
      const [rev] = revisions;
      // Keep the header if another write to the key, which nobody observed, claims that revision.
      if (confirmed.has(operation) || revisions.size !== 1 || unseen.has(`${rev} ${key}`)) continue;
      this.corrected.set(operation, rev!);
    }
  }

  private noteAcknowledged(changes: Map<string, KnownChange[]>, writer: WriteAttempt): void {
    const { operation, text, hasDeleted, end } = writer;
    const rev = this.revisionOf(operation);
    if (rev === 0 || (text === null && !hasDeleted)) return;
    const value = operation.f === 'append' ? undefined : text;
    const known = { rev, value, isConfirmed: false, knownAt: operation.return };
    const keys = end ? this.keys.filter((key) => covers(writer, key)) : [writer.key];
    for (const key of keys) {
      const heldAt = operation.call;
      const change: KnownChange = { key, ...known, writer, knownBy: operation, heldAt };
      addTo(changes, `${rev} ${key}`, change);
    }
  }

  /** Finds the request behind a delete event, since a response may omit its deleted count. */
  private deleterOf({ key, rev, value, source }: Sighting): WriteAttempt | undefined {
    if (value !== null || source !== 'log') return undefined;
    const [first, second] =
      this.deletionsByRev.get(rev)?.filter((write) => covers(write, key)) ?? [];
    const isOnly =
      second === undefined &&
      !this.deletionsByRev.get(0)?.some((write) => {
        return covers(write, key) && write.operation.call < (first?.operation.call ?? 0);
      });
    return isOnly ? first : undefined;
  }

  private noteSighting(changes: Map<string, KnownChange[]>, sighting: Sighting): void {
    const { key, value, rev, source, from, to, operation } = sighting;
    if (rev <= 0) return;
    if (value === null) addTo(this.seenDeletions, key, rev);
    const writers = value === null ? [] : this.sightings.writersOf(key, value);
    const others = changes.get(`${rev} ${key}`) ?? [];
    let change = others.find(({ value: known, writer }) => {
      if (known !== undefined || value === null) return known === value;
      return value.endsWith(writer!.text!);
    });
    if (change === undefined) {
      const writer =
        writers.find(({ outcome }) => outcome !== 'rejected') ?? this.deleterOf(sighting);
      const isPending = writer?.outcome === 'indeterminate';
      if (!isPending && (source !== 'log' || (others.length > 0 && !writer))) return;
      const deleter = value === null ? writer?.operation : undefined;
      const times = { knownAt: deleter?.return ?? Infinity, heldAt: -Infinity };
      change = { key, rev, value, writer, isConfirmed: true, knownBy: deleter, ...times };
      addTo(changes, `${rev} ${key}`, change);
    }
    change.value = value;
    change.isConfirmed = true;
    change.heldAt = Math.max(change.heldAt, from);
    if (to < change.knownAt) {
      change.knownAt = to;
      change.knownBy = operation;
    }
  }
}
