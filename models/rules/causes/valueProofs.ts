/**
 * Proves from values and real time alone that a write is gone. The detectors find losses by their
 * revisions, which may be the very thing that a store gets wrong, so each claim must pass here too.
 */

import { countWhile } from '../../../src/basics/countWhile';
import type { Operation } from '../../../src/history';
import type { RuleInput } from '../subject';
import { eventsOf } from '../watchExpectations';
import { knownChangesOf } from './knownChanges';
import { coversKey, isInKeyRange, type WriteAttempt } from './observations';
import type { SightingIndex } from './sightings';

/** An operation that found a key with some value, or without one. */
interface Observation {
  readonly operation: Operation;
  /** The write that ended last among all that can have left the key so. */
  readonly source: Operation | undefined;
}

const endOf = (source: Operation | undefined): number => source?.return ?? -Infinity;
const later = (a: Operation | undefined, b: Operation | undefined) => (endOf(a) < endOf(b) ? b : a);

export class ValueProofs {
  private readonly sightings: SightingIndex;
  /** Per key and in call order: each observation, and the one from it on with the oldest source. */
  private readonly byKey = new Map<string, readonly (readonly [number, Observation])[]>();
  private loggedUntil: number | undefined;

  constructor(private readonly subject: RuleInput) {
    this.sightings = knownChangesOf(subject).sightings;
  }

  /** Returns the operations that show the write to be gone; none if the full history shows that. */
  proofOf(write: WriteAttempt | undefined): readonly Operation[] | undefined {
    if (write === undefined) return undefined;
    const seen = this.sightings.sightingsOf(write);
    // An observation proves nothing if a later read returned the value after all.
    const reads = (seen ?? []).filter(({ source }) => source === 'read');
    const since = reads.reduce((time, { from }) => Math.max(time, from), this.appliedAt(write));
    const { operation, source } = this.missOf(write, since) ?? {};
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

  private appliedAt(write: WriteAttempt): number {
    const seen = this.sightings.sightingsOf(write) ?? [];
    return seen.reduce((time, { to }) => Math.min(time, to), write.operation.return);
  }

  private missOf({ key, operation }: WriteAttempt, since: number): Observation | undefined {
    const all = this.observationsOf(key);
    const oldest = all[countWhile(all, ([call]) => call <= since)]?.[1];
    return endOf(oldest?.source) < operation.call ? oldest : undefined;
  }

  /** Returns when the last write of the full history was sent, unless that history drops values. */
  private lastLoggedCall(): number {
    if (this.loggedUntil !== undefined) return this.loggedUntil;
    const { firstFinalProcess = Infinity } = this.subject.facts;
    let until = -Infinity;
    for (const write of this.sightings.attempts) {
      const seen = this.sightings.sightingsOf(write) ?? [];
      if (seen.some(({ source }) => source === 'log'))
        until = Math.max(until, write.operation.call);
      else if (seen.some(({ operation }) => (operation?.process ?? -1) >= firstFinalProcess))
        return (this.loggedUntil = -Infinity);
    }
    return (this.loggedUntil = until);
  }

  private observationsOf(key: string): readonly (readonly [number, Observation])[] {
    if (!this.byKey.has(key)) {
      let oldest: Observation | undefined;
      const newestFirst = this.observe(key).sort((a, b) => b.operation.call - a.operation.call);
      const entries = newestFirst.map((one) => {
        if (oldest === undefined || endOf(one.source) <= endOf(oldest.source)) oldest = one;
        return [one.operation.call, oldest] as const;
      });
      this.byKey.set(key, entries.reverse());
    }
    return this.byKey.get(key)!;
  }

  private observe(key: string): Observation[] {
    const { sightings, subject } = this;
    const writes = sightings.attempts.filter((write) => isInKeyRange(write, key));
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
    return [...reads, ...overwrites];
  }
}
