/**
 * Simulated watch clients. They read at their own pace, request progress, disconnect, resume, and
 * fail over when their member crashes. `WatchDelivery` checks their events. A slow watcher takes
 * one response at a time, so it falls behind and must be sent old revisions from the store.
 */
import type { KvWatchResponse, KvWatchStream } from '../../reference/kv';
import type { PlannedWatcher } from '../plan/plan';
import type { SimMember } from '../cluster/simMember';
import { TraceKind } from '../trace/trace';
import type { SimWorld } from '../world';
import { StreamWatches } from './streamWatches';

interface Watcher {
  readonly plan: PlannedWatcher;
  readonly watches: StreamWatches;
  member: SimMember | undefined;
  stream: KvWatchStream | undefined;
  /** Connection counter; events of an earlier connection are ignored. */
  connection: number;
  isTakePending: boolean;
  /** A response that has left the stream's queue, and that the watcher has not read yet. */
  inTransit: KvWatchResponse | undefined;
  takeMs: number;
}

const RETRY_MS = 100;
/** Interval between a watcher's progress requests. */
const PROGRESS_REQUEST_MS = 150;
/** Latency from a member to a watcher. */
const LATENCY_US = 200;

export class Watchers {
  private readonly watchers: Watcher[] = [];
  private isClosing = false;
  private allowedMembers: ReadonlySet<SimMember>;

  constructor(private readonly world: SimWorld) {
    this.allowedMembers = new Set(world.members);
  }

  plan(plannedWatchers: readonly PlannedWatcher[]): void {
    const { scheduler } = this.world;
    for (const plan of plannedWatchers) {
      const watcher: Watcher = {
        plan,
        watches: new StreamWatches(this.world, this.watchers.length, plan),
        member: undefined,
        stream: undefined,
        connection: 0,
        isTakePending: false,
        inTransit: undefined,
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
    for (const { watches } of this.watchers) {
      const awaited = watches.awaitedUpTo(revision);
      if (awaited === undefined) continue;
      return `watcher ${watches.id} is still waiting for revision ${awaited}`;
    }
    return undefined;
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
      const { runtime, watches: hub } = watcher.member!;
      runtime!.enter(() => {
        hub!.notifyProgress();
        stream.requestProgress();
      });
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
    const { plan } = watcher;
    const connection = ++watcher.connection;
    watcher.member = member;
    watcher.isTakePending = false;
    member.runtime!.enter(() => {
      const stream = hub.open(() => this.onReady(watcher, connection));
      watcher.stream = stream;
      watcher.watches.createOn(stream, hub.revision);
    });
    this.scheduleCancellations(watcher);
    this.pollProgress(watcher);
    if (plan.reconnectMs <= 0) return;
    this.whileConnected(watcher, plan.reconnectMs * 1000, () => {
      if (!this.isClosing) this.reconnect(watcher);
    });
  }

  private scheduleCancellations(watcher: Watcher): void {
    for (const [id, { plan }] of watcher.watches.watches.entries()) {
      if (plan.cancelMs === undefined) continue;
      this.whileConnected(watcher, plan.cancelMs * 1000, (stream) =>
        watcher.member!.runtime!.enter(() => stream.cancel(BigInt(id))),
      );
    }
  }

  private memberFor({ plan, connection }: Watcher): SimMember | undefined {
    const { members } = this.world;
    for (let i = 0; i < members.length; i++) {
      const member = members[(plan.member - 1 + connection + i) % members.length]!;
      if (member.isUp && !member.isPaused && this.allowedMembers.has(member)) return member;
    }
    return undefined;
  }

  /**
   * The gRPC service takes a response as soon as an idle stream has one, so the hub cannot drop it.
   * Only a plan that lowers the hub's limits can tell the difference.
   */
  private onReady(watcher: Watcher, connection: number): void {
    if (connection === watcher.connection && this.world.plan.options.watches !== undefined) {
      watcher.inTransit = watcher.stream!.take();
    }
    this.scheduleTake(watcher, connection);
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
      const response = watcher.inTransit ?? stream.take();
      watcher.inTransit = undefined;
      if (response === undefined) return;
      this.received(watcher, response);
      if (connection !== watcher.connection) return;
      if (watcher.takeMs === 0) continue;
      this.scheduleTake(watcher, connection);
      return;
    }
  }

  private received(watcher: Watcher, response: KvWatchResponse): void {
    const { trace, marks } = this.world;
    const { watches, member } = watcher;
    const eventCount = response.events.length;
    trace.record(TraceKind.watch, member!.id, watches.id, response.revision, eventCount);
    const hasLostWatch = watches.received(member!, response);
    if (!hasLostWatch) return;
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
    watcher.inTransit = undefined;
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
