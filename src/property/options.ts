/** The options of `linearizable`, the property-based testing API. */

import type { CheckOptions, Model } from '../../models';
import type { DiskModel } from '../base/disk/crashState';
import type { Drawable, ValueArbitrary } from './arbitrary';
import type { Reached } from './evidence';
import type { Faults } from './faults';
import type { Start } from './inProcess';
import type { MakeClient, RealFaults } from './inRealTime';
import type { Invariants } from './invariants';
import type { Argument, Links, PlanSizes } from './plan';
import type { RealInvariantOptions } from './realInvariants';
import type { AsyncNode, NodesOptions, RunningNodes } from './sansIo';
import type { WrittenPlan } from './writtenPlan';
import type { RaftOptions } from './raftNodes';

export interface PropertyRunOptions {
  /**
   * Number of plans to run. Default 4,000 / 2,000 / 10.
   *
   * The defaults are for `start`, `nodes` and `client`. A bug that needs two faults to coincide may
   * take more runs.
   */
  readonly numRuns: number;
  /** Random seed. Default: a new seed. */
  readonly seed?: number | undefined;
  /** fast-check's replay path, which reproduces a failure together with `seed`. */
  readonly path?: string | undefined;
  /**
   * Wall-clock limit for running and shrinking. Default: none.
   *
   * A plan that has begun runs to its end, and may still fail the test.
   */
  readonly timeLimitMs?: number | undefined;
  /**
   * Whether to shrink a failing plan. Default true.
   *
   * Shrinking runs hundreds of additional plans, which is slow with `client`.
   */
  readonly shrinks?: boolean | undefined;
  /** Plans to run first, such as earlier failures. */
  readonly examples?: readonly WrittenPlan[] | undefined;
  /**
   * Stops the test when aborted.
   *
   * Vitest aborts its signal when a test times out.
   */
  readonly signal?: AbortSignal | undefined;
  /**
   * `'whole'` prints every step of a failure's trace. Default `'short'`.
   *
   * Once a trace exceeds 40 steps, its short form folds the messages that changed nothing.
   */
  readonly story?: 'short' | 'whole' | undefined;
  /**
   * `true` prints which operations, faults and states were covered; a callback gets the data.
   */
  readonly report?: boolean | ((reached: Reached) => void) | undefined;
  /** Checker limits, such as `budgetMs`, for each history. */
  readonly judge?: CheckOptions | undefined;
}

export interface PropertyOptions<State, Store> extends Partial<PropertyRunOptions> {
  /** The model that each history is checked against. */
  readonly model: Model<State>;
  /**
   * For each operation name, a fast-check arbitrary for its key or `{ key, value }`. Optional for
   * the models `register`, `kv`, `versionedKv`, `set`, `queue` and `lock`.
   */
  readonly operations?: Readonly<Record<string, ValueArbitrary<Argument>>>;
  /**
   * Faults by name: a boolean for a built-in fault, or `{ inject, heal? }` for a custom one.
   * Default: none; with `nodes` or `raft`, all that apply except `tornWrites` and `clockJump`.
   *
   * `doubled` applies to unordered links, `membership` to nodes with `spares`, and
   * `oneWayPartition` unless `partition` is off. `blocked` and `crashAtPromise` apply with
   * `raft`. A function is short for `{ inject }`. With `client`,
   * only custom faults are available.
   */
  readonly faults?: Faults<Store>;
  /**
   * `'unordered'` lets messages overtake each other; an arbitrary draws it. Default `'ordered'`.
   *
   * Ordered links behave like TCP connections. A link is a pair of members or a message label.
   */
  readonly links?: Drawable<Links>;
  /**
   * Invariant that is checked after each event. Returning `false` or a message fails the run.
   *
   * So does an exception.
   */
  readonly always?: NonNullable<Invariants<Store>['always']>;
  /** Condition that must become true after all faults are healed. */
  readonly eventually?: NonNullable<Invariants<Store>['eventually']>;
  /**
   * Named conditions that must each be true in at least one run.
   *
   * Use `true` instead of a predicate for a state that the store reports with `mark(name)`.
   */
  readonly sometimes?: Invariants<Store>['sometimes'];
  /**
   * Whether each kind of operation must succeed again after all faults are healed. Default: true
   * for key-value tests with `raft`, or with `nodes` and the default faults.
   *
   * Operations are retried for `eventuallyMs`: after every plan if this is set, and after a sample
   * of the plans by default. Without `raft`, the default is false with `spares`, `clockJump` or a
   * custom fault, which cannot be healed, and for queues, locks and custom models, which may block.
   */
  readonly progress?: boolean;
  /**
   * Whether the other members must serve while a minority stays down or cut off. Default: true
   * for key-value tests with `raft`, where a stall that the test may have caused only warns.
   *
   * If it is set, some plans end in an `outage`, in which each kind of operation is retried as for
   * `progress`. It needs three members or more, and fixed membership.
   */
  readonly failover?: boolean;
  /** Size limits of a plan, such as `sizes.operations`. */
  readonly sizes?: Partial<PlanSizes>;
  /**
   * Timeout of a client operation. Default 1,000 / 50 / 2,000.
   *
   * The defaults are for `start`, `nodes` and `client`. Time is virtual, except with `client`.
   */
  readonly timeoutMs?: number;
  /**
   * Time limit for `eventually`, `progress` and `failover`. Default 10,000 for the first, and 20
   * timeouts for the others. The checks that `raft` implies go on until 30,000.
   */
  readonly eventuallyMs?: number;
  /** Maximum events per run, to catch a store that never goes idle. Default 100,000. */
  readonly eventsMax?: number;
  /** The HTML file for a failure's sequence diagram, or `false`. Default: a temporary file. */
  readonly diagram?: string | false;
}

