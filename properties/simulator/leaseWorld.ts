/**
 * A simulated cluster whose clients grant leases, renew them at any member, and then stop. The
 * responses that they got are compared with the time at which each lease expired.
 *
 * An acknowledged renewal guarantees the TTL from the moment it was sent, on the fastest clock.
 * Until then the lease must neither expire nor be reported as missing. The leader's persisted state
 * is checked too: losing this leader right now must not make the lease expire early.
 */
import { decodeCommand, KvError, type Applied, type LeaseId } from '../../src/reference/kv';
import type { Entry, NodeId, Term } from '../../src/reference/raft/types';
import { NotServed } from '../../src/reference/member/notServed';
import type { SimPlan } from '../../src/simulator';
import type { EventHandler } from '../../src/simulator/devices/scheduler';
import { SimWorld } from '../../src/simulator/world';
import type { LogWork } from '../../src/reference/storage/logStore';

export interface PlannedLease {
  readonly ttlSeconds: number;
  readonly grantAtMs: number;
  /** The member that gets the first request; renewals then rotate through the members. */
  readonly member: number;
  /** Interval between renewals, as a percentage of the TTL. */
  readonly everyPercent: number;
  /** Number of renewals before the holder disappears. */
  readonly renewals: number;
}

/** Counts how often each lease scenario occurred, to show that the property exercised it. */
export class LeaseCoverage {
  renewedHere = 0;
  renewedElsewhere = 0;
  renewedAcrossLeaders = 0;
  reportedMissing = 0;
  expired = 0;
  checkpoints = 0;
  checkpointsCleared = 0;
}

interface Lease extends PlannedLease {
  readonly id: LeaseId;
  /** When the client sent its last acknowledged grant or renewal; the TTL counts from then. */
  heldFromUs: number | undefined;
  heldInTerm: number;
  endedUs: number | undefined;
  renewed: number;
}

const ttlInvariant = {
  name: 'leaseKept',
  sentence: 'A lease lives at least its TTL after an acknowledged renewal.',
};
const expiryInvariant = {
  name: 'leaseEnded',
  sentence: 'A lease that nobody renews ends, with its keys, in one revision.',
};

/** Size limit for reading the log; larger than the unapplied part of any log in these runs. */
const LOG_BYTES = 1024 * 1024;

const LeaseEvent = { grant: 1, renew: 2, renewAtOnce: 3 } as const;
/** Extra time for leases to expire once faults heal, for elections, lost messages and pauses. */
const SETTLE_MS = 12_000;

export class LeaseWorld extends SimWorld implements EventHandler {
  private readonly leases: Lease[];

  constructor(
    plan: SimPlan,
    leases: readonly PlannedLease[],
    private readonly leaseCoverage: LeaseCoverage,
  ) {
    super(plan);
    this.leases = leases.map((planned, i) => ({
      ...planned,
      id: BigInt(i + 1),
      heldFromUs: undefined,
      heldInTerm: 0,
      endedUs: undefined,
      renewed: 0,
    }));
  }

  /** Runs the whole simulation. A violation, if any, is left in `violation`. */
  simulate(): void {
    const { safetyMs } = this.plan.options;
    this.begin();
    for (const lease of this.leases) {
      this.scheduler.schedule(lease.grantAtMs * 1000, this, LeaseEvent.grant, 0, lease);
    }
    this.run(safetyMs);
    this.nemesis.heal();
    const ttlMs = Math.max(0, ...this.leases.map(({ ttlSeconds }) => ttlSeconds * 1000));
    const slowestRate = 1 - this.plan.options.clock.driftPercent / 100;
    this.run(safetyMs + ttlMs / slowestRate + SETTLE_MS);
    if (this.violation === undefined) this.checkEnded();
  }

  handle(kind: number, member: number, payload: unknown): void {
    if (kind === LeaseEvent.grant) this.grant(payload as Lease);
    else if (kind === LeaseEvent.renew) this.renew(payload as Lease);
    else this.sendRenewal(payload as Lease, member);
  }

