/**
 * Checks the guarantees of leases, using only the clients' clock.
 *
 * - alive: a lease renewed less than its TTL ago exists, unless a client may have revoked it;
 * - revoked: after an acknowledged revocation neither the lease nor a key of it is seen again;
 * - attached: a key shows the lease of the put that wrote it;
 * - expires: no key is seen longer after the last possible renewal than TTL and bound allow.
 *
 * A renewal happens between its call and its return, so `alive` counts from the call and `expires`
 * from the return. Only clock rates must agree, within `driftShare`. After an indeterminate
 * renewal, lateness proves nothing.
 *
 * A negative remaining TTL together with a granted TTL means that the lease still exists, but is
 * late to expire (the leader may have paused).
 */

import { firstResult, sum } from '../../src/base/helpers/lists';
import {
  executedBy,
  type EtcdKeyValue,
  type LeaseInput,
  type LeaseTimeToLiveOutput,
  type Operation,
} from '../../src/history';
import { causeOfKind } from '../check';
import { isSerializable } from '../etcd/etcdReplica';
import { hasLease } from '../etcd/etcdStore';
import { CLOCK_DRIFT, leaseIdOf } from '../etcd/lease';
import { getOrInsert } from '../lookups';
import {
  blame,
  defineRule,
  excusedIfLive,
  opName,
  precedes,
  ruleResult,
  withCause,
  type RuleResult,
  type Violation,
} from './rule';
import { findingKinds } from '../findingKinds';

export interface LeaseRuleOptions {
  /**
   * Milliseconds a key may outlive its lease. Default 10,000. etcd checks every 500 ms, and the
   * rule itself allows for a new leader resetting the TTL.
   */
  readonly outliveMsMax?: number;
  /** Fraction by which clock rates may differ. Default 0.01. */
  readonly driftShare?: number;
  /** Whether this is a live cluster, where a late expiry is inconclusive. Default false. */
  readonly isInUse?: boolean;
}

const OUTLIVE_MS_MAX_DEFAULT = 10_000;
export const NANOSECONDS_PER_MS = 1e6;

const aboutLeases = { needs: 'leaseGrant', onLoss: 'consequence' } as const;

const alive = defineRule({
  id: 'lease-alive',
  title: 'A lease exists for at least its TTL after each renewal',
  ...findingKinds.earlyExpiry,
  ...aboutLeases,
});
const revoked = defineRule({
  id: 'lease-revoked',
  title: 'A revoked lease and its keys are gone',
  kind: 'unrevoked',
  category: 'locks',
  failureTitle: 'A revoked lease or its keys remained',
  effect: 'Locks that were released stay taken.',
  ...aboutLeases,
});
const expires = defineRule({
  id: 'lease-expires',
  title: 'No key outlives its lease by more than the allowed delay',
  ...findingKinds.noExpiry,
  ...aboutLeases,
});
const attached = defineRule({
  id: 'lease-attached',
  title: 'A key shows the lease that it was put with',
  kind: 'unattached',
  category: 'locks',
  failureTitle: 'A key did not have the lease that it was put with',
  needs: 'leaseGrant',
});
const causes = {
  key: causeOfKind(revoked.check, 'key', {
    failureTitle: 'A key remained after its lease was revoked',
  }),
  lease: causeOfKind(revoked.check, 'lease', {
    failureTitle: 'A lease remained after it was revoked',
  }),
  hidden: causeOfKind(attached.check, 'none', {
    failureTitle: 'A key that was put with a lease showed none',
  }),
  foreign: causeOfKind(attached.check, 'other', {
    failureTitle: 'A key showed a lease that it was not put with',
  }),
};
const NO_LEASES = 'no lease was granted';

interface Lease {
  readonly id: string;
  ttlMs: number;
  /** Grants and renewals that certainly happened. */
  readonly renewals: Operation[];
  /** Renewals that may have happened. */
  readonly maybeRenewals: Operation[];
  readonly revocations: Operation[];
  /** Responses that say the lease does not exist. */
  readonly absences: Operation[];
  /** Responses that show the lease, or a key that is attached to it. */
  readonly sights: LeaseSighting[];
}

interface LeaseSighting {
  readonly operation: Operation;
  /** The attached key, if the response showed a key rather than the lease. */
  readonly key?: string;
  /** The put that attached the key. */
  readonly put?: Operation | undefined;
}

interface LeasedPut {
  readonly lease: string;
  readonly operation: Operation;
}

/** Maps each acknowledged put (by revision and key) to its lease; "0" for none. */
function leasesOfPuts(operations: readonly Operation[]): ReadonlyMap<string, LeasedPut> {
  const puts = new Map<string, LeasedPut>();
  for (const operation of operations) {
    const { f, outcome, key, input, rev } = operation;
    if (f !== 'put' || outcome !== 'ok' || !rev || typeof input !== 'object') continue;
    const { lease = '0' } = (input ?? {}) as Partial<LeaseInput>;
    puts.set(`${rev} ${key}`, { lease, operation });
  }
  return puts;
}

