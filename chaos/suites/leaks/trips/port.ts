/** A client of one process, which repeats round trips as cheaply as possible. */
import type { AuthenticateResponse, RangeResponse } from '../../../../src/api';
import { RawClient, type RawCall, type RawStream } from '../../../../src/etcd/client/rawClient';
import { inParallel, Undecided, Unsupported, type Stage } from '../../../stage';
import { isDisturbed } from '../../sampleCalls/admin';
import type { Json } from '../../sampleCalls/forms';
import { base64, PASSWORD } from '../../sampleCalls/samples';
import { CONCURRENCY } from '../clusterSampler';

/** How the requests of a port arrive. */
export interface Entrance {
  /** Whether they go through the JSON gateway. Default: they use gRPC. */
  readonly isHttp?: boolean;
  /** The user as whom the port logs in. Default: it sends no token. */
  readonly user?: string;
}

const TIMEOUT_MS = 30_000;
const HOUR_MS = 3_600_000;
/** After its deadline, a store gets this long to end a call by itself. */
const DEADLINE_GRACE_MS = 100;
/** Each use prolongs a token, which the members of the leak check otherwise drop in seconds. */
const TOKEN_USE_MS = 1_000;
const anyRead = { key: base64('a') };

/** A name that is used again would hide a leak in a map. These are far from the fixture's ids. */
let serial = 1_000_000;

export function newId(): number {
  return (serial += 1);
}

/** The key is beyond the ranges that the record's calls read. */
export function newKey(): string {
  return base64(`|/${newId()}`);
}

export class Port implements Disposable {
  /** The keys of a stream that stays open have this in their names, so that no other gets them. */
  readonly id = newId();
  readonly client: RawClient;
  token: string | undefined;
  private readonly lasting = new Map<string, RawStream>();
  private tokenTimer: NodeJS.Timeout | undefined;

  constructor(
    readonly stage: Stage,
    readonly url: string,
    readonly entrance: Entrance = {},
  ) {
    this.client = new RawClient(url, stage.cluster.access.tls);
  }

  /** Returns a port with the same token and a connection of its own. */
  reconnected(): Port {
    return Object.assign(new Port(this.stage, this.url, this.entrance), { token: this.token });
  }

  /** Runs some repetitions. Idle HTTP connections would afterwards count as the store's files. */
  async use<T>(work: () => Promise<T>): Promise<T> {
    await this.ensureLogin();
    try {
      return await work();
    } finally {
      if (this.entrance.isHttp) this.client.closeHttp();
    }
  }

  /** Returns the stream of this name. It stays open, as closing it would free what it leaked. */
  async lastingStream(
    name: string,
    rpc: string,
    prepare?: (stream: RawStream) => Promise<unknown>,
  ): Promise<RawStream> {
    const old = this.lasting.get(name);
    if (old?.hasEnded === false) return old;
    const stream = this.open(rpc, undefined, HOUR_MS);
    this.lasting.set(name, stream);
    await prepare?.(stream);
    return stream;
  }

  /** Opens a call by gRPC, on which further requests can be sent. */
  open(rpc: string, request?: Json, timeoutMs = TIMEOUT_MS): RawStream {
    this.stage.signal.throwIfAborted();
    const stream = this.client.open(rpc, { timeoutMs, token: this.token });
    if (request) stream.send(JSON.stringify(request));
    return stream;
  }

  /** Starts a call with one request. The store is told the deadline, if there is one. */
  start(rpc: string, request: Json | string, deadlineMs?: number): RawCall {
    const { token, entrance } = this;
    this.stage.signal.throwIfAborted();
    const timeoutMs = deadlineMs === undefined ? TIMEOUT_MS : deadlineMs + DEADLINE_GRACE_MS;
    const text = typeof request === 'string' ? request : JSON.stringify(request);
    return this.client.start(rpc, text, {
      timeoutMs,
      deadlineMs,
      token,
      viaGateway: entrance.isHttp,
    });
  }

  /** Repeats a call until the store serves or rejects it, since a lost one proves nothing. */
  async call(rpc: string, request: Json | string): Promise<RawCall> {
    let call = this.start(rpc, request);
    await call.ended;
    if (!isDisturbed(call)) return call;
    const isAnswered = async (): Promise<boolean> => {
      await (call = this.start(rpc, request)).ended;
      return !isDisturbed(call);
    };
    if (await this.stage.becomesTrue(TIMEOUT_MS, isAnswered)) return call;
    throw new Undecided(`${rpc} got no response: ${call.error!.error}`);
  }

  /** Returns the response. @throws Unsupported if the store rejects the request. */
  async ask<Response>(rpc: string, request: Json): Promise<Response> {
    let call = await this.call(rpc, request);
    if (call.error?.reason === 'staleToken') {
      await this.ensureLogin();
      call = await this.call(rpc, request);
    }
    if (call.error) throw new Unsupported(`${rpc} is rejected: ${call.error.error}`);
    return call.messages[0] as Response;
  }

  /** Returns how many of the keys of `newKey` exist. */
  async countNewKeys(): Promise<number> {
    const range = { key: base64('|/'), range_end: base64('|0') };
    return (await this.ask<RangeResponse>('Range', range)).kvs.length;
  }

  /** Cancels calls once the store has responded to a later one, and so has received them. */
  async abandon(calls: readonly RawCall[]): Promise<void> {
    await this.call('Range', anyRead);
    for (const call of calls) call.cancel();
  }

  /** Presents a token to the store, whatever that then does with the read. */
  readWith(token: string | undefined): Promise<unknown> {
    const read = JSON.stringify({ ...anyRead, serializable: true });
    return this.client.start('Range', read, { timeoutMs: TOKEN_USE_MS, token }).ended;
  }

  async hasValidToken(): Promise<boolean> {
    const { error } = await this.call('Range', anyRead);
    return this.token !== undefined && error?.reason !== 'staleToken';
  }

  async logIn(name: string): Promise<void> {
    using anonymous = new Port(this.stage, this.url);
    const request = { name, password: PASSWORD };
    this.token = (await anonymous.ask<AuthenticateResponse>('Authenticate', request)).token;
  }

  async ensureLogin(): Promise<void> {
    const { user: name } = this.entrance;
    if (name === undefined) return;
    this.tokenTimer ??= setInterval(() => void this.readWith(this.token), TOKEN_USE_MS).unref();
    if (this.token !== undefined && (await this.hasValidToken())) return;
    // A stream keeps the token with which it was opened.
    for (const stream of this.lasting.values()) stream.cancel();
    await this.logIn(name);
    // Another member may need a moment to learn of the token.
    await this.stage.until('a login to take effect', () => this.hasValidToken());
  }

  [Symbol.dispose](): void {
    clearInterval(this.tokenTimer);
    this.client[Symbol.dispose]();
  }
}

/** Repeats work in batches of one size, so that the store's buffers soon reach their final size. */
export function inBatches(
  count: number,
  work: (size: number) => Promise<unknown>,
  sizeMax = CONCURRENCY,
): Promise<void> {
  const sizeOf = (i: number): number => Math.min(sizeMax, count - i * sizeMax);
  return inParallel(Math.ceil(count / sizeMax), 1, (i) => work(sizeOf(i)));
}

export function times<T>(count: number, make: () => T): readonly T[] {
  return Array.from({ length: count }, make);
}
