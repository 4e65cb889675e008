/**
 * Members of a simulated cluster. They call each other, have their own clocks, can be paused, and
 * restart after a crash with the data that they had synced.
 *
 * Invariant: no work started before a crash continues after it, whichever promise it was awaiting,
 * and none of its later writes reach the disk.
 */

import { Backlog } from './backlog';
import { SyncedDisk } from './disk';
import type { Self, FaultTarget } from './memberViews';
import { Refused, withoutStack } from './methods';
import { randomNumbers } from './randomNumbers';
import type { SimulatedMessage } from './runTrace';
import type { ActiveMember, StoreEnvironment } from './storeEnvironment';
import { labelOf, summaryOf } from './messageText';

const listPeers = Symbol('listPeers');

interface PeerSource {
  readonly [listPeers]: () => readonly number[];
}

/**
 * All members share one getter for `self.peers`. V8 keeps getters in its old generation, so one
 * per member would carry each finished run through garbage collection, at a sixth of the CPU time.
 */
const peersProperty = {
  enumerable: true,
  configurable: true,
  get(this: PeerSource): readonly number[] {
    return this[listPeers]();
  },
};

/** How the label of a reply begins. */
type ReplyKind = 'response to' | 'rejection of';

export class Member<T> implements FaultTarget, ActiveMember {
  readonly disk = new SyncedDisk();
  incarnation = 0;
  /** False for a member that needs time to start, and then reports its restart itself. */
  startsAtOnce = true;
  /** The clock showed `elapsedMs` at the virtual time `sinceMs`, and has run at `rate` since. */
  private clock = { rate: 1, sinceMs: 0, elapsedMs: 0 };
  private jumpedMs = 0;
  private running: { readonly value: T } | undefined;
  private storage: Map<string, unknown> | undefined;
  private pausedUntil = 0;
  private pauseBacklog: Backlog | undefined;
  private toRestart: readonly FaultTarget[] = [];
  private readonly crashListeners = new Set<() => void>();
  private restartsLeft = 0;
  private readonly writeListeners: ((name: string) => void)[] = [];
  private hasLeft = false;
  private lastSent = { to: -1, ms: -1 };

  constructor(
    readonly id: number,
    private readonly world: StoreEnvironment,
    private readonly members: readonly Member<T>[],
    private readonly boot: (self: Self<T>, peer: Member<T>) => T,
    private readonly seed: number,
  ) {}

  get name(): string {
    return `${this.world.memberNoun} ${this.id}`;
  }

  get isUp(): boolean {
    return this.running !== undefined;
  }

  /** The value that `boot` returned at the latest start. Throws if the member is down. */
  get current(): T {
    if (this.running === undefined) throw new Error(`member ${this.id} is down`);
    return this.running.value;
  }

  /**
   * Sends a client request to this member and awaits the response. `run` uses the member's clock
   * and timers, and waits while it is paused. Rejects with `Refused` if the member is down, and
   * with a plain error (an indeterminate outcome) if it crashes before responding.
   */
  ask<R>(label: string, run: (peer: T) => R | Promise<R>): Promise<R> {
    const { world, id } = this;
    return world.promise((resolve, reject) => {
      world.send({ label, to: id, isNeverDuplicated: true }, () => {
        if (!this.isUp) {
          reject(withoutStack(Refused, `member ${id} is down`));
          return;
        }
        const unsubscribe = this.onCrash(() => reject(withoutStack(Error, `member ${id} crashed`)));
        let onReply: ((isServed: boolean) => void) | undefined;
        const handle = (peer: T): R | Promise<R> => {
          onReply = world.raft?.requested(id, label);
          return run(peer);
        };
        this.serve(handle, resolve, reject, (settle, kind) => {
          unsubscribe();
          if (onReply) this.afterObserving(() => onReply!(kind === 'response to'));
          this.send({ label: `${kind} ${label}`, from: id, isNeverDuplicated: true }, settle);
        });
      });
    });
  }

  /** Starts the member from the contents of its disk, unless it has left the cluster. */
  start(): void {
    if (this.hasLeft) return;
    this.incarnation++;
    this.world.restarts++;
    const { activeMember } = this.world;
    this.world.activeMember = this;
    try {
      this.running = { value: this.boot(this.self(), this) };
      this.world.raft?.started(this.id, this.running.value);
    } finally {
      this.world.activeMember = activeMember;
    }
    if (this.incarnation > 1 && this.startsAtOnce) this.world.events.report('restart', this.id);
  }

  crash(isTorn = false): void {
    // Every crash uses the same seed, so that shrinking can drop earlier crashes.
    const random = randomNumbers(this.seed + 6007 * this.id);
    this.incarnation++;
    this.world.restarts++;
    this.running = undefined;
    this.disk.crash(isTorn ? random : undefined);
    this.resume();
    for (const listener of this.crashListeners) listener();
    this.crashListeners.clear();
  }

