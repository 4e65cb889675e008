/**
 * The liveness phase of a run: faults are healed, and the cluster must converge.
 *
 * First only a majority (the "core") is healed; the other members ("outsiders") stay faulty. That
 * majority must elect a leader, serve reads before any write, accept writes at each member, and
 * keep its leader whatever the others send. Then everything is healed, and all members and watchers
 * must reach the same state. Members with damaged logs stay down.
 */
import type { Driver } from '../reference/member/driver';
import { isMember } from '../reference/raft/membership';
import { PROBE_CLIENT, type SimClients } from './clients/clients';
import { KvError } from '../reference/kv';
import type { NodeId } from '../reference/raft/types';
import { describeDiskLeak } from './cluster/diskAtRest';
import { divergentMajority } from './cluster/divergentCore';
import { simMemberRecord } from './cluster/membership';
import { hasFinalStep, type PlannedKind, type ResolvedOutsider, type SimPlan } from './plan/plan';
import { keysWrittenBy } from './plan/requests';
import { ExpiryWait } from './clients/expiryWait';
import type { SimMember } from './cluster/simMember';
import type { Watchers } from './clients/watchers';
import type { SimWorld } from './world';

const livenessInvariant = {
  name: 'liveness',
  sentence: 'A healed cluster elects a leader, serves requests and converges in time.',
};
const stableLeaderInvariant = {
  name: 'stableLeader',
  sentence: 'Members outside a healthy majority do not depose its leader.',
};

const diskAtRestInvariant = {
  name: 'diskAtRest',
  sentence: 'An idle member keeps few snapshots and has only its log files open.',
};

/** Interval between checks of the cluster's state. */
const POLL_MS = 20;
/** The healed majority must keep its leader for this many maximum election timeouts. */
const STABLE_ELECTION_TIMEOUTS = 4;
/** Wait for the cluster to settle; longer than it takes to leave a joint configuration. */
const SETTLE_MS = 2_000;
/** A request that was lost with its leader is retried after this long, as an operator would. */
const RETRY_MS = 4_000;
const PROBE_KEY = 1_000_000;

interface Probe {
  readonly member: number;
  readonly kind: PlannedKind;
  readonly key: number;
  readonly client: number;
  state: 'waiting' | 'sent' | 'served';
}

export interface LivenessPhaseParts {
  readonly plan: SimPlan;
  readonly world: SimWorld;
  readonly clients: SimClients;
  readonly watchers: Watchers;
  /** Runs events until `untilMs`. Returns false if the run has ended. */
  readonly advance: (untilMs: number) => boolean;
}

export class LivenessPhase {
  /** The members that must converge. */
  private members: readonly SimMember[] = [];
  /** The probe requests: reads first, as a new leader must serve them before any write. */
  private probeBatches: readonly (readonly Probe[])[] = [];
  private nextClient = PROBE_CLIENT;
  private nowMs: number;

  constructor(private readonly parts: LivenessPhaseParts) {
    this.nowMs = parts.plan.options.safetyMs;
  }

  /** Runs the phase. Returns the ms from full healing to convergence, unless it ends early. */
  run(): number | undefined {
    const { clients, world, plan } = this.parts;
    clients.stopPlanned();
    const outsiders = this.outsiders();
    if (outsiders.length > 0) {
      world.marks.hit('outsider at the end');
      if (!this.heal(outsiders)) return undefined;
      if (plan.spares !== undefined && !this.settleMembership()) return undefined;
      const outsiderIds = new Set(outsiders.map(({ member }) => member));
      this.setTargets(this.currentMembers().filter(({ id }) => !outsiderIds.has(id)));
      if (!this.converge(() => this.majorityHasConverged())) return undefined;
      if (!this.keepsLeader(plan.spares === undefined ? 'members' : 'strangers')) return undefined;
      if (!this.keepsLeadingAfterFailedTransfer(outsiders)) return undefined;
    }
    if (!hasFinalStep(plan, 'healing') || !this.heal([])) return undefined;
    if (plan.spares !== undefined && !this.settleMembership()) return undefined;
    this.setTargets(this.currentMembers());
    this.parts.watchers.close(this.members);
    const startMs = this.nowMs;
    if (!this.converge(() => this.allHaveConverged(plan))) return undefined;
    const convergedMs = this.nowMs - startMs;
    if (!this.waitForDiskCleanup()) return undefined;
    // Members that never learned of their removal may still run, and must not depose the leader.
    if (plan.spares !== undefined && !this.keepsLeader('strangers')) return undefined;
    if (plan.estranged === true && !this.keepsLeadingWithFollowerCutOff()) return undefined;
    if (hasFinalStep(plan, 'transfer') && !this.newestVoterCanLead()) return undefined;
    if (hasFinalStep(plan, 'expiry') && !this.leasesExpire()) return undefined;
    if (plan.rival === true && !this.survivesFormerLeaderCampaign()) return undefined;
    if (hasFinalStep(plan, 'removal') && !this.leaderCanBeRemoved()) return undefined;
    return convergedMs;
  }

