/** The context of a row: a client, its own keys, and helpers to write and read them. */
import type { Dependent } from '../../../reports/result/apiRows';
import type { ResponseHeader } from '../../../src/api';
import {
  prefixEnd,
  type EtcdClient,
  type RequestOutcome,
  type Method,
  type RequestOptions,
  isUnsupported,
} from '../../../src/etcd/client';
import { etcdErrors } from '../../../src/etcd/client/etcdErrors';
import {
  mapFields,
  op,
  type EtcdKeyValue,
  type EtcdRequest,
  type OutputOf,
  type RequestOf,
} from '../../../src/history';
import type { WireCall } from '../../../src/etcd/client/wireTap';
import { trustsProgress } from '../../../src/etcd/kubernetes';
import { whyLeftOut, type Flaw } from '../../cluster/targets/flaws';
import type { Step } from '../../plans/format/plan';
import { COMPACTED, isAmong } from '../../plans/execute/checking/expectedErrors';
import {
  assertThat,
  ifSupported,
  isRejection,
  LeftOut,
  RequestFailed,
  SetUpFailed,
  Untestable,
} from './assertions';
import { Audit, spansOf } from './audit';
import { withoutStems, withStem } from './values';

/** A behaviour that is not etcd's, although it violates no document. */
export interface Deviation {
  readonly how: string;
  readonly dependents: readonly Dependent[];
  /** Set if a record has the row as one that works, as those of earlier versions do. */
  readonly isUnrecorded?: true;
}

/** How rows write their setup keys: with puts or, failing that, Kubernetes-style transactions. */
export type WriteMode = 'puts' | 'transactions' | 'kubernetes';

export const TIMEOUT_MS = 5_000;
/** Flow control lets a large value or a snapshot take this many round trips. */
const TRANSFER_ROUND_TRIPS = 40;
const TRIES_MAX = 3;
export const LONG_SECONDS = 300;
/** The ids of a row's leases are this far apart, which leaves those between to other rows. */
const LEASE_STRIDE = 10_000n;
export const FUTURE_ERROR = 'mvcc: required revision is a future revision';

export interface RowSettings {
  /** Default `puts`. With `kubernetes`, deletions are conditional transactions too. */
  readonly writeMode?: WriteMode;
  /** How long the store takes for any response. Default 0. */
  readonly latencyMs?: number;
  /** Whether other clients use the store. Default false. */
  readonly isLive?: boolean;
  /** The source of the row. Unless that names an error, it allows any. Default none. */
  readonly source?: string | undefined;
  /** Whether the run's clients log in. Default false. */
  readonly hasLogin?: boolean;
  /** The calls, of all rows so far, whose header lacked an id or the term. Default none. */
  readonly headerless?: ReadonlySet<string>;
  /** The interval of progress notifications, if the members' flags set one. */
  readonly progressMs?: number | undefined;
  /** What the row must leave out. Default nothing. */
  readonly flaws?: readonly Flaw[];
  /** The member that gets the requests. Default 0. */
  readonly endpoint?: number;
  /** Whether that member must serve them itself, even if it does not lead. Default false. */
  readonly isDirect?: boolean;
  /** Whether to wait longer for events, because they have been late before. Default false. */
  readonly isPatient?: boolean;
  /** The calls of this row so far. Default none. */
  readonly calls?: readonly WireCall[];
  /** Observes the client. Default: one that sees no request. */
  readonly audit?: Audit;
}

/** The TTL is the one that the store chose. It has begun no earlier than `sentMs`. */
export type Grant = OutputOf<'leaseGrant'> & { readonly sentMs: number };

export class RowContext {
  readonly options: RequestOptions;
  readonly latencyMs: number;
  /** Set by a row that a plan can express, so that `verify` can search from there. */
  plan: readonly Step[] | undefined;
  deviation: Deviation | undefined;
  /** Whether `write`, `remove` and `grant` only prepare what the row tests. */
  isSettingUp = true;
  /** The traits that the row has used, and those that it has done without. */
  readonly used = new Set<string>();
  readonly leftOut = new Set<string>();
  readonly audit: Audit;
  private readonly writeMode: WriteMode;
  private leaseCount = 0;

