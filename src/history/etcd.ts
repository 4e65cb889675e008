/**
 * etcd's requests and responses in the history format. Everything outside the reference store uses
 * these types: the client, workloads, cluster tests, the oracle and the simulator's clients.
 *
 * Keys and values are strings, sent as UTF-8. A byte that is not part of valid UTF-8 is the lone
 * surrogate U+DC00 + byte (0xff is "\udcff"), as with Python's `surrogateescape`. An absent option
 * has etcd's default. A rejected request is a `fail` with `error` and had no effect; a timeout or
 * an unavailable member is `info`. Every `ok` carries the header's revision in `rev`.
 *
 * | f       | invoke value  | ok value       |
 * |---------|---------------|----------------|
 * | range   | RangeInput    | RangeOutput    |
 * | rangeStream | RangeInput | RangeOutput   |
 * | put     | PutInput      | PutOutput      |
 * | delete  | DeleteInput   | DeleteOutput   |
 * | txn     | TxnInput      | TxnOutput      |
 * | compact | CompactInput  | {}             |
 * | leaseGrant      | LeaseGrantInput | LeaseGrantOutput      |
 * | leaseRevoke     | LeaseInput      | {}                    |
 * | leaseKeepAlive  | LeaseInput      | LeaseKeepAliveOutput  |
 * | leaseTimeToLive | LeaseTimeToLiveInput | LeaseTimeToLiveOutput |
 * | leaseLeases     | {}              | LeasesOutput          |
 * | memberAdd, memberRemove, memberPromote | MemberInput | {} |
 * | memberList      | null            | MemberListOutput      |
 */
import type { RangeInput } from './rangeOptions';

export type { RangeInput };

export interface EtcdKeyValue {
  readonly key: string;
  /** The value; empty for a keys-only request. */
  readonly value: string;
  /** Revision of the last modification. */
  readonly mod: number;
  /** Revision that created the key. If it was not recorded, `lease` was not recorded either. */
  readonly create?: number;
  /** Number of writes since the key was created, starting at 1; absent if not recorded. */
  readonly version?: number;
  /** Decimal id of the attached lease, if any. */
  readonly lease?: string;
}

export interface RangeOutput {
  readonly kvs: readonly EtcdKeyValue[];
  /** Total number of keys in the range, ignoring the limit. */
  readonly count: number;
  readonly more: boolean;
}

export interface PutInput {
  readonly value: string;
  readonly lease?: string;
  /** Whether to return the previous key-value pair. */
  readonly prevKv?: boolean;
  /** Whether to keep the key's current value (or, with `ignoreLease`, its lease). */
  readonly ignoreValue?: boolean;
  readonly ignoreLease?: boolean;
}

export interface PutOutput {
  readonly prevKv?: EtcdKeyValue;
}

export interface DeleteInput {
  readonly end?: string;
  readonly prevKv?: boolean;
}

export interface DeleteOutput {
  readonly deleted: number;
  /** The deleted key-value pairs; absent if there are none. */
  readonly prevKvs?: readonly EtcdKeyValue[];
}

export type CompareTarget = 'version' | 'create' | 'mod' | 'value' | 'lease';
export type CompareResult = 'equal' | 'greater' | 'less' | 'notEqual';

/** A txn condition. `value` is a number for version, create and mod; otherwise a string. */
export interface Compare {
  readonly key: string;
  readonly end?: string;
  readonly target: CompareTarget;
  readonly result: CompareResult;
  readonly value: number | string;
}

/** One request inside a transaction. */
export type TxnOperation =
  | { readonly f: 'range'; readonly key: string; readonly value: RangeInput }
  | { readonly f: 'put'; readonly key: string; readonly value: PutInput }
  | { readonly f: 'delete'; readonly key: string; readonly value: DeleteInput }
  | { readonly f: 'txn'; readonly key?: string; readonly value: TxnInput };

