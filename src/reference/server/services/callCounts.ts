/**
 * Counts gRPC calls by method and status, with durations and message sizes, for the metrics
 * `grpc_server_*` and `etcd_network_client_grpc_*`. A call costs only a few additions; names and
 * labels are built during a scrape.
 */
import {
  status as Status,
  type ServiceDefinition,
  type UntypedHandleCall,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js';
import { Distribution } from '../../../base/runtime/distribution';

export interface CallCount {
  readonly service: string;
  readonly method: string;
  readonly type: 'unary' | 'client_stream' | 'server_stream' | 'bidi_stream';
  readonly started: number;
  /** Number of completed calls per status code. */
  readonly handled: ReadonlyMap<Status, number>;
  /** Call durations in seconds. */
  readonly durations: Distribution;
}

interface MethodCounts {
  readonly path: string;
  readonly type: CallCount['type'];
  started: number;
  readonly handled: Map<Status, number>;
  readonly durations: Distribution;
}

/** Histogram buckets of the Go gRPC middleware that etcd uses. */
const durationBucketsSeconds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/** How long after the end of a stream its cancellation may still be reported. */
const CANCEL_GRACE_MS = 50;

/** The part of a gRPC callback's type that counting needs. */
type Callback = (error: { readonly code?: Status } | null, ...rest: unknown[]) => void;
interface StreamingCall {
  once(event: string, listener: (error?: { readonly code?: Status }) => void): void;
}
type AnyHandler = (call: StreamingCall, callback: Callback) => void;

export class CallCounts {
  private readonly methods: MethodCounts[] = [];
  /** Bytes of all response messages, without gRPC framing. */
  sentBytes = 0;
  receivedBytes = 0;

  constructor(private readonly nowMs: () => number) {}

  /** Wraps a service definition so that the bytes of all messages are counted. */
  withByteCounts(definition: ServiceDefinition): ServiceDefinition {
    return Object.fromEntries(
      Object.entries(definition).map(([name, method]) => {
        const requestDeserialize = (bytes: Buffer): unknown => {
          this.receivedBytes += bytes.length;
          return method.requestDeserialize(bytes);
        };
        const responseSerialize = (response: unknown): Buffer => {
          const bytes = method.responseSerialize(response);
          this.sentBytes += bytes.length;
          return bytes;
        };
        return [name, { ...method, requestDeserialize, responseSerialize }];
      }),
    );
  }

  /** Wraps the handlers so that every call is counted. */
  withCallCounts(
    definition: ServiceDefinition,
    handlers: UntypedServiceImplementation,
  ): UntypedServiceImplementation {
    const wrapped: UntypedServiceImplementation = {};
    for (const [name, handler] of Object.entries(handlers)) {
      const method = definition[name];
      if (method === undefined) throw new Error(`handler ${name} matches no service method`);
      const { path, requestStream, responseStream } = method;
      const type = typeOf(requestStream, responseStream);
      const durations = new Distribution(durationBucketsSeconds);
      const counts: MethodCounts = { path, type, started: 0, handled: new Map(), durations };
      this.methods.push(counts);
      const wrap = responseStream ? countStream : countUnary;
      wrapped[name] = wrap(counts, handler as AnyHandler, this.nowMs) as UntypedHandleCall;
    }
    return wrapped;
  }

  read(): readonly CallCount[] {
    return this.methods.map(({ path, ...counts }) => {
      const [, service = '', method = ''] = path.split('/');
      return { service, method, ...counts };
    });
  }
}

function typeOf(requestStream: boolean, responseStream: boolean): CallCount['type'] {
  if (requestStream) return responseStream ? 'bidi_stream' : 'client_stream';
  return responseStream ? 'server_stream' : 'unary';
}

function recordCall({ handled, durations }: MethodCounts, code: Status, durationMs: number): void {
  handled.set(code, (handled.get(code) ?? 0) + 1);
  durations.observe(durationMs / 1000);
}

function countUnary(counts: MethodCounts, handler: AnyHandler, nowMs: () => number): AnyHandler {
  return (call, callback) => {
    counts.started++;
    const startMs = nowMs();
    handler(call, (error, ...rest) => {
      const code = error === null ? Status.OK : (error.code ?? Status.UNKNOWN);
      recordCall(counts, code, nowMs() - startMs);
      callback(error, ...rest);
    });
  };
}

function countStream(counts: MethodCounts, handler: AnyHandler, nowMs: () => number): AnyHandler {
  return (call, callback) => {
    counts.started++;
    const startMs = nowMs();
    let isCounted = false;
    const countOnce = (code: Status): void => {
      if (!isCounted) recordCall(counts, code, nowMs() - startMs);
      isCounted = true;
    };
    call.once('error', (error) => countOnce(error?.code ?? Status.UNKNOWN));
    call.once('cancelled', () => countOnce(Status.CANCELLED));
    // A stream that the client cancels may emit `finish` before `cancelled`.
    call.once('finish', () => void setTimeout(() => countOnce(Status.OK), CANCEL_GRACE_MS).unref());
    handler(call, callback);
  };
}