  /** Sends a renewal just as the leader checkpoints the remaining TTL, so that the two race. */
  override appending(member: NodeId, work: LogWork, previousTerm: Term | undefined): void {
    super.appending(member, work, previousTerm);
    const { nowUs } = this.scheduler;
    if (nowUs > this.plan.options.safetyMs * 1000) return;
    for (const lease of this.leases) {
      if (lease.renewed >= lease.renewals) continue;
      const secondsLeft = (work.entries ?? []).flatMap((entry) => secondsLeftBy(entry, lease.id));
      if (!secondsLeft.some((seconds) => seconds > 0 && seconds < lease.ttlSeconds)) continue;
      this.scheduler.schedule(nowUs, this, LeaseEvent.renewAtOnce, member, lease);
    }
  }

  override applied(member: NodeId, entry: Entry, outcome: Applied | undefined): void {
    super.applied(member, entry, outcome);
    if (outcome === undefined || outcome.result instanceof KvError) return;
    const { command } = decodeCommand(entry.data);
    if (command.kind === 'leaseCheckpoint') this.countCheckpoint(command.checkpoints);
    if (command.kind !== 'leaseRevoke') return;
    const lease = this.leases.find(({ id }) => id === command.id);
    if (lease === undefined || lease.endedUs !== undefined) return;
    lease.endedUs = this.scheduler.nowUs;
    this.leaseCoverage.expired++;
    this.checkNotExpiredEarly(lease, lease.heldFromUs, `n${member} applied its revocation`);
    const keys = outcome.events.map(({ type, kv }) => `${type} ${kv.key}`);
    const sorted = [...keys].sort();
    if (keys.join() !== sorted.join() || keys.some((text) => !text.startsWith('delete'))) {
      this.report(expiryInvariant, `lease ${lease.id} ended with the events ${keys.join()}`);
    }
  }

  private countCheckpoint(checkpoints: readonly { readonly remainingSeconds: number }[]): void {
    const isCleared = checkpoints.every(({ remainingSeconds }) => remainingSeconds === 0);
    if (isCleared) this.leaseCoverage.checkpointsCleared++;
    else this.leaseCoverage.checkpoints++;
  }

  /** Grants the lease and attaches two keys to it. */
  private grant(lease: Lease): void {
    const { id, ttlSeconds } = lease;
    const sentUs = this.scheduler.nowUs;
    this.onMember(lease.member, (driver) => {
      driver.propose({ kind: 'leaseGrant', id, ttlSeconds }, (outcome) => {
        if (!(outcome instanceof NotServed))
          this.recordRenewal(lease, sentUs, driver.status().term);
      });
      for (const name of ['b', 'a']) {
        const request = {
          key: `${name}${id}`,
          value: new Uint8Array(1),
          lease: id,
          prevKv: false,
          ignoreValue: false,
          ignoreLease: false,
        };
        driver.propose({ kind: 'put', request }, () => undefined);
      }
    });
    this.planRenewal(lease);
  }

  private renew(lease: Lease): void {
    // Renewals stop once the faults are healed, so every lease must then expire.
    const isOver = this.scheduler.nowUs > this.plan.options.safetyMs * 1000;
    if (isOver || ++lease.renewed > lease.renewals) return;
    this.sendRenewal(lease, 1 + ((lease.member - 1 + lease.renewed) % this.plan.members));
    this.planRenewal(lease);
  }

  private sendRenewal(lease: Lease, number: number): void {
    const { id, ttlSeconds } = lease;
    const sentUs = this.scheduler.nowUs;
    // Capture this now: a grant that is acknowledged later does not prove that the lease exists.
    const { heldFromUs } = lease;
    this.onMember(number, (driver) => {
      driver.leases.sendRequest('renew', id, (response) => {
        if (response instanceof NotServed) return;
        const { role, term } = driver.status();
        if (response.outcome === 'known') {
          if (response.grantedSeconds !== ttlSeconds) {
            this.report(ttlInvariant, `lease ${id} was granted for ${response.grantedSeconds} s`);
          }
          if (role === 'leader') {
            this.leaseCoverage.renewedHere++;
            this.checkWritten(number, lease, sentUs);
          } else this.leaseCoverage.renewedElsewhere++;
          this.recordRenewal(lease, sentUs, term);
        } else {
          this.leaseCoverage.reportedMissing++;
          this.checkNotExpiredEarly(lease, heldFromUs, `n${number} reported it as missing`);
        }
      });
    });
  }

