/** The interfaces of a simulated member: for its own code, for faults and for Raft's rules. */

import type { Unchecked } from '../base/helpers/widened';
import type { ServingNode } from './raftState';

/** A string or an object. Wrappers written for earlier releases use it as a string. */
type LabelOrMessage = Unchecked;

/** The environment of a simulated member: its peers, clock and disk. */
export interface Self<T> {
  /** The id of this member. Ids start at 0. */
  readonly id: number;
  /** The ids of the other members. */
  readonly peers: readonly number[];
  /**
   * Runs a function on another member and resolves with its result. The request or response may be
   * delayed or lost. If it is lost, the promise never settles, like an RPC without a timeout.
   * `message` is a label for the trace, or the message itself, which the option `raft` needs.
   */
  call<R>(to: number, message: LabelOrMessage, run: (member: T) => R | Promise<R>): Promise<R>;
  /** Sends a one-way message. On arrival, `deliver` runs on the member `to`, unless it is down. */
  send(to: number, message: LabelOrMessage, deliver: (member: T) => unknown): void;
  /** Waits for `ms` on this member's clock. */
  sleep(ms: number): Promise<void>;
  /** Returns the time on this member's clock, in milliseconds. */
  now(): number;
  /** Returns a random number from 0 to 1. The sequence is deterministic for a given plan. */
  random(): number;
  /** Adds a line to the trace that is shown on failure. */
  note(text: string): void;
  /**
   * Returns an object that outlives crashes, such as an in-memory database. `create` runs only the
   * first time that the member asks for `name`. Every change is durable at once.
   */
  storage<S>(name: string, create: () => S): S;
  /** Stores values by name. A crash loses everything written since the last sync. */
  readonly disk: {
    read(name: string): unknown;
    write(name: string, value: unknown): void;
    sync(): Promise<void>;
  };
}

/** The operations that faults can perform on a member. */
export interface FaultTarget {
  readonly id: number;
  /** The member's name in traces. */
  readonly name: string;
  readonly isUp: boolean;
  /** The user's object for this member. Throws if the member is down. */
  readonly current: unknown;
  start(): void;
  /** Crashes the member. With `isTorn`, part of the unsynced data survives on its disk. */
  crash(isTorn?: boolean): void;
  /** Crashes and restarts `victims` right after each of this member's next `times` messages. */
  restartAfterMessage(victims: readonly FaultTarget[], times: number): void;
  /** Calls `run` once, after an upcoming disk write and before that write can be synced. */
  afterWrite(run: (name: string) => void): void;
  pause(ms: number): void;
  /** Ends a pause early. */
  resume(): void;
  setClockRate(rate: number): void;
  /** Moves the member's wall clock forward or back by `ms`. */
  jumpClock(ms: number): void;
}

/** What members tell the checker of Raft's rules. */
export interface RaftObserver {
  started(id: number, node: unknown): void;
  /** Checks the state of a node that is idle. It must precede each message and served read. */
  observe(id: number): void;
  /** Notes a message between nodes. Returns a function to call when it arrives. */
  sent(from: number, to: number, message: unknown, request?: unknown): () => void;
  /** Notes a request. Returns a function to call when the node serves or rejects it. */
  requested(id: number, f: string): (isServed: boolean) => void;
  forgetRequests(): void;
  /** Returns the voters according to the node that has committed most. */
  voters(): readonly number[];
  /** Describes the nodes that should serve, with their requests since `forgetRequests`. */
  servingNodes(ids: readonly number[]): readonly ServingNode[];
  /** Notes that an event has ended, together with all promises that it settled. */
  onIdle(): void;
}
