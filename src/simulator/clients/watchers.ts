/**
 * Simulated watch clients. They read at their own pace, request progress, disconnect, resume, and
 * fail over when their member crashes. `WatchDelivery` checks their events. A slow watcher takes
 * one response at a time, so it falls behind and must be sent old revisions from the store.
 */
import type { KvWatchResponse, KvWatchStream } from '../../reference/kv';
import type { WatchDelivery } from '../invariants/watchDelivery';
import type { WatchView } from '../invariants/watchDelivery';
import type { Marks } from '../nemesis/marks';
import { keyName } from '../plan/operations';
import type { PlannedWatcher } from '../plan/plan';
import type { Prng } from '../plan/prng';
import { asRareHandler, type EventHandler, type Scheduler } from '../devices/scheduler';
import type { SimMember } from '../cluster/simMember';
import { TraceKind, type SimTrace } from '../trace/trace';

export interface WatchersOptions {
  readonly scheduler: Scheduler;
  readonly random: Prng;
  readonly marks: Marks;
  readonly trace: SimTrace;
  readonly members: readonly SimMember[];
  readonly delivery: WatchDelivery;
}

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

const WatcherAction = { connect: 1, take: 2, leave: 3, ask: 4 } as const;

const RETRY_MS = 100;
/** Interval between a watcher's progress requests. */
const PROGRESS_REQUEST_MS = 150;
/** Latency from a member to a watcher. */
const LATENCY_US = 200;
/** A watch on a future revision starts this many revisions ahead. */
const FUTURE_REVISION_OFFSET = 3;
/** Range end that covers every key a plan can use. */
const ALL_KEYS_END = '\0';

export class Watchers implements EventHandler {
  private readonly events = asRareHandler(this);
  private readonly watchers: Watcher[] = [];
  private isClosing = false;
  private allowedMembers: ReadonlySet<SimMember>;

  constructor(private readonly parts: WatchersOptions) {
    this.allowedMembers = new Set(parts.members);
  }

  plan(plannedWatchers: readonly PlannedWatcher[]): void {
    const { scheduler, delivery } = this.parts;
    for (const plan of plannedWatchers) {
      const key = plan.key === undefined ? undefined : keyName(plan.key);
      const view = delivery.watcher(this.watchers.length, key);
      const { takeMs: readDelayMs } = plan;
      const watcher: Watcher = {
        plan,
        view,
        member: undefined,
        stream: undefined,
        connection: 0,
        isTakePending: false,
        takeMs: readDelayMs,
      };
      this.watchers.push(watcher);
      scheduler.schedule(plan.atMs * 1000, this.events, WatcherAction.connect, 0, watcher);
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
      this.connectAfter(watcher, RETRY_MS);
    }
  }

  handle(kind: number, connection: number, payload: unknown): void {
    const watcher = payload as Watcher;
    if (kind === WatcherAction.connect) {
      if (watcher.stream === undefined) this.connect(watcher);
      return;
    }
    if (connection !== watcher.connection || watcher.stream === undefined) return;
    const { stream, member } = watcher;
    switch (kind) {
      case WatcherAction.take:
        member!.runtime!.enter(() => this.take(watcher, stream, connection));
        return;
      case WatcherAction.ask:
        member!.runtime!.enter(() => stream.requestProgress());
        this.schedule(watcher, WatcherAction.ask, PROGRESS_REQUEST_MS * 1000);
        return;
      case WatcherAction.leave:
        if (!this.isClosing) this.reconnect(watcher);
        return;
    }
  }

  private connect(watcher: Watcher): void {
    const member = this.memberFor(watcher);
    const hub = member?.watches;
    if (member === undefined || hub === undefined) {
      this.connectAfter(watcher, RETRY_MS);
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
        key: view.key ?? 'k',
        rangeEnd: view.key === undefined ? ALL_KEYS_END : '',
        startRevision: this.startRevisionOf(watcher, hub.revision),
        progressNotify: false,
        noPut: false,
        noDelete: false,
        prevKv: false,
        watchId: 0n,
        fragment: false,
      });
    });
    this.schedule(watcher, WatcherAction.ask, PROGRESS_REQUEST_MS * 1000);
    if (plan.reconnectMs > 0) this.schedule(watcher, WatcherAction.leave, plan.reconnectMs * 1000);
  }

  private startRevisionOf({ plan, view }: Watcher, revision: number): number {
    if (view.next > 0) {
      this.parts.marks.hit('watch resumed');
      if (view.next <= revision) this.parts.marks.hit('watch fell behind');
      return view.next;
    }
    if (plan.from === 'now') return 0;
    view.next = plan.from === 'first' ? 1 : revision + FUTURE_REVISION_OFFSET;
    return view.next;
  }

  private memberFor({ plan, connection }: Watcher): SimMember | undefined {
    const { members } = this.parts;
    for (let i = 0; i < members.length; i++) {
      const member = members[(plan.member - 1 + connection + i) % members.length]!;
      if (member.isUp && !member.isPaused && this.allowedMembers.has(member)) return member;
    }
    return undefined;
  }

  private scheduleTake(watcher: Watcher, connection: number): void {
    if (connection !== watcher.connection || watcher.isTakePending) return;
    watcher.isTakePending = true;
    this.schedule(watcher, WatcherAction.take, watcher.takeMs * 1000 + LATENCY_US);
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
    const { trace, delivery, marks } = this.parts;
    const { view, member } = watcher;
    const eventCount = response.events.length;
    trace.record(TraceKind.watch, member!.id, view.id, response.revision, eventCount);
    delivery.received(view, member!.id, response);
    if (!response.canceled) return;
    if (response.compactRevision > 0) marks.hit('watch cancelled by compaction');
    this.reconnect(watcher);
  }

  private reconnect(watcher: Watcher): void {
    const { stream, member } = watcher;
    this.disconnect(watcher);
    if (stream !== undefined) member?.runtime?.enter(() => stream.close());
    this.connectAfter(watcher, RETRY_MS);
  }

  private disconnect(watcher: Watcher): void {
    watcher.connection++;
    watcher.stream = undefined;
    watcher.member = undefined;
  }

  private connectAfter(watcher: Watcher, ms: number): void {
    const jitterUs = this.parts.random.below(1000);
    this.schedule(watcher, WatcherAction.connect, ms * 1000 + jitterUs);
  }

  private schedule(watcher: Watcher, kind: number, delayUs: number): void {
    const { scheduler } = this.parts;
    scheduler.schedule(scheduler.nowUs + delayUs, this.events, kind, watcher.connection, watcher);
  }
}
