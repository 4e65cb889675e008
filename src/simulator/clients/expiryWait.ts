/**
 * Waits, on a healed cluster, for the leases that nobody renews any more. A short one must expire
 * in time, and the leader must know how long every other one has left.
 */
import { PROBE_CLIENT, type SimClients } from './clients';
import type { SimWorld } from '../world';
import type { LeaseLifetimes } from '../requests/leaseLifetimes';

/** The run waits only for the leases with at most this TTL. */
const AWAITED_TTL_SECONDS_MAX = 10;
/** Time for a renewal that is still on its way, and for a revocation that must be retried. */
const SLACK_MS = 4_000;
/** These clients are numbered far above the other probes. */
const FIRST_CLIENT = 100 * PROBE_CLIENT;

export class ExpiryWait {
  private term = 0;
  private termBeganMs = 0;

  constructor(
    private readonly world: SimWorld,
    private readonly clients: SimClients,
    private readonly leases: LeaseLifetimes,
  ) {}

  /** Call repeatedly. Returns true once nothing is left to wait for, and reports a late lease. */
  isOver(): boolean {
    const { leader, scheduler, plan, report } = this.world;
    if (leader === undefined) return false;
    const nowMs = scheduler.nowUs / 1000;
    // A new leader gives each lease its whole TTL again.
    if (leader.now.term !== this.term) {
      // Without check-quorum, a removed member may depose leaders forever, and so renew all leases.
      if (this.term !== 0 && plan.options.member.checkQuorum === false) return true;
      [this.term, this.termBeganMs] = [leader.now.term, nowMs];
      this.askForTimesLeft(leader.id);
    }
    const slowestRate = 1 - plan.options.clock.driftPercent / 100;
    const waitedMs = Math.round(nowMs - this.termBeganMs);
    const awaited = this.leases.living.filter((one) => one.ttlSeconds <= AWAITED_TTL_SECONDS_MAX);
    for (const { lease, ttlSeconds } of awaited) {
      if (waitedMs * slowestRate <= ttlSeconds * 1000 + this.leases.extensionMs + SLACK_MS)
        continue;
      const silence = `n${leader.id} has led for ${waitedMs} ms without a renewal`;
      report(
        this.leases,
        `lease ${lease} with a TTL of ${ttlSeconds} s exists, although ${silence}`,
      );
    }
    return awaited.length === 0 && this.clients.calls.open.size === 0;
  }

  private askForTimesLeft(member: number): void {
    for (const { lease } of this.leases.living) {
      const call = { f: 'leaseTimeToLive', lease: Number(lease) } as const;
      this.clients.send({ atMs: 0, client: FIRST_CLIENT + call.lease, member, call });
    }
  }
}
