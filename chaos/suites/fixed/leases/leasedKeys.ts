/** Keys with a lease, and the time until which their renewals guarantee them. */
import type { RequestOptions } from '../../../../src/etcd/client';
import type { LeaseGrantOutput } from '../../../../src/history';
import { Unsupported, type StepMark, type Stage } from '../../../stage';

export interface LeasedKey {
  readonly id: string;
  readonly key: string;
  /** The key must exist until this time: one TTL after the last renewal was sent. */
  aliveUntilMs: number;
  /** The first response that missed the lease or its key before that time. */
  early?: { readonly actual: string; readonly step: StepMark };
}

/** The waits of the tests allow for a TTL that differs from the requested one by this much. */
const TTL_SLACK_SECONDS = 5;

/** The store chooses the TTL. @throws Unsupported if a test could not time its steps by it. */
export function withRequestedTtl(granted: LeaseGrantOutput, seconds: number): LeaseGrantOutput {
  const { ttlSeconds } = granted;
  if (ttlSeconds <= 0 || Math.abs(ttlSeconds - seconds) <= TTL_SLACK_SECONDS) return granted;
  throw new Unsupported(`the store grants a TTL of ${ttlSeconds} s instead of ${seconds} s`);
}

/** Grants a lease and attaches a key. Each request is retried at the next member for `retryMs`. */
export async function grant(
  stage: Stage,
  key: string,
  request: { readonly ttlSeconds: number; readonly lease?: string },
  retryMs = 0,
): Promise<LeasedKey> {
  const { client } = stage;
  let sentMs = 0;
  const granted = await stage.atAnyMember((options) => {
    sentMs = performance.now();
    return client.leaseGrant(request, options);
  }, retryMs);
  const { lease, ttlSeconds } = withRequestedTtl(granted.value, request.ttlSeconds);
  await stage.atAnyMember((options) => client.put({ key, value: '1', lease }, options), retryMs);
  return { id: lease, key, aliveUntilMs: sentMs + ttlSeconds * 1_000 };
}

export async function renew(stage: Stage, lease: LeasedKey, via: RequestOptions): Promise<void> {
  const sentMs = performance.now();
  const step = await stage.client.leaseKeepAlive(lease.id, via);
  if (step.type !== 'ok') return;
  const ttlMs = step.value.ttlSeconds * 1_000;
  // A renewal that reports a shorter TTL does not take back what an earlier one has guaranteed.
  if (ttlMs > 0) lease.aliveUntilMs = Math.max(lease.aliveUntilMs, sentMs + ttlMs);
  else noteGone(lease, `the lease of "${lease.key}"`, step);
}

/** Takes a response that has just missed `what`, which is the lease or its key. */
export function noteGone(lease: LeasedKey, what: string, step: StepMark): void {
  const ms = Math.round(lease.aliveUntilMs - performance.now());
  if (ms > 0) lease.early ??= { actual: `${what} is gone ${ms} ms before its TTL ends`, step };
}

export function countAlive(leases: readonly LeasedKey[]): number {
  return leases.filter(({ aliveUntilMs }) => aliveUntilMs > performance.now()).length;
}

/** Returns a key's value (the string `nothing` if it is absent) and the read's outcome. */
export async function readValue(
  stage: Stage,
  key: string,
  endpoint: number,
): Promise<{ readonly value: string; readonly step: StepMark }> {
  const step = await stage.retried(() => stage.client.range({ key, limit: 1 }, { endpoint }));
  return { value: step.value.kvs[0]?.value ?? 'nothing', step };
}

export async function valueAt(stage: Stage, key: string, endpoint: number): Promise<string> {
  return (await readValue(stage, key, endpoint)).value;
}
