/**
 * The watches of one client. It creates them on each new stream, resuming where they were, joins
 * fragments, and passes each response to `WatchDelivery` for the watches that it concerns.
 */
import {
  defaultWatch,
  type KvEvent,
  type KvWatchResponse,
  type KvWatchStream,
} from '../../reference/kv';
import { NO_WATCH } from '../../reference/kv/watch/watch';
import type { SimMember } from '../cluster/simMember';
import type { WatchView } from '../invariants/watchDelivery';
import { keyName } from '../plan/keyName';
import type { PlannedWatch, PlannedWatcher } from '../plan/plan';
import { rangeEndOf } from '../plan/requests';
import type { SimWorld } from '../world';

interface Watch {
  readonly plan: PlannedWatch;
  readonly view: WatchView;
  /** Whether the current stream has reported that the watch is canceled. */
  isCanceled: boolean;
}

/** A watch on a future revision starts this many revisions ahead. */
const FUTURE_REVISION_OFFSET = 3;
/** Range end that covers every key a plan can use. */
const ALL_KEYS_END = '\0';

export class StreamWatches {
  /** A stream numbers its watches from 0, so a watch's id is its position in this list. */
  readonly watches: readonly Watch[];
  private fragments: KvEvent[] = [];

  constructor(
    private readonly world: SimWorld,
    readonly id: number,
    watcher: PlannedWatcher,
  ) {
    this.watches = [watcher, ...(watcher.others ?? [])].map((plan) => {
      const key = plan.key === undefined ? undefined : keyName(plan.key);
      const { filter, prevKv = false } = plan;
      const view = { ...world.watches.watcher(id, key, rangeEndOf(plan)), filter, prevKv };
      return { plan, view, isCanceled: false };
    });
  }

  /** Creates the watches on a new stream of a member that is at `revision`. */
  createOn(stream: KvWatchStream, revision: number): void {
    this.fragments = [];
    for (const watch of this.watches) {
      const { key, end } = watch.view;
      const { filter, prevKv = false, fragment = false, progressNotify = false } = watch.plan;
      watch.isCanceled = false;
      stream.create({
        ...defaultWatch,
        key: key ?? 'k',
        rangeEnd: key === undefined ? ALL_KEYS_END : end,
        startRevision: this.startRevisionOf(watch, revision),
        noPut: filter === 'noPut',
        noDelete: filter === 'noDelete',
        prevKv,
        fragment,
        progressNotify,
      });
    }
  }

  /** Returns the first revision that an open watch is still waiting for, up to `revision`. */
  awaitedUpTo(revision: number): number | undefined {
    const open = this.watches.filter(({ isCanceled }) => !isCanceled);
    // A stream reports no progress while one of its watches starts in the future.
    if (open.some(({ view }) => view.next > revision + 1)) return undefined;
    return open.find(({ view }) => view.next <= revision)?.view.next;
  }

  /** Checks a response. Returns true if it ends a watch that the client had not canceled. */
  received({ id: member, driver }: SimMember, response: KvWatchResponse): boolean {
    const { watches: delivery } = this.world;
    const { watchId, canceled, compactRevision } = response;
    const events = [...this.fragments, ...response.events];
    this.fragments = response.fragment ? events : [];
    if (response.fragment) return false;
    const concerned = this.watches.filter(
      ({ isCanceled }, id) => !isCanceled && (watchId === NO_WATCH || watchId === BigInt(id)),
    );
    if (concerned.length === 0 && watchId !== NO_WATCH) {
      const problem = `gets a response for watch ${watchId}, which is not open`;
      this.world.report(delivery, `watcher ${this.id} at n${member} ${problem}`);
    }
    for (const watch of concerned) {
      const { compactedRevision } = driver!.machine;
      delivery.received(watch.view, member, { ...response, events }, compactedRevision);
      watch.isCanceled = canceled;
    }
    const wasRequested = compactRevision === 0 && concerned[0]?.plan.cancelMs !== undefined;
    return canceled && !wasRequested;
  }

  private startRevisionOf({ plan, view }: Watch, revision: number): number {
    if (view.next > 0) {
      this.world.marks.hit('watch resumed');
      if (view.next <= revision) this.world.marks.hit('watch fell behind');
      return view.next;
    }
    if (plan.from === 'now') return 0;
    view.next = plan.from === 'first' ? 1 : revision + FUTURE_REVISION_OFFSET;
    return view.next;
  }
}
