/** Tests the invariants that limit wasted work, with efficient and wasteful message sequences. */
import { encodeMembershipChange } from '../../reference/kv';
import { encodeChange } from '../../reference/raft';
import type { Entry, Message, Role } from '../../reference/raft/types';
import { BoundedAppends } from './boundedAppends';
import type { MemberView } from './invariant';
import { NeededSnapshots } from './snapshots';
import { OneProposal } from './membership';
import { OneTransfer } from './transfers';
import { ReplicationProgress, ShortCatchUp } from './replication';

const TERM = 3;

function newReporter() {
  const violations: string[] = [];
  return { violations, report: (_: unknown, details: string) => void violations.push(details) };
}

function entries(from: number, count: number, bytes = 4): readonly Entry[] {
  return Array.from({ length: count }, (_, i) => {
    return { index: from + i, term: TERM, type: 'normal', data: new Uint8Array(bytes) };
  });
}

const append = (index: number, count: number, bytes?: number): Message => {
  return {
    type: 'append',
    from: 1,
    to: 2,
    term: TERM,
    index,
    entries: entries(index + 1, count, bytes),
  } as Message;
};

const response = (index: number, reject = false): Message => {
  return { type: 'appendResponse', from: 2, to: 1, term: TERM, index, reject } as Message;
};

const restarted = (id: number): MemberView => ({ id, before: undefined }) as MemberView;

describe('the BoundedAppends invariant', () => {
  const limits = { maxMessageBytes: 40, maxInflightMessages: 2, maxInflightBytes: 100 };

  it('allows an append of one entry of any size, but reports oversized batches', () => {
    const { violations, report } = newReporter();
    const rule = new BoundedAppends(report, limits);
    rule.sent(1, append(0, 1, 1_000));
    rule.arriving(1, response(1));
    rule.sent(1, append(1, 2));
    expect(violations).toEqual([]);
    rule.arriving(1, response(3));
    rule.sent(1, append(3, 2, 5));
    expect(violations).toEqual([
      'n1 sends n2 2 entries starting at 4 with 42 bytes in one append (limit 40)',
    ]);
  });

  it('reports an append that exceeds the in-flight window', () => {
    const { violations, report } = newReporter();
    const rule = new BoundedAppends(report, limits);
    rule.sent(1, append(0, 1));
    rule.sent(1, append(1, 1));
    // The connection broke, so everything is resent.
    rule.sent(1, append(0, 1));
    rule.sent(1, append(1, 1));
    rule.arriving(1, response(1));
    rule.sent(1, append(2, 1));
    // An empty append only probes the follower's position.
    rule.sent(1, append(3, 0));
    expect(violations).toEqual([]);
    rule.sent(1, append(3, 1));
    expect(violations).toEqual([
      'n1 sends n2 entry 4, while 2 appends with 40 bytes are not acknowledged (window: ' +
        '2 appends, 100 bytes)',
    ]);
  });

  it('forgets the appends in flight when a snapshot is sent', () => {
    const { violations, report } = newReporter();
    const rule = new BoundedAppends(report, { ...limits, maxInflightMessages: 1 });
    rule.sent(1, append(0, 1));
    rule.snapshotBegun(1, 2);
    rule.sent(1, append(1, 1));
    expect(violations).toEqual([]);
  });
});

describe('the ShortCatchUp invariant', () => {
  const violationsAfter = (rejections: number, terms = 1): readonly string[] => {
    const { violations, report } = newReporter();
    const rule = new ShortCatchUp(report, () => terms);
    for (let i = 0; i < rejections; i++) {
      rule.sent(1, append(20 - i, 0));
      rule.arriving(1, response(20 - i, true));
      // The rejection is duplicated.
      rule.arriving(1, response(20 - i, true));
    }
    return violations;
  };

  it('allows as many rejected appends as there are terms in the two logs, plus two', () => {
    expect(violationsAfter(4)).toEqual([]);
    expect(violationsAfter(6, 2)).toEqual([]);
    expect(violationsAfter(5)).toEqual([
      'n2 has rejected 5 appends from n1 in term 3 (the last at index 16), but their logs span ' +
        'only 1 and 1 terms',
    ]);
  });

  it('resets its count of rejected appends after a restart or an accepted append', () => {
    const { violations, report } = newReporter();
    const rule = new ShortCatchUp(report, () => 1);
    for (let i = 0; i < 9; i++) {
      rule.sent(1, append(20 - i, 0));
      rule.arriving(1, response(20 - i, true));
      if (i === 4) rule.changed(restarted(2));
      if (i === 2) rule.arriving(1, response(3));
    }
    expect(violations).toEqual([]);
  });
});

describe('the ReplicationProgress invariant', () => {
  it('reports a match index that decreases within a term', () => {
    const { violations, report } = newReporter();
    const leader = { role: 'leader' as Role, term: TERM, progress: [], match: 5 };
    const rule = new ReplicationProgress(
      report,
      () => ({ ...leader, matchIndexOf: () => leader.match }),
      () => 9,
    );
    rule.arriving(1, response(5));
    leader.match = 6;
    rule.arriving(1, response(6));
    leader.match = 0;
    leader.term++;
    rule.arriving(1, { ...response(0), term: TERM + 1 });
    leader.match = 4;
    rule.arriving(1, { ...response(4), term: TERM + 1 });
    expect(violations).toEqual([]);
    leader.match = 3;
    rule.arriving(1, { ...response(3), term: TERM + 1 });
    expect(violations).toEqual(['n1 had match index 4 for n2 in term 4, and has lowered it to 3']);
  });
});