/** Checks that reads return each key's lease; a store that forgets it cannot expire the key. */
export function checkAttached(operations: readonly Operation[]): RuleResult {
  const puts = leasesOfPuts(operations);
  const violations: Violation[] = [];
  let checked = 0;
  for (const operation of operations) {
    for (const { key, mod, create, lease = '0' } of returnedKeys(operation)) {
      const put = puts.get(`${mod} ${key}`);
      // Histories that omit the create revision also omit the lease.
      if (put === undefined || create === undefined) continue;
      checked++;
      if (put.lease === lease) continue;
      const [shown, expected] = [lease, put.lease].map((id) =>
        id === '0' ? 'no lease' : `lease ${id}`,
      );
      const message =
        `${opName(operation)} shows ${key} with ${shown}, but at revision ${mod} it was put ` +
        `with ${expected}`;
      const kind = lease === '0' ? causes.hidden : causes.foreign;
      violations.push({ ...blame(message, put.operation, operation), kind });
    }
  }
  return ruleResult(attached, checked, violations, 'no key with a lease was read');
}

export function checkLeases(
  operations: readonly Operation[],
  options: LeaseRuleOptions = {},
): readonly RuleResult[] {
  const leases = [...leasesOf(operations).values()].filter(({ renewals }) => renewals.length > 0);
  const renewals = sum(leases.map((lease) => lease.renewals.length));
  const sights = sum(leases.map((lease) => lease.sights.length));
  const early = firstResult(leases, (lease) => findEarlyExpiry(lease, options));
  const late = firstResult(leases, (lease) => findLateExpiry(lease, options));
  const unrevoked = [true, false].map((isOfKeys) =>
    firstResult(leases, (lease) => seenAfterRevocation(lease, isOfKeys)),
  );
  // Expiry can be late because elections reset every TTL and leases are revoked one at a time.
  const why = 'etcd sets no limit for lease expiry';
  return [
    ruleResult(alive, renewals, early, NO_LEASES),
    ruleResult(revoked, sights, unrevoked, NO_LEASES),
    excusedIfLive(options.isInUse === true, ruleResult(expires, sights, late, NO_LEASES), why),
  ];
}

function leasesOf(operations: readonly Operation[]): ReadonlyMap<string, Lease> {
  const leases = new Map<string, Lease>();
  const puts = leasesOfPuts(operations);
  const leaseOf = (id: string): Lease =>
    getOrInsert(leases, id, () => {
      const lists = { renewals: [], maybeRenewals: [], revocations: [], absences: [], sights: [] };
      return { id, ttlMs: 0, ...lists };
    });
  for (const operation of operations) {
    const { f, outcome, error } = operation;
    const id = leaseIdOf(operation);
    if (f.startsWith('lease') && hasLease(id)) {
      recordLeaseOperation(leaseOf(id), operation);
    } else if (f === 'put' && id !== '' && isLeaseNotFound(outcome, error)) {
      leaseOf(id).absences.push(operation);
    }
    for (const { key, mod, lease: shown = '0' } of returnedKeys(operation)) {
      // Use the lease that the put specified, since the store may report a wrong one.
      const put = puts.get(`${mod} ${key}`);
      const lease = put?.lease ?? shown;
      if (lease === '0' || lease === '') continue;
      leaseOf(lease).sights.push({ operation, key, put: put?.operation });
    }
  }
  return leases;
}

function isLeaseNotFound(outcome: Operation['outcome'], error = ''): boolean {
  return outcome === 'fail' && error.includes('lease not found');
}

function recordLeaseOperation(lease: Lease, operation: Operation): void {
  const { f, outcome, output, error } = operation;
  const { ttlSeconds, grantedTtlSeconds = 0 } = (output ?? {}) as Partial<LeaseTimeToLiveOutput>;
  switch (f) {
    case 'leaseGrant':
      if (outcome === 'ok') {
        lease.ttlMs = (ttlSeconds ?? 0) * 1_000;
        lease.renewals.push(operation);
      } else if (outcome === 'info') lease.maybeRenewals.push(operation);
      return;
    case 'leaseKeepAlive':
      if (outcome === 'info') lease.maybeRenewals.push(operation);
      else if (isLeaseNotFound(outcome, error)) lease.absences.push(operation);
      else if (outcome === 'ok' && ttlSeconds! > 0) {
        lease.renewals.push(operation);
        lease.sights.push({ operation });
      } else if (outcome === 'ok') lease.absences.push(operation);
      return;
    case 'leaseTimeToLive':
      if (outcome !== 'ok') return;
      if (ttlSeconds! >= 0) lease.sights.push({ operation });
      else if (grantedTtlSeconds <= 0) lease.absences.push(operation);
      return;
    case 'leaseRevoke':
      if (isLeaseNotFound(outcome, error)) lease.absences.push(operation);
      else if (outcome !== 'fail') lease.revocations.push(operation);
      return;
    default:
  }
}

