/**
 * Simulated watch clients. They read at their own pace, request progress, disconnect, resume, and
 * fail over when their member crashes. `WatchDelivery` checks their events. A slow watcher takes
 * one response at a time, so it falls behind and must be sent old revisions from the store.
 */
import { type KvWatchResponse, type KvWatchStream, defaultWatch } from '../../reference/kv';
import type { WatchView } from '../invariants/watchDelivery';
import { keyName } from '../plan/operations';
import type { PlannedWatcher } from '../plan/plan';
import type { SimMember } from '../cluster/simMember';
import { TraceKind } from '../trace/trace';
import type { SimWorld } from '../world';

interface Watcher {
  readonly plan: PlannedWatcher;
  readonly view: WatchView;
  member: SimMember | undefined;
  stream: KvWatchStream | undefined;
  /** Connection counter; events of an earlier connection are ignored. */
  connection: number;
  isTakePending: boolean;
  takeMs: number;
}

const RETRY_MS = 100;
/** Interval between a watcher's progress requests. */
const PROGRESS_REQUEST_MS = 150;
/** Latency from a member to a watcher. */
const LATENCY_US = 200;
/** A watch on a future revision starts this many revisions ahead. */
const FUTURE_REVISION_OFFSET = 3;
/** Range end that covers every key a plan can use. */
const ALL_KEYS_END = '\0';

export class Watchers {
  private readonly watchers: Watcher[] = [];
  private isClosing = false;
  private allowedMembers: ReadonlySet<SimMember>;

  constructor(private readonly world: SimWorld) {
    this.allowedMembers = new Set(world.members);
  }

  plan(plannedWatchers: readonly PlannedWatcher[]): void {
    const { scheduler, watches } = this.world;
    for (const plan of plannedWatchers) {
      const key = plan.key === undefined ? undefined : keyName(plan.key);
      const view = watches.watcher(this.watchers.length, key);
      const watcher: Watcher = {
        plan,
        view,
        member: undefined,
        stream: undefined,
        connection: 0,
        isTakePending: false,
        takeMs: plan.takeMs,
      };
      this.watchers.push(watcher);
      scheduler.after(plan.atMs * 1000, () => this.connect(watcher));
    }
  }

  /** Starts the final fault-free phase: watchers read at full speed, and only from `members`. */
  close(members: readonly SimMember[]): void {
    this.isClosing = true;
    this.allowedMembers = new Set(members);
    for (const watcher of this.watchers) {
      watcher.takeMs = 0;
      if (watcher.member !== undefined && !this.allowedMembers.has(watcher.member))
        this.reconnect(watcher);
    }
  }

  /** Describes a watcher that has not reached `revision`; undefined if all have. */
  describeLaggard(revision: number): string | undefined {
    const laggard = this.watchers.find(({ view }) => view.next <= revision);
    return (
      laggard && `watcher ${laggard.view.id} is still waiting for revision ${laggard.view.next}`
    );
  }

  onMemberDown(id: number): void {
    for (const watcher of this.watchers) {
      if (watcher.member?.id !== id) continue;
      this.disconnect(watcher);
      this.connectLater(watcher);
    }
  }

  private pollProgress(watcher: Watcher): void {
    this.whileConnected(watcher, PROGRESS_REQUEST_MS * 1000, (stream) => {
      watcher.member!.runtime!.enter(() => stream.requestProgress());
      this.pollProgress(watcher);
    });
  }

  private connect(watcher: Watcher): void {
    if (watcher.stream !== undefined) return;
    const member = this.memberFor(watcher);
    const hub = member?.watches;
    if (member === undefined || hub === undefined) {
      this.connectLater(watcher);
      return;
    }
    const { plan, view } = watcher;
    const connection = ++watcher.connection;
    watcher.member = member;
    watcher.isTakePending = false;
    member.runtime!.enter(() => {
      const stream = hub.open(() => this.scheduleTake(watcher, connection));
      watcher.stream = stream;
      stream.create({
        ...defaultWatch,
        key: view.key ?? 'k',
        rangeEnd: view.key === undefined ? ALL_KEYS_END : '',
        startRevision: this.startRevisionOf(watcher, hub.revision),
      });
    });
    this.pollProgress(watcher);
    if (plan.reconnectMs <= 0) return;
    this.whileConnected(watcher, plan.reconnectMs * 1000, () => {
      if (!this.isClosing) this.reconnect(watcher);
    });
  }

  private startRevisionOf({ plan, view }: Watcher, revision: number): number {
    if (view.next > 0) {
      this.world.marks.hit('watch resumed');
      if (view.next <= revision) this.world.marks.hit('watch fell behind');
      return view.next;
    }
    if (plan.from === 'now') return 0;
    view.next = plan.from === 'first' ? 1 : revision + FUTURE_REVISION_OFFSET;
    return view.next;
  }

  private memberFor({ plan, connection }: Watcher): SimMember | undefined {
    const { members } = this.world;
    for (let i = 0; i < members.length; i++) {
      const member = members[(plan.member - 1 + connection + i) % members.length]!;
      if (member.isUp && !member.isPaused && this.allowedMembers.has(member)) return member;
    }
    return undefined;
  }

  private scheduleTake(watcher: Watcher, connection: number): void {
    if (connection !== watcher.connection || watcher.isTakePending) return;
    watcher.isTakePending = true;
    this.whileConnected(watcher, watcher.takeMs * 1000 + LATENCY_US, (stream) =>
      watcher.member!.runtime!.enter(() => this.take(watcher, stream, connection)),
    );
  }

  private take(watcher: Watcher, stream: KvWatchStream, connection: number): void {
    if (connection !== watcher.connection) return;
    watcher.isTakePending = false;
    for (;;) {
      const response = stream.take();
      if (response === undefined) return;
      this.received(watcher, response);
      if (connection !== watcher.connection) return;
      if (watcher.takeMs === 0) continue;
      this.scheduleTake(watcher, connection);
      return;
    }
  }

  private received(watcher: Watcher, response: KvWatchResponse): void {
    const { trace, watches, marks } = this.world;
    const { view, member } = watcher;
    const eventCount = response.events.length;
    trace.record(TraceKind.watch, member!.id, view.id, response.revision, eventCount);
    watches.received(view, member!.id, response);
    if (!response.canceled) return;
    if (response.compactRevision > 0) marks.hit('watch cancelled by compaction');
    this.reconnect(watcher);
  }

  private reconnect(watcher: Watcher): void {
    const { stream, member } = watcher;
    this.disconnect(watcher);
    if (stream !== undefined) member?.runtime?.enter(() => stream.close());
    this.connectLater(watcher);
  }

  private disconnect(watcher: Watcher): void {
    watcher.connection++;
    watcher.stream = undefined;
    watcher.member = undefined;
  }

  private connectLater(watcher: Watcher): void {
    const jitterUs = this.world.streams.get('watchers').below(1000);
    this.world.scheduler.after(RETRY_MS * 1000 + jitterUs, () => this.connect(watcher));
  }

  /** Calls `run` after the delay, unless the watcher's connection has ended by then. */
  private whileConnected(
    watcher: Watcher,
    delayUs: number,
    run: (stream: KvWatchStream) => void,
  ): void {
    const { connection } = watcher;
    this.world.scheduler.after(delayUs, () => {
      if (connection === watcher.connection && watcher.stream !== undefined) run(watcher.stream);
    });
  }
}