/** Options that describe the members of a store in virtual time. */
export interface MemberOptions<Settings, Message, Node> {
  /** An arbitrary for an object with the store's own settings, which `start` receives. */
  readonly settings?: ValueArbitrary<Settings & object>;
  /** Checks Raft's invariants and promises, given as `{ stateOf, promiseOf, isReady? }`. */
  readonly raft?: RaftOptions<Message, Node>;
}

/** Options for a promise-based store that runs in this process. */
export interface StoreOptions<State, Store, Settings = unknown>
  extends PropertyOptions<State, Store>, MemberOptions<Settings, never, never> {
  /** Function that creates a store with async methods for each run. */
  readonly start: Start<Store, Settings>;
}

/** Options for testing nodes that do no I/O themselves. Invariants receive the running nodes. */
export interface NodeOptions<
  State,
  Message,
  Saved,
  Node extends AsyncNode<Message, Saved>,
  Settings = unknown,
>
  extends PropertyOptions<State, RunningNodes<Node>>, MemberOptions<Settings, Message, Node> {
  /**
   * Sans-I/O state machines, like etcd's Raft library, given as `{ count, start, spares? }`.
   *
   * An error that a node throws fails the run.
   */
  readonly nodes: NodesOptions<Message, Saved, Node, NoInfer<Settings>>;
}

/** Options of `checkGoNode`. Times follow the election timeout, and links are unordered. */
export interface GoNodeOptions
  extends
    Partial<PropertyRunOptions>,
    Pick<PropertyOptions<unknown, void>, 'sizes' | 'timeoutMs' | 'links' | 'diagram'> {
  /** Number of nodes, or an arbitrary for it. Default 3. */
  readonly count?: Drawable<number>;
  /** The environment variables of each node. A value may be an arbitrary. Default: none. */
  readonly env?: Readonly<Record<string, Drawable<string | number | boolean>>>;
  /** Turns faults on or off. Default: all that the node supports. */
  readonly faults?: Readonly<Record<string, boolean>>;
  /** The crash states of the disk: those of ext4 (the default, `journal`) or of `posix`. */
  readonly disk?: DiskModel;
  /** Turns checks on or off, as in `{ failover: false }`. Default: all are on. */
  readonly checks?: Readonly<Record<string, boolean>>;
}

/** Options for a store that runs in external processes, in real time. */
export interface ClientOptions<State>
  extends
    Partial<PropertyRunOptions>,
    RealInvariantOptions,
    Pick<
      PropertyOptions<State, void>,
      'model' | 'operations' | 'sizes' | 'timeoutMs' | 'progress'
    > {
  /** Function that creates a client of an external store, with a method for each operation. */
  readonly client: MakeClient;
  /** Faults to inject while clients run. `heal` is always called, even after an error. */
  readonly faults?: RealFaults;
  /** Key prefix. Each run appends its number to get unused keys. Default: based on the time. */
  readonly keyPrefix?: string;
}
