/**
 * Leases, and locks built on them. Half of the clients contend for a few locks: acquire, write with
 * the fencing token, release. Sometimes one skips the release, so the lease must expire. The others
 * grant leases, attach keys, renew, revoke or abandon the leases, and read. No lease is renewed
 * after the workload, so the final reads must find no leased key.
 */
import type { AcquireOutput, OperationRequest } from '../../../src/etcd/client';
import {
  op,
  type LeaseGrantOutput,
  type LeaseInput,
  type LeaseTimeToLiveOutput,
  type RecordedCompletion,
} from '../../../src/history';
import type { Random } from '../../time/random';
import type { Generator, GeneratorOptions, Workload } from './workload';

const locks = ['lock0', 'lock1', 'lock2'];
const plainKeys = ['plain0', 'plain1', 'plain2'];
const leasedKeys = ['leased0', 'leased1', 'leased2', 'leased3'];
/** All leased keys, and no others, are in this range. */
const leasedRange = { key: 'leased', end: 'leasee' };
/** All keys of the workload, including those that the locks guard. */
const allRange = { key: 'l', end: 'q' };
/** The shortest TTL that etcd grants with its default election timeout. */
const TTL_SECONDS = 2;
/** Allowed delay of a key's expiry beyond twice its TTL: stores look for expiry periodically. */
const EXPIRY_SLACK_MS = 2_500;

class LockUser implements Generator {
  private heldLock: { readonly key: string; readonly lock: AcquireOutput } | undefined;
  private writesLeft = 0;
  private writeCount = 0;

  constructor(private readonly options: GeneratorOptions) {}

  next(): OperationRequest {
    const { random, client } = this.options;
    const { heldLock } = this;
    if (heldLock === undefined)
      return { f: 'acquire', key: random.pick(locks), value: { ttlSeconds: TTL_SECONDS } };
    const { key, lock } = heldLock;
    const { fence, lease } = lock;
    if (this.writesLeft-- > 0) {
      return { f: 'guarded', key, value: { fence, value: `${client}.${this.writeCount++}` } };
    }
    this.heldLock = undefined;
    if (random.chance(0.05)) return this.next();
    const by = random.chance(0.5) ? 'revoke' : 'delete';
    return { f: 'release', key, value: { fence, lease, by } };
  }

  observe({ f, key }: OperationRequest, { type, value }: RecordedCompletion): void {
    if (f === 'acquire' && type === 'ok') {
      this.heldLock = { key: key!, lock: value as AcquireOutput };
      this.writesLeft = 1 + this.options.random.integer(4);
    } else if (f === 'guarded' && type !== 'ok') {
      // After a failed write, forget the lock: it may be lost, or held under an old process id.
      this.heldLock = undefined;
    }
  }
}

class LeaseUser implements Generator {
  private readonly random: Random;
  private lease: string | undefined;
  /** Leases that are no longer renewed; they must still last for their TTL. */
  private abandoned: string[] = [];
  private hasLeases = true;
  private writeCount = 0;

  constructor(private readonly options: GeneratorOptions) {
    this.random = options.random;
  }

  next(): OperationRequest {
    const { random, lease } = this;
    if (lease === undefined) {
      // If the store seems to lack leases, rarely retry a grant, and test other requests instead.
      const shouldGrant = this.hasLeases || random.chance(0.1);
      return shouldGrant ? { f: 'leaseGrant', value: { ttlSeconds: TTL_SECONDS } } : this.plainOp();
    }
    const { abandoned } = this;
    const inspect = (id: string) => ({ f: 'leaseTimeToLive', value: { lease: id, keys: true } });
    const draw = random.weighted<() => OperationRequest>([
      [6, () => op.put(random.pick(leasedKeys), this.uniqueValue(), { lease })],
      [3, () => this.plainOp()],
      [5, () => ({ f: 'leaseKeepAlive', value: { lease } })],
      [6, readLeased],
      [1, () => inspect(lease)],
      [abandoned.length === 0 ? 0 : 2, () => inspect(random.pick(abandoned))],
      [2, () => this.giveUp(lease, 'revoke')],
      [1, () => this.giveUp(lease, 'abandon')],
    ]);
    return draw();
  }

  observe(request: OperationRequest, { type, value, error }: RecordedCompletion): void {
    const { f } = request;
    if (f === 'leaseTimeToLive' && type === 'ok') {
      const { ttlSeconds } = value as LeaseTimeToLiveOutput;
      const { lease } = request.value as LeaseInput;
      if (ttlSeconds < 0) this.abandoned = this.abandoned.filter((id) => id !== lease);
    }
    if (f === 'leaseGrant' && type === 'ok') this.lease = (value as LeaseGrantOutput).lease;
    if (f === 'leaseGrant') this.hasLeases = error?.startsWith('unimplemented') !== true;
    const isGone = type === 'fail' && error?.includes('lease not found') === true;
    const ttl =
      type === 'ok' && f.startsWith('leaseK') ? (value as LeaseGrantOutput).ttlSeconds : 1;
    if (isGone || ttl <= 0) this.lease = undefined;
  }

  private giveUp(lease: string, how: 'revoke' | 'abandon'): OperationRequest {
    this.lease = undefined;
    if (how === 'revoke') return { f: 'leaseRevoke', value: { lease } };
    this.abandoned.push(lease);
    return readLeased();
  }

  private plainOp(): OperationRequest {
    const value = { value: this.uniqueValue() };
    if (this.random.chance(0.3)) return readLeased();
    return { f: 'put', key: this.random.pick(plainKeys), value };
  }

  private uniqueValue(): string {
    return `${this.options.client}.${this.writeCount++}`;
  }
}

function readLeased(): OperationRequest {
  return { f: 'range', key: leasedRange.key, value: { end: leasedRange.end } };
}

export function coordinationWorkload(): Workload {
  return {
    name: 'coordination',
    property: 'Leases last as long as they are renewed, and locks built on them are exclusive',
    vocabulary: 'coordination',
    needs: [],
    keys: [...plainKeys, ...leasedKeys, ...locks],
    generator: (options) =>
      options.client % 2 === 0 ? new LockUser(options) : new LeaseUser(options),
    rules: ['leases', 'lease-attached', 'locks', 'serializable'],
    leaseOutliveMsMax: EXPIRY_SLACK_MS,
    restMs: 2 * TTL_SECONDS * 1_000 + EXPIRY_SLACK_MS + 1_000,
    finalReads: () => [{ f: 'range', key: allRange.key, value: { end: allRange.end } }],
  };
}
