/**
 * Tells removed members of their removal, as the real transport does: they keep dialling, and the
 * voters reject them. Only members that await confirmation of their removal need this.
 */
import type { NodeId } from '../../reference/raft/types';
import { RemovalQuorum } from '../../reference/transport/removalQuorum';
import type { SimCluster } from './simCluster';

/** Interval between a removed member's attempts to reach its peers. */
const REDIAL_MS = 50;

export class RemovalNotices {
  private readonly quorums = new Map<NodeId, RemovalQuorum>();

  constructor(private readonly world: SimCluster) {}

  /** Makes a removed member keep dialling its peers until they confirm its removal. */
  awaitConfirmation(member: NodeId): void {
    if (this.quorums.has(member)) return;
    this.quorums.set(member, new RemovalQuorum());
    this.redial(member);
  }

  private redial(member: NodeId): void {
    this.world.scheduler.after(REDIAL_MS * 1000, () => {
      if (this.isRemovalConfirmed(member)) this.world.removed(member);
      else this.redial(member);
    });
  }

  private isRemovalConfirmed(id: NodeId): boolean {
    const { network, members } = this.world;
    const { isUp, isPaused } = members[id - 1]!;
    if (!isUp || isPaused) return false;
    const quorum = this.quorums.get(id)!;
    const isPeer = (other: NodeId): boolean => network.hasPeer(id, other);
    return members.some((other) => {
      const voters = other.removed.get(id);
      if (voters === undefined || !other.isUp || other.isPaused) return false;
      if (network.isCut(id, other.id) || network.isCut(other.id, id)) return false;
      return quorum.recordRejection(other.id, voters, isPeer);
    });
  }
}
