/**
 * The simulated environment of a store: time, messages and members that can crash.
 *
 * A plan gives the delays of each operation's messages. The store need not label them: events run
 * one at a time, so each message is attributed to the step that caused the current event.
 */

import { Backlog } from './backlog';
import { ClusterEvents } from './clusterEvents';
import { Leaders } from './leaders';
import { TestMistake } from './testMistake';
import type { MemberChange, Operator } from './operator';
import { firstRandomNumber, randomNumbers } from './randomNumbers';
import type { Delivery, RunTrace, SimulatedMessage, TraceStep } from './runTrace';
import type { SimulatedGlobals } from './simulation';
import { VirtualTime, type TimedEvent } from './virtualTime';
import type { RaftObserver } from './memberViews';

/** A planned operation or fault, with the number of messages that it has caused so far. */
export interface CausingStep {
  readonly held: readonly number[];
  /** The client of an operation; 0 for a fault. */
  readonly client: number;
  sent: number;
  /** Bit mask of the members that were called because of this step. */
  calledMembers: number;
}

/** The effect of a message fault on a later message. */
export type MessageFault = 'lost' | 'doubled' | 'late';

interface MessageEffect {
  readonly fault: MessageFault;
  /** The delay of a late message, or of a copy. */
  readonly ms: number;
}

/** Sees each message between members, and may choose a fault for it. */
export type MessageFilter = (message: SimulatedMessage) => MessageEffect | undefined;

interface ArmedFault extends MessageEffect {
  /** Number of messages to let through before the fault fires. */
  messagesToSkip: number;
  readonly onFired: () => void;
}

/** The member whose code is currently running, and whose clock that code sees. */
export interface ActiveMember {
  readonly id: number;
  /** Changes at each start and crash of the member. */
  readonly incarnation: number;
  /** Returns the member's wall time, which may jump. */
  now(): number;
  /** Returns the member's monotonic time. */
  passed(): number;
  after(ms: number, run: () => void): void;
}

/** A partition isolating the members in the bit mask `side`. If one-way, they can still send. */
export interface Cut {
  readonly side: number;
  readonly isOneWay: boolean;
  /** Whether clients cannot reach these members either. */
  readonly excludesClients?: boolean;
}

/** A pair of members or a message label. An ordered link delivers in FIFO order, like TCP. */
type Link = string | number;

/** Whether messages arrive in order. `one link` also orders the messages that have no label. */
export type LinkOrder = 'ordered' | 'unordered' | 'one link';

export interface WorldOptions {
  readonly trace: RunTrace;
  readonly seed: number;
  readonly jitterMs: number;
  readonly links: LinkOrder;
  /** Whether a fault can deliver a message twice. Default true. */
  readonly mayDuplicate?: boolean;
  /** The timeout of a client operation. */
  readonly timeoutMs: number;
}

/** The origin of a message, which only a traced run keeps. */
interface Origin extends Pick<Delivery, 'sentMs' | 'isTargeted'> {
  readonly cause: TraceStep | undefined;
}

const LATENCY_MS = 1;
/** The wall time at which every run starts: 1 January 2020. */
const START_TIME_MS = 1_577_836_800_000;
/** Seed salt that makes `Math.random` independent of the environment's `random`. */
const MATH_RANDOM_SALT = 0x5bd1e995;
/** After this many immediates in a row, other events get a turn, since the store may be polling. */
const IMMEDIATES_IN_A_ROW_MAX = 1000;

/** The first doubt of each kind that the runs have met. None of them fails a test. */
export type Warnings = {
  [Kind in 'state' | 'names' | 'campaigns' | 'stall' | 'elections']?: string | undefined;
};

