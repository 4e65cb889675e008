/**
 * The error messages of etcd 3.4 to 3.7, and whether each means that the request had no effect.
 *
 * etcd's own client matches the message, not the gRPC code: some errors arrive as UNKNOWN although
 * etcd has a code for them ("too many requests"), all do behind etcd's gRPC proxy, and some codes
 * changed between versions. `outcome.ts` therefore checks this table first.
 *
 * An error counts as a rejection only if etcd always raises it before the request has changed
 * anything. `etcdErrors.process.test.ts` compares the messages with etcd's sources.
 */

/** Names of the gRPC codes 1 to 16, as in src/reference/kv and in reports. */
export const failureCodes = [
  'cancelled',
  'unknown',
  'invalidArgument',
  'deadlineExceeded',
  'notFound',
  'alreadyExists',
  'permissionDenied',
  'resourceExhausted',
  'failedPrecondition',
  'aborted',
  'outOfRange',
  'unimplemented',
  'internal',
  'unavailable',
  'dataLoss',
  'unauthenticated',
] as const;

export type FailureCode = (typeof failureCodes)[number];

export interface EtcdError {
  /** The gRPC code in etcd 3.7, or in the newest version that has the error. */
  readonly code: FailureCode;
  /** Whether the server rejected the request before changing anything. */
  readonly isRejection: boolean;
}

type MessagesByCode = Readonly<Partial<Record<FailureCode, readonly string[]>>>;

const rejectionMessages: MessagesByCode = {
  invalidArgument: [
    'etcdserver: authentication failed, invalid user ID or password',
    'etcdserver: duplicate key given in txn request',
    'etcdserver: given member URLs are invalid',
    'etcdserver: invalid auth management',
    'etcdserver: invalid client api version',
    'etcdserver: invalid downgrade target version',
    'etcdserver: invalid sort option',
    'etcdserver: key is not provided',
    'etcdserver: key not found',
    'etcdserver: lease is provided',
    'etcdserver: permission not given',
    'etcdserver: request is too large',
    'etcdserver: revision of auth store is old',
    'etcdserver: role name is empty',
    'etcdserver: too many operations in txn request',
    'etcdserver: user name is empty',
    'etcdserver: value is provided',
    'etcdserver: wrong downgrade target version format',
    // etcd returns these auth store errors as UNKNOWN. Only 3.4 returns the first of them.
    'auth: revision in header is old',
    'auth: authentication failed, password was given for no password user',
  ],
  notFound: ['etcdserver: member not found', 'etcdserver: requested lease not found'],
  permissionDenied: ['etcdserver: permission denied'],
  unauthenticated: ['etcdserver: invalid auth token'],
  outOfRange: [
    // Before 3.7, a transaction that writes and also reads a compacted or future revision is
    // rejected by the contacted member but applied by the others. The error still guarantees that
    // the request had no effect, and the checks should catch a store that violates this.
    'etcdserver: mvcc: required revision has been compacted',
    'etcdserver: mvcc: required revision is a future revision',
    'etcdserver: too large lease TTL',
  ],
  failedPrecondition: [
    'etcdserver: Peer URLs already exists',
    'etcdserver: authentication is not enabled',
    'etcdserver: bad leader transferee',
    'etcdserver: can only promote a learner member which is in sync with leader',
    'etcdserver: cluster ID mismatch',
    'etcdserver: cluster has a downgrade job in progress',
    'etcdserver: cluster version not found during downgrade',
    'etcdserver: lease already exists',
    'etcdserver: member ID already exist',
    'etcdserver: no inflight downgrade job',
    'etcdserver: not capable',
    'etcdserver: not leader',
    'etcdserver: permission is not granted to the role',
    'etcdserver: re-configuration failed due to not enough started members',
    'etcdserver: role is not granted to the user',
    'etcdserver: role name already exists',
    'etcdserver: role name not found',
    'etcdserver: root user does not exist',
    'etcdserver: root user does not have root role',
    'etcdserver: rpc not supported for learner',
    'etcdserver: too many learner members in cluster',
    'etcdserver: user name already exists',
    'etcdserver: user name not found',
  ],
  // etcd raises this error before it proposes the request to Raft.
  resourceExhausted: ['etcdserver: too many requests'],
  unavailable: [
    // Raised only by the check that precedes a membership change.
    'etcdserver: unhealthy cluster',
    // Raft neither appended the proposal nor forwarded it to the leader.
    'raft proposal dropped',
    // Returned for a lease renewal before the lease is touched.
    'not a primary lessor',
  ],
};

const indeterminateMessages: MessagesByCode = {
  cancelled: [
    'etcdserver: request canceled',
    'etcdserver: request cancelled',
    'etcdserver: watch canceled',
    'context canceled',
  ],
  deadlineExceeded: ['etcdserver: context deadline exceeded', 'context deadline exceeded'],
  // A promotion is resent to the leader if its response was lost, so it may have succeeded.
  failedPrecondition: ['etcdserver: can only promote a learner member'],
  // Raised after the write was applied, if that write exceeded the quota.
  resourceExhausted: ['etcdserver: mvcc: database space exceeded'],
  unavailable: [
    'etcdserver: leader changed',
    // etcd also sends this on open streams, and for renewals already forwarded to a leader.
    'etcdserver: no leader',
    'etcdserver: request timed out',
    'etcdserver: request timed out, possibly due to connection lost',
    'etcdserver: request timed out, possibly due to previous leader failure',
    'etcdserver: request timed out, waiting for the applied index took too long',
    'etcdserver: request timed out, leader transfer took too long',
    'etcdserver: server stopped',
    // Raft may have accepted the proposal just before stopping.
    'raft: stopped',
  ],
  dataLoss: ['etcdserver: corrupt cluster'],
};

type ErrorEntry = readonly [string, EtcdError];

function errorEntries(messages: MessagesByCode, isRejection: boolean): ErrorEntry[] {
  return Object.entries(messages).flatMap(([code, list]) =>
    list.map((text): ErrorEntry => [text, { code: code as FailureCode, isRejection }]),
  );
}

/** The known errors, keyed by status message. */
export const etcdErrors: ReadonlyMap<string, EtcdError> = new Map([
  ...errorEntries(rejectionMessages, true),
  ...errorEntries(indeterminateMessages, false),
]);