export interface TxnInput {
  readonly compare: readonly Compare[];
  readonly success: readonly TxnOperation[];
  readonly failure: readonly TxnOperation[];
}

export interface TxnOutput {
  readonly succeeded: boolean;
  /** One result for each operation of the branch that was taken. */
  readonly results: readonly EtcdOutput[];
}

export interface CompactInput {
  readonly revision: number;
  /** Whether to respond only after the old revisions are removed from disk. */
  readonly physical?: boolean;
}

/** A transaction result with no response type set. etcd never sends one. */
interface EmptyOutput {
  readonly isEmpty: true;
}

export type EtcdOutput = RangeOutput | PutOutput | DeleteOutput | TxnOutput | EmptyOutput;

/** Names a lease. Lease ids are decimal strings because they need all 64 bits. */
export interface LeaseInput {
  readonly lease: string;
}

export interface LeaseGrantInput {
  /** The lease id. If absent or "0", the store chooses one. */
  readonly lease?: string;
  readonly ttlSeconds: number;
}

export interface LeaseGrantOutput {
  readonly lease: string;
  /** The granted TTL, which may be longer than the requested TTL. */
  readonly ttlSeconds: number;
}

/** Response to a lease renewal. The TTL is 0 if the lease does not exist. */
export interface LeaseKeepAliveOutput {
  readonly ttlSeconds: number;
}

export interface LeaseTimeToLiveInput extends LeaseInput {
  /** Whether to return the attached keys. */
  readonly keys?: boolean;
}

/** Response to a lease query. `ttlSeconds` is the time left, or -1 for an unknown lease. */
export interface LeaseTimeToLiveOutput {
  readonly ttlSeconds: number;
  readonly grantedTtlSeconds?: number;
  readonly keys?: readonly string[];
}

export interface LeasesOutput {
  readonly leases: readonly string[];
}

type EmptyObject = Record<string, never>;

/** A key or lease request, in the form of a history's invoke event. */
export type EtcdRequest =
  | TxnOperation
  | { readonly f: 'rangeStream'; readonly key: string; readonly value: RangeInput }
  | { readonly f: 'compact'; readonly value: CompactInput }
  | { readonly f: 'leaseGrant'; readonly value: LeaseGrantInput }
  | { readonly f: 'leaseRevoke'; readonly value: LeaseInput }
  | { readonly f: 'leaseKeepAlive'; readonly value: LeaseInput }
  | { readonly f: 'leaseTimeToLive'; readonly value: LeaseTimeToLiveInput }
  | { readonly f: 'leaseLeases'; readonly value: EmptyObject };

export type RequestOf<F extends EtcdRequest['f']> = Extract<EtcdRequest, { readonly f: F }>;

/** The requests that go through the Raft log. */
export type Write = RequestOf<'put' | 'delete' | 'txn' | 'compact' | 'leaseGrant' | 'leaseRevoke'>;

/** The response type for the request `F`, as recorded in a completion event's `value`. */
export type OutputOf<F extends EtcdRequest['f'] = EtcdRequest['f']> = {
  range: RangeOutput;
  rangeStream: RangeOutput;
  put: PutOutput;
  delete: DeleteOutput;
  txn: TxnOutput;
  compact: EmptyObject;
  leaseGrant: LeaseGrantOutput;
  leaseRevoke: EmptyObject;
  leaseKeepAlive: LeaseKeepAliveOutput;
  leaseTimeToLive: LeaseTimeToLiveOutput;
  leaseLeases: LeasesOutput;
}[F];

export interface MemberInput {
  /** The member id. Absent for `memberAdd`, which returns the new id in its response. */
  readonly id?: string;
  readonly peerUrls?: readonly string[];
  readonly isLearner?: boolean;
}

export interface ListedMember {
  readonly id: string;
  readonly name?: string;
  readonly peerUrls?: readonly string[];
  readonly isLearner?: boolean;
}

export interface MemberListOutput {
  readonly members: readonly ListedMember[];
}