export class StoreEnvironment {
  readonly time = new VirtualTime<CausingStep>();
  readonly trace: RunTrace;
  /** Whether the store uses promises. If not, the run need not wait for microtasks. */
  hasPromises = false;
  /** A failure of the store outside of any request. */
  defect: string | undefined;
  /** Set if the run cannot go on after a failure whose check is turned off. */
  isAbandoned = false;
  /** Whether the run is free of faults, delays and jitter. */
  isCalm = false;
  warnings: Warnings = {};
  /** With `raft`, a function that rejects each open call, and the time of that call. */
  readonly callTimeouts = new Map<() => void, number>();
  /** Counts crashes and starts of members. */
  restarts = 0;
  /** What traces call a member: `node` if the test uses the `nodes` option. */
  memberNoun: 'member' | 'node' = 'member';
  activeMember: ActiveMember | undefined;
  readonly events = new ClusterEvents();
  readonly leaders = new Leaders(this.events);
  readonly filters = new Set<MessageFilter>();
  /** Sends membership changes; set only if the store supports them. */
  operator: Operator | undefined;
  /** Checks Raft's rules; set only if the test has the option `raft`. */
  raft: RaftObserver | undefined;
  /** The replacements for the global clock, timers and `Math.random`. */
  readonly globals: SimulatedGlobals;
  readonly timeoutMs: number;
  /** Maximum extra latency between members. */
  jitterMs: number;
  private cause: CausingStep = { held: [], client: 0, sent: 0, calledMembers: 0 };
  private readonly immediates: (() => void)[] = [];
  private readonly idleTasks: (() => void)[] = [];
  private immediatesInARow = 0;
  private readonly armed: ArmedFault[] = [];
  private readonly partitions: Cut[] = [];
  /** The arrival time of each link's latest message, which no later one may overtake. */
  private readonly lastArrivals = new Map<Link, number>();
  /** Arrival time of the last delayed message. */
  private latestDelayedArrival = 0;
  /** Messages that wait for a partition to heal, by link. */
  private readonly partitionBacklogs = new Map<Link, Backlog>();

  constructor(private readonly options: WorldOptions) {
    this.trace = options.trace;
    this.timeoutMs = options.timeoutMs;
    this.jitterMs = options.jitterMs;
    this.globals = {
      wallTime: () => START_TIME_MS + (this.activeMember?.now() ?? this.time.now),
      passed: () => this.activeMember?.passed() ?? this.time.now,
      random: randomNumbers(options.seed ^ MATH_RANDOM_SALT),
      after: (ms, run) => (this.activeMember ?? this).after(ms, run),
      immediately: (run) => this.immediately(run),
    };
  }

  /** Adds a step to the trace at the current time. */
  log(text: string, member?: number): void {
    this.trace.record(this.time.now, text, member);
  }

  /** The client whose operation caused the current event. */
  get currentClient(): number {
    return this.cause.client;
  }

  reconfigure(change: MemberChange, node?: number): void {
    if (this.operator === undefined) {
      throw new TestMistake('the fault "membership" needs nodes that have reconfigure(change, id)');
    }
    this.operator.request(change, node);
  }

  /** Creates a promise that a simulated event will settle. */
  promise<T>(start: (resolve: (value: T) => void, reject: (reason: unknown) => void) => void) {
    this.hasPromises = true;
    return new Promise<T>(start);
  }

  /** Runs `run` as a new operation or fault, and delays its nth message by `held[n]`. */
  runAsStep(held: readonly number[], client: number, run: () => void): void {
    const { cause } = this;
    this.cause = { held, client, sent: 0, calledMembers: 0 };
    run();
    this.cause = cause;
  }

  /** Wraps `run` so that its messages count towards the current operation or fault when called. */
  bindToCurrentStep(run: () => void): () => void {
    const { cause } = this;
    const { handling } = this.trace;
    return () => {
      this.cause = cause;
      this.trace.handling = handling;
      run();
    };
  }

  after(ms: number, run: () => void, isStillWaiting?: () => boolean): void {
    this.time.after(ms, this.cause, run, isStillWaiting);
  }

  /** Runs an event, attributing its messages to the operation or fault that scheduled it. */
  readonly run = ({ cause, run }: TimedEvent<CausingStep>): void => {
    this.cause = cause;
    this.activeMember = undefined;
    this.trace.handling = undefined;
    this.immediatesInARow = 0;
    run();
  };

  /** Removes and returns the next immediate or idle task. They all run before the next event. */
  nextImmediate(): (() => void) | undefined {
    if (this.immediates.length > 0) return this.immediates.shift();
    return this.idleTasks.length === 0 ? undefined : this.idleTasks.shift();
  }

