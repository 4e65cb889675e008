/**
 * A plan describes one case of `explore` as plain data: a cluster and a list of steps.
 *
 * Invariant: any list of steps is a valid plan, so that shrinking may remove any of them. The
 * runner creates what a step needs, such as its lease or its user, and heals all faults at the end.
 *
 * A negative revision in a request counts back from the newest one, which is -1.
 */
import type { Category } from '../../../../models/check';
import type { RuleChange } from '../../../../models/etcd/accessRules';
import type { EtcdRequest, WatchRequest } from '../../../../src/history';

export interface Plan {
  readonly cluster: ClusterPlan;
  readonly steps: readonly Step[];
}

export interface ClusterPlan {
  readonly members: number;
  readonly tls?: boolean;
  /** Flags for every member. The model reads the limits of the store from them. */
  readonly flags?: readonly string[];
  /** How many keys the store gets before the first step. Only `scan` reads them. */
  readonly keys?: number;
}

/** A member by its number, where 0 is the first leader; or the one that recovered last. */
export type MemberChoice = number | 'leader' | 'recovered';

export const alarmNames = ['NOSPACE', 'CORRUPT'] as const;
export type AlarmName = (typeof alarmNames)[number];

/** The requests of the Maintenance, Cluster and Auth services that have no arguments. */
export const inspections = [
  'status',
  'hashKv',
  'defragment',
  'snapshot',
  'memberList',
  'alarmList',
  'userList',
  'roleList',
] as const;

export interface StreamOptions {
  /** Requests with the same name, member and token share a stream. */
  readonly stream?: string;
  readonly requireLeader?: boolean;
  /** Whether the store may end the stream or the watch. */
  readonly mayEnd?: boolean;
}

export interface WatchOptions extends Omit<WatchRequest, 'key'>, StreamOptions {
  readonly fragment?: boolean;
  readonly id?: number;
  /** Added to the start revision, to get one that is in the future or negative. */
  readonly offset?: number;
}

interface LockRequest<F> {
  readonly f: F;
  readonly key: string;
  readonly value: { readonly lease: string };
}

export type Request =
  | EtcdRequest
  | { readonly f: 'watch'; readonly key: string; readonly value: WatchOptions }
  | { readonly f: 'access'; readonly value: RuleChange & { readonly password?: string } }
  | { readonly f: 'login'; readonly value: { readonly name: string; readonly password: string } }
  | { readonly f: 'userGet' | 'roleGet'; readonly value: { readonly name: string } }
  | {
      readonly f: 'alarmRaise' | 'alarmDisarm';
      /** `memberId` is a number, or `own` for the member that gets the request. Default 0. */
      readonly value: { readonly alarm: AlarmName; readonly memberId?: string };
    }
  /** Like `leaseKeepAlive`, but on a stream that stays open. */
  | { readonly f: 'renew'; readonly value: { readonly lease: string } & StreamOptions }
  /** Waits for a lock or an election. The model cannot follow its effect. */
  | LockRequest<'lock'>
  | LockRequest<'campaign'>
  | { readonly f: (typeof inspections)[number] }
  /** A slow read: it sorts the cluster's initial keys, in a transaction if more than once. */
  | { readonly f: 'scan'; readonly value: { readonly times: number } }
  /** A protobuf message of any RPC, which may be malformed. The model cannot follow its effect. */
  | { readonly f: 'call'; readonly rpc: string; readonly request: object };

export type RequestStep = Request & {
  /** The member that gets the request. Default 0. */
  readonly member?: MemberChoice;
  /** Who sends the request; the empty name sends it without a login. Default: root. */
  readonly user?: string;
  /** The client gives up after this time. */
  readonly cancelMs?: number;
  /** For a put: how many bytes are appended to its value. */
  readonly padding?: number;
  /** How often the request is sent. Default 1. */
  readonly times?: number;
  /** For a put: how many of those repetitions are sent together. Default 1. */
  readonly atOnce?: number;
  /** If set, this many other clients send the request, and the later steps do not wait for them. */
  readonly clients?: number;
  /** The outcome, where the model allows both or is off. `either` allows any rejection. */
  readonly expect?: 'served' | 'rejected' | 'either';
};

export const faultNames = ['kill', 'stop', 'pause', 'partition', 'power'] as const;
export type FaultName = (typeof faultNames)[number];

export interface FaultStep {
  readonly f: FaultName;
  readonly member?: MemberChoice | 'all';
  /** Whether other clients write at full speed when the fault comes. */
  readonly isUnderLoad?: boolean;
}

export const membershipChanges = ['remove', 'addVoter', 'addLearner', 'promote', 'update'] as const;
export type MembershipChange = (typeof membershipChanges)[number];