  constructor(
    readonly client: EtcdClient,
    /** Prefix of this row's keys, not yet used in the store. */
    readonly key: string,
    /** An unused lease id for this row. */
    readonly leaseId: string,
    readonly settings: RowSettings = {},
  ) {
    this.writeMode = settings.writeMode ?? 'puts';
    this.latencyMs = settings.latencyMs ?? 0;
    const timeoutMs = TIMEOUT_MS + TRANSFER_ROUND_TRIPS * this.latencyMs;
    const { endpoint = 0, isDirect = false } = settings;
    this.options = { timeoutMs, endpoint, isDirect };
    this.audit = settings.audit ?? new Audit(key, this.isKubernetes);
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

  /** Whether the row may use a trait that it can do without. */
  mayUse(trait: string): boolean {
    const isBroken = this.settings.flaws?.some((flaw) => flaw.feature === trait) ?? false;
    this[isBroken ? 'leftOut' : 'used'].add(trait);
    return !isBroken;
  }

  /** @throws LeftOut if another row has shown one of these traits to be broken. */
  use(...traits: readonly string[]): void {
    const reason = whyLeftOut(this.settings.flaws ?? [], traits);
    if (traits.every((trait) => this.mayUse(trait))) return;
    throw new LeftOut(reason);
  }

  /** Awaits a request that etcd serves, and throws if it fails. */
  async served<T>(pending: Promise<RequestOutcome<T>>): Promise<{ value: T; revision: number }> {
    const outcome = await pending;
    if (outcome.type === 'ok') return outcome;
    throw new RequestFailed(outcome);
  }

  async send<Request extends EtcdRequest>(request: Request): Promise<OutputOf<Request['f']>> {
    return (await this.served(this.client.send(this.withStems(request), this.options))).value;
  }

  /** A key outside the row's own, such as that of Kubernetes' compactions, keeps its value. */
  private withStems<Request extends EtcdRequest>(request: Request): Request {
    if (!spansOf(request).every(({ key }) => key.startsWith(this.key))) return request;
    const mapped = mapFields(request, { value: (one) => withStem(one, this.settings.source) });
    if (this.audit.asked.has(request)) this.audit.asked.add(mapped);
    return mapped;
  }

  /** Sends a request that the row is about, so that a wrong response fails it in any case. */
  ask<Request extends EtcdRequest>(request: Request): Promise<OutputOf<Request['f']>> {
    this.audit.asked.add(request);
    return this.send(request);
  }

  async call<Message, Response extends { header: ResponseHeader | undefined }>(
    method: Method<Message, Response>,
    message: Message,
  ): Promise<Response> {
    return (await this.served(this.client.call(method, message, this.options))).value;
  }

  /** Awaits a request whose rejection says nothing about the row. */
  setUp<T>(pending: Promise<T>): Promise<T> {
    return pending.catch((error: Error) => {
      const isRejected = error instanceof RequestFailed && error.isRejection;
      if (!this.isSettingUp || !isRejected || error.reason === 'blocked') throw error;
      if (error.isUnsupported) throw new LeftOut(`the set-up is unsupported (${error.message})`);
      throw new SetUpFailed(error.message, error.code);
    });
  }

  /** Returns a context for each other member that serves clients. */
  async followers(): Promise<readonly RowContext[]> {
    const { client, key, leaseId, settings, options } = this;
    const followers: RowContext[] = [];
    for (const endpoint of client.endpoints.keys()) {
      const status = await client.status({ ...options, endpoint });
      if (endpoint !== options.endpoint && !(status.type === 'ok' && status.value.isLearner))
        followers.push(
          new RowContext(client, key, leaseId, { ...settings, endpoint, isDirect: true }),
        );
    }
    if (followers.length === 0) throw new Untestable('all other members are learners');
    return followers;
  }

  /** Ends a row of Kubernetes about progress requests, if it would send none to this store. */
  async requireProgress(): Promise<void> {
    if (!this.isKubernetes) return;
    const status = await ifSupported(this.served(this.client.status(this.options)));
    const version = status?.value.version ?? '';
    if (!trustsProgress(version))
      throw new Untestable(`Kubernetes requests no progress from the version "${version}"`);
  }

  /** Makes the row differ from etcd, or wrong if the profile depends on the difference. */
  differs(how: string, ...dependents: readonly Dependent[]): void {
    assertThat(!this.isKubernetes || !dependents.includes('Kubernetes'), how);
    this.deviation ??= { how, dependents };
  }

  /** Says that the store ignores an option, although the profile's clients can do without it. */
  lacksEffect(option: string): void {
    this.deviation ??= { how: `the store ignores ${option}`, dependents: [], isUnrecorded: true };
  }

  /** Awaits a request that etcd rejects with `etcdserver: ` and this text. */
  async rejects(text: string, pending: Promise<RequestOutcome<unknown>>): Promise<void> {
    const outcome = await pending;
    assertThat(outcome.type !== 'ok', `succeeds; etcd rejects it (${text})`);
    const { error, code, reason } = outcome;
    const expected = `etcdserver: ${text}`;
    const etcdCode = etcdErrors.get(expected)?.code;
    if (error === expected && code === etcdCode) return;
    // An error without a message does not show that the store understood the request.
    if (reason === 'blocked' || isUnsupported(outcome) || !isRejection(outcome) || error === '')
      throw new RequestFailed(outcome);
    const how = `rejected with "${error}" (${code}); etcd returns "${expected}" (${etcdCode})`;
    const isSpecified = this.settings.source?.startsWith('Err') || text === COMPACTED;
    assertThat(
      this.isKubernetes ? error === expected : !isSpecified || isAmong([expected], outcome),
      how,
    );
    // Kubernetes recognises these errors by their text alone.
    const isOfRevision = error !== expected && (text === FUTURE_ERROR || text === COMPACTED);
    this.differs(how, "etcd's client", ...(isOfRevision ? (['Kubernetes'] as const) : []));
  }

  nthLeaseId(n: number): string {
    return String(BigInt(this.leaseId) + LEASE_STRIDE * BigInt(n));
  }

  /** Kubernetes lets the store choose the id. A live cluster accepts only those of the run. */
  async grant(ttlSeconds = LONG_SECONDS): Promise<Grant> {
    const lease = this.nthLeaseId(this.leaseCount++);
    const hasId =
      this.settings.isLive || (!this.isKubernetes && this.mayUse('leaseGrant with an id'));
    const value = { ttlSeconds, ...(hasId && { lease }) };
    const sentMs = performance.now();
    return { ...(await this.setUp(this.send({ f: 'leaseGrant', value }))), sentMs };
  }

  /** Returns the option that attaches a key to a new lease, if the store has leases. */
  async anyLease(): Promise<{ readonly lease: string } | undefined> {
    const grant = await ifSupported(this.grant());
    return grant && { lease: grant.lease };
  }

  /** Writes pairs such as `a=1 b=2` under the row's prefix, and returns the last revision. */
  async write(pairs: string, options?: { readonly lease: string }): Promise<number> {
    let last = 0;
    for (const [name, value] of pairs.split(' ').map((pair) => pair.split('=')))
      last = await this.put(name!, value!, options);
    return last;
  }

  /** Writes one key under the row's prefix, and returns the revision. */
  async put(name: string, value: string, options?: { readonly lease: string }): Promise<number> {
    const put = this.withStems(op.put(this.key + name, value, options));
    if (this.writeMode !== 'puts') return this.setUp(this.writeGuarded(put));
    return (await this.setUp(this.served(this.client.send(put, this.options)))).revision;
  }

  /** Deletes a key under the row's prefix, and returns the revision. */
  async remove(name: string): Promise<number> {
    const request = op.delete(this.key + name);
    if (this.isKubernetes) return this.setUp(this.writeGuarded(request));
    const outcome = this.mayUse('delete') && (await this.client.send(request, this.options));
    // Some stores delete only in transactions.
    return outcome && outcome.type === 'ok'
      ? outcome.revision
      : this.setUp(this.writeGuarded(request));
  }

  /** Writes as Kubernetes does, in a transaction that compares the key's mod revision. */
  private async writeGuarded(write: RequestOf<'put' | 'delete'>): Promise<number> {
    const { key } = write;
    for (let tries = 0; tries < TRIES_MAX; tries += 1) {
      const mod = (await this.read({ key, limit: 1 })).find((kv) => kv.key === key)?.mod ?? 0;
      const isCreation = mod === 0 && write.f === 'put';
      const failure = !isCreation && this.mayUse('failure branch') ? [op.range(key)] : [];
      const txn = { compare: [op.compare(key, 'mod', mod)], success: [write], failure };
      const { value, revision } = await this.served(this.client.txn(txn, this.options));
      if (value.succeeded || write.f === 'delete') return revision;
    }
    const how = 'no conditional write succeeded, although the key was unchanged';
    throw this.isSettingUp ? new SetUpFailed(how) : new Error(how);
  }

  async get(name = ''): Promise<EtcdKeyValue | undefined> {
    const key = this.key + name;
    // The model reports any other key in the response, and blames one row for it.
    const kvs = await this.read({ key, ...(this.isKubernetes && { limit: 1 }) });
    return kvs.find((kv) => kv.key === key);
  }

  /** Returns these keys as `a=1 b=2`. Each is read alone, so that no row depends on ranges. */
  async contentsOf(...names: readonly string[]): Promise<string> {
    const kvs = await Promise.all(names.map((name) => this.get(name)));
    return this.formatKvs(kvs.filter((kv) => kv !== undefined));
  }

  async read(init: Parameters<EtcdClient['range']>[0]): Promise<readonly EtcdKeyValue[]> {
    const pending = this.client.range(init, this.options);
    const outcome = await pending;
    // After the row's own compaction, this is lost data, and not a lack of support.
    const isCurrent = !init.revision && this.used.has('compact');
    if (isCurrent && outcome.type !== 'ok' && outcome.reason === 'compacted')
      throw new Error('after a compaction, a read of the newest revision is rejected as compacted');
    return (await this.served(pending)).value.kvs;
  }

  /** Formats key-value pairs as `a=1 b=2`, without the row's prefix. */
  formatKvs(kvs: readonly EtcdKeyValue[]): string {
    const pairs = kvs.map(({ key, value }) => `${key.slice(this.key.length) || 'key'}=${value}`);
    return withoutStems(pairs.join(' '));
  }
}
