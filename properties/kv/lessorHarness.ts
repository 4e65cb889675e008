/** Compares the lessor's expiries, renewals and checkpoints with a model, across leader changes. */
import fc from 'fast-check';
import { Lessor, type LeaseState } from '../../src/reference/kv';
import { assertTrue, assertSame } from '../checks/assertions';
import { weighted } from '../arbitraries/lists';

const RETRY_MS = 3000;
const CHECKPOINT_MS = 10_000;

type LeaseAction =
  | { readonly do: 'grant'; readonly id: bigint; readonly ttlSeconds: number }
  | { readonly do: 'revoke'; readonly id: bigint }
  | { readonly do: 'renew'; readonly id: bigint }
  | { readonly do: 'checkpoint'; readonly max: number }
  | { readonly do: 'expire'; readonly max: number; readonly revoke: boolean }
  | { readonly do: 'promote'; readonly extendMs: number }
  | { readonly do: 'demote' }
  | { readonly do: 'pause'; readonly ms: number }
  | { readonly do: 'restore'; readonly without: bigint }
  | { readonly do: 'wait'; readonly ms: number };

const ids = fc.bigInt({ min: 1n, max: 6n });

const actions: fc.Arbitrary<LeaseAction> = fc.oneof(
  weighted(6, 'grant', { id: ids, ttlSeconds: fc.constantFrom(1, 2, 5, 15, 60) }),
  weighted(2, 'revoke', { id: ids }),
  weighted(5, 'renew', { id: ids }),
  weighted(3, 'checkpoint', { max: fc.nat(3) }),
  weighted(6, 'expire', { max: fc.integer({ min: 1, max: 4 }), revoke: fc.boolean() }),
  weighted(2, 'promote', { extendMs: fc.constantFrom(0, 1000) }),
  { weight: 2, arbitrary: fc.constant<LeaseAction>({ do: 'demote' }) },
  weighted(2, 'pause', { ms: fc.constantFrom(700, 20_000) }),
  weighted(3, 'restore', { without: ids }),
  weighted(8, 'wait', { ms: fc.constantFrom(1, 500, 1000, 2999, 3000, 9000) }),
);

interface ModelLease {
  readonly ttlMs: number;
  leftMs: number;
  deadlineMs: number;
  offeredMs: number;
}

class LessorHarness {
  private readonly lessor = new Lessor({
    revokeRetryMs: RETRY_MS,
    checkpointIntervalMs: CHECKPOINT_MS,
  });
  private readonly modelLeases = new Map<bigint, ModelLease>();
  private nowMs = 0;
  private isLeading = false;

  act(action: LeaseAction): void {
    const { lessor, modelLeases, nowMs } = this;
    switch (action.do) {
      case 'grant':
        lessor.grant(action.id, action.ttlSeconds, nowMs);
        if (!modelLeases.has(action.id)) {
          const ttlMs = action.ttlSeconds * 1000;
          const deadlineMs = this.isLeading ? nowMs + ttlMs : Infinity;
          modelLeases.set(action.id, { ttlMs, leftMs: 0, deadlineMs, offeredMs: -Infinity });
        }
        break;
      case 'revoke':
        lessor.revoke(action.id);
        modelLeases.delete(action.id);
        break;
      case 'renew':
        this.renew(action.id);
        break;
      case 'checkpoint':
        this.checkpoint(action.max);
        break;
      case 'expire':
        this.expire(action.max, action.revoke);
        break;
      case 'promote':
        lessor.promote(nowMs, action.extendMs);
        if (!this.isLeading) {
          for (const lease of modelLeases.values()) {
            lease.deadlineMs = nowMs + (lease.leftMs || lease.ttlMs) + action.extendMs;
          }
        }
        this.isLeading = true;
        break;
      case 'demote':
        lessor.demote();
        this.isLeading = false;
        for (const lease of modelLeases.values()) {
          lease.deadlineMs = Infinity;
          lease.offeredMs = -Infinity;
        }
        break;
      case 'restore':
        modelLeases.delete(action.without);
        for (const lease of modelLeases.values()) lease.offeredMs = -Infinity;
        lessor.restore(this.states(), nowMs);
        break;
      case 'pause':
        // A process pause extends every lease that has not been reported as expired.
        this.nowMs += action.ms;
        lessor.extend(action.ms);
        for (const lease of modelLeases.values()) {
          if (lease.offeredMs === -Infinity) lease.deadlineMs += action.ms;
        }
        break;
      case 'wait':
        this.nowMs += action.ms;
    }
    assertSame('the number of leases', lessor.size, modelLeases.size);
    assertSame('the leading flag', lessor.leading, this.isLeading);
    for (const [id, { ttlMs, deadlineMs }] of modelLeases) {
      const leftMs = this.isLeading ? Math.max(0, deadlineMs - this.nowMs) : ttlMs;
      assertSame(`the TTLs of lease ${id}`, lessor.times(id, this.nowMs), {
        grantedSeconds: ttlMs / 1000,
        remainingSeconds: Math.ceil(leftMs / 1000),
      });
    }
  }

