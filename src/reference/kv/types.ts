/**
 * Requests and results of the etcd v3 state machine, free of any wire format.
 *
 * A key is a *binary string*: one character per byte (0..255), so that JavaScript's string
 * order is the byte order etcd sorts by, and a key can be looked up in a Map. Values are bytes.
 * Revisions, versions, limits and counts are numbers; lease ids are 64-bit, hence bigint.
 */

import type { NodeId } from '../raft/types';
import type { AccessChange } from './access/accessChange';

export type Key = string;
export type Revision = number;
export type LeaseId = bigint;

export const NO_LEASE: LeaseId = 0n;

export interface KeyValue {
  readonly key: Key;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
  readonly version: number;
  readonly value: Uint8Array;
  readonly lease: LeaseId;
}

export type SortOrder = 'none' | 'ascend' | 'descend';
export type SortTarget = 'key' | 'version' | 'create' | 'mod' | 'value';

/** Reads [key, rangeEnd). A `rangeEnd` of '' means only `key`; '\0' means all from `key` on. */
export interface RangeRequest {
  readonly key: Key;
  readonly rangeEnd: Key;
  /** Maximum number of keys; 0 or less means no limit. */
  readonly limit: number;
  /** Revision to read at; 0 or less means the newest. */
  readonly revision: Revision;
  readonly sortOrder: SortOrder;
  readonly sortTarget: SortTarget;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  /** Revision filters; 0 means no bound. */
  readonly minModRevision: Revision;
  readonly maxModRevision: Revision;
  readonly minCreateRevision: Revision;
  readonly maxCreateRevision: Revision;
}

export type RevisionFilter = `${'min' | 'max'}${'Mod' | 'Create'}Revision`;

export interface RangeResult {
  readonly kind: 'range';
  readonly kvs: readonly KeyValue[];
  readonly more: boolean;
  readonly count: number;
}

export interface PutRequest {
  readonly key: Key;
  readonly value: Uint8Array;
  readonly lease: LeaseId;
  readonly prevKv: boolean;
  readonly ignoreValue: boolean;
  readonly ignoreLease: boolean;
}

export interface PutResult {
  readonly kind: 'put';
  readonly prevKv: KeyValue | undefined;
}

export interface DeleteRangeRequest {
  readonly key: Key;
  readonly rangeEnd: Key;
  readonly prevKv: boolean;
}

export interface DeleteRangeResult {
  readonly kind: 'deleteRange';
  readonly deleted: number;
  readonly prevKvs: readonly KeyValue[];
}

export type CompareResult = 'equal' | 'greater' | 'less' | 'notEqual';

export type Compare = {
  readonly result: CompareResult;
  readonly key: Key;
  readonly rangeEnd: Key;
} & (
  | { readonly target: 'version' | 'create' | 'mod'; readonly operand: number }
  | { readonly target: 'value'; readonly operand: Uint8Array }
  | { readonly target: 'lease'; readonly operand: LeaseId }
);

/** One operation of a transaction. `none` stands for an empty RequestOp, which etcd rejects. */
export type RequestOp =
  | { readonly kind: 'range'; readonly request: RangeRequest }
  | { readonly kind: 'put'; readonly request: PutRequest }
  | { readonly kind: 'deleteRange'; readonly request: DeleteRangeRequest }
  | { readonly kind: 'txn'; readonly request: TxnRequest }
  | { readonly kind: 'none' };

export interface TxnRequest {
  readonly compare: readonly Compare[];
  readonly success: readonly RequestOp[];
  readonly failure: readonly RequestOp[];
}

export interface TxnResult {
  readonly kind: 'txn';
  readonly succeeded: boolean;
  readonly responses: readonly OpResult[];
}

export type OpResult = RangeResult | PutResult | DeleteRangeResult | TxnResult;

export interface CompactRequest {
  readonly revision: Revision;
  readonly physical: boolean;
}

export interface CompactResult {
  readonly kind: 'compact';
}

/** The payload of a log entry. Applying it has the same effect on every member. */
export type Command = UserCommand | AuthenticatedCommand;

/** A command without the login of the user who sent it. */
export type UserCommand = KeyCommand | ClusterCommand;

/** A client's command with its login. Permissions are checked when it is applied. */
export interface AuthenticatedCommand {
  readonly kind: 'as';
  readonly login: Login;
  readonly command: UserCommand;
}

export interface Login {
  /** The user name; empty if the request is unauthenticated. */
  readonly user: string;
  /** The auth revision at which the request was authenticated. */
  readonly revision: number;
}

export function withoutLogin(command: Command): UserCommand {
  return command.kind === 'as' ? command.command : command;
}