  /** Removes the member permanently: faults no longer affect it, and it is no longer a peer. */
  leave(): void {
    this.hasLeft = true;
    this.crash();
  }

  restartAfterMessage(victims: readonly FaultTarget[], times: number): void {
    this.toRestart = victims;
    this.restartsLeft = times;
  }

  afterWrite(run: (name: string) => void): void {
    this.writeListeners.push(run);
  }

  /** Triggers a planned torn write, if any. */
  hasWritten(name: string): void {
    const listener = this.writeListeners.shift();
    if (listener !== undefined) this.after(0, () => listener(name));
  }

  /** Triggers a planned crash, if any. Call it after sending a message and the related work. */
  hasSent(messageText: string): void {
    if (this.restartsLeft === 0) return;
    const victims = this.toRestart.filter(({ isUp }) => isUp);
    if (victims.length === 0) return;
    this.restartsLeft--;
    const description =
      victims.length === 1 ? `${victims[0]!.name} crashes and restarts` : 'all members restart';
    this.world.log(`FAULT ${description}, after ${this.name} sent ${messageText}`, this.id);
    for (const peer of victims) peer.crash();
    for (const peer of victims) peer.start();
  }

  /** Pauses the member for `ms`. Its messages and timers wait until it resumes. */
  pause(ms: number): void {
    const { world } = this;
    const { now } = world.time;
    this.pausedUntil = Math.max(this.pausedUntil, now + ms);
    this.pauseBacklog ??= new Backlog(world, () => this.pausedUntil > world.time.now);
    world.after(this.pausedUntil - now, () => this.pauseBacklog!.drain());
  }

  resume(): void {
    this.pausedUntil = 0;
    this.pauseBacklog?.drain();
  }

  setClockRate(rate: number): void {
    this.clock = { rate, sinceMs: this.world.time.now, elapsedMs: this.passed() };
  }

  jumpClock(ms: number): void {
    this.jumpedMs += ms;
  }

  /** Returns the wall time on this member's clock. */
  now(): number {
    return this.passed() + this.jumpedMs;
  }

  passed(): number {
    const { rate, sinceMs, elapsedMs } = this.clock;
    return elapsedMs + (this.world.time.now - sinceMs) * rate;
  }

  /** Calls the listener at the next crash, unless the returned function is called first. */
  onCrash(listener: () => void): () => void {
    this.crashListeners.add(listener);
    return () => this.crashListeners.delete(listener);
  }

  /** Wraps `run` to execute on this member, unless it has crashed since `incarnation` started. */
  bound(run: () => void, incarnation = this.incarnation): () => void {
    return () => {
      if (this.incarnation !== incarnation) return;
      if (this.pauseBacklog?.mustQueue !== true) return this.runIfUp(run, incarnation);
      this.pauseBacklog.add(this.world.bindToCurrentStep(() => this.runIfUp(run, incarnation)));
    };
  }

  private runIfUp(run: () => void, incarnation: number): void {
    if (this.incarnation !== incarnation) return;
    this.world.activeMember = this;
    run();
  }

  /** Calls `run` every `ms` on this member's clock, until the member crashes. */
  every(ms: number, run: () => void): void {
    const schedule = (): void => this.world.after(ms / this.clock.rate, next);
    const next = this.bound(() => {
      run();
      // The output of `run` goes first, whether or not the store has promises.
      this.world.whenIdle(schedule);
    });
    schedule();
  }

  /** Calls `run` after `ms` on this member's clock. */
  after(ms: number, run: () => void): void {
    this.world.after(ms / this.clock.rate, this.bound(run));
  }

  private self(): Self<T> {
    const { incarnation, world, members: all, id } = this;
    const isSameIncarnation = (): boolean => this.incarnation === incarnation;
    const random = randomNumbers(this.seed + 7919 * this.id + incarnation);
    const self: Omit<Self<T>, 'peers'> & PeerSource = {
      id,
      [listPeers]: () =>
        all.filter((peer) => peer.id !== id && !peer.hasLeft).map((peer) => peer.id),
      call: (to, message, run) =>
        world.promise((resolve, reject) => {
          if (isSameIncarnation()) this.call(to, message, run, resolve, reject);
        }),
      send: (to, message, deliver) => {
        if (isSameIncarnation()) this.sendOneWay(to, message, deliver);
      },
      storage: <S>(name: string, create: () => S): S => {
        this.storage ??= new Map();
        if (!this.storage.has(name)) this.storage.set(name, create());
        return this.storage.get(name) as S;
      },
      sleep: (ms) =>
        world.promise((resolve) => {
          if (isSameIncarnation()) this.after(ms, resolve);
        }),
      now: () => this.now(),
      random,
      note: (text) => world.log(`${this.name}: ${text}`, id),
      disk: this.diskOf(isSameIncarnation),
    };
    return Object.defineProperty(self, 'peers', peersProperty) as Self<T> & PeerSource;
  }

