/**
 * A plan describes one case of `explore` as plain data: a cluster and a list of steps.
 *
 * Invariant: any list of steps is a valid plan, so that shrinking may remove any of them. The
 * runner creates what a step needs, such as its lease or its user, and heals all faults at the end.
 *
 * A negative revision in a request counts back from the newest one, which is -1.
 */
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

export type WatchOptions = Omit<WatchRequest, 'key'> & { readonly fragment?: boolean };

export type Request =
  | EtcdRequest
  | { readonly f: 'watch'; readonly key: string; readonly value: WatchOptions }
  | { readonly f: 'access'; readonly value: RuleChange & { readonly password?: string } }
  | { readonly f: 'login'; readonly value: { readonly name: string; readonly password: string } }
  | { readonly f: 'userGet' | 'roleGet'; readonly value: { readonly name: string } }
  | { readonly f: 'alarmRaise' | 'alarmDisarm'; readonly value: { readonly alarm: AlarmName } }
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
  /** If set, this many other clients send the request, and the later steps do not wait for them. */
  readonly clients?: number;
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

export type ClusterStep =
  | FaultStep
  | MembershipStep
  /** Heals all faults. `bySnapshot` first makes the others drop the entries that were missed. */
  | { readonly f: 'recover'; readonly bySnapshot?: boolean }
  | { readonly f: 'lead'; readonly member?: MemberChoice }
  | { readonly f: 'wait'; readonly ms: number }
  /** Writes until the store is over its quota. */
  | { readonly f: 'fill' }
  /** Requests progress on every watch stream, or cancels the oldest watch. */
  | { readonly f: 'progress' | 'unwatch' };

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

/** The key that `fill` overwrites. */
export const FILLED_KEY = 'full';
/** The one lease that expires during a case. All others outlast it. */
export const SHORT_LEASE = '3';
export const SHORT_TTL_SECONDS = 1;
export const LONG_TTL_SECONDS = 600;
/** Users start with the first password, and `changePassword` chooses between the two. */
export const passwords = ['first', 'second'] as const;
