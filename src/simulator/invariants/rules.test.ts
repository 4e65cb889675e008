/** Tests the single-member invariants with states of correct and faulty members. */
import { encodeChange } from '../../reference/raft';
import type { ConfState, Entry, Message } from '../../reference/raft/types';
import { simMemberRecord } from '../cluster/membership';
import { BoundedLog, StoredLog } from './logs';
import { BoundedSnapshots, HeldLog } from './snapshots';
import { DurablePromises } from './durablePromises';
import { FreshReads } from './reads';
import type { SimMemberState, MemberView } from './invariant';
import { LeaderCommits } from './commits';
import { LeaderStays } from './elections';
import { EntryLedger } from './ledger';
import { MemberRecords, OneChange } from './membership';

const conf = (...voters: number[]): ConfState => {
  return { voters, learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
};

const state = (role: SimMemberState['role'], term: number, commitIndex = 0): SimMemberState => {
  return { role, term, commitIndex, lastIndex: 9, appliedIndex: 0, revision: 1 };
};

function member(now: SimMemberState, before?: SimMemberState, terms: number[] = []): MemberView {
  return { id: 1, now, before, conf: conf(1, 2, 3), termAt: (index) => terms[index] };
}

function newReporter() {
  const violations: string[] = [];
  return { violations, report: (_: unknown, details: string) => void violations.push(details) };
}

const entry = (index: number, term: number, type: Entry['type'] = 'normal'): Entry => {
  return { index, term, type, data: new Uint8Array(0) };
};

describe('the LeaderCommits invariant', () => {
  it('reports a leader that commits up to an entry of an older term', () => {
    const { violations, report } = newReporter();
    const rule = new LeaderCommits(report);
    rule.changed(member(state('leader', 3, 2), state('leader', 3), [0, 1, 3]));
    expect(violations).toEqual([]);
    rule.changed(member(state('leader', 5, 4), state('leader', 5, 2), [0, 1, 3, 3, 4]));
    expect(violations).toEqual(['n1 leads term 5 and commits up to entry 4, which is from term 4']);
  });
});

describe('the FreshReads invariant', () => {
  it('reports a read that misses an entry committed before it was requested', () => {
    const { violations, report } = newReporter();
    const ledger = new EntryLedger();
    const rule = new FreshReads(report, ledger);
    ledger.commit(4, { term: 1, by: 2, inTerm: 1 });
    const { requiredIndex } = rule;
    ledger.commit(5, { term: 1, by: 2, inTerm: 1 });
    rule.served(1, 4, requiredIndex);
    expect(violations).toEqual([]);
    rule.served(1, 4, rule.requiredIndex);
    expect(violations).toEqual([
      'n1 serves a read with entry 4 applied; when it was requested, entry 5 was committed',
    ]);
  });
});

describe('the LeaderStays invariant', () => {
  const response = (from: number, term: number): Message => {
    return { type: 'heartbeatResponse', from, to: 1, term } as Message;
  };
  const asLeader = state('leader', 4);
  const asFollower = state('follower', 4);

  function newRule() {
    const clock = { ms: 1_000 };
    const { violations, report } = newReporter();
    return { clock, violations, rule: new LeaderStays(report, 100, () => clock.ms) };
  }

  it('lets a leader step down without a quorum, for a newer term, or after its removal', () => {
    const { clock, violations, rule } = newRule();
    rule.changed(member(asFollower, asLeader));
    rule.arriving(1, response(2, 3));
    rule.changed(member(asFollower, asLeader));
    rule.arriving(1, response(2, 4));
    rule.changed(member(state('follower', 5), asLeader));
    rule.changed({ ...member(asFollower, asLeader), conf: conf(2, 3) });
    clock.ms += 101;
    rule.changed(member(asFollower, asLeader));
    expect(violations).toEqual([]);
  });

  it('reports a leader that steps down although a quorum has just responded', () => {
    const { clock, violations, rule } = newRule();
    rule.arriving(1, response(2, 4));
    clock.ms += 99;
    rule.changed(member(asFollower, asLeader));
    expect(violations).toEqual([
      'n1 steps down to follower in term 4, though a quorum (n1 n2 of n1 n2 n3) responded ' +
        'within 100 ms',
    ]);
  });
});

describe('the OneChange invariant', () => {
  function newRule(appliedIndex: number, log: readonly Entry[], leads: number | undefined = 3) {
    const { violations, report } = newReporter();
    const entriesFrom = (low: number) => log.filter(({ index }) => index >= low);
    return {
      violations,
      rule: new OneChange(report, () => ({ leads, appliedIndex, entriesFrom })),
    };
  }
  const change = { entries: [entry(7, 3, 'change')] };

  it('allows a membership change if the previous one is applied, or it has an older term', () => {
    const applied = newRule(5, [entry(5, 2, 'change'), entry(6, 3)]);
    applied.rule.onAppend(1, change);
    const waiting = [entry(5, 2, 'change')];
    const follower = newRule(4, waiting);
    follower.rule.onAppend(1, { entries: [entry(6, 3)] });
    const { rule, violations } = newRule(4, waiting);
    rule.onAppend(1, { entries: [entry(5, 2, 'change')] });
    expect([...applied.violations, ...follower.violations, ...violations]).toEqual([]);
  });

  it('reports a membership change while an earlier one is not applied', () => {
    const { violations, rule } = newRule(4, [entry(5, 2, 'change'), entry(6, 3)]);
    rule.onAppend(1, change);
    expect(violations).toEqual([
      'n1 begins a change with entry 7 in term 3, while the change in entry 5 is not applied ' +
        '(it has applied 4)',
    ]);
    const twoChanges = newRule(4, []);
    twoChanges.rule.onAppend(1, { entries: [entry(5, 3, 'change'), entry(6, 3, 'change')] });
    expect(twoChanges.violations).toHaveLength(1);
  });
});

describe('the OneChange invariant with a busy disk', () => {
  it('uses the applied index from when a membership change was proposed, not logged', () => {
    const { violations, report } = newReporter();
    const log = [entry(5, 2, 'change'), entry(6, 3)];
    const entriesFrom = (low: number) => log.filter(({ index }) => index >= low);
    const rule = new OneChange(report, () => ({ leads: 3, appliedIndex: 6, entriesFrom }));
    const stateAt = (lastIndex: number) => ({ ...state('leader', 3), lastIndex, appliedIndex: 4 });
    rule.changed(member(stateAt(7), stateAt(6)));
    rule.onAppend(1, { entries: [entry(7, 3, 'change')] });
    expect(violations).toHaveLength(1);
    rule.onAppend(1, { entries: [entry(7, 3, 'change')] });
    expect(violations).toHaveLength(1);
  });
});

describe('the MemberRecords invariant', () => {
  const view = (voters: readonly number[], records = voters) => {
    return { conf: conf(...voters), records: records.map((id) => simMemberRecord(id, false)) };
  };

  it('accepts a Raft configuration that matches the stored member list', () => {
    const { violations, report } = newReporter();
    const rule = new MemberRecords(report);
    rule.changedAt(1, 3, view([1, 2, 3]));
    rule.changedAt(1, 4, view([1, 2]));
    rule.changedAt(2, 3, view([1, 2, 3]));
    rule.changedAt(2, 4, { ...view([1, 5], [1, 2]), conf: { ...conf(5), votersOutgoing: [1] } });
    const changes = [{ type: 'addVoter', id: 5 }] as const;
    const change = { transition: 'auto', changes, context: new Uint8Array(0) } as const;
    rule.applied(
      1,
      { ...entry(5, 1, 'change'), data: encodeChange(change) },
      view([1, 2, 5], [1, 2]),
    );
    expect(violations).toEqual([]);
  });

  it('reports a configuration that differs from the member list, and a re-added member', () => {
    const { violations, report } = newReporter();
    const rule = new MemberRecords(report);
    rule.changedAt(1, 4, view([1, 2, 4], [1, 2]));
    rule.changedAt(1, 5, view([1]));
    rule.changedAt(1, 6, view([1, 2]));
    expect(violations).toEqual([
      'after entry 4 n1 uses voters n1 n2 n4 and learners none, ' +
        'but has stored voters n1 n2 and learners none',
      'after entry 6 the removed member n2 is listed again',
    ]);
  });
});

describe('the StoredLog invariant', () => {
  function newRule(terms: number[]) {
    const { violations, report } = newReporter();
    const log = {
      firstIndex: () => 1,
      lastIndex: () => terms.length - 1,
      term: (index: number) => terms[index],
    };
    return { violations, rule: new StoredLog(report, () => log), terms };
  }
  const snapshot = { index: 3, term: 2, conf: conf(1, 2, 3) };

  it('reports a log on disk that does not end with the entry written last', () => {
    const { violations, rule, terms } = newRule([0, 1, 1, 2]);
    rule.changed(member(state('follower', 2)));
    rule.onAppend(1, { entries: [entry(4, 2)] });
    terms.push(2);
    rule.synced(1);
    expect(violations).toEqual([]);
    rule.onAppend(1, { snapshot });
    rule.synced(1);
    expect(violations).toEqual(['the log of n1 ends at 4, but the last write ended at 3']);
  });

  it('reports terms that decrease along the log', () => {
    const { violations, rule } = newRule([0, 1, 3, 2]);
    rule.changed(member(state('follower', 3)));
    expect(violations).toEqual(['n1 restarts with term 2 at index 3, after term 3']);
  });
});

it('BoundedLog allows an overlong log only while the state syncs or a snapshot is sent', () => {
  const { violations, report } = newReporter();
  const logState = { ms: 1_000, entries: 400, isSendingSnapshot: false };
  const bound = { snapshotEntries: 5, catchUpEntries: 1, transactionMs: 75, tickMs: 50 };
  const rule = new BoundedLog(
    report,
    bound,
    () => logState,
    () => logState.ms,
  );
  const now = { ...state('follower', 1), lastIndex: 1_000 };
  const sample = (
    ms: number,
    entries: number,
    before?: SimMemberState,
    isSendingSnapshot = false,
  ): void => {
    Object.assign(logState, { ms, entries, isSendingSnapshot });
    rule.changed(member(now, before));
  };
  sample(1_000, 400, now);
  sample(1_199, 400, now);
  sample(1_200, 311, now);
  sample(1_300, 312, now);
  sample(1_500, 312);
  sample(1_600, 312, now, true);
  sample(5_000, 900, now, true);
  sample(5_001, 900, now);
  sample(5_200, 312, now);
  expect(violations).toEqual([]);
  sample(5_201, 312, now);
  expect(violations).toEqual(['n1 keeps 312 log entries; the limit is 311']);
});

it('HeldLog reports a leader that compacts entries following a snapshot it is sending', () => {
  const { violations, report } = newReporter();
  const holdBytes = 16 * 1024 * 1024;
  new HeldLog(report, holdBytes, () => 8).onChunkSent(1, 2, 7);
  new HeldLog(report, 4_096, () => 9).onChunkSent(1, 2, 7);
  expect(violations).toEqual([]);
  new HeldLog(report, holdBytes, () => 9).onChunkSent(1, 2, 7);
  expect(violations).toEqual(['n1 sends n2 a snapshot up to entry 7, but its log begins at 9']);
});

it('BoundedSnapshots reports two snapshots being written at the same time', () => {
  const { violations, report } = newReporter();
  const files = { generation: 1, names: ['a.creating', 'b.receiving', 'c.snap', 'd.snap'] };
  const list = () => files.names;
  const rule = new BoundedSnapshots(report, () => ({ generation: files.generation, list }));
  rule.changed(member(state('leader', 1)));
  files.names = ['a.creating', 'b.creating'];
  rule.changed(member(state('leader', 1)));
  expect(violations).toEqual([]);
  files.generation++;
  rule.changed(member(state('leader', 1)));
  expect(violations).toEqual(['n1 has 2 snapshots in progress: a.creating, b.creating']);
});

it('DurablePromises reports an acknowledgement of an entry that a later term replaced', () => {
  const { violations, report } = newReporter();
  const log = {
    hardState: { term: 2, vote: 0, commit: 0 },
    lastIndex: () => 3,
    term: (index: number) => [0, 1, 1, 2][index],
  };
  const rule = new DurablePromises(report, 3, () => log);
  rule.synced(1);
  const ack = (index: number, term: number): Message => {
    return { type: 'appendResponse', from: 1, to: 2, index, term, reject: false } as Message;
  };
  rule.sent(1, ack(2, 1));
  rule.sent(1, ack(3, 2));
  expect(violations).toEqual([]);
  rule.sent(1, ack(3, 1));
  expect(violations).toEqual([
    'n1 acknowledges entry 3 in term 1, but its disk holds one of term 2 there',
  ]);
});

it('DurablePromises reports a vote request for a term that is not synced', () => {
  const { violations, report } = newReporter();
  const log = { hardState: { term: 2, vote: 1, commit: 0 }, lastIndex: () => 3, term: () => 1 };
  const rule = new DurablePromises(report, 3, () => log);
  rule.synced(1);
  const request = (term: number): Message => {
    // Index 4 is past the synced log, which is allowed: a newer leader may have replaced it.
    return { type: 'vote', from: 1, to: 2, index: 4, term, reject: false } as Message;
  };
  rule.sent(1, request(2));
  expect(violations).toEqual([]);
  rule.sent(1, request(3));
  expect(violations).toEqual(['n1 asks for votes in term 3, but its disk says term 2']);
});
