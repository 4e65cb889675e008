/**
 * Checks that an object with a lease lasts for the whole TTL and is deleted some time after.
 *
 * These leases are never renewed, but a restart or leader change may reset the TTL. So the deadline
 * is two TTLs plus a tolerance, counted from the last fault.
 */

import { firstResult } from '../../../src/basics/lists';
import type { FaultRecord, LeaseGrantOutput, Operation, WatchLog } from '../../../src/history';
import { downgradeViolation } from '../liveCluster';
import { defineRule, opName, ruleResult, responseEvidence } from '../rule';
import type { RuleResult, Violation } from '../rule';
import { proofOf, type ObjectLedger } from './ledger';
import { nameOfView, viewCoversKey, type ObjectWrite } from './requests';
import { findingKinds } from '../../findingKinds';

const rule = defineRule(
  {
    id: 'kubernetes-leases',
    title: 'An object with a lease exists for its whole TTL, and is eventually deleted',
    ...findingKinds.noExpiry,
    ...responseEvidence,
  },
  { needs: 'leaseGrant' },
);

const OUTLIVE_MS_MAX_DEFAULT = 10_000;
/** Fraction by which the clock rates of store and clients may differ. */
const CLOCK_DRIFT = 0.01;
const NANOSECONDS_PER_MS = 1e6;

export interface LeaseCheckInput {
  readonly operations: readonly Operation[];
  readonly watches: readonly WatchLog[];
  readonly faults: readonly FaultRecord[];
  /** Milliseconds an object may outlive its lease. Default 10,000. */
  readonly outliveMsMax?: number | undefined;
  /** Whether this is a live cluster, where a late expiry is inconclusive. */
  readonly isInUse: boolean;
}

interface Grant {
  readonly operation: Operation;
  readonly ttlMs: number;
}

/** An object that was written with a lease. */
interface LeasedPut {
  readonly write: ObjectWrite;
  readonly rev: number;
  readonly grant: Grant;
}

export function checkObjectLeases(ledger: ObjectLedger, input: LeaseCheckInput): RuleResult {
  const grants = grantsOf(input.operations);
  const leased = ledger.writes.flatMap((write): readonly LeasedPut[] => {
    const { operation, lease, value, outcome, rev } = write;
    if (value === null || lease === undefined || outcome !== 'done') return [];
    // Some stores reuse lease ids, so take the latest grant before the write.
    const granted = (grants.get(lease) ?? []).findLast((grant) => {
      return grant.operation.return <= operation.call;
    });
    return granted === undefined ? [] : [{ write, rev, grant: granted }];
  });
  const endTimes = deletionTimesOf(input.watches);
  const early = firstResult(leased, (put) => findEarlyExpiry(put, ledger, endTimes));
  const result = ruleResult(rule, leased.length, early, 'no object was written with a lease');
  if (early !== undefined) return result;
  const shown = lastShown(leased, ledger);
  const late = firstResult(leased, (put) => findLateExpiry(put, ledger, input, shown.get(put)));
  const expiry = ruleResult(rule, leased.length, late, 'no object was written with a lease');
  return input.isInUse ? downgradeViolation(expiry, 'etcd sets no limit for lease expiry') : expiry;
}

function grantsOf(operations: readonly Operation[]): ReadonlyMap<string, readonly Grant[]> {
  const grants = new Map<string, Grant[]>();
  for (const operation of operations) {
    if (operation.f !== 'leaseGrant' || operation.outcome !== 'ok') continue;
    const { lease, ttlSeconds } = operation.output as LeaseGrantOutput;
    const grant = { operation, ttlMs: ttlSeconds * 1_000 };
    grants.set(lease, [...(grants.get(lease) ?? []), grant]);
  }
  return grants;
}

