/**
 * Sends any call of the schema exactly as it is given, by gRPC or through the JSON gateway.
 *
 * A record takes tens of thousands of calls, and grpc-js would double its CPU time. They are
 * therefore framed here.
 */
import { Agent } from 'node:http';
import { Agent as SecureAgent } from 'node:https';
import { connect, constants, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import { unescape } from 'node:querystring';
import { status as Status } from '@grpc/grpc-js';

import { allRpcs, encodeJson, type Rpc } from '../../api/schema';
import { gatewayPath } from './gateway';
import { HttpTimeout, sendHttp, tlsSettingsOf, urlAt } from './http';
import { failure } from './outcome';
import type { TlsOptions } from './tlsCredentials';
import type { WireCall } from './wireTap';

export interface RawCall extends WireCall {
  readonly ended: Promise<unknown>;
  /** Resolves at the first part of a response, or at the end. */
  responded(): Promise<unknown>;
  hasEnded: boolean;
  /** Abandons the call, which keeps what it has received and gets no error. */
  cancel(): void;
}

/** A call by gRPC, whose requests are sent one by one. */
export interface RawStream extends RawCall {
  send(request: string): void;
  /** Resolves once the condition is true, or the call has ended. It replaces an earlier wait. */
  until(condition: () => boolean): Promise<unknown>;
  /** Stops reading, like a slow client. */
  pause(): void;
}

export interface RawOptions {
  readonly timeoutMs: number;
  /** The timeout that the store is told. Default: it is told none. */
  readonly deadlineMs?: number | undefined;
  readonly token?: string | undefined;
  readonly viaGateway?: boolean | undefined;
}

/** A message of the gateway. A stream wraps its responses and its error. */
interface GatewayJson {
  readonly result?: object;
  readonly error?: GatewayJson | string;
  readonly code?: Status;
  readonly grpc_code?: Status;
  readonly message?: string;
}

/** Each message follows a compression flag and its length. */
const PREFIX_BYTES = 5;

export class RawClient implements Disposable {
  private agent: Agent | undefined;
  private session: ClientHttp2Session | undefined;

  constructor(
    readonly url: string,
    readonly tls: TlsOptions | undefined,
  ) {}

  /** `request` is in protobuf's JSON form. */
  start(name: string, request: string, options: RawOptions): RawCall {
    if (options.viaGateway) return callOf(name, (...own) => this.post(...own, request, options));
    const stream = this.open(name, options);
    stream.send(request);
    return stream;
  }

  open(name: string, options: RawOptions): RawStream {
    return callOf(name, (...own) => this.stream(...own, options));
  }

  /** Closes the connections to the gateway. The next call opens a new one. */
  closeHttp(): void {
    this.agent?.destroy();
  }

  [Symbol.dispose](): void {
    this.session?.destroy();
    this.closeHttp();
  }

  private connected(): ClientHttp2Session {
    const { url, tls, session } = this;
    if (session && !session.closed && !session.destroyed) return session;
    this.session = connect(urlAt('/', url, tls), tlsSettingsOf(tls));
    // Each open stream reports the error too.
    return this.session.on('error', () => undefined);
  }

  private stream(call: WireCall, rpc: Rpc, { token, timeoutMs, deadlineMs }: RawOptions) {
    const headers = {
      'content-type': 'application/grpc',
      te: 'trailers',
      token,
      ...headersOf(deadlineMs),
    };
    const stream = this.connected().request({ ':method': 'POST', ':path': rpc.path, ...headers });
    let resolve: (() => void) | undefined;
    const ended = new Promise<void>((own) => (resolve = own));
    const end = (code = Status.OK, text = ''): void => {
      if (resolve === undefined) return;
      if (code !== Status.OK) call.error = failure(code, text, true);
      resolve();
      resolve = undefined;
      clearTimeout(timer);
      if (!stream.readableEnded || !stream.writableEnded) stream.close(constants.NGHTTP2_CANCEL);
    };
    const timer = setTimeout(end, timeoutMs, Status.DEADLINE_EXCEEDED, 'the request timed out');
    let trailers: IncomingHttpHeaders = {};
    const onEnd = (): void => {
      const { 'grpc-status': code, 'grpc-message': text = '' } = trailers;
      if (code !== undefined) end(Number(code), unescape(String(text)));
      else if (Number(trailers[':status']) === 404) end(Status.UNIMPLEMENTED, 'not found');
      else end(Status.UNAVAILABLE, 'the stream has ended without a status');
    };
    let onResponse: (() => void) | undefined;
    let unread: Buffer = Buffer.alloc(0);
    stream.on('data', (chunk: Buffer) => {
      try {
        unread = readFrames(call, rpc, Buffer.concat([unread, chunk]));
      } catch {
        end(Status.INTERNAL, 'the response cannot be decoded');
      }
      onResponse?.();
    });
    for (const event of ['response', 'trailers'])
      stream.on(event, (own: IncomingHttpHeaders) => (trailers = own));
    for (const event of ['end', 'error', 'close']) stream.on(event, onEnd);
    const write = rpc.methodKind === 'bidi_streaming' ? 'write' : 'end';
    const until = (condition: () => boolean): Promise<unknown> => {
      const isMet = new Promise<void>((own) => (onResponse = () => condition() && own()));
      onResponse!();
      return Promise.race([ended, isMet]);
    };
    return {
      ended,
      responded: () => until(() => call.messages.length > 0 || unread.length > 0),
      until,
      send: (request: string) => void stream[write](frameOf(rpc, request)),
      pause: () => void stream.pause(),
      cancel: () => end(),
    };
  }

  private post(
    call: WireCall,
    rpc: Rpc,
    body: string,
    { token, timeoutMs, deadlineMs }: RawOptions,
  ) {
    const { url, tls } = this;
    const stop = new AbortController();
    const headers = {
      ...(token !== undefined && { authorization: token }),
      ...headersOf(deadlineMs),
    };
    let onResponse!: () => void;
    const hasText = new Promise<void>((resolve) => (onResponse = resolve));
    const isUnary = rpc.methodKind === 'unary';
    let text = '';
    let unread = '';
    const read = (whole: string): void => {
      for (const one of isUnary ? [whole] : whole.split('\n')) if (one) readInto(call, rpc, one);
    };
    // A search in the text so far would copy it for each chunk, which takes minutes for a snapshot.
    const onChunk = (chunk: string, status: number): void => {
      onResponse();
      text += chunk;
      call.http = { status, text };
      const end = isUnary ? 0 : chunk.lastIndexOf('\n') + 1;
      if (end > 0) {
        read(unread + chunk.slice(0, end));
        unread = '';
      }
      unread += chunk.slice(end);
    };
    const isSecure = urlAt('/', url, tls).protocol === 'https:';
    const agent = (this.agent ??= new (isSecure ? SecureAgent : Agent)({ keepAlive: true }));
    const options = { tls, agent, timeoutMs, headers, body, onChunk, signal: stop.signal };
    const path = gatewayPath(rpc.name) ?? `${rpc.parent.name}/${rpc.name}`.toLowerCase();
    const ended = sendHttp(urlAt(`/v3/${path}`, url, tls), options).then(
      () => read(unread),
      (error: Error) => {
        const code = error instanceof HttpTimeout ? Status.DEADLINE_EXCEEDED : Status.UNAVAILABLE;
        if (!stop.signal.aborted) call.error = failure(code, error.message, true);
      },
    );
    return { ended, responded: () => Promise.race([ended, hasText]), cancel: () => stop.abort() };
  }
}

function headersOf(deadlineMs: number | undefined): Readonly<Record<string, string>> {
  return deadlineMs === undefined ? {} : { 'grpc-timeout': `${deadlineMs}m` };
}

function callOf<Transport extends Pick<RawCall, 'ended' | 'responded' | 'cancel'>>(
  name: string,
  begin: (call: WireCall, rpc: Rpc) => Transport,
): RawCall & Transport {
  const call = { rpc: name, messages: [], hasEnded: false };
  const transport = begin(call, allRpcs.get(name)!);
  const ended = transport.ended.then(() => (call.hasEnded = true));
  return Object.assign(call, transport, { ended });
}

function frameOf({ input }: Rpc, request: string): Buffer {
  const frame = Buffer.concat([Buffer.alloc(PREFIX_BYTES), encodeJson(input, JSON.parse(request))]);
  frame.writeUInt32BE(frame.length - PREFIX_BYTES, 1);
  return frame;
}

/** Adds the complete messages to a call, and returns the bytes after them. */
function readFrames(call: WireCall, rpc: Rpc, bytes: Buffer): Buffer {
  const end = bytes.length < PREFIX_BYTES ? Infinity : PREFIX_BYTES + bytes.readUInt32BE(1);
  if (bytes.length < end) return bytes;
  call.messages.push(rpc.responseDeserialize(bytes.subarray(PREFIX_BYTES, end)));
  return readFrames(call, rpc, bytes.subarray(end));
}

function readInto(call: WireCall, rpc: Rpc, text: string): void {
  try {
    const json = JSON.parse(text) as GatewayJson;
    const {
      grpc_code,
      code = grpc_code,
      message,
    } = typeof json.error === 'object' ? json.error : json;
    if (code !== undefined) call.error = failure(code, String(message), true);
    else call.messages.push(rpc.responseDeserialize(encodeJson(rpc.output, json.result ?? json)));
  } catch {
    call.error = failure(Status.UNIMPLEMENTED, `not a response of the API: ${text.trim()}`, true);
  }
}
