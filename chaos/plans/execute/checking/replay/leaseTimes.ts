/** Says from when on each lease may be gone, by the requests that clients have made for it. */
import { CLOCK_DRIFT } from '../../../../../models/etcd/lease';
import { leavesOf, type OutputOf } from '../../../../../src/history';
import { isEtcdRequest } from '../../../format/requestShapes';
import { isIndeterminate, type Recorded } from './recording';

/** Returns the keys that a request may attach to a lease. */
export function leasedPutsOf({ request }: Recorded): readonly { key: string; lease: string }[] {
  const leaves = isEtcdRequest(request) ? leavesOf(request) : [];
  return leaves.flatMap((leaf) => {
    if (leaf.f !== 'put') return [];
    const { lease = '0' } = leaf.value;
    return lease === '0' ? [] : { key: leaf.key, lease };
  });
}

export class LeaseTimes {
  private readonly requestsByLease: ReadonlyMap<string | undefined, readonly Recorded[]>;

  constructor(exchanges: readonly Recorded[]) {
    this.requestsByLease = Map.groupBy(exchanges, ({ request }) =>
      request.f.startsWith('lease') ? (request as { value: { lease?: string } }).value.lease : '',
    );
  }

  /** Returns the earliest time at which a lease may have expired or been revoked. */
  earliestEndMs(lease: string): number {
    const own = this.requestsByLease.get(lease) ?? [];
    const revocations = own.filter(
      (one) => one.request.f === 'leaseRevoke' && isIndeterminate(one),
    );
    return Math.min(earliestExpiryMs(own), ...revocations.map(({ startMs }) => startMs));
  }
}

function earliestExpiryMs(requests: readonly Recorded[]): number {
  const grants = requests.filter(
    ({ request, reply }) => request.f === 'leaseGrant' && reply.type !== 'void',
  );
  const [grant, ...others] = grants;
  // Without one certain grant, the responses do not say which TTL the lease has had when.
  if (grant?.reply.type !== 'served' || others.length > 0) return grant?.startMs ?? -Infinity;
  const { ttlSeconds } = grant.reply.value as OutputOf<'leaseGrant'>;
  const ttlMs = ttlSeconds * 1_000 * (1 - CLOCK_DRIFT);
  const renewals = requests.filter(isRenewal).map(({ startMs }) => startMs);
  return Math.max(grant.startMs, ...renewals) + ttlMs;
}

function isRenewal({ request, reply }: Recorded): boolean {
  const isServed = request.f === 'leaseKeepAlive' && reply.type === 'served';
  return isServed && (reply.value as { exists?: boolean }).exists === true;
}