/** Maps each deletion (revision and key) to the time at which a watch first delivered it. */
function deletionTimesOf(watches: readonly WatchLog[]): ReadonlyMap<string, number> {
  const endTimes = new Map<string, number>();
  for (const { responses } of watches) {
    for (const { events, time = Infinity } of responses) {
      for (const { type, key, rev } of events) {
        if (type !== 'delete') continue;
        const identity = `${rev} ${key}`;
        endTimes.set(identity, Math.min(time, endTimes.get(identity) ?? Infinity));
      }
    }
  }
  return endTimes;
}

function findEarlyExpiry(
  { write, rev, grant }: LeasedPut,
  ledger: ObjectLedger,
  endTimes: ReadonlyMap<string, number>,
): Violation | undefined {
  const { key, operation } = write;
  const validUntil = grant.operation.call + grant.ttlMs * (1 - CLOCK_DRIFT) * NANOSECONDS_PER_MS;
  const next = ledger.changes.firstAfter({ key, rev });
  const isDeletion = next !== undefined && next.value === null && !next.isAcknowledged;
  const endedAt = isDeletion ? (endTimes.get(`${next.rev} ${key}`) ?? Infinity) : Infinity;
  if (endedAt >= validUntil) return undefined;
  // An indeterminate delete request may explain the deletion.
  if (ledger.mayBeDeleted(next!, endedAt)) return undefined;
  const elapsedMs = (endedAt - grant.operation.call) / NANOSECONDS_PER_MS;
  const message =
    `${key} was gone ${elapsedMs.toFixed(0)} ms after its lease was requested; the TTL is ` +
    `${grant.ttlMs} ms, and no client deleted it`;
  const { lines = [] } = proofOf(next);
  return {
    message,
    operations: [grant.operation, operation],
    lines,
    culprit: undefined,
    kind: findingKinds.earlyExpiry,
  };
}

/** Returns the call time of the last read that returned each leased object. */
function lastShown(
  leased: readonly LeasedPut[],
  ledger: ObjectLedger,
): ReadonlyMap<LeasedPut, number> {
  const byKey = new Map<string, Map<number, LeasedPut>>();
  for (const put of leased) {
    const versions = byKey.get(put.write.key) ?? new Map<number, LeasedPut>();
    byKey.set(put.write.key, versions.set(put.rev, put));
  }
  const shown = new Map<LeasedPut, number>();
  for (const { isNewest, operation, output } of ledger.views) {
    if (!isNewest) continue;
    for (const { key, mod } of output.kvs) {
      const put = byKey.get(key)?.get(mod);
      if (put !== undefined) shown.set(put, operation.call);
    }
  }
  return shown;
}

function findLateExpiry(
  { write, rev, grant }: LeasedPut,
  ledger: ObjectLedger,
  { faults, outliveMsMax = OUTLIVE_MS_MAX_DEFAULT }: LeaseCheckInput,
  lastShownAt = 0,
): Violation | undefined {
  const allowedMs = 2 * grant.ttlMs * (1 + CLOCK_DRIFT) + outliveMsMax;
  const last = faults.at(-1)?.time ?? 0;
  const begin = Math.max(write.operation.return, last);
  const allowedUntil = begin + allowedMs * NANOSECONDS_PER_MS;
  if (lastShownAt <= allowedUntil) return undefined;
  const { key } = write;
  for (const view of ledger.newestViewsAfter(allowedUntil)) {
    const kv = viewCoversKey(view, key)
      ? view.output.kvs.find((other) => other.key === key)
      : undefined;
    if (kv?.mod !== rev) continue;
    const elapsedMs = (view.operation.call - write.operation.return) / NANOSECONDS_PER_MS;
    const message =
      `${nameOfView(view)} shows ${key} ${elapsedMs.toFixed(0)} ms after it was written with a ` +
      `lease of ${grant.ttlMs} ms by ${opName(write.operation)}`;
    return {
      message,
      operations: [grant.operation, write.operation, view.operation],
      culprit: view.operation,
    };
  }
  return undefined;
}
