/**
 * Checks that an object with a lease lasts for the whole TTL and is deleted some time after.
 *
 * These leases are never renewed, but a restart or leader change may reset the TTL. So the deadline
 * is two TTLs plus a tolerance, counted from the last fault.
 */

import { firstResult } from '../../../src/base/helpers/lists';
import type { LeaseGrantOutput, Operation, WatchLog } from '../../../src/history';
import { CLOCK_DRIFT } from '../../etcd/lease';
import { lifetimeMsMax, NANOSECONDS_PER_MS } from '../leases';
import {
  blame,
  defineRule,
  excusedIfLive,
  opName,
  ruleResult,
  type RuleResult,
  type Violation,
} from '../rule';
import type { RuleInput } from '../subject';
import { proofOf, type ObjectLedger } from './ledger';
import { nameOfView, viewCoversKey, type ObjectWrite } from './requests';
import { findingKinds } from '../../findingKinds';

const rule = defineRule({
  id: 'kubernetes-leases',
  title: 'An object with a lease exists for its whole TTL, and is eventually deleted',
  ...findingKinds.noExpiry,
  needs: 'leaseGrant',
});

/** An object that was written with a lease. */
interface LeasedPut {
  readonly write: ObjectWrite;
  readonly grant: Operation;
  readonly ttlMs: number;
}

export function checkObjectLeases(ledger: ObjectLedger, input: RuleInput): RuleResult {
  const granting = input.operations.filter((op) => op.f === 'leaseGrant' && op.outcome === 'ok');
  const grants = Map.groupBy(granting, ({ output }) => (output as LeaseGrantOutput).lease);
  const leased = ledger.writes.flatMap((write): readonly LeasedPut[] => {
    const { operation, lease, value, outcome } = write;
    if (value === null || lease === undefined || outcome !== 'done') return [];
    // Some stores reuse lease ids, so take the latest grant before the write.
    const grant = grants.get(lease)?.findLast((one) => one.return <= operation.call);
    if (grant === undefined) return [];
    return [{ write, grant, ttlMs: (grant.output as LeaseGrantOutput).ttlSeconds * 1_000 }];
  });
  const endTimes = deletionTimesOf(input.watches ?? []);
  const early = firstResult(leased, (put) => findEarlyExpiry(put, ledger, endTimes));
  const shown = lastShown(leased, ledger);
  const late = firstResult(leased, (put) => findLateExpiry(put, ledger, input, shown.get(put)));
  if (early !== undefined)
    return ruleResult(rule, leased.length, input.isInUse ? early : [early, late]);
  const expiry = ruleResult(rule, leased.length, late, 'no object was written with a lease');
  return excusedIfLive(input.isInUse, expiry, 'etcd sets no limit for lease expiry');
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
  { write, grant, ttlMs }: LeasedPut,
  ledger: ObjectLedger,
  endTimes: ReadonlyMap<string, number>,
): Violation | undefined {
  const { key, rev, operation } = write;
  const validUntil = grant.call + ttlMs * (1 - CLOCK_DRIFT) * NANOSECONDS_PER_MS;
  const next = ledger.changes.firstAfter({ key, rev });
  const isDeletion = next !== undefined && next.value === null && !next.isAcknowledged;
  const endedAt = isDeletion ? (endTimes.get(`${next.rev} ${key}`) ?? Infinity) : Infinity;
  if (endedAt >= validUntil) return undefined;
  // An indeterminate delete request may explain the deletion.
  if (ledger.mayBeDeleted(next!, endedAt)) return undefined;
  const elapsedMs = (endedAt - grant.call) / NANOSECONDS_PER_MS;
  const message =
    `${key} was gone ${elapsedMs.toFixed(0)} ms after its lease was requested; the TTL is ` +
    `${ttlMs} ms, and no client deleted it`;
  const { lines = [] } = proofOf(next);
  const operations = [grant, operation];
  return { message, operations, lines, culprit: undefined, kind: findingKinds.earlyExpiry };
}

/** Returns the call time of the last read that returned each leased object. */
function lastShown(
  leased: readonly LeasedPut[],
  ledger: ObjectLedger,
): ReadonlyMap<LeasedPut, number> {
  const byKey = new Map<string, Map<number, LeasedPut>>();
  for (const put of leased) {
    const versions = byKey.get(put.write.key) ?? new Map<number, LeasedPut>();
    byKey.set(put.write.key, versions.set(put.write.rev, put));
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
  { write, grant, ttlMs }: LeasedPut,
  ledger: ObjectLedger,
  { faults, facts }: RuleInput,
  lastShownAt = 0,
): Violation | undefined {
  const allowedMs = lifetimeMsMax(ttlMs, facts.leaseOutliveMsMax);
  const last = faults.at(-1)?.time ?? 0;
  const begin = Math.max(write.operation.return, last);
  const allowedUntil = begin + allowedMs * NANOSECONDS_PER_MS;
  if (lastShownAt <= allowedUntil) return undefined;
  const { key, rev } = write;
  for (const view of ledger.newestViewsAfter(allowedUntil)) {
    if (!viewCoversKey(view, key)) continue;
    if (view.output.kvs.find((kv) => kv.key === key)?.mod !== rev) continue;
    const elapsedMs = (view.operation.call - write.operation.return) / NANOSECONDS_PER_MS;
    const message =
      `${nameOfView(view)} shows ${key} ${elapsedMs.toFixed(0)} ms after it was written with a ` +
      `lease of ${ttlMs} ms by ${opName(write.operation)}`;
    return blame(message, grant, write.operation, view.operation);
  }
  return undefined;
}
