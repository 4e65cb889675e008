/**
 * Injects and heals the faults of the plan. Each fault ends after its duration, and `heal` ends the
 * rest, so that none can fail the liveness phase. Symbolic targets are resolved on injection; a
 * fault without a target does nothing. Overlapping faults are counted, and heal in any order.
 */
import type { NodeId } from '../../reference/raft/types';
import type { SimCluster } from '../cluster/simCluster';
import type { AskFault, SimFault, HuntFault, HuntMoment, InterruptFault } from '../plan/faults';
import { injectDeviceFault } from './deviceFaults';
import { MembershipFaults } from './membershipFaults';
import { StateTriggers } from './stateTriggers';
import type { CoverageMark } from '../trace/marks';
import { cutLinks, pairs, type DirectedLink } from '../plan/partitions';
import type { Outsider, ResolvedOutsider, SimOperation, PlannedKind } from '../plan/plan';
import type { SimMember } from '../cluster/simMember';
import { InjectedFaults } from './injectedFaults';

/** For each member state that can trigger a fault, the coverage counter to increment. */
const countersByTrigger: Partial<Record<HuntMoment, CoverageMark>> = {
  torn: 'power lost between two writes',
  committed: 'leader struck as it committed',
  proposed: 'leader struck with a change proposed',
  leaving: 'leader struck as it handed over',
  delivered: 'leader struck at a delivered snapshot',
  installed: 'struck as a snapshot was installed',
};

/** Client number of the first triggered request; each request uses a new client. */
const FIRST_CLIENT = 500;

export class Nemesis {
  readonly triggers: StateTriggers;
  readonly membership: MembershipFaults;
  private readonly faults: InjectedFaults;
  private nextClient = FIRST_CLIENT;

  /** `ask` sends an unplanned client operation at once. */
  constructor(
    private readonly world: SimCluster,
    private readonly ask: ((operation: SimOperation) => void) | undefined,
  ) {
    this.faults = new InjectedFaults(world);
    this.membership = new MembershipFaults(world, this.faults);
    this.triggers = new StateTriggers(world, (target, fault) =>
      this.injectTriggered(target, fault),
    );
  }

  plan(faults: readonly SimFault[]): void {
    for (const fault of faults) this.faults.unlessHealed(fault.atMs, () => this.inject(fault));
  }

  /** Injects a fault that was waiting for a member to reach a certain state, such as "elected". */
  private injectTriggered(target: SimMember, fault: HuntFault | AskFault | InterruptFault): void {
    if (fault.kind === 'ask') return this.sendRequests(target, fault);
    if (fault.kind === 'interrupt') {
      this.world.marks.hit('snapshot interrupted');
      return this.faults.takeDown(fault, [target]);
    }
    const mark = countersByTrigger[fault.moment];
    if (mark !== undefined) this.world.marks.hit(mark);
    if (fault.action === 'handOver') this.membership.handOver(target, fault);
    else if (fault.action === 'change') this.membership.addOrRemove(target, fault);
    else this.isolate(target, fault);
  }

  /** Cuts a member off from all but `reach` others, and crashes it if the fault says so. */
  private isolate(target: SimMember, fault: HuntFault): void {
    const { world, faults } = this;
    const size = world.members.length;
    const isSplitOff = (id: NodeId): boolean => id === target.id || id > world.plan.members;
    const links = pairs(size, (from, to) => {
      if (fault.action === 'secede') return isSplitOff(from) !== isSplitOff(to);
      if (from !== target.id && to !== target.id) return false;
      const other = from === target.id ? to : from;
      return (other - target.id + size) % size > fault.reach;
    });
    if (fault.action === 'secede') world.marks.hit('seceded at a change');
    faults.inject(fault, [target.id], fault.downMs, () => {
      const reconnect = this.cut(links);
      if (fault.action === 'crash') world.stop(target, 'crash');
      return () => {
        reconnect();
        faults.restart(target);
      };
    });
  }

