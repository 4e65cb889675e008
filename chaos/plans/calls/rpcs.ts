/**
 * Generates random requests for every RPC of the etcd v3 services. The only requests left out are
 * those that legitimately stop a store: adding members that never start, creating a root user
 * (which could enable authentication), and changing the version.
 */
import fc from 'fast-check';
import * as api from '../../../src/api';
import {
  toText,
  type EtcdClient,
  type Method,
  type RequestOutcome,
  type RequestOptions,
} from '../../../src/etcd/client';
import { pause } from '../../time/wait';
import {
  bytes,
  messagesLike,
  number,
  queueKey,
  txnFields,
  watchMessages,
  type Fields,
} from './messages';

/** An RPC and a generator for its requests. */
export interface FuzzedRpc {
  readonly requests: fc.Arbitrary<object>;
  /** The request in which no field is set. */
  readonly blank?: object;
  /** Throws if a request lacks a field of its message, or has one of another type. */
  readonly encode: (request: never) => unknown;
  send(
    client: EtcdClient,
    request: object,
    options: RequestOptions,
  ): Promise<RequestOutcome<unknown>>;
}

interface ServiceMethod extends Method<never, object> {
  readonly requestDeserialize: (bytes: Buffer) => object;
}

/** These RPCs may block forever. A call that is abandoned leaves only leased keys. */
export const blockingRpcs = ['lock', 'campaign', 'observe'];
/** Long enough to acquire a free lock. */
const BLOCK_LIMIT_MS = 40;
/** How long a watch stream stays open; long enough for the watch to be created and catch up. */
const WATCH_OPEN_MS = 15;

/** How the RPCs with a stream differ from the others. */
const streams: Readonly<Record<string, Partial<FuzzedRpc>>> = {
  rangeStream: {
    requests: fc.record({ key: bytes, rangeEnd: bytes, limit: fc.nat(3), revision: fc.nat(9) }),
    blank: {},
    encode: ({ key }: { key: Buffer }) => Buffer.concat([key]),
    send: (client, { key, rangeEnd, ...rest }: { key?: Buffer; rangeEnd?: Buffer }, options) => {
      // The client records this request in the history, whose keys are strings.
      const [from = '', end = ''] = [key, rangeEnd].map((one) => one && toText(one));
      return client.rangeStream({ ...rest, key: from, end }, options);
    },
  },
  leaseKeepAlive: {
    send: (client, { ID }: { ID: bigint }, options) => client.leaseKeepAlive(String(ID), options),
  },
  snapshot: { send: (client, _, options) => client.snapshot(options) },
};

const watch: FuzzedRpc = {
  requests: fc
    .array(watchMessages, { minLength: 1, maxLength: 3 })
    .map((requests) => ({ requests })),
  encode: ({ requests }: { requests: api.WatchRequest[] }) =>
    requests.map(api.WatchService.watch.requestSerialize),
  send: async (client, { requests }: { requests: api.WatchRequest[] }, options) => {
    const stream = client.watch({ onResponse: () => undefined, onEnd: () => undefined }, options);
    for (const { requestUnion } of requests) stream.send(requestUnion);
    await pause(WATCH_OPEN_MS);
    stream.close();
    return { type: 'ok', value: {}, revision: 0, memberId: 0n, clusterId: 0n, raftTerm: 0 };
  },
};

function rpcsOf(service: Record<string, ServiceMethod>, own: Fields): Record<string, FuzzedRpc> {
  const entries = Object.entries(service).map(([name, method]) => {
    const unary = method as Method<never, { header: undefined }>;
    const send: FuzzedRpc['send'] = async (client, request: never, options) => {
      if (!blockingRpcs.includes(name)) return client.call(unary, request, options);
      const outcome = await client.call(unary, request, { ...options, timeoutMs: BLOCK_LIMIT_MS });
      if (outcome.type !== 'info' || outcome.code !== 'deadlineExceeded') return outcome;
      return { ...outcome, code: 'cancelled', error: `abandoned after ${BLOCK_LIMIT_MS} ms` };
    };
    const blank = method.requestDeserialize(Buffer.alloc(0));
    const rpc = {
      blank,
      requests: messagesLike(blank, own),
      encode: method.requestSerialize,
      send,
    };
    return [name, { ...rpc, ...streams[name] }] as const;
  });
  return Object.fromEntries(entries);
}

/** Unsigned edge cases that name no member. A store may number its members from 1. */
const memberIds = fc.constantFrom(0n, 2n ** 31n, 2n ** 63n, 2n ** 64n - 1n);
/** Invalid peer URLs, so that no member is ever added. */
const peerURLs = fc.constantFrom([], [''], ['no url'], ['http://']);
const version = fc.constantFrom('', 'x', '3', '-1.0.0', '9.9.9');
const leaders = messagesLike(api.LeaderKey.create(), { key: queueKey });

const services = [
  rpcsOf(api.KVService, txnFields()),
  { watch },
  rpcsOf(api.LeaseService, { ID: number(0n, 1n, 2n), TTL: number(60n, 600n) }),
  rpcsOf(api.LockService, { key: queueKey }),
  rpcsOf(api.ElectionService, { leader: fc.option(leaders, { nil: undefined }) }),
  rpcsOf(api.ClusterService, { ID: memberIds, peerURLs }),
  rpcsOf(api.MaintenanceService, { memberID: memberIds, targetID: memberIds, version }),
  rpcsOf(api.AuthService, {
    options: fc.constantFrom(undefined, { noPassword: true }, { noPassword: false }),
    perm: fc.option(messagesLike(api.Permission.create()), { nil: undefined }),
    rangeEnd: bytes,
  }),
];

export const rpcsByService: readonly (readonly string[])[] = services.map(Object.keys);

export const rpcs: Readonly<Record<string, FuzzedRpc>> = Object.fromEntries(
  services.flatMap((service) => Object.entries<FuzzedRpc>(service)),
);

export interface StreamingRpc {
  readonly path: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
  readonly requestSerialize: (request: never) => Buffer;
  readonly requestDeserialize: (bytes: Buffer) => object;
}

/** The RPCs of the schema that respond with a stream. */
export const streamingRpcs: ReadonlyMap<string, StreamingRpc> = new Map(
  Object.entries(api)
    .filter(([name]) => name.endsWith('Service'))
    .flatMap(([, service]) => Object.entries(service as Record<string, StreamingRpc>))
    .filter(([, { responseStream }]) => responseStream),
);
