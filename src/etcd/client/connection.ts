/**
 * A connection to one endpoint, on which each request is sent at most once.
 *
 * grpc-js would retry a refused stream by itself. That is disabled (`grpc.enable_retries`), as are
 * proxies and DNS service configs, which could re-enable it. Whether a request was sent is not
 * guessed from error text: grpc-js fetches a call's metadata when it puts the call on a live
 * connection, so a call whose metadata was never fetched never left this process.
 *
 * A link that was cut without a reset looks alive while TCP keeps retransmitting, even minutes
 * after it was healed. The client therefore reconnects after several consecutive timeouts.
 */
import {
  CallCredentials,
  Client,
  credentials,
  Metadata,
  status as Status,
  type CallOptions,
  type ClientDuplexStream,
} from '@grpc/grpc-js';
import type { ResponseHeader } from '../../api';
import { callGateway } from './gateway';
import { failure, RESPONSE_BYTES_MAX, type Ok, type RequestOutcome } from './outcome';
import { tlsCredentials, type TlsOptions } from './tlsCredentials';
import { fromInt64 } from './wire';
import { rpcOf, tapStream, type TappedCall, type WireTap } from './wireTap';

export interface ConnectionOptions {
  /** `host:port`, `http://host:port` or `https://host:port`. */
  readonly endpoint: string;
  /** TLS settings, used whatever the URL scheme. If unset, `https` uses Node's root CAs. */
  readonly tls?: TlsOptions;
  /** Number of consecutive timeouts that trigger a reconnect. Default 3. */
  readonly timeoutsBeforeReconnect?: number;
  /** Sees the messages of every call. Default none. */
  readonly tap?: WireTap;
}

/** A gRPC method definition from the generated code. */
export interface Method<Request, Response> {
  readonly path: string;
  readonly requestSerialize: (request: Request) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Response;
}

export interface StreamSettings {
  /** Timeout of the whole stream. If absent, the stream may stay open forever. */
  readonly timeoutMs?: number;
  readonly metadata: Metadata;
}

export interface CallSettings extends StreamSettings {
  readonly timeoutMs: number;
  readonly viaGateway?: boolean | undefined;
}

export interface OpenStream<Request, Response> {
  readonly stream: ClientDuplexStream<Request, Response>;
  /** Returns false if no part of the call has left this process. */
  readonly sent: () => boolean;
}

export type AnyResponse = { readonly header?: ResponseHeader | undefined };

export class Connection {
  readonly endpoint: string;
  private client: Client;
  private timeoutStreak = 0;
  private isClosed = false;

  constructor(private readonly options: ConnectionOptions) {
    this.endpoint = options.endpoint;
    this.client = this.connect();
  }

  /** Sends a request once. Throws only if it cannot be encoded or the connection is closed. */
  call<Request, Response extends AnyResponse>(
    method: Method<Request, Response>,
    request: Request,
    settings: CallSettings,
  ): Promise<RequestOutcome<Response>> {
    this.assertOpen();
    const bytes = method.requestSerialize(request);
    const client = this.client;
    const tracker = sendTracker(settings.metadata);
    const tapped = this.tap(method.path, settings);
    tapped?.onRequest(request);
    if (settings.viaGateway) return this.post(method.path, request, settings, tapped);
    return new Promise((resolve) => {
      withoutStackTraces(() =>
        client.makeUnaryRequest(
          method.path,
          (message: Buffer) => message,
          method.responseDeserialize,
          bytes,
          new Metadata(),
          tracker.options(settings.timeoutMs),
          (error, response) => {
            if (error === null && response !== undefined) {
              this.timeoutStreak = 0;
              tapped?.onResponse(response);
              tapped?.onEnd(undefined, true);
              resolve(ok(response));
              return;
            }
            const code = error?.code ?? Status.UNKNOWN;
            this.countTimeouts(code, client);
            const text = error?.details ?? 'the call ended without a response or an error';
            const outcome = failure(code, text, tracker.sent());
            tapped?.onEnd(outcome, tracker.sent());
            resolve(outcome);
          },
        ),
      );
    });
  }

  /** Opens a bidirectional stream. The caller must listen for `error`. */
  stream<Request, Response>(
    method: Method<Request, Response>,
    settings: StreamSettings,
  ): OpenStream<Request, Response> {
    this.assertOpen();
    const tracker = sendTracker(settings.metadata);
    const stream = this.client.makeBidiStreamRequest(
      method.path,
      method.requestSerialize,
      method.responseDeserialize,
      new Metadata(),
      tracker.options(settings.timeoutMs),
    );
    cancelWithoutHalfClose(stream);
    const tapped = this.tap(method.path, settings);
    if (tapped !== undefined) tapStream(stream, tapped, tracker.sent);
    return { stream, sent: tracker.sent };
  }