/** Commands that affect keys and leases. */
export type KeyCommand =
  | { readonly kind: 'put'; readonly request: PutRequest }
  | { readonly kind: 'deleteRange'; readonly request: DeleteRangeRequest }
  | { readonly kind: 'txn'; readonly request: TxnRequest }
  | { readonly kind: 'compact'; readonly request: CompactRequest }
  | { readonly kind: 'leaseGrant'; readonly id: LeaseId; readonly ttlSeconds: number }
  | { readonly kind: 'leaseRevoke'; readonly id: LeaseId }
  | { readonly kind: 'leaseCheckpoint'; readonly checkpoints: readonly LeaseCheckpoint[] };

/** Commands that affect cluster state. Membership changes use conf change entries instead. */
export type ClusterCommand =
  | {
      readonly kind: 'memberAttributes';
      readonly id: NodeId;
      readonly name: string;
      readonly clientUrls: readonly string[];
    }
  | { readonly kind: 'alarm'; readonly raised: boolean; readonly alarm: AlarmMember }
  | { readonly kind: 'access'; readonly request: AccessChange };

export interface MemberRecord {
  readonly id: NodeId;
  /** The member's name; empty until the member has started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  /** The URLs for clients; empty until the member has started. */
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

export type MembershipChange =
  | { readonly kind: 'add'; readonly member: MemberRecord }
  | { readonly kind: 'promote'; readonly id: NodeId }
  | { readonly kind: 'remove'; readonly id: NodeId }
  | { readonly kind: 'update'; readonly id: NodeId; readonly peerUrls: readonly string[] };

export type AlarmType = 'nospace' | 'corrupt';

export interface AlarmMember {
  /** Any 64-bit number: etcd lets clients raise alarms for members that do not exist. */
  readonly memberId: bigint;
  readonly alarm: AlarmType;
}

/** A lease's remaining TTL as seen by the leader, so that a new leader does not reset it. */
export interface LeaseCheckpoint {
  readonly id: LeaseId;
  /** The remaining TTL. 0 clears the checkpoint after a renewal has restored the full TTL. */
  readonly remainingSeconds: number;
}

/** The replicated state of a lease. Only the leader tracks its deadline. */
export interface LeaseState {
  readonly id: LeaseId;
  readonly ttlSeconds: number;
  /** Remaining TTL at the last checkpoint; 0 if there is no checkpoint. */
  readonly remainingSeconds: number;
}

export interface LeaseResult {
  readonly kind: 'lease';
  readonly id: LeaseId;
  readonly ttlSeconds: number;
}

export interface MemberAttributesResult {
  readonly kind: 'memberAttributes';
}

export interface AlarmResult {
  readonly kind: 'alarm';
  readonly alarms: readonly AlarmMember[];
}

export interface AccessResult {
  readonly kind: 'access';
}

export type CommandResult =
  | OpResult
  | CompactResult
  | LeaseResult
  | MemberAttributesResult
  | AlarmResult
  | AccessResult;

/** Whether this is the result of a range, put, delete or transaction. */
export function isOpResult(result: CommandResult): result is OpResult {
  const { kind } = result;
  return kind === 'range' || kind === 'put' || kind === 'deleteRange' || kind === 'txn';
}

/** The gRPC status codes that the state machine returns. */
export type StatusCode =
  | 'invalidArgument'
  | 'notFound'
  | 'outOfRange'
  | 'failedPrecondition'
  | 'resourceExhausted'
  | 'unavailable'
  | 'dataLoss'
  | 'permissionDenied'
  | 'unauthenticated'
  /** etcd returns a few of its errors with the gRPC code UNKNOWN. */
  | 'unknown';

/** An etcd error response. The rejected request definitely had no effect. */
export class KvError extends Error {
  constructor(
    readonly code: StatusCode,
    message: string,
  ) {
    // Skip the stack trace: it is never read, and capturing it costs more than most commands.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(message);
    Error.stackTraceLimit = stackTraceLimit;
    this.name = 'Refused';
  }
}

/** One change of a key, as watchers see it. */
export interface KvEvent {
  readonly type: 'put' | 'delete';
  /** The key after the change. For a delete, only `key` and `modRevision` are set. */
  readonly kv: KeyValue;
  readonly prevKv: KeyValue | undefined;
}

/** The outcome of one applied command: its result or error, and the events it caused. */
export interface Applied {
  readonly result: CommandResult | KvError;
  /** Revision of the store after the command. */
  readonly revision: Revision;
  /**
   * Changes in order, all at `revision`; empty if nothing changed. Previous values may be missing
   * unless they were requested; see `StateMachine.setPrevKvPredicate`.
   */
  readonly events: readonly KvEvent[];
}

export const rangeDefaults: RangeRequest = {
  key: '',
  rangeEnd: '',
  limit: 0,
  revision: 0,
  sortOrder: 'none',
  sortTarget: 'key',
  keysOnly: false,
  countOnly: false,
  minModRevision: 0,
  maxModRevision: 0,
  minCreateRevision: 0,
  maxCreateRevision: 0,
};