  /** Heals the faults, then waits for delayed messages, including old votes, to arrive. */
  private heal(outsiders: readonly ResolvedOutsider[]): boolean {
    const { plan, world } = this.parts;
    world.nemesis.heal(outsiders);
    const delaysMs = plan.faults.map((fault) => (fault.kind === 'latency' ? fault.delayMs : 0));
    return this.wait(Math.max(0, ...delaysMs));
  }

  /** Runs the cluster for `ms`. Returns false if the run has ended. */
  private wait(ms: number): boolean {
    this.nowMs += ms;
    return this.parts.advance(this.nowMs);
  }

  /** Waits until requested membership changes are applied or abandoned. */
  private settleMembership(): boolean {
    const { requestTimeoutMs = 0 } = this.parts.plan.options.member;
    if (!this.wait(requestTimeoutMs + SETTLE_MS)) return false;
    this.setTargets([]);
    return this.converge(() => {
      const { leader } = this.parts.world;
      if (leader === undefined || leader.conf.votersOutgoing.length > 0) return false;
      // Wait until everything is applied: a committed membership change may still be pending.
      return leader.now.appliedIndex === leader.now.lastIndex;
    });
  }

  /** Returns the current members: all of them, or those in the leader's configuration. */
  private currentMembers(): readonly SimMember[] {
    const { members, leader } = this.parts.world;
    if (this.parts.plan.spares === undefined) return members;
    return members.filter(({ id }) => isMember(leader!.conf, id));
  }

  /** Returns the members to leave faulty while the rest heal; none if no majority would remain. */
  private outsiders(): readonly ResolvedOutsider[] {
    const { plan, world } = this.parts;
    if (plan.core === 'divergent') return this.outsideDivergentCore();
    const leader = world.leader?.id ?? 0;
    const resolved = (plan.outsiders ?? []).map((outsider) => {
      return { ...outsider, member: outsider.member === 'leader' ? leader : outsider.member };
    });
    const distinct = resolved.filter(({ member }, i) => {
      const isFirst = resolved.findIndex((other) => other.member === member) === i;
      return member >= 1 && member <= plan.members && isFirst;
    });
    // A member with a damaged log will refuse to start, so it counts as unavailable.
    const damaged = world.members.filter(({ wasDamaged }) => wasDamaged);
    const unavailable = new Set([
      ...distinct.map(({ member }) => member),
      ...damaged.map(({ id }) => id),
    ]);
    return 2 * unavailable.size < plan.members ? distinct : [];
  }

  private outsideDivergentCore(): readonly ResolvedOutsider[] {
    const { plan, world } = this.parts;
    const core = divergentMajority(world.members, plan.members);
    if (core.length === 0) return [];
    world.marks.hit('core of logs that differ');
    return world.members
      .filter(({ id }) => !core.includes(id))
      .map(({ id }) => ({ member: id, link: id % 2 === 0 ? 'cut' : 'down' }));
  }

  private setTargets(members: readonly SimMember[]): void {
    this.members = members.filter(({ isLost }) => !isLost);
    const { plan } = this.parts;
    const written = (plan.requests ?? []).flatMap(({ call }) => keysWrittenBy(call));
    const used = new Set([...plan.operations.map(({ key }) => key), ...written]);
    const keys = [...used].sort((a, b) => a - b);
    const idAt = (i: number): number => this.members[i % this.members.length]!.id;
    const reads = this.members.map(({ id }) => this.probe(id, 'read', PROBE_KEY));
    const writes = this.members.map(({ id }) => this.probe(id, 'write', PROBE_KEY));
    const keyReads =
      this.members.length > 0 ? keys.map((key, i) => this.probe(idAt(i), 'read', key)) : [];
    this.probeBatches = [reads, [...writes, ...keyReads]];
  }

  private probe(member: number, kind: PlannedKind, key: number): Probe {
    return { member, kind, key, client: this.nextClient++, state: 'waiting' };
  }

  private converge(hasConverged: () => boolean, missing?: () => string): boolean {
    const { world, plan } = this.parts;
    const { livenessMs } = plan.options;
    const endMs = this.nowMs + livenessMs;
    while (!hasConverged()) {
      if (this.nowMs >= endMs) {
        const text =
          missing?.() ?? `${this.describeNonConvergence()} ${livenessMs} ms after the healing`;
        world.report(livenessInvariant, text);
        return false;
      }
      if (!this.wait(POLL_MS)) return false;
      this.startProbes();
    }
    return true;
  }