  /** Writes to the target, and then reads from every member in rounds. */
  private sendRequests(target: SimMember, fault: AskFault): void {
    const { key, rounds, everyMs } = fault;
    const send = (kind: PlannedKind, member: NodeId): void =>
      this.ask?.({ atMs: 0, client: this.nextClient++, kind, key, member });
    const readEverywhere = (): void => {
      for (const { id, isUp } of this.world.members) if (isUp) send('read', id);
    };
    this.faults.inject(fault, [target.id], rounds * everyMs);
    this.world.marks.hit('asked at a rare moment');
    send('write', target.id);
    readEverywhere();
    for (let round = 1; round <= rounds; round++) {
      this.faults.unlessHealed(round * everyMs, readEverywhere);
    }
  }

  /**
   * Ends all faults and injects no more. The members in `outsiders` stay faulty as the plan
   * specifies, and members with damaged logs stay down.
   */
  heal(outsiders: readonly ResolvedOutsider[] = []): void {
    this.faults.undoAll();
    this.world.network.heal();
    const faultyLinks = new Map(outsiders.map((outsider) => [outsider.member, outsider.link]));
    for (const member of this.world.members) {
      member.disk.clearFailures();
      member.disk.capacityBytes = Infinity;
      member.extraSyncMs = 0;
      member.runtime?.resume();
      if (faultyLinks.get(member.id) === 'down') {
        if (member.isUp) this.world.stop(member, 'kill');
      } else this.faults.restart(member);
    }
    const bridge = this.world.members.find(({ id, isLost }) => !faultyLinks.has(id) && !isLost)?.id;
    const links = pairs(
      this.world.members.length,
      (a, b) => faultyLinks.has(a) || faultyLinks.has(b),
    );
    this.cut(links.filter(([from, to]) => isCutOff(faultyLinks, from, to, bridge)));
  }

  /** Restarts a member that exits on an injected disk error after all faults were healed. */
  failed(member: SimMember): void {
    if (this.faults.isHealed) this.world.scheduler.after(0, () => this.faults.restart(member));
  }

  private inject(fault: SimFault): void {
    const { faults } = this;
    const { members, marks, network } = this.world;
    switch (fault.kind) {
      case 'powerLoss': {
        marks.hit('all members lost power');
        const running = members.filter(({ isUp }) => isUp);
        return faults.takeDown(fault, running);
      }
      case 'partition': {
        const ids = fault.group.flatMap((target) => faults.find(target)?.id ?? []);
        const group = [...new Set(ids)].sort((a, b) => a - b);
        const links = cutLinks(fault.shape, members.length, group);
        if (links.length === 0) return;
        marks.hit('link cut');
        return faults.inject(fault, group, fault.forMs, () => this.cut(links));
      }
      case 'disturb':
        return faults.inject(fault, [], fault.forMs, () => {
          network.disturb(fault.lossPercent, fault.duplicatePercent);
          return () => network.disturb(-fault.lossPercent, -fault.duplicatePercent);
        });
      case 'transfer':
        return this.membership.transfer(fault);
      case 'membership':
        return this.membership.change(fault);
      case 'interrupt':
      case 'hunt':
      case 'ask':
        return faults.inject(fault, [], fault.forMs, () => this.triggers.arm(fault));
      default:
        return injectDeviceFault(faults, fault);
    }
  }

  /** Cuts the links, and returns the function that heals them. */
  private cut(links: readonly DirectedLink[]): () => void {
    const { network } = this.world;
    for (const link of links) network.cut(...link);
    return () => links.forEach((link) => network.healLink(...link));
  }
}

/** Whether a link stays cut in the phase in which only a majority of the members is healed. */
function isCutOff(
  faultyLinks: ReadonlyMap<NodeId, Outsider['link']>,
  from: NodeId,
  to: NodeId,
  bridge: NodeId | undefined,
): boolean {
  const sender = faultyLinks.get(from);
  const receiver = faultyLinks.get(to);
  // Cut the link between two faulty members, so that they cannot form a second group.
  if (sender !== undefined && receiver !== undefined) return true;
  if (sender !== undefined) return sender !== 'outbound' && !(sender === 'bridge' && to === bridge);
  return receiver !== 'inbound' && !(receiver === 'bridge' && from === bridge);
}
