/**
 * Calls that may block for a long time, such as Lock. Each call gets a signal that aborts when its
 * client disconnects or the member stops, so that it can remove its keys and free its resources.
 * The number of blocked calls per member is limited across all connections.
 */
import type {
  handleServerStreamingCall,
  handleUnaryCall,
  ServerWritableStream,
} from '@grpc/grpc-js';
import { NotServed } from '../../member/notServed';
import type { Login } from '../../kv/types';
import { unaryHandler } from './handler';
import type { ServiceContext } from './serviceContext';
import { serverStreaming } from './serverStreaming';

/** The caller of a blocking call. */
export interface Caller {
  readonly login: Login | undefined;
  /** Aborted when the response is no longer needed; the call fails with the abort reason. */
  readonly signal: AbortSignal;
}

/** A call that reports its cancellation. */
interface Cancellable {
  on(event: 'cancelled', listener: () => void): unknown;
}

export const WAITING_CALLS_MAX = 10_000;

export class WaitingCalls {
  private readonly openCalls = new Set<AbortController>();

  constructor(
    private readonly context: ServiceContext,
    private readonly callsMax: number = WAITING_CALLS_MAX,
  ) {}

  unary<Request, Response>(
    respond: (request: Request, caller: Caller) => Promise<Response>,
  ): handleUnaryCall<Request, Response> {
    return (call, callback) => {
      const handler = unaryHandler<Request, Response>(this.context, (request, login) =>
        this.track(call, (signal) => respond(request, { login, signal })),
      );
      handler(call, callback);
    };
  }

  streaming<Request, Response>(
    send: (call: ServerWritableStream<Request, Response>, caller: Caller) => Promise<void>,
  ): handleServerStreamingCall<Request, Response> {
    const serve = (call: ServerWritableStream<Request, Response>, login: Login | undefined) =>
      this.track(call, (signal) => send(call, { login, signal }));
    return serverStreaming(this.context, serve, { onLearner: false });
  }

  /** Aborts all calls. Clients can retry on another member, since their lock keys still exist. */
  close(): void {
    const stopError = new NotServed('stopped', false, 'the member is stopping');
    for (const controller of this.openCalls) controller.abort(stopError);
  }

  private async track<T>(call: Cancellable, run: (signal: AbortSignal) => Promise<T>): Promise<T> {
    if (this.openCalls.size >= this.callsMax) {
      const text = `${this.openCalls.size} lock and election calls are waiting, the maximum`;
      throw new NotServed('tooManyRequests', true, text);
    }
    const controller = new AbortController();
    call.on('cancelled', () => controller.abort(new ClientGone()));
    this.openCalls.add(controller);
    try {
      return await run(controller.signal);
    } finally {
      this.openCalls.delete(controller);
    }
  }
}

/** Abort reason for a canceled call. No client ever receives it. */
export class ClientGone extends NotServed {
  constructor() {
    super('timeout', false, 'the client canceled the call');
  }
}
