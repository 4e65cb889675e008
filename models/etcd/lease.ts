/**
 * Model of etcd leases (grant, keep alive, revoke, time to live), partitioned by lease id.
 *
 * A lease may expire at any time, but not before its TTL has elapsed since the last renewal. "Lease
 * not found" is a violation only if it returned less than a TTL after that renewal was called. Once
 * a response has reported a lease missing, it stays missing until a new grant.
 */

import type {
  LeaseInput,
  LeaseTimeToLiveOutput,
  Operation,
  LeaseGrantInput,
} from '../../src/history';
import { ModelError } from '../modelError';
import type { Model } from '../model';

/** The TTL and last renewal of a lease; null if the lease does not exist. */
export type LeaseState = {
  readonly ttlSeconds: number;
  /** Lower bound on the time of the last renewal, in nanoseconds. */
  readonly renewedAfter: number;
} | null;

export interface LeaseOptions {
  /** Fraction by which the clock rates of clients and store may differ. Default 0.01. */
  readonly driftShare?: number;
}

/** Fraction by which the clock rates of store and clients may differ, by default. */
export const CLOCK_DRIFT = 0.01;

/** Returns the lease id. If a grant specified none, the store's choice is in the response. */
export function leaseIdOf({ input, output }: Operation): string {
  const returnedId = (output as Partial<LeaseInput> | undefined)?.lease;
  return returnedId ?? (input as Partial<LeaseInput> | undefined)?.lease ?? '';
}

function ttlOf(operation: Operation): number {
  const { output, input, outcome } = operation;
  const source = outcome === 'ok' ? output : input;
  const ttl = (source as Partial<LeaseTimeToLiveOutput> | undefined)?.ttlSeconds;
  if (typeof ttl !== 'number') {
    throw new ModelError(operation, `a ${operation.f} has no ttlSeconds`);
  }
  return ttl;
}

function mayHaveExpired(lease: LeaseState, operation: Operation, drift: number): boolean {
  if (lease === null) return true;
  const lifetime = lease.ttlSeconds * 1e9 * (1 - drift);
  return operation.return >= lease.renewedAfter + lifetime;
}

/** Whether a rejection reveals that the lease exists or does not exist. */
function observesFailure({ f, error = '' }: Operation): boolean {
  if (f === 'leaseGrant') return error.includes('already exists');
  return error.includes('lease not found');
}

function step(lease: LeaseState, operation: Operation, drift: number): LeaseState | undefined {
  const { f, outcome, call } = operation;
  const isUnknown = outcome === 'info';
  switch (f) {
    case 'leaseGrant': {
      if (outcome === 'fail') return lease === null ? undefined : lease;
      const grantedLease = { ttlSeconds: ttlOf(operation), renewedAfter: call };
      if (mayHaveExpired(lease, operation, drift)) return grantedLease;
      return isUnknown ? lease : undefined;
    }
    case 'leaseRevoke':
      if (outcome === 'fail') return mayHaveExpired(lease, operation, drift) ? null : undefined;
      return lease === null && !isUnknown ? undefined : null;
    case 'leaseKeepAlive':
    case 'leaseTimeToLive': {
      const isRenewal = f === 'leaseKeepAlive';
      const next = lease && isRenewal ? { ...lease, renewedAfter: call } : lease;
      if (isUnknown) return next;
      const ttl = outcome === 'fail' ? -1 : ttlOf(operation);
      if (isRenewal ? ttl > 0 : ttl >= 0) return next ?? undefined;
      return mayHaveExpired(lease, operation, drift) ? null : undefined;
    }
    default:
      throw new ModelError(operation, `leases have no operation "${f}"`);
  }
}

const verbs: Readonly<Record<string, string>> = {
  leaseGrant: 'grant',
  leaseRevoke: 'revoke',
  leaseKeepAlive: 'keep alive',
  leaseTimeToLive: 'time to live',
};

function describeOperation(operation: Operation): string {
  const { f, input, output, outcome, error } = operation;
  const ttlArg = (input as Partial<LeaseGrantInput> | undefined)?.ttlSeconds;
  const args = `${leaseIdOf(operation)}${ttlArg === undefined ? '' : `, ${ttlArg} s`}`;
  const call = `${verbs[f] ?? f}(${args})`;
  if (outcome !== 'ok') return `${call} -> ${outcome === 'info' ? 'unknown' : (error ?? 'failed')}`;
  const ttl = (output as Partial<LeaseTimeToLiveOutput> | undefined)?.ttlSeconds;
  if (ttl === undefined) return `${call} -> ok`;
  return `${call} -> ${ttl <= 0 && f !== 'leaseGrant' ? 'no such lease' : `${ttl} s`}`;
}

function describeState(state: LeaseState): string {
  if (state === null) return 'no lease';
  const renewedSeconds = (state.renewedAfter / 1e9).toFixed(6);
  return `a lease of ${state.ttlSeconds} s, last renewed at ${renewedSeconds} s or later`;
}

export function lease(options: LeaseOptions = {}): Model<LeaseState> {
  const drift = options.driftShare ?? CLOCK_DRIFT;
  return {
    name: 'lease',
    operations: ['leaseGrant', 'leaseRevoke', 'leaseKeepAlive', 'leaseTimeToLive'],
    init: () => null,
    step: (state, operation) => step(state, operation, drift),
    observesFailure,
    partition: leaseIdOf,
    // Each step depends on the operation's timestamps, so every operation gets its own label.
    label: ({ id }) => String(id),
    describeOperation,
    describeState,
  };
}