  /** Runs a task within the current event, once its promises and immediates are done. */
  whenIdle(task: () => void): void {
    if (this.hasPromises) this.idleTasks.push(task);
    else task();
  }

  /**
   * An immediate belongs to the event that scheduled it, so no crash or pause can drop it. A
   * library such as bluebird has one queue for the whole process, which would otherwise stall.
   */
  private immediately(run: () => void): void {
    const { activeMember } = this;
    if (++this.immediatesInARow > IMMEDIATES_IN_A_ROW_MAX) {
      (activeMember ?? this).after(0, run);
      return;
    }
    const incarnation = activeMember?.incarnation;
    this.immediates.push(() => {
      // A member that crashed earlier in this event must not run the callback.
      if (activeMember?.incarnation !== incarnation) return;
      this.activeMember = activeMember;
      run();
    });
  }

  send(message: SimulatedMessage, deliver: () => void): void {
    const { cause, trace } = this;
    const plannedMs = cause.held[cause.sent++] ?? 0;
    const held = plannedMs + this.jitterOf(message);
    const armed =
      message.isReliable === true ? undefined : (this.takeArmedFault() ?? this.filtered(message));
    const isTargeted = plannedMs > 0 || armed !== undefined;
    const origin = trace.isRecording
      ? { sentMs: this.time.now, isTargeted, cause: trace.handling }
      : undefined;
    if (armed === undefined) {
      this.transmit(message, origin, held, deliver);
    } else if (armed.fault === 'lost') {
      this.logDelivery(message, origin, 'lost', 'is lost');
    } else {
      this.transmit(message, origin, held + (armed.fault === 'late' ? armed.ms : 0), deliver);
      const mayDuplicate =
        message.isNeverDuplicated !== true && this.options.mayDuplicate !== false;
      if (armed.fault === 'doubled' && mayDuplicate)
        this.after(armed.ms, () => this.transmit(message, origin, held, deliver));
    }
  }

  /** Records a call. A member that forwards a request to half its peers is presumed the leader. */
  recordCall(from: number, to: number, others: number): void {
    if (!this.leaders.hasWatchers) return;
    const { cause } = this;
    cause.calledMembers |= 1 << to;
    if (countBits(cause.calledMembers) * 2 >= others)
      this.leaders.reportSign(from, 'request', true);
  }

  /** Arms a fault for the message that is sent after `nth` other messages. */
  armMessageFault(fault: MessageFault, nth: number, ms: number, onFired: () => void): void {
    this.armed.push({ fault, messagesToSkip: nth, ms, onFired });
  }

  /** Partitions the members until `healPartition` is called with the same object. */
  partition(cut: Cut): void {
    this.partitions.push(cut);
  }

  healPartition(cut: Cut): void {
    this.partitions.splice(this.partitions.indexOf(cut), 1);
    for (const backlog of this.partitionBacklogs.values()) backlog.drain();
  }

  private transmit(
    message: SimulatedMessage,
    origin: Origin | undefined,
    delayMs: number,
    deliver: () => void,
  ): void {
    const { now } = this.time;
    const earliest = now + LATENCY_MS + delayMs;
    // A message without a delay cannot overtake another, unless a delayed one is still in flight.
    const isInOrder = delayMs === 0 && earliest >= this.latestDelayedArrival;
    const arrival = isInOrder ? earliest : this.arrivalInOrder(message, earliest);
    this.after(arrival - now, () => {
      if (this.partitions.length === 0 && this.partitionBacklogs.size === 0)
        this.arrive(message, origin, deliver);
      else this.deliverOrQueue(message, origin, deliver);
    });
  }

  private arrivalInOrder(message: SimulatedMessage, earliest: number): number {
    const link = this.linkOf(message);
    if (link === undefined) return earliest;
    const arrival = Math.max(earliest, this.lastArrivals.get(link) ?? 0);
    this.lastArrivals.set(link, arrival);
    this.latestDelayedArrival = Math.max(this.latestDelayedArrival, arrival);
    return arrival;
  }

