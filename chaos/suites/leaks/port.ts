/** A client of one process, which repeats round trips as cheaply as possible. */
import type { RangeResponse } from '../../../src/api';
import { RawClient, type RawCall, type RawStream } from '../../../src/etcd/client/rawClient';
import { inParallel, Undecided, Unsupported, type Stage } from '../../stage';
import { isDisturbed } from '../record/calls/admin';
import type { Json } from '../record/calls/forms';
import { base64 } from '../record/calls/samples';
import { CONCURRENCY } from './clusterSampler';

const TIMEOUT_MS = 30_000;
const HOUR_MS = 3_600_000;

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
  readonly client: RawClient;
  private readonly lasting = new Map<string, RawStream>();

  constructor(
    readonly stage: Stage,
    readonly url: string,
  ) {
    this.client = new RawClient(url, stage.cluster.access.tls);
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

  open(rpc: string, request?: Json | string, timeoutMs = TIMEOUT_MS): RawStream {
    this.stage.signal.throwIfAborted();
    const stream = this.client.open(rpc, { timeoutMs });
    if (request) stream.send(typeof request === 'string' ? request : JSON.stringify(request));
    return stream;
  }

  /** Repeats a call until the store serves or rejects it, since a lost one proves nothing. */
  async call(rpc: string, request: Json | string): Promise<RawCall> {
    let call = this.open(rpc, request);
    await call.ended;
    if (!isDisturbed(call)) return call;
    const isAnswered = async (): Promise<boolean> => {
      await (call = this.open(rpc, request)).ended;
      return !isDisturbed(call);
    };
    if (await this.stage.becomesTrue(TIMEOUT_MS, isAnswered)) return call;
    throw new Undecided(`${rpc} got no response: ${call.error!.error}`);
  }

  /** Returns the response. @throws Unsupported if the store rejects the request. */
  async ask<Response>(rpc: string, request: Json): Promise<Response> {
    const { error, messages } = await this.call(rpc, request);
    if (error) throw new Unsupported(`${rpc} is rejected: ${error.error}`);
    return messages[0] as Response;
  }

  /** Returns how many of the keys of `newKey` exist. */
  async countNewKeys(): Promise<number> {
    const range = { key: base64('|/'), range_end: base64('|0') };
    return (await this.ask<RangeResponse>('Range', range)).kvs.length;
  }

  /** Cancels calls once the store has responded to a later one, and so has received them. */
  async abandon(calls: readonly RawCall[]): Promise<void> {
    await this.call('Range', { key: base64('a') });
    for (const call of calls) call.cancel();
  }

  [Symbol.dispose](): void {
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
