/**
 * The context of an API probe: a client, its own keys, and helpers to describe responses. A probe
 * returns how the store differs from etcd, or undefined. A failed call ends it with that error.
 */
import {
  prefixEnd,
  type EtcdClient,
  type RequestOutcome,
  type Keyed,
  type RequestOptions,
  type WatchEnd,
  isUnsupported,
} from '../../../src/client';
import { etcdErrors } from '../../../src/client/etcdErrors';
import { op, type EtcdKeyValue, type PutInput } from '../../../src/history';
import { noResponseCodes } from '../../stage/session';
import type { Capability, StorePart } from '../../target';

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
export type WriteMode = 'puts' | 'transactions';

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
  readonly served = async <T>(
    pending: Promise<RequestOutcome<T>>,
  ): Promise<{ value: T; revision: number }> => {
    const outcome = await pending;
    if (outcome.type === 'ok') return outcome;
    throw new RequestFailed(outcome);
  };

  /** Awaits a request that etcd rejects with an error matching `pattern`. */
  async rejects(pattern: RegExp, pending: Promise<RequestOutcome<unknown>>): Promise<ProbeResult> {
    const outcome = await pending;
    if (outcome.type === 'ok') return `succeeds; etcd rejects it (${pattern.source})`;
    if (pattern.test(outcome.error)) return undefined;
    const wasBlocked = outcome.reason === 'blocked';
    if (wasBlocked || isUnsupported(outcome) || !isRejection(outcome))
      throw new RequestFailed(outcome);
    return `rejected with "${outcome.error}"; etcd returns "${pattern.source}"`;
  }

  /** Writes keys under the probe's prefix in order, and returns the last revision. */
  async write(...pairs: readonly (readonly [name: string, value: string])[]): Promise<number> {
    let last = 0;
    for (const [name, value] of pairs) last = await this.writeOne({ key: this.key + name, value });
    return last;
  }

  /** Like `write`, but always uses puts; for the probes that test puts. */
  async put(...pairs: readonly (readonly [name: string, value: string])[]): Promise<number> {
    let last = 0;
    for (const [name, value] of pairs) {
      const put = this.client.put({ key: this.key + name, value }, this.options);
      last = (await this.served(put)).revision;
    }
    return last;
  }

  async writeOne(put: Keyed<PutInput>): Promise<number> {
    const { client, options, writeMode } = this;
    if (writeMode === 'puts') return (await this.served(client.put(put, options))).revision;
    const { key, ...input } = put;
    for (let tries = 0; tries < TRIES_MAX; tries += 1) {
      const operand = await this.modRevisionOf(key);
      const txn = {
        compare: [op.compare(key, 'mod', operand)],
        success: [{ f: 'put', key, value: input } as const],
        failure: operand === 0 ? [] : [op.range(key)],
      };
      const { value, revision } = await this.served(client.txn(txn, options));
      if (value.succeeded) return revision;
    }
    throw new Error(`no transaction wrote ${key}`);
  }

  /** Deletes a key under the probe's prefix; some stores delete only in transactions. */
  async remove(name: string): Promise<void> {
    const { client, options } = this;
    const key = this.key + name;
    if ((await client.deleteRange({ key }, options)).type === 'ok') return;
    const operand = await this.modRevisionOf(key);
    const txn = {
      compare: [op.compare(key, 'mod', operand)],
      success: [op.delete(key)],
      failure: [op.range(key)],
    };
    await this.served(client.txn(txn, options));
  }

  /** Returns a key's mod revision, or 0 if the key does not exist. */
  private async modRevisionOf(key: string): Promise<number> {
    const [kv] = await this.read({ key, limit: 1 });
    return kv?.mod ?? 0;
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

/** Detects how keys can be written: a store may reject puts, or accept and ignore them. */
export async function detectWriteMode(ctx: ProbeContext): Promise<WriteMode> {
  const value = 'second';
  try {
    await ctx.put(['', 'first'], ['', value]);
    return ctx.formatKvs(await ctx.read({ key: ctx.key })) === `=${value}`
      ? 'puts'
      : 'transactions';
  } catch {
    return 'transactions';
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
