/**
 * The keys and leases that a client's requests must have left in a store. Revisions give the order
 * of concurrent writes, so no search is needed, and writes may go on during a comparison.
 *
 * Invariant: whatever a request without a response, or an expiry, could explain is no difference.
 */
import { describeKv } from '../../models/etcd/etcdDescribe';
import type { EtcdClient } from '../../src/etcd/client';
import {
  covers,
  executedBy,
  leavesOf,
  op,
  type EtcdKeyValue,
  type EtcdRequest,
  type OutputOf,
} from '../../src/history';

/** Sends a request to one member, and throws unless it succeeds. */
export type Read = <Request extends EtcdRequest>(
  request: Request,
) => Promise<OutputOf<Request['f']>>;

export interface Mismatch {
  readonly actual: string;
  readonly expected: string;
  /** Whether the member has a key that was deleted. Default false. */
  readonly isComeback?: boolean;
}

const changes: readonly string[] = ['put', 'delete', 'txn', 'leaseGrant', 'leaseRevoke'];
const PAGE_KEYS = 200;
/** A lease that is this close to its end may be gone. Other tests check the time of an expiry. */
const EXPIRY_MARGIN_MS = 60_000;

function removes(request: EtcdRequest, { key, lease }: EtcdKeyValue): boolean {
  if (request.f === 'leaseRevoke') return request.value.lease === lease;
  return request.f === 'delete' && covers({ key: request.key, end: request.value.end }, key);
}

export class WrittenState {
  /** The newest acknowledged put of each key, even if the key was deleted later. */
  private readonly puts = new Map<string, EtcdKeyValue>();
  private readonly removals: { readonly request: EtcdRequest; readonly revision: number }[] = [];
  /** Until when each lease must exist. */
  private readonly leases = new Map<string, number | 'revoked'>();
  /** The parts of each request whose outcome is not known, or not yet. */
  private readonly open = new Set<readonly EtcdRequest[]>();
  private revision = 0;

  observe(client: Pick<EtcdClient, 'observe'>): void {
    client.observe((sent) => {
      if (!changes.includes(sent.f)) return () => undefined;
      const request = sent as EtcdRequest;
      const parts = leavesOf(request);
      const sentMs = performance.now();
      this.open.add(parts);
      return (_, outcome) => {
        if (outcome.type !== 'info') this.open.delete(parts);
        if (outcome.type === 'ok') this.apply(request, outcome.value, outcome.revision, sentMs);
      };
    });
  }

  /** Compares a member's keys in a range that has all written ones. Other keys are ignored. */
  async wrongKey(read: Read, range: { key: string; end: string }): Promise<Mismatch | undefined> {
    const { revision: settled } = this;
    const stored = new Map<string, EtcdKeyValue>();
    for (let from: string | false = range.key; from;) {
      const page: OutputOf<'range'> = await read(
        op.range(from, { end: range.end, limit: PAGE_KEYS }),
      );
      const countBefore = stored.size;
      for (const kv of page.kvs) stored.set(kv.key, kv);
      from = page.more && stored.size > countBefore && `${page.kvs.at(-1)!.key}\0`;
    }
    const recent = this.removals.flatMap((one) => (one.revision > settled ? one.request : []));
    const doubtful = [...this.open, recent].flat();
    for (const put of this.puts.values()) {
      if (put.mod > settled) continue;
      const kv = stored.get(put.key);
      const expected = this.expectedInstead(kv, put, settled, doubtful);
      if (expected) return { actual: kv ? describeKv(kv) : `no key "${put.key}"`, ...expected };
    }
    return undefined;
  }

  /** A member lists leases from its own memory, so a linearizable read must come first. */
  async wrongLease(read: Read): Promise<Mismatch | undefined> {
    const before = [...this.leases];
    if (before.length === 0) return undefined;
    const listed = new Set((await read({ f: 'leaseLeases', value: {} })).leases);
    const doubtful = [...this.open].flat().map(({ value }) => 'lease' in value && value.lease);
    for (const [id, end] of before) {
      if (doubtful.includes(id) || this.leases.get(id) !== end) continue;
      if (end === 'revoked' && listed.has(id))
        return { actual: `lease ${id}`, expected: 'no such lease, since it was revoked' };
      if (this.isLasting(id) && !listed.has(id))
        return { actual: `no lease ${id}`, expected: 'the lease, since its TTL has not elapsed' };
    }
    return undefined;
  }

  private expectedInstead(
    kv: EtcdKeyValue | undefined,
    put: EtcdKeyValue,
    settled: number,
    doubtful: readonly EtcdRequest[],
  ): Omit<Mismatch, 'actual'> | undefined {
    const isRewritten = doubtful.some((one) => one.f === 'put' && one.key === put.key);
    if (isRewritten && kv && kv.mod > put.mod) return undefined;
    const removal = this.removals.find(
      ({ request, revision }) =>
        revision >= put.mod && revision <= settled && removes(request, put),
    );
    if (removal) {
      const expected = `no such key, since it was deleted at revision ${removal.revision}`;
      return kv && { expected, isComeback: true };
    }
    const mayExpire = put.lease !== undefined && !this.isLasting(put.lease);
    const isRight = kv
      ? kv.mod === put.mod && kv.value === put.value && kv.lease === put.lease
      : mayExpire || doubtful.some((one) => removes(one, put));
    return isRight ? undefined : { expected: describeKv(put) };
  }

  private isLasting(lease: string): boolean {
    const end = this.leases.get(lease);
    return typeof end === 'number' && end > performance.now() + EXPIRY_MARGIN_MS;
  }

  private apply(request: EtcdRequest, output: unknown, revision: number, sentMs: number): void {
    this.revision = Math.max(this.revision, revision);
    if (request.f === 'leaseGrant') {
      const { lease, ttlSeconds } = output as OutputOf<'leaseGrant'>;
      this.leases.set(lease, sentMs + ttlSeconds * 1_000);
    } else if (request.f === 'leaseRevoke') {
      this.leases.set(request.value.lease, 'revoked');
      this.removals.push({ request, revision });
    }
    for (const part of executedBy({ key: undefined, ...request, input: request.value, output })) {
      const { key } = part;
      if (part.f === 'delete') this.removals.push({ request: part, revision });
      if (part.f !== 'put' || revision <= (this.puts.get(key)?.mod ?? 0)) continue;
      if (part.value.ignoreValue || part.value.ignoreLease) this.puts.delete(key);
      else this.puts.set(key, { key, ...part.value, mod: revision });
    }
  }
}
