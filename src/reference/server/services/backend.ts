/**
 * The interface of the member behind the gRPC services.
 *
 * The services only translate and validate requests; consensus is behind this interface. `propose`
 * and `linearizableRead` reject with `NotServed` if the member cannot serve the request. A state
 * machine error (`KvError`) is a *result* of `propose`, but is thrown by the read methods.
 */
import type { AccessState } from '../../kv/access/accessState';
import type {
  AlarmMember,
  Applied,
  Command,
  Key,
  LeaseId,
  RangeRequest,
  Revision,
  TxnRequest,
  TxnResult,
} from '../../kv/types';
import type { WatchHub } from '../../kv/watch/watchHub';
import type { RangeOutcome, RangeReader } from '../maintenance/rangeReads';

/** Read access to the state that this member has applied. */
export interface ReadView {
  /** Newest revision; 1 in an empty store. */
  readonly revision: Revision;
  /** Reads a range at one revision; stops on cancellation. Rejects with KvError or NotServed. */
  range(request: RangeRequest, reader?: RangeReader): Promise<RangeOutcome>;
  /** Evaluates a read-only transaction. May throw KvError. */
  readTxn(request: TxnRequest): TxnResult;
  /** Returns the hash of all revisions up to `revision` (0: the newest). May throw KvError. */
  hashKv(revision: Revision): HashKv;
}

export interface HashKv {
  /** Hash that is equal on members with equal data. Non-negative; only 32 bits are sent. */
  readonly hash: number;
  readonly compactRevision: Revision;
  /** The revision that was hashed. */
  readonly revision: Revision;
}

export interface MemberStatus {
  /** The etcd version whose API is served, such as `3.4.0`. */
  readonly version: string;
  /** Id of the leader; 0 if none is known. */
  readonly leader: bigint;
  readonly raftTerm: number;
  readonly raftIndex: number;
  readonly raftAppliedIndex: number;
  /** Size of the state on disk in bytes; `dbSizeInUse` is the part that is in use. */
  readonly dbSize: number;
  readonly dbSizeInUse: number;
  /** Storage quota in bytes; 0 if unlimited. */
  readonly dbSizeQuota: number;
  readonly isLearner: boolean;
  /** Current problems, such as `etcdserver: no leader`; empty if the member is healthy. */
  readonly errors: readonly string[];
}

export type AlarmName = 'NOSPACE' | 'CORRUPT';

/** A snapshot file of the state, read in the chunks that are sent to the client. */
export interface SnapshotFile {
  /** Returns the next chunk and the number of bytes after it; undefined at the end. */
  next(): { readonly blob: Buffer; readonly remaining: number } | undefined;
  close(): void;
}

/** Membership changes. Every method rejects with KvError or NotServed on failure. */
export interface MembershipBackend {
  add(peerUrls: readonly string[], isLearner: boolean): Promise<MemberAdded>;
  promote(id: bigint): Promise<readonly MemberInfo[]>;
  remove(id: bigint): Promise<readonly MemberInfo[]>;
  update(id: bigint, peerUrls: readonly string[]): Promise<readonly MemberInfo[]>;
}

export interface MemberAdded {
  readonly member: MemberInfo;
  readonly members: readonly MemberInfo[];
}

export interface MemberInfo {
  readonly id: bigint;
  /** The member's name; empty until the member has started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

/** Lease operations. The async methods may query the leader, which alone tracks deadlines. */
export interface LeaseBackend {
  /** Minimum TTL. Shorter leases are extended to it, because they must outlive an election. */
  readonly ttlSecondsMin: number;
  /** Returns a positive lease id that has never been used in the cluster. */
  newId(): LeaseId;
  /** Returns the ids of all leases known to this member. */
  all(): readonly LeaseId[];
  /** Keys attached to a lease, in order. */
  keys(id: LeaseId): readonly Key[];
  /** Renews a lease. Returns its TTL, or undefined if it is not found. May reject (NotServed). */
  renew(id: LeaseId): Promise<number | undefined>;
  /** Returns a lease's TTL; undefined if it is not found or expired. May reject (NotServed). */
  timeToLive(id: LeaseId): Promise<LeaseTime | undefined>;
}

export interface LeaseTime {
  readonly grantedSeconds: number;
  /** Remaining TTL, rounded up to whole seconds. */
  readonly remainingSeconds: number;
}

/**
 * The member's `WatchHub`. It receives the events of a write before the writer gets its response.
 * The services open watch streams on it, and call `pump` when they have freed buffer space.
 */
export type WatchBackend = Pick<WatchHub, 'open' | 'pump' | 'pumpDue' | 'notifyProgress'>;

export interface Backend {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /** The current Raft term. It is not read through `status`, because every call needs it. */
  readonly raftTerm: number;
  readonly hasLeader: boolean;
  /** False while a joining member does not yet know whether it is a voter or a learner. */
  readonly isMember: boolean;
  readonly isLearner: boolean;
  /** The latest state. Do not cache it: installing a snapshot may replace the object. */
  readonly view: ReadView;
  /** Proposes a command and resolves once it is applied locally. May reject with NotServed. */
  propose(command: Command): Promise<Applied>;
  /** Resolves once `view` has all entries committed before the call. May reject with NotServed. */
  linearizableRead(): Promise<void>;
  /** Users, roles and permissions known to this member. */
  readonly access: AccessState;
  status(): MemberStatus;
  members(): readonly MemberInfo[];
  readonly membership: MembershipBackend;
  /** Returns etcd's names for the active alarms. */
  alarmNames(): readonly AlarmName[];
  /** Returns the active alarms. */
  raisedAlarms(): readonly AlarmMember[];
  /** Transfers leadership. May reject with NotServed or KvError. */
  moveLeader(target: bigint): Promise<void>;
  /** Returns the applied state as a file. May reject with NotServed. */
  snapshotFile(): Promise<SnapshotFile>;
  /** Reclaims unused disk space. */
  defragment(): Promise<void>;
  readonly watches: WatchBackend;
  readonly leases: LeaseBackend;
}
