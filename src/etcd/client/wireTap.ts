/** Shows the protobuf messages of each call to a listener, so that they can be sent again. */
import type { ClientDuplexStream, StatusObject } from '@grpc/grpc-js';
import { failure, type Failure } from './outcome';

export interface TappedCall {
  onRequest(message: unknown): void;
  onResponse(message: unknown): void;
  /** `isSent` is false if no part of the call has left this process. */
  onEnd(error: Failure | undefined, isSent: boolean): void;
}

export interface CallStart {
  readonly endpoint: string;
  /** The gRPC method, such as `/etcdserverpb.KV/Put`. */
  readonly path: string;
  readonly token: string | undefined;
}

/** Called when a call begins. It returns nothing if it has no interest in that call. */
export type WireTap = (start: CallStart) => TappedCall | undefined;

/** Returns the name of a gRPC method, such as `Put`. */
export function rpcOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** What a call has received so far. */
export interface WireCall {
  readonly rpc: string;
  messages: unknown[];
  error?: Failure | undefined;
  /** What the JSON gateway has sent, if the call went through it. */
  http?: { readonly status: number; readonly text: string };
}

/** Returns a tap that announces each call at its start, and then fills it in. */
export function collectingTap(onCall: (call: WireCall) => unknown): WireTap {
  return ({ path }) => {
    const call: WireCall = { rpc: rpcOf(path), messages: [] };
    onCall(call);
    return {
      onRequest: () => undefined,
      onResponse: (message) => void call.messages.push(message),
      // Our own client cancels the streams that it no longer needs.
      onEnd: (error) => (call.error = error?.code === 'cancelled' ? undefined : error),
    };
  };
}

export function bothTaps(one: WireTap | undefined, other: WireTap): WireTap {
  return (start) => {
    const calls = [one?.(start), other(start)];
    return {
      onRequest: (message) => calls.forEach((call) => call?.onRequest(message)),
      onResponse: (message) => calls.forEach((call) => call?.onResponse(message)),
      onEnd: (error, isSent) => calls.forEach((call) => call?.onEnd(error, isSent)),
    };
  };
}

export function tapStream<Request, Response>(
  stream: ClientDuplexStream<Request, Response>,
  call: TappedCall,
  isSent: () => boolean,
): void {
  const write = stream.write.bind(stream) as (message: Request) => boolean;
  stream.write = (message: Request) => {
    call.onRequest(message);
    return write(message);
  };
  // Unlike `on`, this does not make the stream flow before its owner listens.
  stream.prependListener('data', (message) => call.onResponse(message));
  stream.on('status', ({ code, details }: StatusObject) => {
    call.onEnd(code ? failure(code, details, isSent()) : undefined, isSent());
  });
}
