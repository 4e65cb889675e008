/**
 * A plan fully describes a run as plain data: cluster, devices, faults (`faults.ts`) and
 * operations. The same plan always gives the same run. Times are virtual ms since the start.
 */
import type { WatchHubOptions } from '../../reference/kv/watch/watchHub';
import type { DriverOptions } from '../../reference/member/driverOptions';
import type { SimFault } from './faults';
import { describePlannedRequest, type PlannedKeys, type PlannedRequest } from './requests';
import { describePlannedUserRequest, type PlannedUserRequest } from './userRequests';

/**
 * A kind of client operation. `cas` writes only if the key is as the client last saw it. `pastRead`
 * and `pastTxn` (a write, then a read) use an old revision that may be compacted.
 */
export type PlannedKind =
  | 'read'
  | 'write'
  | 'delete'
  | 'cas'
  | 'serializableRead'
  | 'pastRead'
  | 'pastTxn'
  | 'compact';

export interface SimOperation {
  /** Earliest start time; the operation waits if its client is still busy. */
  readonly atMs: number;
  /** Client number, from 0. A client runs one operation at a time. */
  readonly client: number;
  readonly kind: PlannedKind;
  /** Number of the key, from 0. */
  readonly key: number;
  /** The member that receives the request, from 1. */
  readonly member: number;
}

/** One watch on a stream. */
export interface PlannedWatch extends Partial<PlannedKeys> {
  /** The first key to watch; undefined for all keys. */
  readonly key?: number;
  /** Where the watch starts: now, at the first revision, or at a future revision. */
  readonly from: 'now' | 'first' | 'future';
  readonly filter?: 'noPut' | 'noDelete';
  readonly prevKv?: boolean;
  readonly fragment?: boolean;
  readonly progressNotify?: boolean;
  /** The client cancels the watch this long after each connect. By default it never does. */
  readonly cancelMs?: number;
}

/** A client with one stream, on which it has at least one watch. */
export interface PlannedWatcher extends PlannedWatch {
  readonly atMs: number;
  /** The member to connect to, from 1. If it is down, the watcher tries the next one. */
  readonly member: number;
  /** Further watches on the same stream. Default: none. */
  readonly others?: readonly PlannedWatch[];
  /** Pause between reading two watch responses; 0 reads all responses at once. */
  readonly takeMs: number;
  /** The watcher moves to another member after this long; if 0, only when its member crashes. */
  readonly reconnectMs: number;
}

/**
 * A member that stays faulty while the majority is healed. `down`: not running. `cut`: isolated.
 * `inbound`: only receives. `outbound`: only sends. `bridge`: reaches one healed member.
 */
export interface Outsider {
  /** A member number, or `leader` for the leader at the start of the liveness phase. */
  readonly member: number | 'leader';
  readonly link: 'down' | 'cut' | 'inbound' | 'outbound' | 'bridge';
}

/** An `Outsider` whose `member` is always a number: `leader` was replaced by the actual leader. */
export interface ResolvedOutsider extends Outsider {
  readonly member: number;
}

export interface NetworkPlan {
  readonly delayUsMin: number;
  readonly delayUsMax: number;
  readonly lossPercent: number;
  readonly duplicatePercent: number;
  /** Percentage of messages that take up to `slowMsMax` longer. */
  readonly slowPercent: number;
  readonly slowMsMax: number;
  /** Whether links deliver messages in the order they were sent. */
  readonly ordered: boolean;
}

export interface DiskPlan {
  readonly syncUsMin: number;
  readonly syncUsMax: number;
  /** Duration of a write to the state database. Default: three times the longest sync. */
  readonly transactionMs?: number;
  /** Log segment size. Default 16 KiB, so that a short run crosses segment boundaries. */
  readonly segmentBytesMax?: number;
}

export interface ClockPlan {
  /** Each member's clock runs up to this much fast or slow. */
  readonly driftPercent: number;
}

/** Driver options of the members; unset options have the driver's defaults. */
export type MemberPlan = Omit<DriverOptions, 'id'>;