  private states(): readonly LeaseState[] {
    return [...this.modelLeases].map(([id, { ttlMs, leftMs }]) => ({
      id,
      ttlSeconds: ttlMs / 1000,
      remainingSeconds: leftMs / 1000,
    }));
  }

  private renew(id: bigint): void {
    const lease = this.modelLeases.get(id);
    const renewal = this.lessor.renew(id, this.nowMs);
    if (!this.isLeading) {
      assertSame('the result of a renewal', renewal, { outcome: 'notLeading' });
    } else if (lease === undefined || lease.deadlineMs <= this.nowMs) {
      // Renewing an expired lease must fail, because its revocation may be in flight.
      assertSame('the result of a renewal', renewal, { outcome: 'notFound' });
    } else {
      const checkpoint = lease.leftMs > 0 ? { id, remainingSeconds: 0 } : undefined;
      const ttlSeconds = lease.ttlMs / 1000;
      assertSame('a renewal', renewal, { outcome: 'renewed', ttlSeconds, checkpoint });
      lease.deadlineMs = Math.max(lease.deadlineMs, this.nowMs + lease.ttlMs);
      if (checkpoint !== undefined) this.lessor.checkpoint(checkpoint);
      lease.leftMs = 0;
    }
  }

  private checkpoint(max: number): void {
    const checkpoints = this.lessor.dueCheckpoints(this.nowMs, max);
    assertTrue(
      checkpoints.length <= (this.isLeading ? max : 0),
      `${checkpoints.length} leases were checkpointed, which exceeds the limit`,
    );
    for (const checkpoint of checkpoints) {
      const lease = this.modelLeases.get(checkpoint.id)!;
      const leftSeconds = Math.ceil((lease.deadlineMs - this.nowMs) / 1000);
      assertSame(
        `the remaining TTL of lease ${checkpoint.id}`,
        checkpoint.remainingSeconds,
        leftSeconds,
      );
      assertTrue(leftSeconds > 0, `lease ${checkpoint.id} was checkpointed after it expired`);
      assertTrue(lease.ttlMs > CHECKPOINT_MS, `the short lease ${checkpoint.id} was checkpointed`);
      this.lessor.checkpoint(checkpoint);
      // Cap the checkpointed time at the TTL, since an election can extend a lease beyond it.
      lease.leftMs = Math.min(checkpoint.remainingSeconds * 1000, lease.ttlMs);
    }
  }

  private expire(max: number, revoke: boolean): void {
    const { nowMs, modelLeases } = this;
    const expiredIds = [...modelLeases]
      .filter(([, lease]) => this.isLeading && lease.deadlineMs <= nowMs)
      .filter(([, lease]) => lease.offeredMs + RETRY_MS <= nowMs)
      .map(([id]) => id);
    const nextMs = this.lessor.nextDueMs();
    assertTrue(
      expiredIds.length === 0 || (nextMs ?? Infinity) <= nowMs,
      'nextDueMs() misses expired leases',
    );
    const dueIds = this.lessor.expired(nowMs, max);
    assertSame(
      'the number of distinct expired leases',
      new Set(dueIds).size,
      Math.min(max, expiredIds.length),
    );
    assertSame('the number of expired leases', dueIds.length, Math.min(max, expiredIds.length));
    for (const id of dueIds) {
      assertTrue(expiredIds.includes(id), `lease ${id} was reported as expired too early`);
      modelLeases.get(id)!.offeredMs = nowMs;
      if (!revoke) continue;
      this.lessor.revoke(id);
      modelLeases.delete(id);
    }
  }
}

/** Random sequences of lease operations, leader changes and delays. */
export const leaseActions = fc.array(actions, { maxLength: 80, size: 'max' });

/** Throws if a lease lives longer or shorter than the model expects. */
export function runLessor(list: readonly LeaseAction[]): void {
  const harness = new LessorHarness();
  for (const action of list) harness.act(action);
}
