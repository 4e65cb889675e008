/**
 * A client for testing any store that implements the etcd v3 API.
 *
 * Each request is one attempt at one endpoint, with no retries and no failover, unless the client
 * has a `route`. Every call resolves within its timeout to an `Outcome`: the request took effect,
 * definitely did not, or is indeterminate. Methods reject only on misuse (closed client, unknown
 * endpoint, invalid int64).
 */
import { Metadata } from '@grpc/grpc-js';
import {
  AuthService,
  ClusterService,
  MaintenanceService,
  WatchService,
  type DefragmentResponse,
  type HashKVResponse,
  type MemberAddResponse,
  type MemberListResponse,
  type MemberRemoveResponse,
  type MoveLeaderResponse,
  type StatusResponse,
} from '../../api';
import {
  op,
  mapFields,
  type CompactInput,
  type DeleteInput,
  type EtcdRequest,
  type LeaseGrantInput,
  type LeaseTimeToLiveInput,
  type OutputOf,
  type PutInput,
  type RangeInput,
  type TxnInput,
} from '../../history';
import {
  Connection,
  type AnyResponse,
  type CallSettings,
  type ConnectionOptions,
  type Method,
} from './connection';
import { exchange, unary, type Rpc } from './exchange';
import {
  openKeepAliveStream,
  streamSnapshot,
  type KeepAliveHandlers,
  type KeepAliveStream,
  type SnapshotSize,
} from './streams';
import type { Namespace } from './keys';
import type { Latency } from './latency';
import { isRouted, type LeaderRoute } from './leaderRoute';
import type { Login, LoginTarget, User } from './login';
import { LoginWatchCall } from './loginWatchCall';
import { Observers, type OperationRequest, type RequestObserver } from './observers';
import { mapOutcome, type Failure, type RequestOutcome } from './outcome';
import { blocked, type RequestGate } from './requestGate';
import { WatchStream, type WatchHandlers } from './watchStream';

export interface EtcdClientOptions extends Omit<ConnectionOptions, 'endpoint'> {
  /** Endpoints as `host:port`, `http://host:port` or `https://host:port`; one connection each. */
  readonly endpoints: readonly string[];
  /** Default timeout of each request. Default 1,000. */
  readonly timeoutMs?: number;
  /** The store's latency, by which every timeout is extended. Default none. */
  readonly latency?: Latency;
  /** A token from `authenticate` to send with every request. It is not renewed. */
  readonly token?: string;
  /** Logs in and renews the token automatically; overrides `token`. Clients may share one. */
  readonly login?: Login;
  /** The root user's login, used for administrative requests. Default: `login`. */
  readonly rootLogin?: Login;
  /** Filters and rate-limits requests before they are sent. Default: no restrictions. */
  readonly gate?: RequestGate;
  /** Says why a request about keys, leases or watches must count as unsupported, if it must. */
  readonly leavesOut?: (request: OperationRequest) => string | undefined;
  /** Takes a request to the leader if its member says "not leader". Default: nothing does. */
  readonly route?: LeaderRoute | undefined;
  /** The key that `healthy` reads. Default `health`, as in etcdctl. */
  readonly healthKey?: string;
}

export interface RequestOptions {
  /** Index into `endpoints`. Default 0. */
  readonly endpoint?: number;
  readonly timeoutMs?: number;
  /** A token from `authenticate` that overrides the client's token or login. */
  readonly token?: string;
  /** Makes the member reject the request if it has no leader. Default false. */
  readonly requireLeader?: boolean;
  /** Keeps the request at its endpoint, even if the client has a `route`. Default false. */
  readonly isDirect?: boolean;
  /** Further gRPC metadata, such as `client-api-version`. Default none. */
  readonly metadata?: Readonly<Record<string, string>>;
  /** Sends a unary request of the KV or Lease service as JSON over HTTP. Default false. */
  readonly viaGateway?: boolean;
  /** Maps the keys and leases in requests and responses, for example to add a prefix. */
  readonly namespace?: Namespace;
}

/** A request's parameters plus its key. Forbids protobuf's `rangeEnd`: it would be ignored. */
export type Keyed<Input> = { readonly key: string; readonly rangeEnd?: never } & Input;

type Result<Value> = Promise<RequestOutcome<Value>>;
type Reply<F extends EtcdRequest['f']> = Result<OutputOf<F>>;

