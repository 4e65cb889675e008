/**
 * Checks what applies to every watch, whatever a test is about: it is created once, delivers each
 * event once and in order, is canceled once, and is silent afterwards.
 */
import { findingKinds, type FindingKind } from '../../../models';
import type { WatchResponse } from '../../../src/api';
import { violation, watchMark, type FailVerdict, type Stage } from '../../stage';

interface WatchState {
  /** Revision of the newest event. */
  revision: bigint;
  /** The events of that revision. */
  readonly events: Set<string>;
  /** A client may cancel a watch that the store has compacted, so each cause may occur once. */
  readonly cancellations: Set<'compacted' | 'canceled'>;
}

const excessResponse: FindingKind = {
  kind: 'excess-watch-response',
  failureTitle: 'A watch received a response that must not follow the earlier ones',
  category: 'events',
};

/** The first failure on any stream of a test, kept for the check at the end of that test. */
const firstFailures = new WeakMap<Stage, FailVerdict>();

export function firstAuditFailure(stage: Stage): FailVerdict | undefined {
  return firstFailures.get(stage);
}

/** Audits the responses of one stream. */
export class WatchAudit {
  failure: FailVerdict | undefined;
  private readonly watches = new Map<bigint, WatchState>();

  constructor(private readonly stage: Stage) {}

  observe(response: WatchResponse): void {
    if (this.failure !== undefined) return;
    const failure = this.failureIn(response);
    if (failure === undefined) return;
    // A watch whose id the store chose is recorded without an id, so the trace cannot show it.
    this.failure = { ...failure, step: watchMark(Number(response.watchId) || undefined) };
    if (!firstFailures.has(this.stage)) firstFailures.set(this.stage, this.failure);
  }

  private failureIn(response: WatchResponse): FailVerdict | undefined {
    const { watchId, created, canceled } = response;
    // Rejected create requests and responses to progress requests belong to no watch.
    if ((created && canceled) || watchId < 0n) return undefined;
    if (created) {
      if (this.watches.get(watchId)?.cancellations.size === 0) {
        return excess('created-again', 'A watch was created twice', 'created a second time');
      }
      this.watches.set(watchId, { revision: 0n, events: new Set(), cancellations: new Set() });
    }
    const watch = this.watches.get(watchId);
    if (watch === undefined) return undefined;
    return eventFailure(watch, response) ?? cancellationFailure(watch, response);
  }
}

function eventFailure(watch: WatchState, { events }: WatchResponse): FailVerdict | undefined {
  for (const { type, kv } of events) {
    const [key, revision] = [kv?.key.toString('latin1') ?? '', kv?.modRevision ?? 0n];
    const event = `an event of ${JSON.stringify(key)} at revision ${revision}`;
    if (watch.cancellations.size > 0) {
      const title = 'A watch received an event after it was canceled';
      return excess('after-cancellation', title, `${event} after the cancellation`);
    }
    if (revision > watch.revision) watch.events.clear();
    const expected = 'each event once, in order';
    if (revision < watch.revision) {
      const actual = `${event} after revision ${watch.revision}`;
      return violation(actual, expected, { kind: findingKinds.disorder });
    }
    if (watch.events.has(`${type} ${key}`)) {
      return violation(`${event} a second time`, expected, { kind: findingKinds.duplicates });
    }
    watch.revision = revision;
    watch.events.add(`${type} ${key}`);
  }
  return undefined;
}

function cancellationFailure(
  { cancellations }: WatchState,
  { canceled, compactRevision }: WatchResponse,
): FailVerdict | undefined {
  if (!canceled) return undefined;
  const cause = compactRevision > 0n ? 'compacted' : 'canceled';
  if (cancellations.has(cause)) {
    const actual = `canceled${cause === 'compacted' ? ' as compacted' : ''} a second time`;
    return excess('canceled-again', 'A watch was canceled more than once', actual);
  }
  cancellations.add(cause);
  return undefined;
}

function excess(trait: string, title: string, actual: string): FailVerdict {
  return violation(actual, 'no such response', { kind: excessResponse, title, traits: [trait] });
}
