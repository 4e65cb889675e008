/**
 * Checks lease lifetimes on a leader that sometimes pauses. A renewed lease lives for its full TTL,
 * no lease has more than its TTL plus an election timeout left, and unrenewed leases expire. Long
 * leases are checkpointed regularly, even after earlier checkpoints failed.
 */
import fc from 'fast-check';
import { NotServed } from '../../src/reference/member/notServed';
import {
  CHECKPOINT_MS,
  ELECTION_MS,
  LeaseMember,
  TICK_MS,
} from '../../src/reference/server/testing/leaseMember';
import { assertTrue, assertSame } from '../checks/assertions';
import { listOf, weighted } from '../arbitraries/lists';
import { propertyCheck } from '../checks/check';

const claim = {
  check: 'leaseTimes',
  sentence: 'A lease lives for its TTL, and at most one election timeout longer.',
};
const RUNS = 6;
const WAITING_MAX = 100;
const TTL_SECONDS_MAX = 20;
/** More leases than the limit on revocations in flight. */
const MANY_LEASES = 150;
/** Delay before a failed revocation is retried. */
const RETRY_MS = 3_000;
/** A gap between ticks that is longer than this counts as a pause. */
const PAUSE_MIN_MS = 3 * TICK_MS;
/** How long a lease may outlive its TTL: an election timeout plus a tolerated tick delay. */
const SLACK_MS = ELECTION_MS + PAUSE_MIN_MS;

type LeaseStep =
  | { readonly do: 'grant'; readonly id: bigint; readonly ttlSeconds: number }
  | { readonly do: 'renew' | 'timeToLive'; readonly id: bigint }
  /** `confirm` confirms pending reads; `commit`, `reject` and `lose` resolve pending proposals. */
  | { readonly do: 'confirm' | 'commit' | 'reject' | 'lose' | 'grantMany' | 'follow' | 'lead' }
  | { readonly do: 'pass' | 'pause'; readonly ms: number };

const id = fc.bigInt({ min: 1n, max: 4n });
const steps: fc.Arbitrary<LeaseStep> = fc.oneof(
  weighted(4, 'grant', { id, ttlSeconds: fc.constantFrom(2, 5, TTL_SECONDS_MAX) }),
  {
    weight: 8,
    arbitrary: fc.record({ do: fc.constantFrom('renew' as const, 'timeToLive' as const), id }),
  },
  {
    weight: 8,
    arbitrary: fc.record({ do: fc.constantFrom('confirm' as const, 'commit' as const) }),
  },
  fc.record({ do: fc.constantFrom('follow' as const, 'lead' as const) }),
  fc.record({ do: fc.constantFrom('reject' as const, 'lose' as const, 'grantMany' as const) }),
  weighted(4, 'pass', { ms: fc.constantFrom(TICK_MS, 900, 3_000, 6_000) }),
  weighted(3, 'pause', { ms: fc.constantFrom(150, 500, 900, 20_000) }),
);
const inputs = listOf(steps, 10, 60);

export const checkLeaseTimes = propertyCheck(claim, inputs, run, RUNS);

function run(list: readonly LeaseStep[]): void {
  const harness = new LeaseHarness();
  for (const step of list) harness.do(step);
  harness.finish();
}

class LeaseHarness {
  private readonly member = new LeaseMember(WAITING_MAX);
  /** The time until which each lease is guaranteed to its client. */
  private readonly guaranteedUntilMs = new Map<bigint, number>();
  private term = 1;
  private lastId = 1000n;
  /** Ids of the leases that were checkpointed since the last phase of `finish` began. */
  private readonly checkpointed: bigint[] = [];

  constructor() {
    this.member.lead(++this.term);
  }

  do(step: LeaseStep): void {
    const { member } = this;
    switch (step.do) {
      case 'grant':
        if (member.machine.lease(step.id) === undefined) this.grant(step.id, step.ttlSeconds);
        break;
      case 'renew':
      case 'timeToLive':
        this.sendRequest(step.do, step.id);
        break;
      case 'confirm':
        member.confirm();
        break;
      case 'commit':
        this.commit();
        break;
      case 'reject':
        this.failProposals();
        break;
      case 'lose':
        this.failProposals(false);
        break;
      case 'grantMany':
        this.grantManyLeases();
        break;
      case 'follow':
        this.failProposals();
        member.follow(++this.term, 2);
        break;
      case 'lead':
        this.lead();
        break;
      case 'pass':
        member.advance(step.ms);
        break;
      case 'pause':
        this.pause(step.ms);
    }
  }

