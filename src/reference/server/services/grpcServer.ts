/**
 * A member's gRPC server with all its services. grpc-js returns `unimplemented` for missing
 * methods. Every limit is enforced before a request is decoded or proposed.
 */
import { createServer as createHttpServer, type RequestListener } from 'node:http';
import type { Socket } from 'node:net';
import {
  Server,
  type ServerOptions,
  type ServiceDefinition,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js';

import {
  AuthService,
  ClusterService,
  ElectionService,
  LeaseService,
  LockService,
  MaintenanceService,
} from '../../../api';
import { authHandlers } from './authService';
import type { Backend } from './backend';
import type { CallCounts } from './callCounts';
import {
  ClientPort,
  type ListenAddress,
  type ClientPortHandlers,
  type ClientTls,
} from './clientPort';
import { clusterHandlers } from './clusterService';
import { electionHandlers } from './electionService';
import { connectionTakerOf } from './grpcConnections';
import { KeyQueue } from './keyQueue';
import { kvHandlers, kvMethods } from './kvService';
import { leaseHandlers } from './leaseService';
import { lockHandlers } from './lockService';
import { maintenanceHandlers } from './maintenanceService';
import { hashCosts } from './passwords';
import { ResponseBufferPool } from './rangeWriter';
import type { ServiceContext } from './serviceContext';
import { WaitingCalls } from './waitingCalls';
import { watchMethods, WatchService, type WatchTiming } from './watchService';
import { checkedRequests } from './wireCheck';
import { HeaderWriter } from './wireWriter';

export interface GrpcServerOptions extends WatchTiming {
  readonly host: string;
  /** The port to listen on; 0 selects any free port. */
  readonly port: number;
  /** Largest request that may be proposed. Default 1.5 MiB, as in etcd. */
  readonly maxRequestBytes?: number;
  /** Maximum operations, or comparisons, in one transaction. Default 128, as in etcd. */
  readonly maxTxnOps?: number;
  readonly hashCost?: number | undefined;
  /** Maximum blocked lock and election calls across all connections. Default 10,000. */
  readonly maxWaitingCalls?: number;
  /** Idle time before a connection is pinged. Default 2 hours, as in etcd. */
  readonly keepAliveMs?: number;
  /** Time to wait for a ping response before closing the connection. Default 20 s, as in etcd. */
  readonly keepAliveTimeoutMs?: number;
  /** A new connection that sends nothing for this long is closed. Default 10 s. */
  readonly firstBytesMs?: number;
  /** How long `close` lets open calls finish. Default 500 ms. */
  readonly graceMs?: number;
  /** Certificates; if set, only TLS connections are served. Default: no TLS. */
  readonly tls?: ClientTls | undefined;
  /** Additional addresses to listen on, each with or without TLS. */
  readonly extraAddresses?: readonly (ListenAddress & { readonly tls?: ClientTls | undefined })[];
  /** Collects call metrics. By default calls are not counted. */
  readonly calls?: CallCounts;
  /** Handles plain HTTP on the same port. By default every request gets a 404. */
  readonly http?: RequestListener;
  /** Called for unexpected errors (bugs). By default they are emitted as process warnings. */
  readonly onDefect?: (error: unknown) => void;
}

export interface RunningGrpcServer {
  readonly port: number;
  /** All listening ports: `port` first, then those of `extraAddresses`. */
  readonly ports: readonly number[];
  /** Stops accepting calls, cancels open ones after `graceMs`, and waits for sockets to close. */
  close(): Promise<void>;
}

/** Bytes that a gRPC message may exceed the request limit by (keys, framing), as in etcd. */
const MESSAGE_OVERHEAD_BYTES = 512 * 1024;

/** How long a client whose calls were canceled may take to close its side of the connection. */
const CLIENT_CLOSE_GRACE_MS = 500;

/** A plain HTTP connection that is silent for this long is closed. */
const HTTP_IDLE_TIMEOUT_MS = 10_000;

/** Starts the server. Rejects with a descriptive error if an address cannot be bound. */
export async function startGrpcServer(
  backend: Backend,
  options: GrpcServerOptions,
): Promise<RunningGrpcServer> {
  const requestBytesMax = options.maxRequestBytes ?? 1.5 * 1024 * 1024;
  const context: ServiceContext = {
    backend,
    limits: { requestBytesMax, txnOpsMax: options.maxTxnOps ?? 128 },
    hashCost: options.hashCost ?? hashCosts.usual,
    headers: new HeaderWriter(backend.clusterId, backend.memberId),
    bufferPool: new ResponseBufferPool(),
    onDefect: options.onDefect ?? warn,
  };
  const server = new Server(channelOptions(options, requestBytesMax));
  const { calls } = options;
  const addService = (
    definition: ServiceDefinition,
    handlers: UntypedServiceImplementation,
  ): void => {
    const checked = checkedRequests(definition);
    if (calls === undefined) server.addService(checked, handlers);
    else
      server.addService(calls.withByteCounts(checked), calls.withCallCounts(definition, handlers));
  };
  addService(kvMethods, kvHandlers(context));
  addService(AuthService, authHandlers(context));
  addService(ClusterService, clusterHandlers(context));
  addService(MaintenanceService, maintenanceHandlers(context));
  addService(LeaseService, leaseHandlers(context));
  const watch = new WatchService(context, backend.watches, options);
  addService(watchMethods, watch.handlers);
  const waiting = new WaitingCalls(context, options.maxWaitingCalls);
  const queue = new KeyQueue(context);
  addService(LockService, lockHandlers(context, queue, waiting));
  addService(ElectionService, electionHandlers(context, queue, waiting));
  try {
    const http = plainHttp(options.http ?? notFound);
    const takeConnection = connectionTakerOf(server);
    const connections = new Connections();
    const handlers = {
      grpc: (socket: Socket): void => {
        connections.add(socket);
        takeConnection(socket);
      },
      http: (socket: Socket): void => http.take(socket),
    };
    const ports = await listenOnAll(
      [options, ...(options.extraAddresses ?? [])],
      handlers,
      options.firstBytesMs,
    );
    const stop = (): Promise<void> => {
      watch.close();
      waiting.close();
      for (const port of ports) port.close();
      http.close();
      return close(server, connections, options.graceMs ?? 500);
    };
    const portNumbers = ports.map(({ port }) => port);
    return { port: portNumbers[0]!, ports: portNumbers, close: stop };
  } catch (error) {
    watch.close();
    server.forceShutdown();
    throw error;
  }
}

/** Listens on the addresses in order. If one fails, closes those already opened. */
async function listenOnAll(
  addresses: readonly (ListenAddress & { readonly tls?: ClientTls | undefined })[],
  handlers: ClientPortHandlers,
  firstBytesMs: number | undefined,
): Promise<readonly ClientPort[]> {
  const ports: ClientPort[] = [];
  try {
    for (const address of addresses) {
      ports.push(await ClientPort.listen(address, handlers, address.tls, firstBytesMs));
    }
    return ports;
  } catch (error) {
    for (const port of ports) port.close();
    throw error;
  }
}

/** Creates a plain HTTP server that does not listen itself, but is handed its connections. */
function plainHttp(listener: RequestListener) {
  const server = createHttpServer(listener);
  server.setTimeout(HTTP_IDLE_TIMEOUT_MS);
  const connections = new Connections();
  return {
    take: (socket: Socket): void => {
      connections.add(socket);
      server.emit('connection', socket);
    },
    close: (): void => connections.destroy(),
  };
}

const notFound: RequestListener = (_, response) => {
  response.writeHead(404).end();
};

function channelOptions(options: GrpcServerOptions, requestBytesMax: number): ServerOptions {
  return {
    'grpc.max_receive_message_length': requestBytesMax + MESSAGE_OVERHEAD_BYTES,
    'grpc.max_concurrent_streams': 4096,
    // Pings detect clients that disappeared without closing the connection.
    'grpc.keepalive_time_ms': options.keepAliveMs ?? 2 * 60 * 60 * 1000,
    'grpc.keepalive_timeout_ms': options.keepAliveTimeoutMs ?? 20_000,
  };
}

async function close(server: Server, connections: Connections, graceMs: number): Promise<void> {
  const forceTimer = setTimeout(() => server.forceShutdown(), graceMs);
  const destroyTimer = setTimeout(() => connections.destroy(), graceMs + CLIENT_CLOSE_GRACE_MS);
  const shutdownDone = new Promise<void>((resolve) => server.tryShutdown(() => resolve()));
  await Promise.all([shutdownDone, connections.allClosed()]);
  clearTimeout(forceTimer);
  clearTimeout(destroyTimer);
}

function warn(error: unknown): void {
  process.emitWarning(error instanceof Error ? error : String(error));
}

/**
 * Tracks the connections handed to one server, so that shutdown can wait for them to close. The
 * servers cannot report this: since version 24, Node starts closing each HTTP/2 session together
 * with its server, and grpc-js treats a closing session as closed.
 */
class Connections {
  private readonly openSockets = new Set<Socket>();
  private readonly closeWaiters: (() => void)[] = [];

  add(socket: Socket): void {
    this.openSockets.add(socket);
    socket.once('close', () => {
      this.openSockets.delete(socket);
      if (this.openSockets.size === 0) for (const resolve of this.closeWaiters.splice(0)) resolve();
    });
  }

  /** Resolves when all connections have closed. */
  allClosed(): Promise<void> {
    return new Promise((resolve) => {
      if (this.openSockets.size === 0) resolve();
      else this.closeWaiters.push(resolve);
    });
  }

  /** Destroys all connections without waiting for their clients. */
  destroy(): void {
    for (const socket of this.openSockets) socket.destroy();
  }
}