  private diskOf(isSameIncarnation: () => boolean): Self<T>['disk'] {
    const { world } = this;
    return {
      read: (name) => this.disk.read(name),
      write: (name, value) => {
        if (!isSameIncarnation()) return;
        this.disk.write(name, value);
        this.hasWritten(name);
      },
      sync: () =>
        world.promise((resolve) => {
          if (!isSameIncarnation()) return;
          const finish = this.disk.startSync();
          const done = this.bound(() => {
            finish();
            resolve();
          });
          const label = `member ${this.id}: sync completion`;
          // `raft` turns on the loss of messages, which must not leave a disk hanging.
          const isReliable = world.raft !== undefined;
          world.send({ label, isReliable, isOrphaned: () => !isSameIncarnation() }, done);
        }),
    };
  }

  private peer(id: number): Member<T> {
    const peer = this.members[id];
    if (peer !== undefined) return peer;
    throw new RangeError(`there is no member ${id}: ids are 0 to ${this.members.length - 1}`);
  }

  private sendOneWay(to: number, message: unknown, deliver: (peer: T) => unknown): void {
    const { world, id, lastSent } = this;
    const receiver = this.peer(to);
    if (world.leaders.hasWatchers && to !== id) {
      const isBroadcast = lastSent.ms === world.time.now && lastSent.to !== to;
      this.lastSent = { to, ms: world.time.now };
      // A follower responds to its leader, whereas a leader sends to several members at once.
      if (isBroadcast) world.leaders.reportSign(id, 'broadcast');
    }
    const route = { label: labelOf(message), to, isOrphaned: () => !receiver.isUp };
    this.sendToPeer(route, [message], () => receiver.bound(() => void deliver(receiver.current))());
  }

  private call<R>(
    to: number,
    message: unknown,
    run: (peer: T) => R | Promise<R>,
    resolve: (value: R) => void,
    reject: (reason: unknown) => void,
  ): void {
    const callee = this.peer(to);
    const caller = this.incarnation;
    const isOrphaned = (): boolean => this.incarnation !== caller;
    const label = labelOf(message);
    const timeOut = this.bound(() => reject(withoutStack(Error, `${label} timed out`)));
    const arrive = (): void =>
      callee.serve(run, resolve, reject, (settle, kind, response) => {
        const route = { label: `${kind} ${label}`, to: this.id, isOrphaned };
        callee.sendToPeer(route, [response, message], () => {
          this.world.callTimeouts.delete(timeOut);
          this.bound(settle, caller)();
        });
      });
    if (this.world.raft) this.world.callTimeouts.set(timeOut, this.world.time.now);
    this.world.recordCall(this.id, to, this.members.length - 1);
    this.sendToPeer({ label, to, isOrphaned: () => !callee.isUp }, [message], arrive);
  }

  /** Executes an incoming call. `reply` sends the result, unless the member crashes first. */
  private serve<R>(
    run: (peer: T) => R | Promise<R>,
    resolve: (value: R) => void,
    reject: (reason: unknown) => void,
    reply: (settle: () => void, kind: ReplyKind, response?: R) => void,
  ): void {
    const { incarnation } = this;
    const respond: typeof reply = (settle, kind, response) =>
      this.bound(() => reply(settle, kind, response), incarnation)();
    const start = async (): Promise<R> => run(this.current);
    this.bound(() => {
      void start().then(
        (value) => respond(() => resolve(value), 'response to', value),
        (error: unknown) => respond(() => reject(error), 'rejection of'),
      );
    })();
  }

  private sendToPeer(
    { label, to, isOrphaned }: Required<Pick<SimulatedMessage, 'label' | 'to' | 'isOrphaned'>>,
    [message, request]: readonly [message: unknown, request?: unknown],
    deliver: () => void,
  ): void {
    const { raft, trace } = this.world;
    let onArrival: (() => void) | undefined;
    if (raft) this.afterObserving(() => (onArrival = raft.sent(this.id, to, message, request)));
    const body = trace.isRecording ? summaryOf(message) : undefined;
    this.send({ label, body, from: this.id, to, isOrphaned }, () => {
      if (isOrphaned()) return;
      onArrival?.();
      deliver();
    });
  }

  private afterObserving(check: () => void): void {
    this.world.whenIdle(() => {
      this.world.raft!.observe(this.id);
      check();
    });
  }

  private send(message: SimulatedMessage, deliver: () => void): void {
    this.world.send(message, deliver);
    // The message's Raft promise is noted later, and may still plan a crash.
    if (this.restartsLeft === 0 && this.world.raft === undefined) return;
    // `hasSent` may crash this member, so call it only after the sending code has yielded.
    const sent = this.bound(() => this.hasSent(`"${message.label}"`));
    this.world.after(0, sent);
  }
}
