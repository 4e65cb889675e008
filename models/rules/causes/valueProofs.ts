/**
 * Proves from values and real time alone that a write is gone. The detectors find losses by their
 * revisions, which may be the very thing that a store gets wrong, so each claim must pass here too.
 */
import { countWhile } from '../../../src/base/helpers/countWhile';
import { covers, type Operation } from '../../../src/history';
import { getOrInsert } from '../../lookups';
import { precedes } from '../rule';
import type { RuleInput } from '../subject';
import { eventsOf } from '../watchExpectations';
import { isFinalRead } from './finalReads';
import { knownChangesOf } from './knownChanges';
import { coversKey, type WriteAttempt } from './observations';
import type { Sighting, SightingIndex } from './sightings';

/** An operation that found a key with some value, or without one. */
interface Observation {
  readonly operation: Operation;
  /** The write that ended last among all that can have left the key so. */
  readonly source: Operation | undefined;
}

interface KeyObservations {
  /** In call order: the time of each observation, and the one from it on with the oldest source. */
  readonly oldestSince: readonly (readonly [number, Observation])[];
  readonly finals: readonly Observation[];
  readonly overwrites: readonly Observation[];
}

const endOf = (source: Operation | undefined): number => source?.return ?? -Infinity;
const later = (a: Operation | undefined, b: Operation | undefined) => (endOf(a) < endOf(b) ? b : a);

function memberCountOf(operations: readonly Operation[]): number {
  return new Set(operations.map(({ member }) => member)).size;
}

export class ValueProofs {
  private readonly sightings: SightingIndex;
  private readonly byKey = new Map<string, KeyObservations>();
  private readonly untimely = new Map<WriteAttempt, boolean>();
  private hasWrongRevisions: boolean | undefined;
  private memberCount: number | undefined;
  private loggedUntil: number | undefined;

  constructor(private readonly subject: RuleInput) {
    this.sightings = knownChangesOf(subject).sightings;
  }

  /** Returns the operations that show the write to be gone; none if the full history shows that. */
  proofOf(write: WriteAttempt | undefined): readonly Operation[] | undefined {
    if (write === undefined) return undefined;
    const seen = this.sightings.sightingsOf(write);
    // An observation proves nothing if the store had the value again afterwards.
    const since = (seen ?? []).reduce(
      (time, one) => Math.max(time, this.heldAt(one)),
      this.appliedAt(write),
    );
    const { operation, source } = this.lastingMissOf(write, since) ?? {};
    if (operation) return source ? [source, operation] : [operation];
    const isUnlogged = seen?.every((one) => one.source !== 'log') === true;
    return isUnlogged && since < this.lastLoggedCall() ? [] : undefined;
  }

  /** Whether some operation after the write found an older value, even if only for a while. */
  isMissed(write: WriteAttempt): boolean {
    return this.missOf(write, this.appliedAt(write)) !== undefined;
  }

  get hasMissedWrite(): boolean {
    return this.sightings.attempts.some((one) => one.outcome !== 'rejected' && this.isMissed(one));
  }

  /** Returns a time at or after which the store still had a value. */
  private heldAt({ source, key, from, successor }: Sighting): number {
    if (source === 'log') return -Infinity;
    const [next, other] = this.sightings.writersOf(key, successor ?? '');
    return Math.max(from, next && !other ? next.operation.call : -Infinity);
  }

  /**
   * Finds an observation that is more than a stale read: all final reads, or a write that replaced
   * an older value. Any other read needs revisions as further evidence, so those must be sound.
   */
  private lastingMissOf(write: WriteAttempt, since: number): Observation | undefined {
    const miss = this.missOf(write, since);
    if (miss === undefined) return undefined;
    this.hasWrongRevisions ??= isMisnumbered(this.sightings);
    if (
      !this.hasWrongRevisions &&
      !isFinalRead(miss.operation, this.subject) &&
      !this.isLogged(write)
    )
      return miss;
    const { finals, overwrites } = this.observationsOf(write.key);
    const isOlder = ({ operation, source }: Observation): boolean =>
      operation.call > since && endOf(source) < write.operation.call;
    const isGone = finals.length > 0 && finals.every(isOlder) && !this.mayLag(finals, write);
    return isGone ? finals[0] : overwrites.find(isOlder);
  }

  /** Whether these reads come from a minority of the members, which admits that it is behind. */
  private mayLag(reads: readonly Observation[], write: WriteAttempt): boolean {
    const operations = reads.map(({ operation }) => operation);
    const isBehind = operations.every(({ rev }) => rev && rev < (write.operation.rev ?? 0));
    this.memberCount ??= memberCountOf(this.subject.operations);
    return isBehind && 2 * memberCountOf(operations) < this.memberCount;
  }

  /** Whether the history that was read at the end has the write, or a deletion in its place. */
  private isLogged(write: WriteAttempt): boolean {
    const { sightings, subject } = this;
    const { key, text, operation } = write;
    if (text !== null)
      return sightings.sightingsOf(write)?.some(({ from }) => from === Infinity) === true;
    if (subject.facts.hasWholePast !== true) return false;
    let isDeleted = false;
    for (const { key: changed, value } of subject.replay?.events ?? []) {
      if (changed !== key) continue;
      const writer = value === undefined ? undefined : sightings.writersOf(key, value)[0];
      if (writer && precedes(operation, writer.operation)) break;
      isDeleted ||= value === undefined;
      if (writer && precedes(writer.operation, operation)) isDeleted = false;
    }
    return isDeleted;
  }

