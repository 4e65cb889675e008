/**
 * Injects membership changes and leadership transfers during other faults. A single change goes
 * through a member's driver; a replacement uses a joint configuration. Added members start empty.
 */
import { noBytes } from '../../reference/bytes/byteStrings';
import type { MembershipChange } from '../../reference/kv';
import { isMember } from '../../reference/raft/membership';
import type { NodeId } from '../../reference/raft/types';
import type { SimCluster } from '../cluster/simCluster';
import type { MembershipFault, TransferFault, HuntFault } from '../plan/faults';
import { simMemberRecord } from '../cluster/membership';
import type { SimMember } from '../cluster/simMember';
import type { InjectedFaults } from './injectedFaults';

/** Delay between adding a member and starting it. */
const JOIN_DELAY_MS = 30;

export class MembershipFaults {
  /** Members for which a change has been requested. */
  private readonly requestedIds = new Set<NodeId>();

  constructor(
    private readonly world: SimCluster,
    private readonly faults: InjectedFaults,
  ) {}

  /** Schedules the first start of a member that was just added to the cluster. */
  join(member: SimMember): void {
    member.isOutsideCluster = false;
    this.world.scheduler.after(JOIN_DELAY_MS * 1000, () => {
      if (member.isUp || !member.canStart) return;
      this.world.marks.hit('member added');
      this.world.start(member);
    });
  }

  handOver(leader: SimMember, fault: HuntFault): void {
    const { members, marks } = this.world;
    const transferee = members[(leader.id + fault.reach) % members.length]!;
    if (transferee === leader || leader.now.role !== 'leader') return;
    this.faults.inject(fault, [leader.id], 0);
    marks.hit('leadership handed over');
    leader.runtime!.enter(() => leader.driver?.node.transferLeader(transferee.id));
  }

  /** Adds a spare member or, if none is left, removes the member whose id follows the leader's. */
  addOrRemove(leader: SimMember, fault: HuntFault): void {
    const { members } = this.world;
    const spare = members.find(isSpare);
    this.faults.inject(fault, [leader.id], 0);
    if (spare !== undefined && !isMember(leader.conf, spare.id)) {
      request(leader, { kind: 'add', member: simMemberRecord(spare.id, false) });
    } else request(leader, { kind: 'remove', id: members[leader.id % members.length]!.id });
  }

  change(fault: MembershipFault): void {
    const asked = this.faults.find(fault.asked);
    const target = this.faults.find(fault.target);
    if (asked === undefined || target === undefined) return;
    const spare = this.world.members.find((one) => isSpare(one) && !this.requestedIds.has(one.id));
    if (spare === undefined) this.addAgain(asked);
    const id = requestChange(fault, asked, target, spare);
    if (id === undefined) return;
    this.requestedIds.add(id);
    this.faults.inject(fault, [id], fault.forMs);
  }

  /** Tries to re-add a removed member. That must fail, because it has old votes and an old log. */
  private addAgain(asked: SimMember): void {
    const removedMember = this.world.members.find(
      ({ isOutsideCluster, incarnations }) => isOutsideCluster && incarnations > 0,
    );
    if (removedMember === undefined) return;
    this.world.marks.hit('removed member added again');
    request(asked, { kind: 'add', member: simMemberRecord(removedMember.id, false) });
  }

  transfer(fault: TransferFault): void {
    const { leader } = this.world;
    const transferee = this.faults.find(fault.target);
    if (leader === undefined || transferee === undefined || transferee === leader) return;
    this.world.marks.hit('leadership handed over');
    this.countOverlap(leader, transferee.id);
    const { driver, runtime } = this.faults.find(fault.asked ?? leader.id) ?? leader;
    this.faults.inject(fault, [leader.id, transferee.id], fault.forMs, () => {
      runtime?.enter(() => {
        if (fault.retries === true) driver?.transferLeader(transferee.id, () => undefined);
        else driver?.node.transferLeader(transferee.id);
      });
    });
  }

  /** Counts the ways in which a transfer meets a membership change. */
  private countOverlap({ conf, now, log }: SimMember, transferee: NodeId): void {
    const { marks } = this.world;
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
  switch (change) {
    case 'add':
    case 'addLearner': {
      if (spare === undefined) return undefined;
      request(asked, { kind: 'add', member: simMemberRecord(spare.id, change === 'addLearner') });
      return spare.id;
    }
    case 'promote': {
      const [learner] = driver.node.conf.learners;
      if (learner === undefined || !isCaughtUp(asked, learner)) return undefined;
      request(asked, { kind: 'promote', id: learner });
      return learner;
    }
    case 'remove':
      request(asked, { kind: 'remove', id: target.id });
      return target.id;
    case 'demote': {
      if (!driver.node.conf.voters.includes(target.id)) return undefined;
      const changes = [{ type: 'addLearner', id: target.id }] as const;
      // An odd id is demoted through a joint configuration, in which it is still a voter.
      const transition = target.id % 2 === 1 ? 'implicit' : 'auto';
      runtime.enter(() => driver.node.proposeChange({ transition, changes, context: noBytes }));
      return target.id;
    }
    case 'replace': {
      if (spare === undefined || !isMember(driver.node.conf, target.id)) return undefined;
      const changes = [
        { type: 'addVoter', id: spare.id },
        { type: 'remove', id: target.id },
      ] as const;
      runtime.enter(() =>
        driver.node.proposeChange({ transition: 'auto', changes, context: noBytes }),
      );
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

function request({ driver, runtime }: SimMember, change: MembershipChange): void {
  runtime?.enter(() => driver?.changeMembership(change, () => undefined));
}

function isSpare({ isOutsideCluster, incarnations }: SimMember): boolean {
  return isOutsideCluster && incarnations === 0;
}