  /**
   * Runs the final phase: a new term starts while many expired leases are being revoked, and then a
   * second batch of revocations is lost. Once proposals commit again, every lease must expire.
   */
  finish(): void {
    const { member } = this;
    member.advance(TICK_MS);
    member.confirm();
    if (member.node.role !== 'leader') this.lead();
    this.grantManyLeases();
    member.advance(2_000 + SLACK_MS);
    this.lead();
    this.grantManyLeases();
    member.advance(2_000 + SLACK_MS);
    this.failProposals(false);
    const lastLease = ++this.lastId;
    this.grant(lastLease, TTL_SECONDS_MAX);
    this.checkpointed.length = 0;
    for (let ms = 0; ms <= TTL_SECONDS_MAX * 1_000 + SLACK_MS + RETRY_MS; ms += TICK_MS) {
      member.advance(TICK_MS);
      this.commit();
    }
    assertSame('the list of remaining leases', member.machine.leases(), []);
    const count = this.checkpointed.filter((id) => id === lastLease).length;
    const minimum = Math.floor((TTL_SECONDS_MAX * 1_000) / (CHECKPOINT_MS + 2 * TICK_MS));
    assertTrue(
      count >= minimum,
      `lease ${lastLease} has ${count} checkpoints, expected at least ${minimum}`,
    );
  }

  private grantManyLeases(): void {
    for (let i = 0; i < MANY_LEASES; i++) this.grant(++this.lastId, 2);
  }

  /** Starts a new term as leader. Pending proposals fail just before or after that, alternately. */
  private lead(): void {
    const isLate = ++this.term % 2 === 0;
    if (!isLate) this.failProposals();
    this.member.lead(this.term);
    if (isLate) this.failProposals();
  }

  /** Pauses the member. Clients cannot renew during a pause, so it must not shorten any lease. */
  private pause(ms: number): void {
    const { runtime } = this.member;
    const nowMs = runtime.nowMs();
    runtime.stall(ms);
    if (ms <= PAUSE_MIN_MS) return;
    for (const [id, untilMs] of this.guaranteedUntilMs) {
      if (untilMs > nowMs + TICK_MS) this.guaranteedUntilMs.set(id, untilMs + ms - TICK_MS);
    }
  }

  private grant(id: bigint, ttlSeconds: number): void {
    this.member.grant(id, ttlSeconds);
    this.guarantee(id, ttlSeconds);
  }

  /**
   * Fails all pending proposals, as when the log is full or another leader overwrites them. If
   * `isCertain` is false, their outcome is indeterminate.
   */
  private failProposals(isCertain = true): void {
    const reason = new NotServed('timeout', isCertain, 'not applied');
    for (const { done } of this.member.proposed.splice(0)) done(reason);
  }

  private sendRequest(kind: 'renew' | 'timeToLive', id: bigint): void {
    const { member } = this;
    const sentMs = member.runtime.nowMs();
    member.leases.sendRequest(kind, id, (response) => {
      if (!('outcome' in response) || response.outcome === 'missing') return;
      const { grantedSeconds, remainingSeconds } = response;
      const maxSeconds = Math.ceil(grantedSeconds + SLACK_MS / 1_000);
      const text = `lease ${id} has ${remainingSeconds} s left of a ${grantedSeconds} s TTL`;
      assertTrue(remainingSeconds <= maxSeconds, text);
      if (kind === 'renew') this.guarantee(id, grantedSeconds, sentMs);
    });
  }

  private guarantee(id: bigint, ttlSeconds: number, fromMs = this.member.runtime.nowMs()): void {
    const untilMs = fromMs + ttlSeconds * 1_000;
    this.guaranteedUntilMs.set(id, Math.max(this.guaranteedUntilMs.get(id) ?? 0, untilMs));
  }

  private commit(): void {
    const { member, guaranteedUntilMs: heldUntilMs } = this;
    const nowMs = member.runtime.nowMs();
    for (const { command, done } of member.proposed.splice(0)) {
      if (command.kind === 'leaseRevoke') {
        const leftMs = (heldUntilMs.get(command.id) ?? 0) - nowMs;
        assertTrue(
          leftMs <= 0,
          `lease ${command.id} was revoked ${leftMs} ms before its TTL ran out`,
        );
        heldUntilMs.delete(command.id);
      }
      if (command.kind === 'leaseCheckpoint') {
        this.checkpointed.push(...command.checkpoints.map(({ id }) => id));
      }
      done(member.apply(command));
    }
  }
}
