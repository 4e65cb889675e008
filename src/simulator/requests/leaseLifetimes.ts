/**
 * Checks that a lease lives for its TTL after its grant and after each acknowledged renewal, under
 * any leader, and that the leader reports it accordingly. A renewal counts from the moment at which
 * its member got it, on the fastest clock of the plan.
 *
 * An id may be granted again, so each grant starts a lifetime of its own.
 */
import type { LeaseLookup } from '../../reference/member/leases/leaseRequests';
import type { NodeId } from '../../reference/raft/types';
import type { Invariant, Report } from '../invariants/invariant';
import type { SimPlan } from '../plan/plan';

export interface Lifetime {
  readonly lease: string;
  readonly ttlSeconds: number;
  readonly grantedMs: number;
  /** The time of the grant, or of the latest renewal that has been acknowledged. */
  renewedMs: number;
  end?: { readonly atMs: number; readonly by: 'revocation' | 'expiry' };
}

/** A new leader extends leases by an election timeout, and a pause by up to this many ticks. */
const EXTRA_TICKS = 3;

export class LeaseLifetimes implements Invariant {
  readonly name = 'leaseLifetime';
  readonly sentence = 'A lease lives for its TTL after each renewal, and then expires.';
  private readonly lifetimes: Lifetime[] = [];
  private readonly fastestRate: number;
  /** How much longer than its TTL a lease may have left. */
  readonly extensionMs: number;

  constructor(
    { options, faults }: SimPlan,
    private readonly nowMs: () => number,
    private readonly report: Report,
  ) {
    const skews = faults.map((fault) => (fault.kind === 'clock' ? fault.ratePercent : 0));
    const percents = [options.clock.driftPercent, ...skews.filter((percent) => percent > 0)];
    this.fastestRate = percents.reduce((rate, percent) => rate * (1 + percent / 100), 1);
    const { electionTicks = 10, tickMs = 100 } = options.member;
    this.extensionMs = (electionTicks + EXTRA_TICKS) * tickMs;
  }

  get living(): readonly Lifetime[] {
    return this.lifetimes.filter(({ end }) => end === undefined);
  }

  granted(lease: string, ttlSeconds: number): void {
    const nowMs = this.nowMs();
    this.lifetimes.push({ lease, ttlSeconds, grantedMs: nowMs, renewedMs: nowMs });
  }

  ended(lease: string, by: 'revocation' | 'expiry'): void {
    const lifetime = this.livingWithId(lease);
    if (lifetime === undefined) return;
    lifetime.end = { atMs: this.nowMs(), by };
    this.checkExpiry(lifetime);
  }

  /** Call when a member gets a renewal or a query. The returned function checks its reply. */
  asked(member: NodeId, lease: string, isRenewal: boolean): (reply: LeaseLookup) => void {
    const askedMs = this.nowMs();
    // Only what was acknowledged before the request proves that the lease must still exist.
    const living = this.livingWithId(lease);
    const renewedMs = living?.renewedMs ?? 0;
    return (reply) => {
      const isMissing = reply.outcome === 'missing';
      const text = isMissing ? 'is missing' : `has ${reply.remainingSeconds} s left`;
      const fail = (problem: string): void =>
        this.report(this, `n${member} reports that lease ${lease} ${text}, ${problem}`);
      if (living !== undefined && living.end === undefined) {
        const leftMs = this.guaranteedMs(living.ttlSeconds, renewedMs, this.nowMs());
        if (reply.remainingSeconds * 1000 < leftMs) {
          fail(`although it must live for another ${Math.ceil(leftMs)} ms`);
        }
      }
      if (isMissing) return;
      const candidates = this.lifetimes.filter(
        (one) => one.lease === lease && (one.end?.atMs ?? Infinity) >= askedMs,
      );
      const problem = this.problemOfKnown(candidates, reply);
      if (problem !== undefined) fail(problem);
      else if (isRenewal && candidates.length === 1) this.renewed(candidates[0]!, askedMs);
    };
  }

  private problemOfKnown(candidates: readonly Lifetime[], reply: LeaseLookup): string | undefined {
    const { grantedSeconds, remainingSeconds } = reply;
    if (candidates.length === 0) return 'although it did not exist during the request';
    if (candidates.every(({ ttlSeconds }) => ttlSeconds !== grantedSeconds)) {
      return `and that it was granted for ${grantedSeconds} s, not ${candidates[0]!.ttlSeconds} s`;
    }
    const isTooLong = remainingSeconds > Math.ceil(grantedSeconds + this.extensionMs / 1000);
    return isTooLong ? `although its TTL is ${grantedSeconds} s` : undefined;
  }

  private renewed(lifetime: Lifetime, atMs: number): void {
    lifetime.renewedMs = Math.max(lifetime.renewedMs, atMs);
    this.checkExpiry(lifetime);
  }

  private checkExpiry({ lease, ttlSeconds, renewedMs, end }: Lifetime): void {
    if (end?.by !== 'expiry' || this.guaranteedMs(ttlSeconds, renewedMs, end.atMs) <= 0) return;
    const livedMs = Math.floor(end.atMs - renewedMs);
    this.report(
      this,
      `lease ${lease} with a TTL of ${ttlSeconds} s expires ${livedMs} ms after it was granted ` +
        'or renewed',
    );
  }

  /** Returns the time that a lease has left on the fastest clock. */
  private guaranteedMs(ttlSeconds: number, renewedMs: number, atMs: number): number {
    return ttlSeconds * 1000 - (atMs - renewedMs) * this.fastestRate;
  }

  private livingWithId(id: string): Lifetime | undefined {
    return this.lifetimes.findLast(({ lease, end }) => lease === id && end === undefined);
  }
}
