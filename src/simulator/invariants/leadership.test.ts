/** Tests the invariants on gaining and losing leadership, with correct and faulty members. */
import type { Entry, Index, Message, ProgressStatus } from '../../reference/raft/types';
import { CampaignConfig, LeaderState } from './elections';
import type { SimMemberState, MemberView } from './invariant';
import { LeaderLease, LeasePromise, ServedReads } from './reads';
import { PromptCommit } from './commits';

const state = (role: SimMemberState['role'], appliedIndex = 0): SimMemberState => {
  return { role, term: 3, commitIndex: 7, lastIndex: 9, appliedIndex, revision: 1 };
};

const member = (now: SimMemberState, before?: SimMemberState): MemberView => {
  const conf = { voters: [1, 2, 3], learners: [], votersOutgoing: [], learnersNext: [] };
  return { id: 1, now, before, conf: { ...conf, autoLeave: false }, termAt: () => undefined };
};

function newReporter() {
  const violations: string[] = [];
  return { violations, report: (_: unknown, details: string) => void violations.push(details) };
}

describe('the LeaderState invariant', () => {
  const emptyState = { pendingReads: 0, uncommittedBytes: 0, transferee: 0, snapshotWanted: false };

  it("reports a follower that still has a leader's pending reads or proposals", () => {
    const { violations, report } = newReporter();
    const busyState = { pendingReads: 2, uncommittedBytes: 8, transferee: 3, snapshotWanted: true };
    new LeaderState(report, () => emptyState).changed(member(state('follower'), state('leader')));
    new LeaderState(report, () => busyState).changed(member(state('leader'), state('candidate')));
    expect(violations).toEqual([]);
    new LeaderState(report, () => busyState).changed(member(state('follower'), state('leader')));
    expect(violations).toEqual([
      'n1 is a follower in term 3 but still has 2 reads, 8 bytes of proposals, a transfer to n3, ' +
        'a snapshot request',
    ]);
  });
});

describe('the LeaderLease invariant', () => {
  it('reports an election while a leader of an older term holds a lease', () => {
    const { violations, report } = newReporter();
    const holders = (since: number) => (term: number) => (since < term ? [2] : []);
    const newLeader = member(state('leader'), state('candidate'));
    new LeaderLease(report, holders(newLeader.now.term)).changed(newLeader);
    new LeaderLease(report, holders(1)).changed(member(state('candidate'), state('follower')));
    expect(violations).toEqual([]);
    new LeaderLease(report, holders(1)).changed(newLeader);
    expect(violations).toEqual(['n1 is elected in term 3 while n2 has a lease']);
  });
});

describe('the CampaignConfig invariant', () => {
  const log: readonly Entry[] = ([5, 6, 7, 8] as const).map((index) => {
    const type = index === 6 || index === 8 ? 'change' : 'normal';
    return { index, term: 2, type, data: new Uint8Array(0) };
  });
  const entriesOf = (_: number, low: Index) => log.filter(({ index }) => index >= low);

  it('reports a campaign while a committed membership change is not applied', () => {
    const { violations, report } = newReporter();
    const rule = new CampaignConfig(report, entriesOf);
    rule.changed(member(state('preCandidate', 6), state('follower', 6)));
    rule.changed(member(state('follower', 5), state('follower', 5)));
    expect(violations).toEqual([]);
    rule.changed(member(state('preCandidate', 5), state('follower', 5)));
    expect(violations).toEqual([
      'n1 campaigns in term 3 with entries up to 5 applied, while the change in entry 6 is ' +
        'committed',
    ]);
  });
});

test('the CampaignConfig invariant reports a learner that campaigns', () => {
  const { violations, report } = newReporter();
  const rule = new CampaignConfig(report, () => []);
  const { conf, ...learner } = member(state('preCandidate', 7), state('follower', 7));
  rule.changed({ ...learner, conf: { ...conf, voters: [2, 3], votersOutgoing: [1, 2, 3] } });
  expect(violations).toEqual([]);
  rule.changed({ ...learner, conf: { ...conf, voters: [2, 3], learners: [1] } });
  expect(violations).toEqual(['n1 campaigns in term 3 but is not a voter']);
});

describe('the LeasePromise invariant', () => {
  const message = (type: Message['type'], term: number, transfer = false): Message => {
    return { type, from: 1, to: 2, term, transfer, reject: false } as Message;
  };

  function newRule() {
    const clock = { ms: 0 };
    const { violations, report } = newReporter();
    const current = { term: 3 };
    const rule = new LeasePromise(
      report,
      100,
      () => clock.ms,
      () => current.term,
    );
    rule.arriving(1, message('heartbeat', 3));
    return { clock, violations, rule, present: current };
  }

  it('allows a vote after the leader lease has expired, or during a leadership transfer', () => {
    const { clock, violations, rule } = newRule();
    rule.sent(1, message('voteResponse', 4));
    rule.sent(1, message('heartbeatResponse', 3));
    rule.sent(1, message('voteResponse', 3));
    rule.arriving(1, message('vote', 5, true));
    rule.sent(1, message('voteResponse', 5));
    clock.ms = 100;
    rule.sent(1, message('voteResponse', 6));
    expect(violations).toEqual([]);
  });

  it("allows a vote by a member whose term is newer than the leader's", () => {
    const { clock, violations, rule, present: current } = newRule();
    current.term = 4;
    clock.ms = 100;
    rule.arriving(1, message('heartbeat', 3));
    rule.sent(1, message('heartbeatResponse', 3));
    rule.sent(1, message('voteResponse', 4));
    expect(violations).toEqual([]);
  });

  it('reports a vote for another candidate before the leader lease has expired', () => {
    const { clock, violations, rule } = newRule();
    rule.sent(1, message('heartbeatResponse', 3));
    clock.ms = 99;
    rule.sent(1, message('voteResponse', 4));
    expect(violations).toEqual([
      'n1 votes for n2 in term 4, 99 ms after it heard the leader of term 3, whose lease is 100 ms',
    ]);
  });
});

test('the PromptCommit invariant reports an uncommitted entry that a quorum has', () => {
  const { violations, report } = newReporter();
  const matches = [9, 9, 7, 7];
  const progress = matches.map((matchIndex, i) => ({ id: i + 1, matchIndex }) as ProgressStatus);
  const rule = new PromptCommit(report, () => progress);
  const { conf, ...leader } = member(state('leader'), state('leader'));
  const view = { ...leader, termAt: () => 3 };
  rule.changed({ ...view, conf: { ...conf, voters: [1, 2, 3, 4] } });
  rule.changed({ ...view, conf: { ...conf, voters: [1, 2, 3] }, termAt: () => 2 });
  expect(violations).toEqual([]);
  rule.changed({ ...view, conf: { ...conf, voters: [1, 2, 3] } });
  expect(violations).toEqual([
    'n1 has commit index 7, but entry 9 was acknowledged by a quorum: n1 n2',
  ]);
});

test('the ServedReads invariant reports a read that waits for an applied index', () => {
  const { violations, report } = newReporter();
  new ServedReads(report, () => 6).changed(member(state('follower', 5)));
  new ServedReads(report, () => undefined).changed(member(state('follower', 5)));
  expect(violations).toEqual([]);
  new ServedReads(report, () => 5).changed(member(state('follower', 5)));
  expect(violations).toEqual(['n1 has applied entry 5, but reads still wait for entry 5']);
});
