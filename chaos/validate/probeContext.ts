/**
 * The context of an API probe: a client, its own keys, and helpers to describe responses. A probe
 * returns how the store differs from etcd, or undefined. A failed call ends it with that error.
 */
import type { Category } from '../../models/check';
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
import type { Step } from '../plans/format/plan';
import { noResponseCodes } from '../stage/session';
import type { Capability } from '../target';

/** Text that says how the store's response differs from etcd's; undefined if it does not. */
export type ProbeResult = string | undefined;

export interface Probe {
  /** Where the behaviour is documented, in one of the forms that `sources.ts` lists. */
  readonly source: string;
  /** Capability that the probe requires. Default: none; the probe is safe on a live cluster. */
  readonly needs?: Capability;
  /**
   * What this probe takes from others: a compaction takes the revisions that they are reading, and
   * a faulty store may lose its whole past or its members. Such probes run last, one at a time.
   */
  readonly mayDestroy?: 'recent revisions' | 'the past' | 'the members';
  /** How severe a wrong result is. Default: as for the other rows of its area. */
  readonly category?: Category;
  /** Whether the profile's clients work without this behaviour. Default false. */
  readonly isOptional?: true;
  readonly run: (ctx: ProbeContext) => Promise<ProbeResult>;
}

/** Probes by their short title. */
export type Probes = Readonly<Record<string, Probe>>;

/** The requests of a probe as the steps of a plan. The last one is that in question. */
export interface ProbePlan {
  readonly steps: readonly Step[];
  /** Whether etcd rejects the last step. Default false. */
  readonly isInvalid?: boolean;
}

/** A request that the store rejected, or that got no response. */
export class RequestFailed extends Error {
  readonly code: WatchEnd['code'];
  readonly isRejection: boolean;
  readonly reason: WatchEnd['reason'];

  constructor(failure: WatchEnd, prefix = '') {
    // The text of a timeout has times and ports, which would make two tables differ.
    const { code, error } = failure;
    const text = code === 'deadlineExceeded' ? 'timed out' : `${code}: ${error || 'no message'}`;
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
export type WriteMode = 'puts' | 'transactions' | 'kubernetes';

export const TIMEOUT_MS = 5_000;
/** Flow control lets a large value or a snapshot take this many round trips. */
const TRANSFER_ROUND_TRIPS = 40;
const TRIES_MAX = 3;

export interface ProbeSettings {
  /** Default `puts`. With `kubernetes`, deletions are conditional transactions too. */
  readonly writeMode?: WriteMode;
  /** How long the store takes for any response. Default 0. */
  readonly latencyMs?: number;
  /** Whether other clients use the store. Default false. */
  readonly isLive?: boolean;
}

export class ProbeContext {
  readonly options: RequestOptions;
  readonly latencyMs: number;
  readonly isLive: boolean;
  /** Set by a probe that a plan can express, so that `verify` can search from there. */
  plan: ProbePlan | undefined;
  private readonly writeMode: WriteMode;

  constructor(
    readonly client: EtcdClient,
    /** Prefix of this probe's keys, not yet used in the store. */
    readonly key: string,
    /** An unused lease id for this probe. */
    readonly leaseId: string,
    settings: ProbeSettings = {},
  ) {
    this.writeMode = settings.writeMode ?? 'puts';
    this.latencyMs = settings.latencyMs ?? 0;
    this.isLive = settings.isLive ?? false;
    this.options = { timeoutMs: TIMEOUT_MS + TRANSFER_ROUND_TRIPS * this.latencyMs };
  }

  /** A short TTL that etcd grants, and that outlasts a few requests however slow the store is. */
  get shortSeconds(): number {
    return 2 + Math.ceil((5 * this.latencyMs) / 1_000);
  }

  get isKubernetes(): boolean {
    return this.writeMode === 'kubernetes';
  }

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
    // An error without a message does not show that the store understood the request.
    if (wasBlocked || isUnsupported(outcome) || !isRejection(outcome) || outcome.error === '')
      throw new RequestFailed(outcome);
    return `rejected with "${outcome.error}"; etcd returns "${text}"`;
  }

  /** Writes pairs such as `a=1 b=2` under the probe's prefix, and returns the last revision. */
  async write(pairs: string, options?: { readonly lease: string }): Promise<number> {
    let last = 0;
    for (const [name, value] of pairs.split(' ').map((pair) => pair.split('='))) {
      const put = op.put(this.key + name!, value!, options);
      if (this.writeMode !== 'puts') last = await this.writeGuarded(put);
      else last = (await this.served(this.client.send(put, this.options))).revision;
    }
    return last;
  }

  /** Deletes a key under the probe's prefix, and returns the revision. */
  async remove(name: string): Promise<number> {
    const request = op.delete(this.key + name);
    if (this.isKubernetes) return this.writeGuarded(request);
    const outcome = await this.client.send(request, this.options);
    // Some stores delete only in transactions.
    return outcome.type === 'ok' ? outcome.revision : this.writeGuarded(request);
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
    throw new Error('no conditional write succeeded, although the key was unchanged');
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
    return kvs.map(({ key, value }) => `${key.slice(this.key.length) || 'key'}=${value}`).join(' ');
  }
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