  private planRenewal(lease: Lease): void {
    const afterUs = lease.ttlSeconds * 10_000 * lease.everyPercent;
    this.scheduler.schedule(this.scheduler.nowUs + afterUs, this, LeaseEvent.renew, 0, lease);
  }

  private onMember(number: number, run: (driver: Driver) => void): void {
    const member = this.members[(number - 1) % this.plan.members]!;
    const { driver, runtime } = member;
    if (driver !== undefined) runtime?.enter(() => run(driver));
  }

  private recordRenewal(lease: Lease, sentUs: number, term: number): void {
    if (lease.heldInTerm !== 0 && term > lease.heldInTerm) {
      this.leaseCoverage.renewedAcrossLeaders++;
    }
    lease.heldInTerm = Math.max(lease.heldInTerm, term);
    lease.heldFromUs = Math.max(lease.heldFromUs ?? 0, sentUs);
    if (lease.endedUs === undefined) return;
    this.checkNotExpiredEarly(lease, lease.heldFromUs, 'it expired before the response');
  }

  /** Checks that an acknowledged renewal left the full TTL in the leader's state and log. */
  private checkWritten(number: number, lease: Lease, sentUs: number): void {
    const { driver, log } = this.members[number - 1]!;
    const { machine } = driver!;
    const appliedSeconds = machine.lease(lease.id)?.remainingSeconds ?? 0;
    const fromIndex = Math.max(machine.appliedIndex + 1, log!.firstIndex());
    const unapplied = log!.entries(fromIndex, log!.lastIndex() + 1, LOG_BYTES) ?? [];
    const written = unapplied.flatMap((entry) => secondsLeftBy(entry, lease.id));
    if (appliedSeconds > 0) written.push(appliedSeconds);
    const fastest = 1 + this.plan.options.clock.driftPercent / 100;
    const passedMs = (this.scheduler.nowUs - sentUs) / 1000;
    for (const seconds of written) {
      if (passedMs + (seconds * 1000) / fastest >= (lease.ttlSeconds * 1000) / fastest) continue;
      this.report(
        ttlInvariant,
        `n${number} renews lease ${lease.id} for ${lease.ttlSeconds} s, requested ${passedMs} ms ` +
          `ago, but has persisted that only ${seconds} s are left`,
      );
      return;
    }
  }

  private checkNotExpiredEarly(
    lease: Lease,
    heldFromUs: number | undefined,
    description: string,
  ): void {
    if (heldFromUs === undefined) return;
    const atUs = lease.endedUs ?? this.scheduler.nowUs;
    const fastest = 1 + this.plan.options.clock.driftPercent / 100;
    const livedMs = (atUs - heldFromUs) / 1000;
    if (livedMs >= (lease.ttlSeconds * 1000) / fastest) return;
    this.report(
      ttlInvariant,
      `lease ${lease.id} with a TTL of ${lease.ttlSeconds} s: ${description} ` +
        `${livedMs} ms after an acknowledged renewal was sent`,
    );
  }

  private checkEnded(): void {
    for (const { id, driver } of this.members) {
      const secondsLeft = driver?.machine.leases() ?? [];
      const keys = driver?.machine.keyCount ?? 0;
      if (secondsLeft.length === 0 && keys === 0) continue;
      const ids = secondsLeft.map((lease) => lease.id).join();
      this.report(expiryInvariant, `n${id} still has the leases ${ids || 'none'} and ${keys} keys`);
    }
  }
}

/** Returns the remaining TTL that a log entry sets for this lease, if it affects the lease. */
function secondsLeftBy({ type, data }: Entry, lease: LeaseId): readonly number[] {
  if (type !== 'normal' || data.length === 0) return [];
  const { command } = decodeCommand(data);
  if (command.kind === 'leaseRevoke') return command.id === lease ? [0] : [];
  if (command.kind !== 'leaseCheckpoint') return [];
  // A checkpoint of 0 clears the remaining TTL, so the next leader grants the full one.
  return command.checkpoints
    .filter(({ id, remainingSeconds }) => id === lease && remainingSeconds > 0)
    .map(({ remainingSeconds }) => remainingSeconds);
}

type Driver = NonNullable<SimWorld['members'][number]['driver']>;