const TIMEOUT_MS_DEFAULT = 1000;

/** Matches the RPCs that at least one etcd version allows only for root. */
const ROOT_ONLY_RPCS = /\.(?:Maintenance|Cluster|Auth)\/|\.KV\/Compact$/;

export class EtcdClient {
  readonly endpoints: readonly string[];
  private readonly connections: readonly Connection[];
  private readonly gate: RequestGate | undefined;
  readonly healthKey: string;
  /** Number of rate limit slots that were acquired but not used yet. */
  private reservedSlots = 0;
  private readonly observers = new Observers();

  constructor(private readonly options: EtcdClientOptions) {
    if (options.endpoints.length === 0) throw new Error('a client needs at least one endpoint');
    this.endpoints = options.endpoints;
    this.gate = options.gate;
    this.healthKey = options.healthKey ?? 'health';
    this.connections = options.endpoints.map(
      (endpoint) => new Connection({ ...options, endpoint }),
    );
  }

  /** Passes each later request and outcome to `observer`. Returns a function to unsubscribe. */
  observe(observer: RequestObserver): () => void {
    return this.observers.add(observer);
  }

  /** Returns the failure of a request that `leavesOut` keeps from the store. */
  readonly leftOut = (request: OperationRequest): Failure | undefined => {
    const error = this.options.leavesOut?.(request);
    return error === undefined ? undefined : { type: 'fail', code: 'unimplemented', error };
  };

  /** Sends a request given as `{ f, key, value }`. `range`, `put` etc. are shorthands for this. */
  async send<Request extends EtcdRequest>(
    request: Request,
    options?: RequestOptions,
  ): Reply<Request['f']> {
    const namespace = options?.namespace;
    const mappedRequest = namespace === undefined ? request : mapFields(request, namespace.toStore);
    const outcome = await exchange(mappedRequest, async (rpc, message, outputOf) => {
      const onCompleted = this.observers.invoke(mappedRequest, options);
      const result =
        this.leftOut(mappedRequest) ??
        mapOutcome(await this.sendThroughGate(rpc, message, options), outputOf);
      onCompleted?.(result);
      return result as RequestOutcome<OutputOf<Request['f']>>;
    });
    return namespace === undefined ? outcome : mapFields(outcome, namespace.fromStore);
  }

  range({ key, ...value }: Keyed<RangeInput>, options?: RequestOptions): Reply<'range'> {
    return this.send({ f: 'range', key, value }, options);
  }

  /** Like `range`, but streamed in chunks. Fails with `unimplemented` before etcd 3.7. */
  rangeStream({ key, ...value }: Keyed<RangeInput>, options?: RequestOptions): Reply<'range'> {
    return this.send({ f: 'rangeStream', key, value }, options);
  }

  put({ key, ...value }: Keyed<PutInput>, options?: RequestOptions): Reply<'put'> {
    return this.send({ f: 'put', key, value }, options);
  }

  deleteRange({ key, ...value }: Keyed<DeleteInput>, options?: RequestOptions): Reply<'delete'> {
    return this.send({ f: 'delete', key, value }, options);
  }

  txn(input: Partial<TxnInput>, options?: RequestOptions): Reply<'txn'> {
    return this.send(op.txn(input), options);
  }

  compact(value: CompactInput, options?: RequestOptions): Reply<'compact'> {
    return this.send({ f: 'compact', value }, options);
  }

  leaseGrant(value: LeaseGrantInput, options?: RequestOptions): Reply<'leaseGrant'> {
    return this.send({ f: 'leaseGrant', value }, options);
  }

  leaseRevoke(lease: string, options?: RequestOptions): Reply<'leaseRevoke'> {
    return this.send({ f: 'leaseRevoke', value: { lease } }, options);
  }

  leaseTimeToLive(value: LeaseTimeToLiveInput, options?: RequestOptions): Reply<'leaseTimeToLive'> {
    return this.send({ f: 'leaseTimeToLive', value }, options);
  }

  leaseLeases(options?: RequestOptions): Reply<'leaseLeases'> {
    return this.send({ f: 'leaseLeases', value: {} }, options);
  }

  /** Renews a lease once, on its own stream. The TTL is 0 if the lease does not exist. */
  leaseKeepAlive(lease: string, options?: RequestOptions): Reply<'leaseKeepAlive'> {
    return this.send({ f: 'leaseKeepAlive', value: { lease } }, options);
  }

