/**
 * The context of an API probe: a client, its own keys, and helpers to describe responses. A probe
 * returns how the store differs from etcd, or undefined. A failed call ends it with that error.
 */
import type { ResponseHeader } from '../../src/api';
import {
  prefixEnd,
  type EtcdClient,
  type RequestOutcome,
  type Method,
  type RequestOptions,
  type WatchEnd,
  isUnsupported,
} from '../../src/client';
import { etcdErrors } from '../../src/client/etcdErrors';
import {
  op,
  type EtcdKeyValue,
  type EtcdRequest,
  type OutputOf,
  type RequestOf,
} from '../../src/history';
import { noResponseCodes } from '../stage/session';
import type { Capability, StorePart } from '../target';

/** Text that says how the store's response differs from etcd's; undefined if it does not. */
export type ProbeResult = string | undefined;

export interface Probe {
  /** Capability that the probe requires. Default: none; the probe is safe on a live cluster. */
  readonly needs?: Capability;
  /**
   * What this probe may destroy in a faulty store: old revisions or members. Such probes run last,
   * and those that risk members last of all, since no probe can run without members.
   */
  readonly mayDestroy?: 'the past' | 'the members';
  readonly run: (ctx: ProbeContext) => Promise<ProbeResult>;
}

/** Probes by their short title. */
export type Probes = Readonly<Record<string, Probe | Probe['run']>>;

/** A request that the store rejected, or that got no response. */
export class RequestFailed extends Error {
  readonly code: WatchEnd['code'];
  readonly isRejection: boolean;
  readonly reason: WatchEnd['reason'];

  constructor(failure: WatchEnd, prefix = '') {
    const text = `${failure.code}: ${failure.error}`;
    super(prefix + (isRejection(failure) ? text : `no response (${text})`));
    this.reason = failure.reason;
    this.code = failure.code;
    this.isRejection = isRejection(failure);
  }
}

/** Whether the store rejected a request; etcd uses `unavailable` for some rejections too. */
function isRejection({ code, error }: WatchEnd): boolean {
  return etcdErrors.get(error)?.isRejection === true || !noResponseCodes.has(code);
}

/** How probes write their setup keys: with puts or, failing that, Kubernetes-style transactions. */
type WriteMode = 'puts' | 'transactions';

const TIMEOUT_MS = 5_000;
const TRIES_MAX = 3;
const LEASE_ROOT_DEFAULT = 1_000n;

export class ProbeContext {
  readonly options: RequestOptions = { timeoutMs: TIMEOUT_MS };

  constructor(
    readonly client: EtcdClient,
    /** Prefix of this probe's keys, not yet used in the store. */
    readonly key: string,
    /** An unused lease id for this probe. */
    readonly leaseId: string,
    private readonly writeMode: WriteMode = 'puts',
  ) {}

  get all(): { readonly key: string; readonly end: string } {
    return { key: this.key, end: prefixEnd(this.key) };
  }

  /** Awaits a request that etcd serves, and throws if it fails. */
  async served<T>(pending: Promise<RequestOutcome<T>>): Promise<{ value: T; revision: number }> {
    const outcome = await pending;
    if (outcome.type === 'ok') return outcome;
    throw new RequestFailed(outcome);
  }

  async send<Request extends EtcdRequest>(request: Request): Promise<OutputOf<Request['f']>> {
    return (await this.served(this.client.send(request, this.options))).value;
  }

  async call<Message, Response extends { header: ResponseHeader | undefined }>(
    method: Method<Message, Response>,
    message: Message,
  ): Promise<Response> {
    return (await this.served(this.client.call(method, message, this.options))).value;
  }

  /** Awaits a request that etcd rejects with an error that contains `text`. */
  async rejects(text: string, pending: Promise<RequestOutcome<unknown>>): Promise<ProbeResult> {
    const outcome = await pending;
    if (outcome.type === 'ok') return `succeeds; etcd rejects it (${text})`;
    if (outcome.error.includes(text)) return undefined;
    const wasBlocked = outcome.reason === 'blocked';
    if (wasBlocked || isUnsupported(outcome) || !isRejection(outcome))
      throw new RequestFailed(outcome);
    return `rejected with "${outcome.error}"; etcd returns "${text}"`;
  }

  /** Writes pairs such as `a=1 b=2` under the probe's prefix, and returns the last revision. */
  async write(pairs: string, options?: { readonly lease: string }): Promise<number> {
    let last = 0;
    for (const [name, value] of pairs.split(' ').map((pair) => pair.split('='))) {
      const put = op.put(this.key + name!, value!, options);
      if (this.writeMode === 'transactions') last = await this.writeGuarded(put);
      else last = (await this.served(this.client.send(put, this.options))).revision;
    }
    return last;
  }

  /** Deletes a key under the probe's prefix; some stores delete only in transactions. */
  async remove(name: string): Promise<void> {
    const request = op.delete(this.key + name);
    const { type } = await this.client.send(request, this.options);
    if (type !== 'ok') await this.writeGuarded(request);
  }

  /** Writes as Kubernetes does, in a transaction that compares the key's mod revision. */
  private async writeGuarded(write: RequestOf<'put' | 'delete'>): Promise<number> {
    const { key } = write;
    for (let tries = 0; tries < TRIES_MAX; tries += 1) {
      const mod = (await this.read({ key, limit: 1 }))[0]?.mod ?? 0;
      const failure = mod === 0 && write.f === 'put' ? [] : [op.range(key)];
      const txn = { compare: [op.compare(key, 'mod', mod)], success: [write], failure };
      const { value, revision } = await this.served(this.client.txn(txn, this.options));
      if (value.succeeded || write.f === 'delete') return revision;
    }
    throw new Error(`no transaction wrote ${key}`);
  }

  /** Reads the key that has no name after the probe's prefix. */
  async get(): Promise<EtcdKeyValue | undefined> {
    return (await this.read({ key: this.key }))[0];
  }

  async read(init: Parameters<EtcdClient['range']>[0]): Promise<readonly EtcdKeyValue[]> {
    return (await this.served(this.client.range(init, this.options))).value.kvs;
  }

  /** Formats key-value pairs as `a=1 b=2`, without the probe's prefix. */
  formatKvs(kvs: readonly EtcdKeyValue[]): string {
    return kvs.map(({ key, value }) => `${key.slice(this.key.length)}=${value}`).join(' ');
  }
}

/** Creates the context of probe number `i`. On a live cluster, lease ids are in the run's range. */
export function probeContextOf(
  client: EtcdClient,
  key: string,
  part: StorePart | undefined,
  i: number,
  writeMode?: WriteMode,
): ProbeContext {
  const leaseId = (part?.leaseRoot ?? LEASE_ROOT_DEFAULT) + BigInt(i + 1);
  return new ProbeContext(client, key, String(leaseId), writeMode);
}

/** Returns `difference` unless the condition is true. */
export function unless(condition: boolean, difference: string): ProbeResult {
  return condition ? undefined : difference;
}

/** Describes the difference between two values, compared in printed form; undefined if equal. */
export function differs(actual: unknown, expected: unknown): ProbeResult {
  const [got, want] = [actual, expected].map((value) =>
    typeof value === 'string' ? value : JSON.stringify(value, withBigInt),
  );
  return got === want ? undefined : `got ${got || 'nothing'}; etcd returns ${want || 'nothing'}`;
}

function withBigInt(_: string, value: unknown): unknown {
  return typeof value === 'bigint' ? Number(value) : value;
}
