/** Tests the vote and configuration invariants with states of correct and faulty members. */
import type { ConfState, Message } from '../../reference/raft/types';
import { ConfigAgreement } from './membership';
import type { SimMemberState, MemberView } from './invariant';
import { VoteAudit } from './elections';

const conf = (...voters: number[]): ConfState => {
  return { voters, learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
};

function newReporter() {
  const violations: string[] = [];
  return { violations, report: (_: unknown, details: string) => void violations.push(details) };
}

describe('the VoteAudit invariant', () => {
  const state = (role: SimMemberState['role'], term: number): SimMemberState => {
    return { role, term, commitIndex: 0, lastIndex: 0, appliedIndex: 0, revision: 1 };
  };
  const member = (id: number, now: SimMemberState, before?: SimMemberState): MemberView => {
    return { id, now, before, conf: conf(1, 2, 3), termAt: () => undefined };
  };
  const vote = (from: number, to: number, term: number): Message => {
    return { type: 'voteResponse', from, to, term, reject: false } as Message;
  };
  const follower = state('follower', 1);
  const candidate = state('candidate', 2);

  it('accepts a leader that has the votes of a majority', () => {
    const { violations, report } = newReporter();
    const audit = new VoteAudit(report);
    audit.changed(member(1, candidate, follower));
    audit.sent(2, vote(2, 1, 2));
    audit.changed(member(1, state('leader', 2), candidate));
    expect(violations).toEqual([]);
  });

  it('reports a double vote, and a leader elected by its own vote alone', () => {
    const { violations, report } = newReporter();
    const audit = new VoteAudit(report);
    audit.changed(member(1, candidate, follower));
    audit.sent(2, vote(2, 3, 2));
    audit.sent(2, vote(2, 1, 2));
    expect(violations).toEqual(['n2 votes for n1 in term 2, after voting for n3']);
    audit.changed(member(3, state('leader', 3), candidate));
    expect(violations[1]).toContain(
      'n3 leads term 3 without a majority: its own vote and those of nobody',
    );
  });

  it("counts a candidate's vote for itself, unless a crash erased it", () => {
    const { violations, report } = newReporter();
    const audit = new VoteAudit(report);
    audit.changed(member(1, candidate, follower));
    audit.sent(1, vote(1, 3, 2));
    expect(violations).toEqual(['n1 votes for n3 in term 2, after voting for n1']);
    audit.changed(member(2, candidate, follower));
    audit.changed(member(2, follower, undefined));
    audit.sent(2, vote(2, 3, 2));
    expect(violations).toHaveLength(1);
  });
});

describe('the ConfigAgreement invariant', () => {
  it("reports a member whose configuration differs from another's at the same index", () => {
    const { violations, report } = newReporter();
    const agreement = new ConfigAgreement(report);
    agreement.recordChange(1, 4, conf(1, 2, 3));
    agreement.recordChange(1, 9, conf(1, 2, 3, 4));
    agreement.checkConfAt(2, 8, conf(1, 2, 3));
    agreement.checkConfAt(1, 12, conf(1, 2, 3, 4));
    agreement.checkConfAt(3, 2, conf(1));
    expect(violations).toEqual([]);
    agreement.checkConfAt(2, 9, conf(1, 2, 3));
    expect(violations).toEqual(['after entry 9 n1 has voters 1 2 3 4, n2 has voters 1 2 3']);
  });
});
