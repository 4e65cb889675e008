/**
 * Generates random requests for every etcd v3 RPC; omitting an RPC is a compile error. The only
 * requests left out are those that legitimately stop a store: adding members that never start,
 * creating a root user (which could enable authentication), and changing the version.
 */
import fc from 'fast-check';
import {
  AuthService,
  ClusterService,
  ElectionService,
  KVService,
  LeaseService,
  LockService,
  MaintenanceService,
  WatchService,
  type ResponseHeader,
  type WatchRequest,
} from '../../../../src/api';
import type { EtcdClient, Method, RequestOutcome, RequestOptions } from '../../../../src/client';
import { toText } from '../../../../src/client';
import { pause } from '../../../wait';
import * as drawn from './messages';

/** An RPC and a generator for its requests. */
export interface FuzzedRpc {
  readonly requests: fc.Arbitrary<object>;
  /** Throws if a request lacks a field of its message, or has one of another type. */
  readonly encode: (request: never) => unknown;
  send(
    client: EtcdClient,
    request: object,
    options: RequestOptions,
  ): Promise<RequestOutcome<unknown>>;
}

function unary<Request extends object, Response extends { header: ResponseHeader | undefined }>(
  method: Method<Request, Response>,
  requests: fc.Arbitrary<Request>,
): FuzzedRpc {
  return {
    requests,
    encode: method.requestSerialize,
    send: (client, request, options) => client.call(method, request as Request, options),
  };
}

/** Timeout for RPCs that may block; long enough to acquire a free lock. */
const BLOCK_LIMIT_MS = 40;

/** Adds a timeout to an RPC that may block forever. A timed-out call leaves only leased keys. */
function blockingRpc<
  Request extends object,
  Response extends { header: ResponseHeader | undefined },
>(method: Method<Request, Response>, requests: fc.Arbitrary<Request>): FuzzedRpc {
  return {
    requests,
    encode: method.requestSerialize,
    send: async (client, request, options) => {
      const timedOptions = { ...options, timeoutMs: BLOCK_LIMIT_MS };
      const outcome = await client.call(method, request as Request, timedOptions);
      if (outcome.type !== 'info' || outcome.code !== 'deadlineExceeded') return outcome;
      return { ...outcome, code: 'cancelled', error: `abandoned after ${BLOCK_LIMIT_MS} ms` };
    },
  };
}

const emptyRequest = fc.constant({});
const leaseIds = drawn.number(0n, 1n, 2n);
/** Edge-case member ids; none is negative, since member ids are unsigned. */
const memberIds = fc.constantFrom(0n, 1n, 2n, 2n ** 64n - 1n);
/** Invalid peer URLs, so that no member is ever added. */
const badUrls = fc.constantFrom<string[]>([], [''], ['no url'], ['http://']);
const versions = fc.constantFrom('', 'x', '3', '-1.0.0', '9.9.9');
const { name, bytes, flag, enumValue } = drawn;

const kv = {
  range: unary(KVService.range, drawn.range),
  rangeStream: {
    requests: fc.record({ key: bytes, rangeEnd: bytes, limit: fc.nat(3), revision: fc.nat(9) }),
    encode: ({ key }: { key: Buffer }) => Buffer.concat([key]),
    send: (client, request, options) => {
      // The client records this request in the history, whose keys are strings.
      const { key, rangeEnd, ...rest } = request as { key?: Buffer; rangeEnd?: Buffer };
      const [from = '', end = ''] = [key, rangeEnd].map((one) => one && toText(one));
      return client.rangeStream({ ...rest, key: from, end }, options);
    },
  },
  put: unary(KVService.put, drawn.put),
  deleteRange: unary(KVService.deleteRange, drawn.deleteRange),
  txn: unary(KVService.txn, drawn.txn),
  compact: unary(
    KVService.compact,
    fc.record({ revision: drawn.revision, physical: drawn.flag }, { noNullPrototype: true }),
  ),
} satisfies Record<keyof typeof KVService, FuzzedRpc>;

/** How long a watch stream stays open; long enough for the watch to be created and catch up. */
const WATCH_OPEN_MS = 15;

const watches = {
  watch: {
    requests: fc
      .array(drawn.watch, { minLength: 1, maxLength: 3 })
      .map((requests) => ({ requests })),
    encode: ({ requests }: { requests: WatchRequest[] }) =>
      requests.map(WatchService.watch.requestSerialize),
    send: async (client, request, options) => {
      const { requests } = request as { requests: WatchRequest[] };
      const stream = client.watch({ onResponse: () => undefined, onEnd: () => undefined }, options);
      for (const { requestUnion } of requests) stream.send(requestUnion);
      await pause(WATCH_OPEN_MS);
      stream.close();
      return { type: 'ok', value: {}, revision: 0, memberId: 0n, clusterId: 0n, raftTerm: 0 };
    },
  },
} satisfies Record<keyof typeof WatchService, FuzzedRpc>;