  private arrive(message: SimulatedMessage, origin: Origin | undefined, deliver: () => void): void {
    const { trace, time } = this;
    trace.recordArrival(time.now, message);
    if (origin !== undefined && message.isOrphaned?.() === true) {
      this.logDelivery(message, origin, 'lost', 'is lost in the crash');
    } else if (origin !== undefined) {
      const lateMs = Math.round(time.now - origin.sentMs - LATENCY_MS);
      const text = lateMs > 0 ? `arrives, ${lateMs} ms late` : 'arrives';
      this.logDelivery(message, origin, 'arrived', text);
    }
    deliver();
  }

  private logDelivery(
    message: SimulatedMessage,
    origin: Origin | undefined,
    fate: Delivery['fate'],
    text: string,
  ): void {
    if (origin === undefined) return;
    const { cause, ...sent } = origin;
    this.trace.recordDelivery(this.time.now, text, { ...sent, message, fate }, cause);
  }

  /** Delivers across partitions. Like TCP, an ordered link retransmits and so loses nothing. */
  private deliverOrQueue(
    message: SimulatedMessage,
    origin: Origin | undefined,
    deliver: () => void,
  ): void {
    const link = this.linkOf(message);
    const backlog = link === undefined ? undefined : this.partitionBacklogs.get(link);
    if (!this.isCut(message) && backlog?.mustQueue !== true) {
      this.arrive(message, origin, deliver);
    } else if (link === undefined) {
      this.logDelivery(message, origin, 'lost', 'is lost: the link is cut');
    } else {
      this.logDelivery(message, origin, 'waiting', 'waits: the link is cut');
      const waiting = backlog ?? new Backlog(this, () => this.isCut(message));
      this.partitionBacklogs.set(link, waiting);
      waiting.add(this.bindToCurrentStep(() => this.arrive(message, origin, deliver)));
    }
  }

  private linkOf({ from, to, label, isOrderedByLabel }: SimulatedMessage): Link | undefined {
    const { links } = this.options;
    if (links === 'unordered') return undefined;
    // There are at most 30 members.
    if (from !== undefined && to !== undefined) return from * 32 + to;
    if (isOrderedByLabel === undefined) return undefined;
    // The text before a colon names the link, as in "to the backup: x = 1".
    if (isOrderedByLabel) return label.includes(':') ? label.slice(0, label.indexOf(':')) : label;
    return links === 'one link' ? '' : undefined;
  }

  /** Returns latency jitter from the link and time only, so shrinking changes no other latency. */
  private jitterOf({ from, to }: SimulatedMessage): number {
    const { jitterMs } = this;
    if (jitterMs === 0 || from === undefined || to === undefined) return 0;
    const jitterSeed = this.options.seed + 31 * from + 977 * to + 7907 * this.time.now;
    return Math.floor(firstRandomNumber(jitterSeed) * (jitterMs + 1));
  }

  isCut({ from, to }: Pick<SimulatedMessage, 'from' | 'to'>): boolean {
    return this.partitions.some(({ side, isOneWay, excludesClients }) => {
      if ((from === undefined || to === undefined) && excludesClients !== true) return false;
      const isSenderIn = from === undefined ? 0 : (side >> from) & 1;
      const isReceiverIn = to === undefined ? 0 : (side >> to) & 1;
      return isSenderIn !== isReceiverIn && (!isOneWay || isReceiverIn === 1);
    });
  }

  private filtered(message: SimulatedMessage): MessageEffect | undefined {
    if (this.filters.size === 0 || message.from === undefined || message.to === undefined)
      return undefined;
    return [...this.filters].map((filter) => filter(message)).find(Boolean);
  }

  private takeArmedFault(): ArmedFault | undefined {
    if (this.armed.length === 0) return undefined;
    const at = this.armed.findIndex(({ messagesToSkip }) => messagesToSkip <= 0);
    for (const fault of this.armed) fault.messagesToSkip--;
    if (at === -1) return undefined;
    const [armed] = this.armed.splice(at, 1);
    armed!.onFired();
    return armed;
  }
}

function countBits(value: number): number {
  let count = 0;
  for (let bits = value; bits !== 0; bits &= bits - 1) count++;
  return count;
}
