/** Counts elections and leader changes for the coverage marks. */
import type { NodeId, Term } from '../../reference/raft/types';
import type { SimMember } from '../cluster/simMember';
import type { Marks } from './marks';

export class LeaderMarks {
  private newestLeader: NodeId = 0;
  private newestTerm: Term = 0;

  constructor(
    private readonly marks: Marks,
    private readonly members: readonly SimMember[],
  ) {}

  elected(leader: SimMember): void {
    this.marks.hit('leader elected');
    if (this.newestLeader !== 0 && this.newestLeader !== leader.id) {
      this.marks.hit('leader replaced');
      const previous = this.members[this.newestLeader - 1]!;
      if (previous.isUp && previous.now.role === 'leader') this.marks.hit('two leaders at a time');
    }
    if (leader.now.term > this.newestTerm) {
      this.newestLeader = leader.id;
      this.newestTerm = leader.now.term;
    }
  }
}
