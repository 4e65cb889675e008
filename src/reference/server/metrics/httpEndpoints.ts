/**
 * The plain HTTP endpoints of a member: `/metrics`, `/health`, `/livez`, `/readyz`, `/version`.
 * They use etcd's codes and bodies, so probes and dashboards made for etcd work unchanged.
 *
 * Invariant: no exception escapes this file, and no request changes the member.
 */
import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type ServerResponse,
  type Server,
} from 'node:http';
import { createServer as createTlsServer } from 'node:https';

import { listenOn, type ListenAddress, type ClientTls, type Backend } from '../services';
import { checkHealth, probes, runChecks } from './health';
import type { HeapProfile } from './heapProfile';
import type { MemberMetrics } from './memberMetrics';

interface EndpointSource {
  readonly backend: Backend;
  readonly metrics: Pick<MemberMetrics, 'contentType' | 'text' | 'recordHealthCheck'>;
  /** Set by `--enable-pprof`. */
  readonly heap?: HeapProfile | undefined;
}

interface Reply {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

const TEXT_TYPE = 'text/plain; charset=utf-8';
const JSON_TYPE = 'application/json';

export function httpEndpoints(source: EndpointSource): RequestListener {
  return (request, response) => {
    handleRequest(source, request).then(
      (reply) => send(response, reply, request.method === 'HEAD'),
      (error: unknown) => send(response, textReply(500, `${String(error)}\n`), false),
    );
  };
}

function textReply(status: number, body: string): Reply {
  return { status, contentType: TEXT_TYPE, body };
}

function send(response: ServerResponse, reply: Reply, headOnly: boolean): void {
  response.writeHead(reply.status, {
    'content-type': reply.contentType,
    'content-length': Buffer.byteLength(reply.body),
    'x-content-type-options': 'nosniff',
    ...reply.headers,
  });
  response.end(headOnly ? undefined : reply.body);
}

async function handleRequest(source: EndpointSource, request: IncomingMessage): Promise<Reply> {
  const url = parseTarget(request.url ?? '/');
  if (url === undefined) return textReply(400, 'Bad Request\n');
  if (source.heap && url.pathname === '/debug/pprof/heap')
    return textReply(200, await source.heap.text());
  const [, endpoint = '', check, ...extra] = url.pathname.split('/');
  const route = extra.length > 0 ? undefined : routeOf(source, endpoint, check, url.searchParams);
  if (route === undefined) return textReply(404, '404 page not found\n');
  const { method } = request;
  if (method === 'GET' || (method === 'HEAD' && route.allowsHead)) return route.run();
  return { ...textReply(405, 'Method Not Allowed\n'), headers: { allow: 'GET' } };
}

function parseTarget(target: string): URL | undefined {
  try {
    return new URL(target, 'http://member');
  } catch {
    return undefined;
  }
}

interface Route {
  readonly run: () => Promise<Reply> | Reply;
  readonly allowsHead?: boolean;
}

function routeOf(
  source: EndpointSource,
  endpoint: string,
  check: string | undefined,
  query: URLSearchParams,
): Route | undefined {
  if (endpoint === 'livez' || endpoint === 'readyz') {
    const names: readonly string[] = probes[endpoint];
    if (check === undefined) return { run: () => probe(source, names, query) };
    return names.includes(check) ? { run: () => probe(source, [check], query) } : undefined;
  }
  if (check !== undefined) return undefined;
  switch (endpoint) {
    case 'metrics':
      return { run: () => metrics(source), allowsHead: true };
    case 'health':
      return { run: () => health(source, query) };
    case 'version':
      return { run: () => version(source), allowsHead: true };
    default:
      return undefined;
  }
}

function metrics(source: EndpointSource): Reply {
  return { status: 200, contentType: source.metrics.contentType, body: source.metrics.text() };
}

function version({ backend }: EndpointSource): Reply {
  const etcdVersion = backend.status().version;
  const body = JSON.stringify({ etcdserver: etcdVersion, etcdcluster: etcdVersion });
  return { status: 200, contentType: JSON_TYPE, body };
}

async function health(source: EndpointSource, query: URLSearchParams): Promise<Reply> {
  const result = await checkHealth(source.backend, {
    exclude: new Set(query.getAll('exclude').filter((name) => name !== '')),
    serializable: query.get('serializable') === 'true',
  });
  const isHealthy = result.health === 'true';
  source.metrics.recordHealthCheck(isHealthy);
  const body = JSON.stringify(result);
  if (isHealthy) return { status: 200, contentType: JSON_TYPE, body };
  return textReply(503, `${body}\n`);
}

/** Runs the named checks of `/livez` or `/readyz`. A failure always includes the reason. */
async function probe(
  source: EndpointSource,
  names: readonly string[],
  query: URLSearchParams,
): Promise<Reply> {
  const exclude = new Set(query.getAll('exclude'));
  const results = await runChecks(source.backend, names, exclude);
  const lines = results.map(({ line }) => `${line}\n`).join('');
  if (results.every(({ ok }) => ok))
    return textReply(200, query.has('verbose') ? `${lines}ok\n` : 'ok\n');
  return textReply(503, lines);
}

/** Listeners for `--listen-metrics-urls`: separate HTTP servers, with TLS for `https` URLs. */
export class MetricsListeners {
  private constructor(private readonly servers: readonly Server[]) {}

  /** Listens on all addresses. If any cannot be bound, closes all listeners and rejects. */
  static async open(
    addresses: readonly (ListenAddress & { readonly tls?: boolean })[],
    listener: RequestListener,
    clientTls?: ClientTls,
  ): Promise<MetricsListeners> {
    const servers = addresses.map(({ tls = false }) =>
      tls && clientTls !== undefined
        ? createTlsServer(secureOptions(clientTls), listener)
        : createServer(listener),
    );
    const listeners = new MetricsListeners(servers);
    try {
      for (const [i, server] of servers.entries()) await listenOn(server, addresses[i]!);
      return listeners;
    } catch (error) {
      listeners.close();
      throw error;
    }
  }

  close(): void {
    for (const server of this.servers) {
      server.close();
      server.closeAllConnections();
    }
  }
}

/** Returns the TLS options. Scrapers need a client certificate whenever gRPC clients do. */
function secureOptions({ cert, key, ca, clientCertAuth = false }: ClientTls) {
  return { cert, key, ca, requestCert: clientCertAuth, rejectUnauthorized: clientCertAuth };
}