  /** Waits for background work to finish and clean up its files. */
  private waitForDiskCleanup(): boolean {
    const { world, plan } = this.parts;
    const endMs = this.nowMs + plan.options.livenessMs;
    for (;;) {
      const diskLeak = this.members.map(describeDiskLeak).find((text) => text !== undefined);
      if (diskLeak === undefined) return true;
      if (this.nowMs >= endMs) {
        world.report(diskAtRestInvariant, diskLeak);
        return false;
      }
      if (!this.wait(POLL_MS)) return false;
    }
  }

  private startProbes(): void {
    if (this.parts.world.leader === undefined) return;
    for (const probe of this.pendingProbes() ?? []) {
      if (probe.state !== 'waiting') continue;
      probe.state = 'sent';
      const { member, kind, key, client } = probe;
      this.parts.clients.send({ atMs: 0, client, kind, key, member }, (ok) => {
        probe.state = ok ? 'served' : 'waiting';
      });
    }
  }

  private pendingProbes(): readonly Probe[] | undefined {
    return this.probeBatches.find((batch) => batch.some(({ state }) => state !== 'served'));
  }

  private majorityHasConverged(): boolean {
    if (this.pendingProbes() !== undefined) return false;
    const lastIndex = Math.max(...this.members.map(({ now }) => now.lastIndex));
    return this.members.every(({ isUp, now }) => isUp && now.appliedIndex === lastIndex);
  }

  private allHaveConverged(plan: SimPlan): boolean {
    const { world, clients, watchers } = this.parts;
    if (world.leader === undefined || clients.calls.open.size > 0) return false;
    if (this.pendingProbes() !== undefined || this.missingConnection() !== undefined) return false;
    const { lastIndex, revision } = world.leader.now;
    return (
      this.members.every(
        ({ isUp, now }) => isUp && now.appliedIndex === lastIndex && now.commitIndex === lastIndex,
      ) &&
      (plan.watchers === undefined || watchers.describeLaggard(revision) === undefined)
    );
  }

  /**
   * Checks that the leader is not deposed. Members that cannot hear the leader are harmless only
   * with pre-vote and check-quorum; removed members are harmless with check-quorum alone.
   */
  private keepsLeader(from: 'members' | 'strangers' = 'members'): boolean {
    const { plan, world } = this.parts;
    const { preVote, checkQuorum, electionTicks = 10, tickMs = 100 } = plan.options.member;
    if (checkQuorum === false || (preVote === false && from === 'members')) return true;
    const term = this.coreTerm();
    if (!this.wait(STABLE_ELECTION_TIMEOUTS * 2 * electionTicks * tickMs)) return false;
    if (this.coreTerm() === term) return true;
    const text = `the core was in term ${term} and is in term ${this.coreTerm()}`;
    world.report(stableLeaderInvariant, `${text} (${this.describeStates()})`);
    return false;
  }

  /** Checks that a follower cut off from the leader cannot get votes from the other members. */
  private keepsLeadingWithFollowerCutOff(): boolean {
    const { world, plan } = this.parts;
    const { leader } = world;
    const follower = this.members.find((member) => member !== leader && member.isUp);
    // Skip the check unless the other healthy members form a majority without this follower.
    const isMajorityLeft = 2 * (this.members.length - 1) > plan.members;
    if (leader === undefined || follower === undefined || !isMajorityLeft) return true;
    world.marks.hit('leader and follower estranged');
    world.network.cut(leader.id, follower.id);
    world.network.cut(follower.id, leader.id);
    if (!this.keepsLeader()) return false;
    world.network.healLink(leader.id, follower.id);
    world.network.healLink(follower.id, leader.id);
    return true;
  }

  /** Checks that the leader keeps leading and serving after a failed leadership transfer. */
  private keepsLeadingAfterFailedTransfer(outsiders: readonly ResolvedOutsider[]): boolean {
    const { world } = this.parts;
    const { leader } = world;
    const transferee = outsiders.find(({ link }) => link === 'down' || link === 'cut');
    if (transferee === undefined || leader === undefined || !this.members.includes(leader))
      return true;
    world.marks.hit('transfer in vain');
    leader.runtime!.enter(() => leader.driver?.node.transferLeader(transferee.member));
    this.setTargets(this.members);
    return this.converge(() => this.majorityHasConverged());
  }

  /** Checks that the most recently added voter can become leader. */
  private newestVoterCanLead(): boolean {
    const { world } = this.parts;
    const voters = world.leader?.conf.voters ?? [];
    const transferee = this.members.filter(({ id, isUp }) => isUp && voters.includes(id)).at(-1);
    return transferee === undefined || this.canLead(transferee);
  }