describe('the NeededSnapshots invariant', () => {
  const sender = { term: TERM, firstIndex: 10, matchIndexOf: () => 8 };

  it('allows resending a snapshot until the follower has acknowledged it', () => {
    const { violations, report } = newReporter();
    const clock = { ms: 0 };
    const rule = new NeededSnapshots(
      report,
      () => sender,
      () => clock.ms,
    );
    rule.snapshotBegun(1, 2, 12);
    rule.snapshotBegun(1, 2, 12);
    rule.snapshotAcknowledged(1, 2, 12, TERM);
    rule.snapshotBegun(1, 2, 15);
    rule.snapshotAcknowledged(1, 2, 15, TERM);
    // The follower restarts and may have lost the snapshot.
    rule.changed(restarted(2));
    rule.snapshotBegun(1, 2, 14);
    rule.snapshotAcknowledged(1, 2, 14, TERM);
    rule.arriving(1, response(14, true));
    rule.snapshotBegun(1, 2, 14);
    rule.snapshotAcknowledged(1, 2, 14, TERM);
    // The snapshot was already queued when the acknowledgement arrived.
    rule.snapshotBegun(1, 2, 14);
    expect(violations).toEqual([]);
    clock.ms++;
    rule.snapshotBegun(1, 2, 14);
    expect(violations).toEqual([
      'n1 sends n2 a snapshot up to entry 14 in term 3, but it already has one up to entry 14',
    ]);
  });

  it('reports a snapshot when the log has the entries that the follower needs', () => {
    const { violations, report } = newReporter();
    const matches = [0, 9, 9];
    const clock = { ms: 0 };
    const rule = new NeededSnapshots(
      report,
      () => ({ ...sender, matchIndexOf: () => matches.shift() }),
      () => clock.ms,
    );
    // A member with an empty log needs a snapshot to learn the initial membership.
    rule.snapshotBegun(1, 3, 12);
    // The acknowledgement arrived when the snapshot was already queued.
    rule.arriving(1, response(9));
    rule.snapshotBegun(1, 2, 12);
    expect(violations).toEqual([]);
    clock.ms++;
    rule.snapshotBegun(1, 2, 13);
    expect(violations).toEqual([
      'n1 sends n2 a snapshot up to entry 13 in term 3, but the follower has entries up to 9, ' +
        'and the log of the leader begins at 10',
    ]);
  });
});

test('OneTransfer reports repeated TimeoutNow messages within one election timeout', () => {
  const { violations, report } = newReporter();
  const clock = { ms: 0 };
  const rule = new OneTransfer(report, 100, () => clock.ms);
  const sendTimeoutNow = (ms: number): void => {
    clock.ms = ms;
    rule.sent(1, { type: 'timeoutNow', to: 2, term: TERM } as Message);
  };
  // The leader retries an unreachable transferee a few times, then starts a new transfer.
  for (const ms of [90, 110, 120, 130, 140, 190, 211]) sendTimeoutNow(ms);
  expect(violations).toEqual([]);
  sendTimeoutNow(215);
  expect(violations).toEqual(['n1 sends n2 TimeoutNow 6 times in 95 ms in term 3']);
});

describe('the OneProposal invariant', () => {
  const change = (index: number, origin: number, sequence: number): Entry => {
    const context = encodeMembershipChange({ origin, sequence, change: { kind: 'remove', id: 3 } });
    const changes = [{ type: 'remove', id: 3 }] as const;
    const data = encodeChange({ transition: 'auto', changes, context });
    return { index, term: TERM, type: 'change', data };
  };

  it('reports a membership change that is logged twice, unless a follower forwarded it', () => {
    const { violations, report } = newReporter();
    const rule = new OneProposal(report, () => TERM, 0);
    rule.onAppend(1, { entries: [change(5, 1, 7), change(6, 1, 8), change(7, 2, 7)] });
    rule.onAppend(1, { entries: [change(8, 2, 7)] });
    expect(violations).toEqual([]);
    rule.onAppend(1, { entries: [change(9, 1, 7)] });
    expect(violations).toEqual([
      'n1 writes its change (remove) into the log of term 3 a second time, as entry 9',
    ]);
  });

  it('allows one empty entry for each forwarded membership change that is rejected', () => {
    const { violations, report } = newReporter();
    const rule = new OneProposal(report, () => TERM, 0);
    const forwarded = { type: 'propose', entries: [change(0, 2, 7)] } as unknown as Message;
    rule.onAppend(1, { entries: entries(5, 1, 0) });
    rule.arriving(1, forwarded);
    rule.onAppend(1, { entries: entries(6, 1, 0) });
    expect(violations).toEqual([]);
    rule.onAppend(1, { entries: entries(7, 1, 0) });
    expect(violations).toEqual([
      'n1 logs a rejected membership change as empty entry 7 in term 3 (2 rejected so far, ' +
        'but only 1 forwarded to it)',
    ]);
  });
});
