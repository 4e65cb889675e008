/**
 * Injects membership changes and leadership transfers during other faults. A single change goes
 * through a member's driver; a replacement uses a joint configuration. Added members start empty.
 */
import type { MembershipChange } from '../../reference/kv';
import type { NodeId } from '../../reference/raft/types';
import type { MembershipFault, TransferFault } from '../plan/faults';
import { leaderOf } from '../cluster/leaderOf';
import { isMember, simMemberRecord } from '../cluster/membership';
import { asRareHandler, type EventHandler } from '../devices/scheduler';
import type { SimMember } from '../cluster/simMember';
import type { NemesisParts, FaultRegistry } from './injectedFaults';

/** Delay between adding a member and starting it. */
const JOIN_DELAY_MS = 30;

export class MembershipFaults implements EventHandler {
  private readonly eventHandler = asRareHandler(this);
  /** Members for which a change has been requested. */
  private readonly requestedIds = new Set<NodeId>();

  constructor(
    private readonly parts: NemesisParts,
    private readonly registry: FaultRegistry,
  ) {}

  inject(fault: MembershipFault | TransferFault): void {
    if (fault.kind === 'transfer') this.transfer(fault);
    else this.change(fault);
  }

  /** Schedules the first start of a member that was just added to the cluster. */
  join(member: SimMember): void {
    const { scheduler } = this.parts;
    member.isOutsideCluster = false;
    scheduler.schedule(scheduler.nowUs + JOIN_DELAY_MS * 1000, this.eventHandler, 0, 0, member);
  }

  handle(_kind: number, _value: number, payload: unknown): void {
    const member = payload as SimMember;
    if (member.isUp || !member.canStart) return;
    this.parts.marks.hit('member added');
    this.parts.start(member);
  }

  private change(fault: MembershipFault): void {
    const requestedIds = this.registry.find(fault.asked);
    const target = this.registry.find(fault.target);
    if (requestedIds === undefined || target === undefined) return;
    const spare = this.parts.members.find(({ isOutsideCluster, incarnations, id }) => {
      return isOutsideCluster && incarnations === 0 && !this.requestedIds.has(id);
    });
    if (spare === undefined) this.addAgain(requestedIds);
    const id = requestChange(fault, requestedIds, target, spare);
    if (id === undefined) return;
    this.requestedIds.add(id);
    this.registry.undoAfter(this.registry.begin(fault, [id]), fault.forMs);
  }

  /** Tries to re-add a removed member. That must fail, because it has old votes and an old log. */
  private addAgain({ driver, runtime }: SimMember): void {
    const removedMember = this.parts.members.find(
      ({ isOutsideCluster, incarnations }) => isOutsideCluster && incarnations > 0,
    );
    if (removedMember === undefined) return;
    this.parts.marks.hit('removed member added again');
    const member = simMemberRecord(removedMember.id, false);
    runtime?.enter(() => driver?.changeMembership({ kind: 'add', member }, () => undefined));
  }

  private transfer(fault: TransferFault): void {
    const leader = leaderOf(this.parts.members);
    const transferee = this.registry.find(fault.target);
    if (leader === undefined || transferee === undefined || transferee === leader) return;
    const injected = this.registry.begin(fault, [leader.id, transferee.id]);
    this.parts.marks.hit('leadership handed over');
    this.countOverlap(leader, transferee.id);
    const { driver, runtime } = this.registry.find(fault.asked ?? leader.id) ?? leader;
    runtime?.enter(() => {
      if (fault.retries === true) driver?.transferLeader(transferee.id, () => undefined);
      else driver?.node.transferLeader(transferee.id);
    });
    this.registry.undoAfter(injected, fault.forMs);
  }

  /** Counts the ways in which a transfer meets a membership change. */
  private countOverlap({ conf, now, log }: SimMember, transferee: NodeId): void {
    const { marks } = this.parts;
    if (conf.learners.includes(transferee)) marks.hit('transfer to a learner');
    if (conf.votersOutgoing.length > 0) marks.hit('transfer in a joint configuration');
    const unapplied = log!.entries(now.appliedIndex + 1, log!.lastIndex() + 1, Infinity) ?? [];
    if (unapplied.some(({ type }) => type !== 'normal')) {
      marks.hit('transfer with a change pending');
    }
  }
}

/** Sends the membership change to member `asked`. Returns the affected member, if any. */
function requestChange(
  { change }: MembershipFault,
  asked: SimMember,
  target: SimMember,
  spare: SimMember | undefined,
): NodeId | undefined {
  const { driver, runtime } = asked;
  if (driver === undefined || runtime === undefined) return undefined;
  const request = (membershipChange: MembershipChange): void => {
    runtime.enter(() => driver.changeMembership(membershipChange, () => undefined));
  };
  switch (change) {
    case 'add':
    case 'addLearner': {
      if (spare === undefined) return undefined;
      request({ kind: 'add', member: simMemberRecord(spare.id, change === 'addLearner') });
      return spare.id;
    }
    case 'promote': {
      const [learner] = driver.node.conf.learners;
      if (learner === undefined || !isCaughtUp(asked, learner)) return undefined;
      request({ kind: 'promote', id: learner });
      return learner;
    }
    case 'remove':
      request({ kind: 'remove', id: target.id });
      return target.id;
    case 'demote': {
      if (!driver.node.conf.voters.includes(target.id)) return undefined;
      const changes = [{ type: 'addLearner', id: target.id }] as const;
      // An odd id is demoted through a joint configuration, in which it is still a voter.
      const transition = target.id % 2 === 1 ? 'implicit' : 'auto';
      const context = new Uint8Array(0);
      runtime.enter(() => driver.node.proposeChange({ transition, changes, context }));
      return target.id;
    }
    case 'replace': {
      if (spare === undefined || !isMember(driver.node.conf, target.id)) return undefined;
      const changes = [
        { type: 'addVoter', id: spare.id },
        { type: 'remove', id: target.id },
      ] as const;
      const context = new Uint8Array(0);
      runtime.enter(() => driver.node.proposeChange({ transition: 'auto', changes, context }));
      // Return the new voter so that it is not added again later, which could make it a learner.
      return spare.id;
    }
  }
}

/** As in etcd, a learner may be promoted once it has 90% of the log. */
function isCaughtUp({ driver }: SimMember, learner: NodeId): boolean {
  const node = driver!.node;
  if (node.role !== 'leader') return false;
  return (node.progressOf(learner)?.matchIndex ?? 0) >= 0.9 * node.lastIndex;
}