/** Returns the key-value pairs in the response to a linearizable read. */
function returnedKeys(operation: Operation): readonly EtcdKeyValue[] {
  const isRead = operation.f === 'txn' || (operation.f === 'range' && !isSerializable(operation));
  if (operation.outcome !== 'ok' || !isRead) return [];
  let keys: readonly EtcdKeyValue[] = [];
  for (const { f, value, result } of executedBy(operation))
    if (f === 'range' && (value.revision ?? 0) <= 0)
      keys = keys.length === 0 ? (result.kvs ?? []) : keys.concat(result.kvs ?? []);
  return keys;
}

function findEarlyExpiry(lease: Lease, options: LeaseRuleOptions): Violation | undefined {
  const { id, renewals, revocations, absences, ttlMs } = lease;
  const drift = options.driftShare ?? CLOCK_DRIFT;
  for (const absence of absences) {
    // A revocation that began before the response may explain the absence.
    if (revocations.some((op) => op !== absence && !precedes(absence, op))) continue;
    const earlier = renewals.filter((renewal) => precedes(renewal, absence));
    if (earlier.length === 0) continue;
    const last = earlier.reduce((best, op) => (op.call > best.call ? op : best));
    const elapsedMs = (absence.return - last.call) / NANOSECONDS_PER_MS;
    if (elapsedMs >= ttlMs * (1 - drift)) continue;
    const message =
      `${opName(absence)} found no lease ${id}, which ${opName(last)} had renewed at most ` +
      `${elapsedMs.toFixed(1)} ms earlier with a TTL of ${ttlMs} ms`;
    return { message, operations: [last, absence], culprit: absence };
  }
  return undefined;
}

function seenAfterRevocation(lease: Lease, isOfKeys: boolean): Violation | undefined {
  const { id, revocations, sights, renewals, maybeRenewals } = lease;
  const [, ...regrants] = [...renewals, ...maybeRenewals].filter(({ f }) => f === 'leaseGrant');
  for (const revocation of revocations) {
    if (revocation.outcome !== 'ok') continue;
    // A lease id may be granted again, but the old keys must not reappear.
    const later = regrants.filter((grant) => !precedes(grant, revocation));
    const sight = sights.find(
      ({ operation, put, key }) =>
        (key !== undefined) === isOfKeys &&
        precedes(revocation, operation) &&
        later.every((grant) => precedes(put ?? operation, grant)),
    );
    if (sight === undefined) continue;
    const message =
      `lease ${id} was revoked by process ${revocation.process}, but ${opName(sight.operation)}, ` +
      `which began afterwards, shows ${sight.key === undefined ? 'it' : `its key ${sight.key}`}`;
    return withCause(
      isOfKeys ? causes.key : causes.lease,
      blame(message, sight.put, revocation, sight.operation),
    );
  }
  return undefined;
}

/** How long a lease may last. A leader change renews every lease once, hence the second TTL. */
export function lifetimeMsMax(ttlMs: number, outliveMsMax?: number, drift = CLOCK_DRIFT): number {
  return 2 * ttlMs * (1 + drift) + (outliveMsMax ?? OUTLIVE_MS_MAX_DEFAULT);
}

function findLateExpiry(lease: Lease, options: LeaseRuleOptions): Violation | undefined {
  const { id, renewals, maybeRenewals, sights, ttlMs } = lease;
  const allowedMs = lifetimeMsMax(ttlMs, options.outliveMsMax, options.driftShare);
  for (const sight of sights) {
    const seen = sight.operation;
    if (seen.f === 'leaseKeepAlive') continue;
    if (maybeRenewals.some((renewal) => renewal.call < seen.return)) continue;
    const possible = renewals.filter((renewal) => !precedes(seen, renewal));
    if (possible.length === 0) continue;
    const last = possible.reduce((best, op) => (op.return > best.return ? op : best));
    const elapsedMs = (seen.call - last.return) / NANOSECONDS_PER_MS;
    if (elapsedMs <= allowedMs) continue;
    const message =
      `${opName(seen)} shows ${sight.key ?? 'the lease'} with lease ${id} at least ` +
      `${elapsedMs.toFixed(1)} ms after the last renewal; its TTL is ${ttlMs} ms and the limit ` +
      `${allowedMs.toFixed(0)} ms`;
    return { message, operations: [last, ...(sight.put ? [sight.put] : []), seen], culprit: seen };
  }
  return undefined;
}