  /**
   * Opens a stream for many renewals, which observers do not see. It keeps the token that `login`
   * has now, so a request that renews a stale one should precede it.
   */
  keepAliveStream(handlers: KeepAliveHandlers, options?: RequestOptions): KeepAliveStream {
    const { login, token } = this.options;
    const settings = this.settings(options, options?.token ?? login?.current?.token ?? token);
    return openKeepAliveStream(this.connection(options), settings, handlers, this.gate);
  }

  memberList(
    params: { readonly linearizable?: boolean } = {},
    options?: RequestOptions,
  ): Result<MemberListResponse> {
    const request = { linearizable: params.linearizable ?? false };
    return this.call(ClusterService.memberList, request, options);
  }

  /** Adds a member. Returns its id, and all members with their names and peer URLs. */
  memberAdd(
    params: { readonly peerUrls: readonly string[]; readonly isLearner?: boolean },
    options?: RequestOptions,
  ): Result<MemberAddResponse> {
    const request = { peerURLs: [...params.peerUrls], isLearner: params.isLearner ?? false };
    return this.call(ClusterService.memberAdd, request, options);
  }

  memberRemove(id: bigint, options?: RequestOptions): Result<MemberRemoveResponse> {
    return this.call(ClusterService.memberRemove, { ID: id }, options);
  }

  status(options?: RequestOptions): Result<StatusResponse> {
    return this.call(MaintenanceService.status, {}, options);
  }

  /** Returns one member's hash of all revisions up to `revision` (0 means the latest). */
  hashKv(revision: number, options?: RequestOptions): Result<HashKVResponse> {
    return this.call(MaintenanceService.hashKv, { revision: BigInt(revision) }, options);
  }

  /** Streams a full snapshot from one member. The data is discarded unless `onChunk` is given. */
  snapshot(options?: RequestOptions, onChunk?: (chunk: Buffer) => void): Result<SnapshotSize> {
    const { path } = MaintenanceService.snapshot;
    const send = (to: Connection, _: object, settings: CallSettings) =>
      streamSnapshot(to, settings, onChunk);
    return this.sendObserved({ path, send }, {}, options);
  }

  defragment(options?: RequestOptions): Result<DefragmentResponse> {
    return this.call(MaintenanceService.defragment, {}, options);
  }

  /** Transfers leadership. The request must be sent to the current leader's endpoint. */
  moveLeader(targetId: bigint, options?: RequestOptions): Result<MoveLeaderResponse> {
    return this.call(MaintenanceService.moveLeader, { targetID: targetId }, options);
  }

  /** Logs in and returns the user's token. Sent without a token unless `options` has one. */
  async authenticate(user: User, options?: RequestOptions): Result<string> {
    return tokenOf(await this.call(AuthService.authenticate, user, options));
  }

  /**
   * Checks whether a member serves linearizable reads. "Permission denied" also counts as healthy,
   * because only a member that has caught up with its leader can return it.
   */
  async healthy(options?: RequestOptions): Promise<boolean> {
    const outcome = await this.range({ key: this.healthKey }, options);
    return outcome.type === 'ok' || outcome.code === 'permissionDenied';
  }

  /** Opens a watch stream. If the client has a `login`, the stream starts with a valid token. */
  watch(handlers: WatchHandlers, options?: RequestOptions): WatchStream {
    const connection = this.connection(options);
    const open = (token: string | undefined) => {
      const { metadata } = this.settings(options, token);
      return connection.stream(WatchService.watch, { metadata }).stream;
    };
    const invoke = (request: OperationRequest) => this.observers.invoke(request, options);
    const { login } = this.options;
    const check = () => this.range({ key: this.healthKey, serializable: true }, options);
    const call =
      login === undefined || options?.token !== undefined
        ? open(options?.token ?? this.options.token)
        : new LoginWatchCall({ login, target: loginTargetOf(connection), open, check });
    return new WatchStream(call, handlers, this.gate, invoke, this.leftOut);
  }

  /** Waits for the rate limit in advance, so that callers can record accurate invocation times. */
  async turn(): Promise<void> {
    if (this.gate === undefined || this.reservedSlots > 0) return;
    await this.gate.turn();
    this.reservedSlots += 1;
  }

