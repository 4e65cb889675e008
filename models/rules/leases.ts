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

import { firstResult } from '../../src/basics/lists';
import type {
  EtcdKeyValue,
  LeaseInput,
  LeaseTimeToLiveOutput,
  Operation,
  RangeOutput,
  TxnInput,
  TxnOutput,
} from '../../src/history';
import { downgradeViolation } from './liveCluster';
import { defineRule, opName, precedes, ruleResult, responseEvidence } from './rule';
import type { RuleResult, Violation } from './rule';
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
const DRIFT_SHARE_DEFAULT = 0.01;
const NANOSECONDS_PER_MS = 1e6;

const alive = defineRule(
  {
    id: 'lease-alive',
    title: 'A lease exists for at least its TTL after each renewal',
    ...findingKinds.earlyExpiry,
    ...responseEvidence,
  },
  { needs: 'leaseGrant', onLoss: 'consequence' },
);
const revoked = defineRule(
  {
    id: 'lease-revoked',
    title: 'A revoked lease and its keys are gone',
    kind: 'unrevoked',
    category: 'locks',
    failureTitle: 'A revoked lease or its keys remained',
    effect: 'Locks that were released stay taken.',
    ...responseEvidence,
  },
  { needs: 'leaseGrant', onLoss: 'consequence' },
);
const expires = defineRule(
  {
    id: 'lease-expires',
    title: 'No key outlives its lease by more than the allowed delay',
    ...findingKinds.noExpiry,
    ...responseEvidence,
  },
  { needs: 'leaseGrant', onLoss: 'consequence' },
);
const attached = defineRule(
  {
    id: 'lease-attached',
    title: 'A key shows the lease that it was put with',
    kind: 'unattached',
    category: 'locks',
    failureTitle: 'A key did not have the lease that it was put with',
    ...responseEvidence,
  },
  { needs: 'leaseGrant' },
);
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
      const violation = { message, operations: [put.operation, operation], culprit: operation };
      return ruleResult(attached, checked, violation, '');
    }
  }
  return ruleResult(attached, checked, undefined, 'no key with a lease was read');
}

export function checkLeases(
  operations: readonly Operation[],
  options: LeaseRuleOptions = {},
): readonly RuleResult[] {
  const leases = [...leasesOf(operations).values()].filter(({ renewals }) => renewals.length > 0);
  const total = (count: (lease: Lease) => number): number =>
    leases.reduce((sum, lease) => sum + count(lease), 0);
  const sights = ({ sights: seen }: Lease): number => seen.length;
  const late = firstResult(leases, (lease) => findLateExpiry(lease, options));
  const expiry = ruleResult(expires, total(sights), late, NO_LEASES);
  // Expiry can be late because elections reset every TTL and leases are revoked one at a time.
  const why = 'etcd sets no limit for lease expiry';
  return [
    ruleResult(
      alive,
      total(({ renewals }) => renewals.length),
      firstResult(leases, (lease) => findEarlyExpiry(lease, options)),
      NO_LEASES,
    ),
    ruleResult(revoked, total(sights), firstResult(leases, seenAfterRevocation), NO_LEASES),
    options.isInUse === true ? downgradeViolation(expiry, why) : expiry,
  ];
}