  /** Replaces the connection. Requests in flight on the old connection run to completion. */
  reconnect(): void {
    if (this.isClosed) return;
    this.client.close();
    this.client = this.connect();
    this.timeoutStreak = 0;
  }

  close(): void {
    this.isClosed = true;
    this.client.close();
  }

  private async post<Response extends AnyResponse>(
    path: string,
    request: unknown,
    { metadata, timeoutMs }: CallSettings,
    tapped: TappedCall | undefined,
  ): Promise<RequestOutcome<Response>> {
    const token = metadata.get('token')[0]?.toString();
    const headers = token === undefined ? {} : { authorization: token };
    const options = { tls: this.options.tls, timeoutMs, headers };
    const result = await callGateway(this.endpoint, rpcOf(path), request, options);
    if ('response' in result) tapped?.onResponse(result.response);
    tapped?.onEnd('response' in result ? undefined : result, true);
    return 'response' in result ? ok(result.response as Response) : result;
  }

  private tap(path: string, { metadata }: StreamSettings): TappedCall | undefined {
    const token = metadata.get('token')[0]?.toString();
    return this.options.tap?.({ endpoint: this.endpoint, path, token });
  }

  private connect(): Client {
    const { endpoint, tls } = this.options;
    const [, scheme, address] = /^(?:(https?):\/\/)?([^/]+)\/?$/.exec(endpoint) ?? [];
    if (!address) throw new Error(`endpoint "${endpoint}" is not host:port or http(s)://host:port`);
    const usesTls = tls !== undefined || scheme === 'https';
    const security = usesTls ? tlsCredentials(address, tls) : credentials.createInsecure();
    return new Client(address, security, {
      'grpc.enable_retries': 0,
      'grpc.enable_channelz': 0,
      'grpc.service_config_disable_resolution': 1,
      'grpc.enable_http_proxy': 0,
      // Two clients must not share a connection: a fault on one would hit the other.
      'grpc.use_local_subchannel_pool': 1,
      'grpc.dns_min_time_between_resolutions_ms': 100,
      'grpc.initial_reconnect_backoff_ms': 20,
      'grpc.max_reconnect_backoff_ms': 200,
      // Idle time during a call before a keepalive ping. etcd rejects values below 5,000 ms.
      'grpc.keepalive_time_ms': 6000,
      'grpc.keepalive_timeout_ms': 2000,
      'grpc.max_receive_message_length': RESPONSE_BYTES_MAX,
      'grpc.max_send_message_length': -1,
      ...(tls?.serverName !== undefined && { 'grpc.ssl_target_name_override': tls.serverName }),
    });
  }

  private countTimeouts(code: Status, client: Client): void {
    if (client !== this.client) return;
    this.timeoutStreak = code === Status.DEADLINE_EXCEEDED ? this.timeoutStreak + 1 : 0;
    if (this.timeoutStreak >= (this.options.timeoutsBeforeReconnect ?? 3)) this.reconnect();
  }

  private assertOpen(): void {
    if (this.isClosed) throw new Error(`the client of ${this.endpoint} is closed`);
  }
}

/** The way from a stream of grpc-js, whose version is pinned, to that of HTTP/2. */
const HTTP2_STREAM_PATH = 'call.call.child.underlyingCalls.0.call.child.http2Stream';

/**
 * etcd's Go client cancels a stream with a reset alone. Older releases of Node end the request
 * first, and a store may mishandle that end, which no real client shows it.
 */
function cancelWithoutHalfClose(stream: { cancel(): void }): void {
  const cancel = stream.cancel.bind(stream);
  const fieldOf = (owner: unknown, name: string): unknown => owner && Reflect.get(owner, name);
  stream.cancel = () => {
    const http2Stream = HTTP2_STREAM_PATH.split('.').reduce(fieldOf, stream);
    if (http2Stream) Object.assign(http2Stream, { end: () => http2Stream });
    cancel();
  };
}

/** grpc-js records the caller's stack for every call, which is slow and never shown. */
function withoutStackTraces(call: () => unknown): void {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    call();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Detects when a call is put on a connection, which is when grpc-js fetches its metadata. */
function sendTracker(metadata: Metadata) {
  let sent = false;
  const onSend = CallCredentials.createFromMetadataGenerator((_call, done) => {
    sent = true;
    done(null, metadata);
  });
  return {
    sent: () => sent,
    options: (timeoutMs: number | undefined): CallOptions => ({
      credentials: onSend,
      ...(timeoutMs === undefined ? {} : { deadline: Date.now() + timeoutMs }),
    }),
  };
}

/** Wraps a response as a successful outcome, with the fields of its header. */
export function ok<Response extends AnyResponse>(value: Response): Ok<Response> {
  const header = value.header;
  return {
    type: 'ok',
    value,
    revision: fromInt64(header?.revision ?? 0n),
    memberId: header?.memberId ?? 0n,
    clusterId: header?.clusterId ?? 0n,
    raftTerm: Number(header?.raftTerm ?? 0n),
  };
}
