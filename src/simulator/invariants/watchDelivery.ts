/**
 * Checks etcd's six watch guarantees (ordered, unique, reliable, atomic, resumable, bookmarkable)
 * with a single comparison against the changes that the members applied.
 */
import { covers } from '../../history';
import type { KeyValue, KvEvent, KvWatchResponse } from '../../reference/kv';
import type { NodeId } from '../../reference/raft/types';
import { sameBytes } from '../../reference/storage/bytes';
import { keyValueOf } from '../plan/commands';
import type { Invariant, Report } from './invariant';

/** One watch client, across all of its connections. */
export interface WatchView {
  readonly id: number;
  /** The watched key; undefined for all keys. */
  readonly key: string | undefined;
  /** The end of the watched range, as in etcd: '' for a single key. */
  readonly end: string;
  readonly filter?: 'noPut' | 'noDelete' | undefined;
  /** Whether the watch asked for previous values. They are not checked if this is undefined. */
  readonly prevKv?: boolean;
  /** The first revision that the watcher has not received; 0 until the watch is created. */
  next: number;
}

export class WatchDelivery implements Invariant {
  readonly name = 'watch';
  readonly sentence =
    'A watch gets every change once, in order, and no premature progress notification.';

  /** `changesAt` returns the changes of a revision, or undefined if no member has applied it. */
  constructor(
    private readonly report: Report,
    private readonly changesAt: (revision: number) => readonly KvEvent[] | undefined,
  ) {}

  watcher(id: number, key: string | undefined, end = ''): WatchView {
    return { id, key, end, next: 0 };
  }

  /** `compactedAt` is the member's compacted revision, up to which previous values may be gone. */
  received(view: WatchView, member: NodeId, response: KvWatchResponse, compactedAt = 0): void {
    const { canceled, compactRevision, created, revision, events } = response;
    if (canceled) {
      if (compactRevision > 0) this.compacted(view, member, compactRevision);
      return;
    }
    if (created) {
      if (view.next === 0) view.next = revision + 1;
      return;
    }
    const first = events[0]?.kv.modRevision;
    if (first !== undefined && first < view.next) {
      this.fail(view, member, `gets revision ${first}, but was already at ${view.next - 1}`);
      return;
    }
    this.compare(view, member, revision, events);
    if (view.prevKv !== undefined) this.comparePrevious(view, member, events, compactedAt);
    view.next = Math.max(view.next, revision + 1);
  }

  private compacted(view: WatchView, member: NodeId, compactRevision: number): void {
    if (compactRevision <= view.next) {
      const reason = `needs revision ${view.next}, yet gets ErrCompacted at ${compactRevision}`;
      this.fail(view, member, reason);
    }
    view.next = Math.max(view.next, compactRevision);
  }

  /** Checks that `events` are exactly the changes from `view.next` through revision `upTo`. */
  private compare(view: WatchView, member: NodeId, upTo: number, events: readonly KvEvent[]): void {
    const range = view.key === undefined ? undefined : { key: view.key, end: view.end };
    let position = 0;
    for (let revision = view.next; revision <= upTo; revision++) {
      const changes = this.changesAt(revision);
      if (changes === undefined) {
        this.fail(view, member, `got revision ${revision}, which no member has applied`);
        return;
      }
      for (const change of changes) {
        if (range !== undefined && !covers(range, change.kv.key)) continue;
        if (view.filter === (change.type === 'put' ? 'noPut' : 'noDelete')) continue;
        const actual = events[position++];
        if (actual !== undefined && isSameEvent(actual, change)) continue;
        this.fail(view, member, `should get ${describe(change)} next but gets ${describe(actual)}`);
        return;
      }
    }
    if (position < events.length) {
      this.fail(
        view,
        member,
        `gets ${describe(events[position])}, which is not expected up to revision ${upTo}`,
      );
    }
  }

  private comparePrevious(
    view: WatchView,
    member: NodeId,
    events: readonly KvEvent[],
    compactedAt: number,
  ): void {
    for (const event of events) {
      const { kv, prevKv: actual } = event;
      if (actual === undefined && kv.modRevision <= compactedAt) continue;
      const expected = view.prevKv === true ? this.versionBefore(kv) : undefined;
      if (isSameKv(actual, expected)) continue;
      const previous = `the previous value ${describeKv(actual)}, not ${describeKv(expected)}`;
      this.fail(view, member, `gets ${describe(event)} with ${previous}`);
    }
  }

  private versionBefore({ key, modRevision }: KeyValue): KeyValue | undefined {
    for (let revision = modRevision - 1; revision > 1; revision--) {
      const change = this.changesAt(revision)?.find(({ kv }) => kv.key === key);
      if (change !== undefined) return change.type === 'put' ? change.kv : undefined;
    }
    return undefined;
  }

  private fail(view: WatchView, member: NodeId, problem: string): void {
    const keys = view.end === '' ? (view.key ?? 'all keys') : JSON.stringify([view.key, view.end]);
    this.report(this, `watcher ${view.id} of ${keys} at n${member} ${problem}`);
  }
}

function isSameEvent(a: KvEvent, b: KvEvent): boolean {
  return a.type === b.type && isSameKv(a.kv, b.kv);
}

function isSameKv(a: KeyValue | undefined, b: KeyValue | undefined): boolean {
  if (a === b || a === undefined || b === undefined) return a === b;
  return (
    a.key === b.key &&
    a.modRevision === b.modRevision &&
    a.version === b.version &&
    a.createRevision === b.createRevision &&
    a.lease === b.lease &&
    sameBytes(a.value, b.value)
  );
}

function describe(event: KvEvent | undefined): string {
  if (event === undefined) return 'nothing';
  const { type, kv } = event;
  const content = type === 'put' ? ` ${describeKv(kv)}` : '';
  return `the ${type} of ${kv.key} at revision ${kv.modRevision}${content}`;
}

function describeKv(kv: KeyValue | undefined): string {
  return kv === undefined ? 'none' : JSON.stringify(keyValueOf(kv));
}