function leasesOf(operations: readonly Operation[]): ReadonlyMap<string, Lease> {
  const leases = new Map<string, Lease>();
  const puts = leasesOfPuts(operations);
  const leaseOf = (id: string): Lease => {
    const known = leases.get(id);
    if (known !== undefined) return known;
    const lists = { renewals: [], maybeRenewals: [], revocations: [], absences: [], sights: [] };
    const lease: Lease = { id, ttlMs: 0, ...lists };
    leases.set(id, lease);
    return lease;
  };
  for (const operation of operations) {
    const { f, outcome, input, output, error } = operation;
    const id =
      (output as Partial<LeaseInput> | undefined)?.lease ?? (input as Partial<LeaseInput>)?.lease;
    if (f.startsWith('lease') && id !== undefined && id !== '0') {
      recordLeaseOperation(leaseOf(id), operation);
    } else if (f === 'put' && id !== undefined && id !== '' && isLeaseNotFound(outcome, error)) {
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
function returnedKeys({ f, outcome, input, output }: Operation): readonly EtcdKeyValue[] {
  if (outcome !== 'ok') return [];
  if (f === 'range') {
    const { serializable = false, revision = 0 } = (input ?? {}) as Record<string, never>;
    return serializable || revision > 0 ? [] : (output as RangeOutput).kvs;
  }
  return f === 'txn' ? txnKeys(input as TxnInput, output as TxnOutput) : [];
}

function txnKeys(
  { success, failure }: TxnInput,
  { succeeded, results }: TxnOutput,
): readonly EtcdKeyValue[] {
  const branch = succeeded ? success : failure;
  return results.flatMap((result, i) => {
    const request = branch[i];
    if (request?.f === 'txn') return txnKeys(request.value, result as TxnOutput);
    const isHistorical = request?.f === 'range' && (request.value.revision ?? 0) > 0;
    return 'kvs' in result && !isHistorical ? result.kvs : [];
  });
}

function findEarlyExpiry(lease: Lease, options: LeaseRuleOptions): Violation | undefined {
  const { id, renewals, revocations, absences, ttlMs } = lease;
  const drift = options.driftShare ?? DRIFT_SHARE_DEFAULT;
  for (const absence of absences) {
    // A revocation that began before the response may explain the absence.
    if (revocations.some((op) => op !== absence && !precedes(absence, op))) continue;
    const earlier = renewals.filter((renewal) => precedes(renewal, absence));
    const last = earlier.reduce<Operation | undefined>(
      (best, op) => (best === undefined || op.call > best.call ? op : best),
      undefined,
    );
    if (last === undefined) continue;
    const elapsedMs = (absence.return - last.call) / NANOSECONDS_PER_MS;
    if (elapsedMs >= ttlMs * (1 - drift)) continue;
    const message =
      `${opName(absence)} found no lease ${id}, which ${opName(last)} had renewed at most ` +
      `${elapsedMs.toFixed(1)} ms earlier with a TTL of ${ttlMs} ms`;
    return { message, operations: [last, absence], culprit: absence };
  }
  return undefined;
}

function describeSighting({ key }: LeaseSighting): string {
  return key === undefined ? 'it' : `its key ${key}`;
}

function seenAfterRevocation(lease: Lease): Violation | undefined {
  const { id, revocations, sights, renewals, maybeRenewals } = lease;
  const [, ...regrants] = [...renewals, ...maybeRenewals].filter(({ f }) => f === 'leaseGrant');
  for (const revocation of revocations) {
    if (revocation.outcome !== 'ok') continue;
    // A lease id may be granted again, but the old keys must not reappear.
    const later = regrants.filter((grant) => !precedes(grant, revocation));
    const sight = sights.find(
      ({ operation, put }) =>
        precedes(revocation, operation) &&
        later.every((grant) => precedes(put ?? operation, grant)),
    );
    if (sight === undefined) continue;
    const message =
      `lease ${id} was revoked by process ${revocation.process}, but ${opName(sight.operation)}, ` +
      `which began afterwards, shows ${describeSighting(sight)}`;
    const { put, operation } = sight;
    return {
      message,
      operations: [...(put ? [put] : []), revocation, operation],
      culprit: operation,
    };
  }
  return undefined;
}

function findLateExpiry(lease: Lease, options: LeaseRuleOptions): Violation | undefined {
  const { id, renewals, maybeRenewals, sights, ttlMs } = lease;
  const drift = options.driftShare ?? DRIFT_SHARE_DEFAULT;
  // A leader change renews every lease once, hence the second TTL.
  const allowedMs = 2 * ttlMs * (1 + drift) + (options.outliveMsMax ?? OUTLIVE_MS_MAX_DEFAULT);
  for (const sight of sights) {
    const seen = sight.operation;
    if (seen.f === 'leaseKeepAlive') continue;
    if (maybeRenewals.some((renewal) => renewal.call < seen.return)) continue;
    const possible = renewals.filter((renewal) => !precedes(seen, renewal));
    const last = possible.reduce<Operation | undefined>(
      (best, op) => (best === undefined || op.return > best.return ? op : best),
      undefined,
    );
    if (last === undefined) continue;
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
