/** Keys with a lease, and the time until which their renewals guarantee them. */
import type { RequestOptions } from '../../../src/client';
import type { StepMark, Stage } from '../../stage';

export interface LeasedKey {
  readonly id: string;
  readonly key: string;
  /** The key must exist until this time: one TTL after the last renewal was sent. */
  aliveUntilMs: number;
  /** The first response that missed the lease or its key before that time. */
  early?: { readonly actual: string; readonly step: StepMark };
}

/** Grants a lease and attaches a key. Each request is retried at the next member for `retryMs`. */
export async function grant(
  stage: Stage,
  key: string,
  request: { readonly ttlSeconds: number; readonly lease?: string },
  retryMs = 0,
): Promise<LeasedKey> {
  const { client } = stage;
  let aliveUntilMs = 0;
  const granted = await stage.atAnyMember((options) => {
    aliveUntilMs = performance.now() + request.ttlSeconds * 1_000;
    return client.leaseGrant(request, options);
  }, retryMs);
  const { lease } = granted.value;
  await stage.atAnyMember((options) => client.put({ key, value: '1', lease }, options), retryMs);
  return { id: lease, key, aliveUntilMs };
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