export interface SimulationOptions {
  /** Length of the first phase, in which clients run and faults are injected. */
  readonly safetyMs: number;
  /** After everything was healed, the cluster must converge within this time. */
  readonly livenessMs: number;
  /** How long a client waits before it records an operation's outcome as unknown. */
  readonly clientTimeoutMs: number;
  /** Size of each written value: a unique number, padded to this many bytes. */
  readonly valueBytes: number;
  readonly network: NetworkPlan;
  readonly disk: DiskPlan;
  readonly clock: ClockPlan;
  readonly member: MemberPlan;
  /** Byte limits of the members' watches. By default a short run never reaches them. */
  readonly watches?: Pick<WatchHubOptions, 'totalBytesMax' | 'sendingBytesMax' | 'fragmentBytes'>;
}

export interface SimPlan {
  /** Seed of the random streams for the network, disks, clocks and members. */
  readonly seed: string;
  /** Gives those streams other numbers. Shrinking sets it if that makes a step unnecessary. */
  readonly timing?: number;
  readonly members: number;
  readonly options: SimulationOptions;
  readonly faults: readonly SimFault[];
  readonly operations: readonly SimOperation[];
  /** Requests with any option. If set, every response is also compared with a sequential model. */
  readonly requests?: readonly PlannedRequest[];
  /** Number of members that may be added later, numbered after the initial ones. Default 0. */
  readonly spares?: number;
  /** Watch clients. Default: none. */
  readonly watchers?: readonly PlannedWatcher[];
  /** Requests of users under access control. An oracle checks them, instead of the history. */
  readonly userRequests?: readonly PlannedUserRequest[];
  /** Members that stay faulty while the majority is healed first. Default: none. */
  readonly outsiders?: readonly Outsider[];
  /** Which majority to heal first: all but `outsiders` (default), or the most divergent logs. */
  readonly core?: 'planned' | 'divergent';
  /** If true, the run ends by cutting one follower off from the leader, which must stay leader. */
  readonly estranged?: boolean;
  /** If true, the run ends with a campaign by a former leader, which no member may support. */
  readonly rival?: boolean;
  /** The final steps that shrinking has left out. Default: none. */
  readonly skipped?: readonly FinalStep[];
}

/**
 * The steps that end every run to which they apply. Without `healing`, the run ends as soon as a
 * majority is healed.
 */
export const finalSteps = ['healing', 'transfer', 'expiry', 'removal'] as const;

export type FinalStep = (typeof finalSteps)[number];

export function hasFinalStep({ skipped, requests, spares }: SimPlan, step: FinalStep): boolean {
  if (skipped?.includes(step) === true) return false;
  if (step === 'expiry') return requests !== undefined;
  return step !== 'removal' || spares !== undefined;
}

/** Options of a fault-free cluster: the base of random plans, and the goal of shrinking. */
export const calmOptions: SimulationOptions = {
  safetyMs: 10_000,
  livenessMs: 30_000,
  clientTimeoutMs: 2_000,
  valueBytes: 16,
  network: {
    delayUsMin: 200,
    delayUsMax: 1_000,
    lossPercent: 0,
    duplicatePercent: 0,
    slowPercent: 0,
    slowMsMax: 0,
    ordered: true,
  },
  disk: { syncUsMin: 100, syncUsMax: 500 },
  clock: { driftPercent: 0 },
  member: { tickMs: 50, heartbeatTicks: 1, electionTicks: 10 },
};

/** Describes all client operations and user requests of a plan, with their times. */
export function describeRequests(plan: SimPlan): { atMs: number; text: string }[] {
  const { operations, requests = [], userRequests = [] } = plan;
  return [
    ...operations.map((item) => ({ atMs: item.atMs, text: describePlannedOperation(item) })),
    ...requests.map((item) => ({ atMs: item.atMs, text: describePlannedRequest(item) })),
    ...userRequests.map((item) => ({ atMs: item.atMs, text: describePlannedUserRequest(item) })),
  ];
}

export function describePlannedOperation(operation: SimOperation): string {
  const { atMs, client, kind, key, member } = operation;
  return `${atMs} ms: client ${client} ${kind} k${key} at n${member}`;
}