  /** Whether a write took effect at an unknown time, because it was rejected or applied twice. */
  private isUntimely(write: WriteAttempt): boolean {
    return getOrInsert(this.untimely, write, () => {
      const seen = this.sightings.sightingsOf(write) ?? [];
      const events = seen.filter(({ source }) => source === 'log' || source === 'event');
      const streams = [...Map.groupBy(events, ({ watch }) => watch).values()];
      const isDoubled = streams.some((all) => all.some(({ rev }) => rev !== all[0]!.rev));
      return isDoubled || (write.outcome === 'rejected' && seen.length > 0);
    });
  }

  private appliedAt(write: WriteAttempt): number {
    const seen = this.sightings.sightingsOf(write) ?? [];
    return seen.reduce((time, { to }) => Math.min(time, to), write.operation.return);
  }

  private missOf({ key, operation }: WriteAttempt, since: number): Observation | undefined {
    const all = this.observationsOf(key).oldestSince;
    const oldest = all[countWhile(all, ([call]) => call <= since)]?.[1];
    return endOf(oldest?.source) < operation.call ? oldest : undefined;
  }

  /** Returns when the last write of the full history was sent, unless that history drops values. */
  private lastLoggedCall(): number {
    if (this.loggedUntil !== undefined) return this.loggedUntil;
    let until = -Infinity;
    for (const write of this.sightings.attempts) {
      const seen = this.sightings.sightingsOf(write) ?? [];
      if (seen.some(({ source }) => source === 'log'))
        until = Math.max(until, write.operation.call);
      else if (seen.some(({ operation }) => operation && isFinalRead(operation, this.subject)))
        return (this.loggedUntil = -Infinity);
    }
    return (this.loggedUntil = until);
  }

  private observationsOf(key: string): KeyObservations {
    return getOrInsert(this.byKey, key, () => {
      let oldest: Observation | undefined;
      const { reads, overwrites } = this.observe(key);
      const newestFirst = [...reads, ...overwrites].sort(
        (a, b) => b.operation.call - a.operation.call,
      );
      const entries = newestFirst.map((one) => {
        if (oldest === undefined || endOf(one.source) <= endOf(oldest.source)) oldest = one;
        return [one.operation.call, oldest] as const;
      });
      const finals = reads.filter(({ operation }) => isFinalRead(operation, this.subject));
      return { oldestSince: entries.reverse(), finals, overwrites };
    });
  }

  private observe(key: string): Record<'reads' | 'overwrites', readonly Observation[]> {
    const { sightings, subject } = this;
    const writes = sightings.attempts.filter((write) => covers(write, key));
    const appends = writes.filter(({ operation }) => operation.f === 'append');
    const removals = writes
      .filter(
        ({ text, isLeased, outcome }) => (text === null || isLeased) && outcome !== 'rejected',
      )
      .map(({ operation }) => operation)
      .sort((a, b) => a.call - b.call);
    let last: Operation | undefined;
    const lastRemovals = removals.map((operation) => (last = later(last, operation)));
    const showing = (operation: Operation, value: string | undefined): readonly Observation[] => {
      if (value === undefined) return [];
      const exact = sightings.writersOf(key, value);
      const sources =
        exact.length > 0 ? exact : appends.filter(({ text }) => value.endsWith(text!));
      if (sources.some((one) => this.isUntimely(one))) return [];
      const source = sources.map((one) => one.operation).reduce(later, undefined);
      return source === undefined ? [] : [{ operation, source }];
    };
    const reads = sightings.views.flatMap((view) => {
      if (view.state !== 'current' || !coversKey(view, key)) return [];
      const { operation, kvs } = view;
      const shown = kvs.find((kv) => kv.key === key);
      const begun = countWhile(removals, ({ call }) => call <= operation.return);
      return shown
        ? showing(operation, shown.value)
        : { operation, source: lastRemovals[begun - 1] };
    });
    // The previous value of an event is what its write has found.
    const overwrites = (subject.watches ?? []).flatMap(eventsOf).flatMap((event) => {
      const [writer, other] = event.key === key ? sightings.writersOf(key, event.value ?? '') : [];
      return writer && !other ? showing(writer.operation, event.prev?.value) : [];
    });
    return { reads, overwrites };
  }
}

/** Whether a value has two revisions, or outlived a later write that has no higher revision. */
function isMisnumbered(sightings: SightingIndex): boolean {
  const writes = sightings.attempts.flatMap((write) => {
    const seen = (sightings.sightingsOf(write) ?? []).filter(({ rev }) => rev > 0);
    if (write.outcome !== 'done' || seen.length === 0) return [];
    const reads = seen.filter(({ source }) => source === 'read');
    const { rev } = seen[0]!;
    const heldAt = reads.reduce((time, { from }) => Math.max(time, from), -Infinity);
    return { op: write.operation, rev, heldAt, isAmbiguous: reads.some((one) => one.rev !== rev) };
  });
  writes.sort((a, b) => a.op.call - b.op.call);
  const sentUntil = (time: number): number => countWhile(writes, ({ op }) => op.call <= time);
  // The lowest revision from each write on keeps the search linear where revisions only grow.
  let min = Infinity;
  const lowest = writes
    .toReversed()
    .map(({ rev }) => (min = Math.min(min, rev)))
    .reverse();
  return writes.some(({ op, rev, heldAt, isAmbiguous }) => {
    const next = sentUntil(op.return);
    const later = (lowest[next] ?? Infinity) > rev ? [] : writes.slice(next, sentUntil(heldAt));
    return isAmbiguous || later.some((one) => one.rev <= rev && one.op.return < heldAt);
  });
}
