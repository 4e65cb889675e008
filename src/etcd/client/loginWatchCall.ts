/**
 * The gRPC stream behind a `WatchStream` of a logged-in client. It starts with a valid token.
 *
 * A stream keeps its initial token, which etcd checks when a watch is created. Requests are
 * buffered until the first watch exists; if the token is stale, they are replayed on a new stream
 * after a login, unnoticed by the reader. Later rejections are passed on for the reader to handle.
 */
import { status as Status } from '@grpc/grpc-js';
import { EventEmitter } from 'node:events';
import type { WatchRequest, WatchResponse } from '../../api';
import {
  isStale,
  LOGIN_TIMEOUT_MS,
  type Login,
  type LoginSession,
  type LoginTarget,
} from './login';
import type { WatchCall } from './watchStream';

export interface LoginWatchOptions {
  readonly login: Login;
  readonly target: LoginTarget;
  readonly open: (token: string | undefined) => WatchCall;
  /** Sends an ordinary request, which renews the token if it is stale. */
  readonly check: () => Promise<unknown>;
}

export class LoginWatchCall extends EventEmitter implements WatchCall {
  private call: WatchCall | undefined;
  /** Requests buffered for replay; undefined once the stream is accepted or has ended. */
  private replayBuffer: WatchRequest[] | undefined = [];
  private wasReplaced = false;
  private isPaused = false;

  constructor(private readonly options: LoginWatchOptions) {
    super();
    // A stream of a closed client fails before anyone listens.
    this.on('error', () => undefined);
    const session = options.login.current;
    if (session === undefined) void this.logInAndOpen(undefined);
    else this.open(session);
  }

  write(request: WatchRequest): void {
    this.replayBuffer?.push(request);
    this.call?.write(request);
  }

  pause(): void {
    this.isPaused = true;
    this.call?.pause();
  }

  resume(): void {
    this.isPaused = false;
    this.call?.resume();
  }

  cancel(): void {
    if (this.call !== undefined) this.call.cancel();
    else this.fail(Status.CANCELLED, 'Cancelled on client');
  }

  private fail(code: Status, details: string): void {
    if (this.replayBuffer !== undefined) this.deliver('error', { code, details });
  }

  /** Opens a stream with a session newer than `stale`. */
  private async logInAndOpen(stale: LoginSession | undefined): Promise<void> {
    const { login, target } = this.options;
    const session = await login.renew(stale, target, LOGIN_TIMEOUT_MS);
    if (this.replayBuffer === undefined) return;
    if ('error' in session) this.fail(Status.UNAUTHENTICATED, session.error);
    else this.open(session);
  }

  private open(session: LoginSession): void {
    let call: WatchCall;
    try {
      call = this.options.open(session.token);
    } catch (error) {
      this.fail(Status.CANCELLED, (error as Error).message);
      return;
    }
    this.call = call;
    call.on('data', (response) => {
      if (call === this.call) this.onResponse(call, response, session);
    });
    call.on('error', (error) => {
      if (call !== this.call) return;
      if (this.canReopen && isStale(error.details, session)) this.replace(session);
      else this.deliver('error', error);
    });
    call.on('end', () => {
      if (call === this.call) this.deliver('end');
    });
    for (const request of this.replayBuffer ?? []) call.write(request);
    if (this.isPaused) call.pause();
  }

  /** Passes an event to the reader, after which the stream cannot be replaced unnoticed. */
  private deliver(event: 'data' | 'error' | 'end', value?: object): void {
    this.replayBuffer = undefined;
    this.emit(event, value);
  }

  /** Whether the stream can still be reopened with a new token, which happens at most once. */
  private get canReopen(): boolean {
    return this.replayBuffer !== undefined && !this.wasReplaced;
  }

  private onResponse(call: WatchCall, response: WatchResponse, session: LoginSession): void {
    const { created, canceled, cancelReason } = response;
    const mayRetry = this.canReopen && created && canceled;
    if (mayRetry && isStale(cancelReason, session)) this.replace(session);
    else if (mayRetry && cancelReason.includes('permission denied'))
      void this.recheck(call, response, session);
    else this.deliver('data', response);
  }

  private replace(session: LoginSession): void {
    const oldCall = this.call;
    this.wasReplaced = true;
    this.call = undefined;
    oldCall?.cancel();
    void this.logInAndOpen(session);
  }

  /** Checks if "permission denied" meant a stale token, as it can in etcd 3.4, and then retries. */
  private async recheck(
    call: WatchCall,
    response: WatchResponse,
    session: LoginSession,
  ): Promise<void> {
    call.pause();
    // Ignore errors: `options.check` throws only if the client was closed in the meantime.
    await this.options.check().catch(() => undefined);
    if (this.replayBuffer === undefined) return;
    if (this.options.login.current !== session) {
      this.replace(session);
      return;
    }
    this.deliver('data', response);
    if (!this.isPaused) call.resume();
  }
}