  private leasesExpire(): boolean {
    const { world, clients } = this.parts;
    const wait = new ExpiryWait(world, clients, clients.oracle!.leases);
    const missing = (): string =>
      `no leader stays until the leases expire (${this.describeStates()})`;
    return this.converge(() => wait.isOver(), missing);
  }

  /** Transfers leadership to `transferee`, retrying as an operator would. */
  private canLead(transferee: SimMember): boolean {
    return this.askLeader(
      (driver) => driver.node.transferLeader(transferee.id),
      () => this.parts.world.leader === transferee,
      () => `n${transferee.id} is a voter but cannot become leader (${this.describeStates()})`,
    );
  }

  /**
   * Checks that voters ignore a campaign by a former leader while the current leader is healthy,
   * even though they once elected it through a leadership transfer.
   */
  private survivesFormerLeaderCampaign(): boolean {
    const { world } = this.parts;
    const formerLeader = world.leader;
    const transferee = this.members.find((member) => member !== formerLeader && member.isUp);
    if (formerLeader === undefined || transferee === undefined) return true;
    if (!this.canLead(transferee)) return false;
    world.marks.hit('rival asks for an election');
    // Wait until all voters know the new leader; before that, they may legitimately grant a vote.
    if (!this.wait(SETTLE_MS)) return false;
    formerLeader.runtime?.enter(() => formerLeader.driver?.node.campaign());
    return this.keepsLeader();
  }

  /** Checks that a healthy cluster can remove its own leader. */
  private leaderCanBeRemoved(): boolean {
    const { world } = this.parts;
    const { leader } = world;
    if (leader === undefined || leader.conf.voters.length < 3) return true;
    const change = { kind: 'remove', id: leader.id } as const;
    // Skip the check if the state machine would reject the removal, e.g. of an unknown member.
    if (leader.driver!.machine.membershipRejection(change) !== undefined) return true;
    world.marks.hit('leader removed at the end');
    const isGone = (): boolean => world.leader?.conf.voters.includes(leader.id) === false;
    const remove = (driver: Driver): void => driver.changeMembership(change, () => undefined);
    return this.askLeader(remove, isGone) && this.staysRemoved(leader.id);
  }

  /** Tries to add a removed member again. `MemberRecords` reports it if that is not rejected. */
  private staysRemoved(id: NodeId): boolean {
    let isRejected = false;
    const change = { kind: 'add', member: simMemberRecord(id, false) } as const;
    const add = (driver: Driver): void =>
      driver.changeMembership(change, (outcome) => (isRejected ||= outcome instanceof KvError));
    return this.askLeader(add, () => isRejected);
  }

  /** Makes a request in the leader's process, and retries until `isDone()`. */
  private askLeader(
    request: (driver: Driver) => void,
    isDone: () => boolean,
    missing?: () => string,
  ): boolean {
    let requestedMs = -Infinity;
    return this.converge(() => {
      const { leader } = this.parts.world;
      if (leader === undefined) return false;
      if (isDone()) return true;
      if (this.nowMs - requestedMs >= RETRY_MS) {
        requestedMs = this.nowMs;
        leader.runtime!.enter(() => request(leader.driver!));
      }
      return false;
    }, missing);
  }

  private coreTerm(): number {
    return Math.max(...this.members.map(({ now }) => now.term));
  }

  private describeNonConvergence(): string {
    const { world, watchers } = this.parts;
    const probe = this.pendingProbes()?.find(({ state }) => state !== 'served');
    if (world.leader === undefined) return `no leader (${this.describeStates()})`;
    if (world.leader.conf.votersOutgoing.length > 0) return 'the configuration is still joint';
    if (probe !== undefined)
      return `no ${probe.kind} served by n${probe.member} (${this.describeStates()})`;
    const laggard = watchers.describeLaggard(world.leader.now.revision) ?? this.missingConnection();
    return laggard ?? `the members have not applied the same log (${this.describeStates()})`;
  }

  /** Describes a missing peer link, if any: every member must be able to reach all the others. */
  private missingConnection(): string | undefined {
    const { network } = this.parts.world;
    for (const { id } of this.members) {
      const other = this.members.find(
        (member) => member.id !== id && !network.hasPeer(id, member.id),
      );
      if (other !== undefined) return `n${other.id} is missing from the peers of n${id}`;
    }
    return undefined;
  }

  private describeStates(): string {
    const { members } = this.parts.world;
    const timeMs = this.parts.world.scheduler.nowUs / 1000;
    const describeStates = members.map(({ id, isUp, now }) =>
      isUp
        ? `n${id} ${now.role} term ${now.term} log ${now.lastIndex} commit ${now.commitIndex} ` +
          `applied ${now.appliedIndex}`
        : `n${id} down`,
    );
    return `at ${timeMs} ms: ${describeStates.join('; ')}`;
  }
}