const leases = {
  leaseGrant: unary(
    LeaseService.leaseGrant,
    fc.record({ TTL: drawn.number(60n, 600n), ID: leaseIds }, { noNullPrototype: true }),
  ),
  leaseRevoke: unary(LeaseService.leaseRevoke, fc.record({ ID: leaseIds })),
  leaseKeepAlive: {
    requests: fc.record({ ID: leaseIds }),
    encode: LeaseService.leaseKeepAlive.requestSerialize,
    send: (client, request, options) =>
      client.leaseKeepAlive(String((request as { ID: bigint }).ID), options),
  },
  leaseTimeToLive: unary(LeaseService.leaseTimeToLive, fc.record({ ID: leaseIds, keys: flag })),
  leaseLeases: unary(LeaseService.leaseLeases, emptyRequest),
} satisfies Record<keyof typeof LeaseService, FuzzedRpc>;

const locks = {
  lock: blockingRpc(LockService.lock, fc.record({ name: bytes, lease: drawn.lease })),
  unlock: unary(LockService.unlock, fc.record({ key: drawn.queueKey })),
} satisfies Record<keyof typeof LockService, FuzzedRpc>;

const elections = {
  campaign: blockingRpc(
    ElectionService.campaign,
    fc.record({ name: bytes, lease: drawn.lease, value: bytes }),
  ),
  proclaim: unary(ElectionService.proclaim, fc.record({ leader: drawn.leaderKey, value: bytes })),
  leader: unary(ElectionService.leader, fc.record({ name: bytes })),
  observe: blockingRpc(ElectionService.observe, fc.record({ name: bytes })),
  resign: unary(ElectionService.resign, fc.record({ leader: drawn.leaderKey })),
} satisfies Record<keyof typeof ElectionService, FuzzedRpc>;

const cluster = {
  memberAdd: unary(ClusterService.memberAdd, fc.record({ peerURLs: badUrls, isLearner: flag })),
  memberRemove: unary(ClusterService.memberRemove, fc.record({ ID: memberIds })),
  memberUpdate: unary(ClusterService.memberUpdate, fc.record({ ID: memberIds, peerURLs: badUrls })),
  memberList: unary(ClusterService.memberList, fc.record({ linearizable: flag })),
  memberPromote: unary(ClusterService.memberPromote, fc.record({ ID: memberIds })),
} satisfies Record<keyof typeof ClusterService, FuzzedRpc>;

const maintenance = {
  alarm: unary(
    MaintenanceService.alarm,
    fc.record({ action: enumValue('action'), memberID: memberIds, alarm: enumValue('alarm') }),
  ),
  status: unary(MaintenanceService.status, emptyRequest),
  defragment: unary(MaintenanceService.defragment, emptyRequest),
  hash: unary(MaintenanceService.hash, emptyRequest),
  hashKv: unary(MaintenanceService.hashKv, fc.record({ revision: drawn.revision })),
  snapshot: {
    requests: emptyRequest,
    encode: MaintenanceService.snapshot.requestSerialize,
    send: (client, _, options) => client.snapshot(options),
  },
  moveLeader: unary(MaintenanceService.moveLeader, fc.record({ targetID: memberIds })),
  downgrade: unary(
    MaintenanceService.downgrade,
    fc.record({ action: enumValue('action'), version: versions }),
  ),
} satisfies Record<keyof typeof MaintenanceService, FuzzedRpc>;

const user = fc.record({ name, password: name, hashedPassword: name });
const role = fc.record({ role: name });

const auth = {
  authEnable: unary(AuthService.authEnable, emptyRequest),
  authDisable: unary(AuthService.authDisable, emptyRequest),
  authStatus: unary(AuthService.authStatus, emptyRequest),
  authenticate: unary(AuthService.authenticate, fc.record({ name, password: name })),
  userAdd: unary(
    AuthService.userAdd,
    fc
      .tuple(user, fc.constantFrom(undefined, { noPassword: true }, { noPassword: false }))
      .map(([request, options]) => ({ ...request, options })),
  ),
  userGet: unary(AuthService.userGet, fc.record({ name })),
  userList: unary(AuthService.userList, emptyRequest),
  userDelete: unary(AuthService.userDelete, fc.record({ name })),
  userChangePassword: unary(AuthService.userChangePassword, user),
  userGrantRole: unary(AuthService.userGrantRole, fc.record({ user: name, role: name })),
  userRevokeRole: unary(AuthService.userRevokeRole, fc.record({ name, role: name })),
  roleAdd: unary(AuthService.roleAdd, fc.record({ name })),
  roleGet: unary(AuthService.roleGet, role),
  roleList: unary(AuthService.roleList, emptyRequest),
  roleDelete: unary(AuthService.roleDelete, role),
  roleGrantPermission: unary(
    AuthService.roleGrantPermission,
    fc.record({ name, perm: fc.option(drawn.permission, { nil: undefined }) }),
  ),
  roleRevokePermission: unary(
    AuthService.roleRevokePermission,
    fc.record({ role: name, key: bytes, rangeEnd: bytes }),
  ),
} satisfies Record<keyof typeof AuthService, FuzzedRpc>;

const services = [kv, watches, leases, locks, elections, cluster, maintenance, auth];

export const rpcsByService: readonly (readonly string[])[] = services.map(Object.keys);

export const rpcs: Readonly<Record<string, FuzzedRpc>> = Object.fromEntries(
  services.flatMap((service) => Object.entries<FuzzedRpc>(service)),
);
