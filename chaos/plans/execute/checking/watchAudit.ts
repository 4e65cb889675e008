/**
 * Checks what applies to every watch on a stream, whatever a test is about: it is created once,
 * follows the history rules for watches, is canceled once, and is silent afterwards.
 */
import type { FindingKind } from '../../../../models';
import { checkWatches } from '../../../../models/rules/watch';
import type { WatchResponse } from '../../../../src/api';
import { FROM_KEY, toText } from '../../../../src/etcd/client';
import type { WatchResponse as LoggedResponse } from '../../../../src/history';
import { violation, watchMark, type FailVerdict } from '../../../stage';

interface WatchState {
  readonly responses: LoggedResponse[];
  /** A client may cancel a watch that the store has compacted, so each cause may occur once. */
  readonly cancellations: Set<'compacted' | 'canceled'>;
}

/** etcd serves watches that are behind every 100 ms, so a surplus response comes in this time. */
export const SETTLE_MS = 250;

const orderRules = ['watch-ordered', 'watch-unique', 'watch-bookmarkable'];

const excessResponse: FindingKind = {
  kind: 'excess-watch-response',
  failureTitle: 'A watch received a response that must not follow the earlier ones',
  category: 'events',
};

/** The title of each kind of excess response, and what the watch got. */
const excesses = {
  'created-again': ['A watch was created twice', 'created a second time'],
  'canceled-again': ['A watch was canceled more than once', 'canceled a second time'],
  'after-cancellation': [
    'A watch received an event after it was canceled',
    'an event after the cancellation',
  ],
  'foreign-rejection': [
    'A watch was canceled in place of a rejected one',
    'the rejection of another watch',
  ],
} as const;

export class WatchAudit {
  private readonly watches = new Map<bigint, WatchState>();
  /** The first excess response of each watch, in the order of arrival. */
  private readonly excesses = new Map<bigint, keyof typeof excesses>();

  get hasExcess(): boolean {
    return this.excesses.size > 0;
  }

  isCanceled(id: bigint): boolean {
    return Boolean(this.watches.get(id)?.cancellations.size);
  }

  revisionsOf(id: bigint): readonly number[] {
    const { responses = [] } = this.watches.get(id) ?? {};
    return responses.flatMap(({ events }) => events.map(({ rev }) => rev));
  }

  observe(response: WatchResponse): void {
    // Responses to progress requests, and most rejections, belong to no watch.
    const excess = response.watchId < 0n ? undefined : this.record(response);
    if (excess && !this.excesses.has(response.watchId)) this.excesses.set(response.watchId, excess);
  }

  firstFailure(): FailVerdict | undefined {
    const id = [...this.excesses.keys(), ...this.watches.keys()].find((one) => this.failureOf(one));
    return id === undefined ? undefined : this.failureOf(id);
  }

  failureOf(id: bigint): FailVerdict | undefined {
    // A watch whose id the store chose is recorded without an id, so the trace cannot show it.
    const step = watchMark(Number(id) || undefined);
    const trait = this.excesses.get(id);
    if (trait !== undefined) {
      const [title, actual] = excesses[trait];
      const details = { step, kind: excessResponse, title, cause: trait, traits: [trait] };
      return violation(actual, 'no such response', details);
    }
    const { responses = [] } = this.watches.get(id) ?? {};
    if (responses.length === 0) return undefined;
    const log = { name: String(id), request: { key: '', end: FROM_KEY }, responses };
    for (const { rule, check, violation: found } of checkWatches([log], undefined))
      if (found !== undefined && orderRules.includes(rule))
        return violation(found.message, check.title, { step, kind: found.kind ?? check });
    return undefined;
  }

  private record(response: WatchResponse): keyof typeof excesses | undefined {
    const { watchId, created, canceled, compactRevision, fragment, header } = response;
    const isOpen = this.watches.get(watchId)?.cancellations.size === 0;
    if (created && isOpen) return canceled ? 'foreign-rejection' : 'created-again';
    if (created && canceled) return undefined;
    if (created) this.watches.set(watchId, { responses: [], cancellations: new Set() });
    const watch = this.watches.get(watchId);
    if (watch === undefined) return undefined;
    const events = response.events.map(({ type, kv }) => ({
      type: Number(type) === 0 ? ('put' as const) : ('delete' as const),
      key: kv === undefined ? '' : toText(kv.key),
      rev: Number(kv?.modRevision ?? 0n),
    }));
    if (events.length > 0 && watch.cancellations.size > 0) return 'after-cancellation';
    const isProgress = events.length === 0 && !created && !canceled && !fragment;
    if (events.length > 0 || isProgress)
      watch.responses.push({ rev: Number(header?.revision ?? 0n), events, isProgress });
    const cause = compactRevision > 0n ? 'compacted' : 'canceled';
    if (canceled && watch.cancellations.has(cause)) return 'canceled-again';
    if (canceled) watch.cancellations.add(cause);
    return undefined;
  }
}