export interface MembershipStep {
  readonly f: MembershipChange;
  readonly member?: MemberChoice;
  /** Whether a follower gets the request. Default: the leader, unless it is the changed member. */
  readonly atFollower?: boolean;
}

/** Kills all members, and makes a new cluster of these: from the data or a backup of the first. */
export interface RebuildStep {
  readonly f: 'force' | 'restore';
  readonly members: readonly number[];
  /** For a restore: how many revisions it skips and marks as compacted. */
  readonly bump?: number;
}

/** How a situation reports a failure. The defaults are the situation's own. */
export interface Label {
  readonly kind?: string;
  readonly title?: string;
  readonly category?: Category;
  readonly traits?: readonly string[];
}

/** Labels the failures of the following steps. A run without a situation ignores it. */
export interface SectionStep extends Label {
  readonly f: 'section';
  /** Whether the Kubernetes profile leaves the section out. */
  readonly needsFullApi?: boolean;
}

export type ClusterStep =
  | RebuildStep
  | SectionStep
  | FaultStep
  | MembershipStep
  /** Heals all faults. `bySnapshot` first makes the others drop the entries that were missed. */
  | { readonly f: 'recover'; readonly bySnapshot?: boolean }
  | { readonly f: 'lead'; readonly member?: MemberChoice }
  /** Restarts a member with the newer of the target's two versions. */
  | { readonly f: 'upgrade'; readonly member?: MemberChoice }
  | { readonly f: 'wait'; readonly ms: number }
  /** Writes until the store is over its quota. */
  | { readonly f: 'fill' }
  /** Requests progress on every watch stream, or checks all that they have delivered. */
  | { readonly f: 'progress' | 'check' }
  /** Cancels the oldest watch or, on a named stream, the newest one or the one with this id. */
  | { readonly f: 'unwatch'; readonly stream?: string; readonly id?: number }
  /** Closes the watch streams with this name. Default: all, and the keep-alive streams too. */
  | { readonly f: 'close'; readonly stream?: string }
  /** Waits until a key exists. With `isGone`, the key must disappear. */
  | { readonly f: 'until'; readonly key: string; readonly isGone?: boolean };

export type Step = (RequestStep | ClusterStep) & {
  /** If set, the step does not wait for the previous one, but starts this long after it. */
  readonly afterMs?: number;
};

/** A request with the member that gets it. */
export interface Addressed {
  readonly step: RequestStep & Pick<Step, 'afterMs'>;
  readonly member: number;
}

const clusterStepNames: readonly ClusterStep['f'][] = [
  ...faultNames,
  ...membershipChanges,
  'recover',
  'lead',
  'wait',
  'fill',
  'progress',
  'unwatch',
  'check',
  'close',
  'until',
  'section',
  'force',
  'restore',
  'upgrade',
];

export function isRequest(step: Step): step is RequestStep {
  return !(clusterStepNames as readonly string[]).includes(step.f);
}

export function isFault(step: Step): step is FaultStep {
  return (faultNames as readonly string[]).includes(step.f);
}

export const deliveryFields = [
  'afterMs',
  'cancelMs',
  'user',
  'member',
  'padding',
  'clients',
  'times',
  'expect',
  'atOnce',
];

/** Returns the request of a step, without the fields that say how it is sent. */
export function requestOf(step: RequestStep & Pick<Step, 'afterMs'>): Request {
  const { padding = 0 } = step;
  const fields = Object.entries(step).filter(([name]) => !deliveryFields.includes(name));
  const request = Object.fromEntries(fields) as Request;
  if (request.f !== 'put' || padding === 0) return request;
  const { value } = request;
  return { ...request, value: { ...value, value: value.value + 'x'.repeat(padding) } };
}

const etcdRequestNames: readonly EtcdRequest['f'][] = [
  'range',
  'rangeStream',
  'put',
  'delete',
  'txn',
  'compact',
  'leaseGrant',
  'leaseRevoke',
  'leaseKeepAlive',
  'leaseTimeToLive',
  'leaseLeases',
];

export function isEtcdRequest(request: { readonly f: string }): request is EtcdRequest {
  return (etcdRequestNames as readonly string[]).includes(request.f);
}

/** Whether the model cannot follow the effect of a step. It may write even if it fails. */
export function isOpaque({ f }: Pick<Step, 'f'>): boolean {
  return f === 'call' || f === 'lock' || f === 'campaign';
}

/** The leases that are granted when a step first names them. Any other needs its own step. */
export const implicitLeases = ['1', '2', '3'];

/** The key that `fill` overwrites. */
export const FILLED_KEY = 'full';
/** The one lease that expires during a case. All others outlast it. */
export const SHORT_LEASE = '3';
export const SHORT_TTL_SECONDS = 1;
export const LONG_TTL_SECONDS = 600;
/** Users start with the first password, and `changePassword` chooses between the two. */
export const passwords = ['first', 'second'] as const;