  /** Sends any unary RPC with a raw protobuf message. */
  call<Request, Response extends AnyResponse>(
    method: Method<Request, Response>,
    request: Request,
    options?: RequestOptions,
  ): Result<Response> {
    return this.sendObserved(unary(method), request, options);
  }

  /** Reconnects to an endpoint, for example after a partition has healed. */
  reconnect(endpoint: number): void {
    this.connection({ endpoint }).reconnect();
  }

  close(): void {
    for (const connection of this.connections) connection.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  private async sendObserved<Request, Response>(
    rpc: Rpc<Request, Response>,
    request: Request,
    options: RequestOptions | undefined,
  ): Result<Response> {
    const onCompleted = this.observers.invokeRpc(rpc.path, request, options);
    const outcome = await this.sendThroughGate(rpc, request, options);
    onCompleted?.(outcome);
    return outcome;
  }

  /** Sends a request unless the `RequestGate` blocks it, after waiting for the rate limit. */
  private async sendThroughGate<Request, Response>(
    rpc: Rpc<Request, Response>,
    request: Request,
    options: RequestOptions | undefined,
  ): Result<Response> {
    const { path } = rpc;
    const { endpoint: wanted } = this.connection(options);
    const { route } = this.options;
    const send = (message: Request): Result<Response> => {
      const sendTo = (endpoint: string): Result<Response> => {
        const to = this.connection(
          endpoint === wanted ? options : { endpoint: this.endpoints.indexOf(endpoint) },
        );
        return this.sendWithToken(to, options, (settings) => rpc.send(to, message, settings), path);
      };
      return route && !options?.isDirect && isRouted(path, message)
        ? route.send(path, wanted, this.endpoints, sendTo)
        : sendTo(wanted);
    };
    if (this.gate === undefined) return send(request);
    const admission = this.gate.admit(path, request);
    if (admission.refusal !== undefined) return { type: 'fail', ...blocked(admission.refusal) };
    if (this.reservedSlots > 0) this.reservedSlots -= 1;
    else await this.gate.turn();
    const outcome = await send(admission.request);
    if (outcome.type === 'ok') this.gate.answered(path, admission.request, outcome.value);
    return outcome;
  }

  private connection(options: RequestOptions | undefined): Connection {
    const index = options?.endpoint ?? 0;
    const connection = this.connections[index];
    if (connection === undefined) {
      throw new Error(`no endpoint ${index}: the client has only ${this.connections.length}`);
    }
    return connection;
  }

  /** Sends a request with its auth token: the explicit one, or else the login's current one. */
  private sendWithToken<T>(
    connection: Connection,
    options: RequestOptions | undefined,
    send: (settings: CallSettings) => Result<T>,
    path: string,
  ): Result<T> {
    const login = (ROOT_ONLY_RPCS.test(path) && this.options.rootLogin) || this.options.login;
    if (path === AuthService.authenticate.path) return send(this.settings(options, options?.token));
    if (login === undefined || options?.token !== undefined) {
      return send(this.settings(options, options?.token ?? this.options.token));
    }
    const { timeoutMs } = this.settings(options, undefined);
    return login.send(loginTargetOf(connection), timeoutMs, ({ token }, leftMs) =>
      send({ ...this.settings(options, token), timeoutMs: leftMs }),
    );
  }

  private settings(options: RequestOptions | undefined, token: string | undefined): CallSettings {
    const metadata = new Metadata();
    if (token !== undefined) metadata.set('token', token);
    if (options?.requireLeader === true) metadata.set('hasleader', 'true');
    for (const [name, value] of Object.entries(options?.metadata ?? {})) metadata.set(name, value);
    const usualMs = options?.timeoutMs ?? this.options.timeoutMs ?? TIMEOUT_MS_DEFAULT;
    const timeoutMs = this.options.latency?.extend(usualMs) ?? usualMs;
    return { timeoutMs, metadata, viaGateway: options?.viaGateway };
  }
}

function tokenOf(outcome: RequestOutcome<{ readonly token: string }>): RequestOutcome<string> {
  return mapOutcome(outcome, ({ token }) => token);
}

/** Returns the endpoint to log in at. Logins change no data, so they bypass the `RequestGate`. */
function loginTargetOf(connection: Connection): LoginTarget {
  return {
    endpoint: connection.endpoint,
    authenticate: (user, timeoutMs) =>
      connection
        .call(AuthService.authenticate, user, { timeoutMs, metadata: new Metadata() })
        .then(tokenOf),
  };
}
