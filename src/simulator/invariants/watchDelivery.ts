/**
 * Checks etcd's six watch guarantees (ordered, unique, reliable, atomic, resumable, bookmarkable)
 * with a single comparison against the changes that the members applied.
 */
import { covers } from '../../history';
import type { KvEvent, KvWatchResponse } from '../../reference/kv';
import type { NodeId } from '../../reference/raft/types';
import type { Invariant, Report } from './invariant';

/** One watch client, across all of its connections. */
export interface WatchView {
  readonly id: number;
  /** The watched key; undefined for all keys. */
  readonly key: string | undefined;
  /** The end of the watched range, as in etcd: '' for a single key. */
  readonly end: string;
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

  received(view: WatchView, member: NodeId, response: KvWatchResponse): void {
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

  private fail(view: WatchView, member: NodeId, problem: string): void {
    const keys = view.end === '' ? (view.key ?? 'all keys') : JSON.stringify([view.key, view.end]);
    this.report(this, `watcher ${view.id} of ${keys} at n${member} ${problem}`);
  }
}

function isSameEvent(a: KvEvent, b: KvEvent): boolean {
  return (
    a.type === b.type &&
    a.kv.key === b.kv.key &&
    a.kv.modRevision === b.kv.modRevision &&
    a.kv.version === b.kv.version &&
    a.kv.createRevision === b.kv.createRevision
  );
}

function describe(event: KvEvent | undefined): string {
  if (event === undefined) return 'nothing';
  return `the ${event.type} of ${event.kv.key} at revision ${event.kv.modRevision}`;
}
