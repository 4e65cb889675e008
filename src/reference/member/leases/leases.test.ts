/** Tests lease handling with a fake clock and a fake member. */
import type { LeaseResponse, LeaseRequest } from '../../transport/transport';
import { NotServed } from '../notServed';
import {
  CHECKPOINT_MS,
  ELECTION_MS,
  LeaseMember,
  SELF_ID,
  TICK_MS,
} from '../../server/testing/leaseMember';

const foundReply = (seconds: number, remaining = seconds) => [
  { outcome: 'known', grantedSeconds: seconds, remainingSeconds: remaining },
];
const missingReply = [{ outcome: 'missing', grantedSeconds: 0, remainingSeconds: 0 }];
const revoke = (id: bigint) => ({ kind: 'leaseRevoke', id });

describe('lease handling on the leader', () => {
  it('proposes to revoke a lease only after it expires, and only in the current term', () => {
    const member = new LeaseMember();
    member.lead(2);
    member.grant(7n, 3);
    member.advance(2_900);
    expect(member.commands()).toEqual([]);
    member.advance(100);
    expect(member.proposed).toMatchObject([{ command: revoke(7n), term: 2 }]);
  });

  it('retries failed revocations, with at most 128 pending at a time', () => {
    const member = new LeaseMember();
    member.lead(2);
    for (let id = 1n; id <= 200n; id++) member.grant(id, 1);
    member.advance(1_000);
    expect(member.proposed).toHaveLength(128);
    member.advance(5_000);
    expect(member.proposed).toHaveLength(128);
    const rejection = new NotServed('tooManyRequests', true, 'full');
    for (const { done } of member.proposed.splice(0)) done(rejection);
    member.advance(100);
    expect(member.proposed).toHaveLength(128);
    for (const { command, done } of member.proposed.splice(0)) done(member.apply(command));
    member.advance(3_000);
    expect(member.proposed).toHaveLength(72);
  });

  it('renews a lease only after a quorum has confirmed its leadership', () => {
    const member = new LeaseMember();
    member.lead(2);
    member.grant(7n, 3);
    member.advance(1_000);
    const responses = member.request('renew', 7n);
    expect(responses).toEqual([]);
    member.confirm();
    expect(responses).toEqual(foundReply(3));
    member.advance(2_900);
    expect(member.commands()).toEqual([]);
  });

  it('confirms its leadership again if the quorum took longer than an election timeout', () => {
    const member = new LeaseMember();
    member.lead(2);
    member.grant(7n, 30);
    const responses = member.request('renew', 7n);
    const [late] = member.barriers.splice(0);
    member.runtime.advance(ELECTION_MS + 1);
    late!(undefined);
    expect(responses).toEqual([]);
    member.advance(TICK_MS);
    member.confirm();
    expect(responses).toEqual(foundReply(30));
  });

  it('forwards pending lease requests instead of serving them after losing leadership', () => {
    const member = new LeaseMember();
    member.lead(2);
    member.grant(7n, 1);
    const responses = [member.request('renew', 7n), member.request('timeToLive', 7n)];
    member.follow(3, 2);
    // The pending read barrier still succeeds, because the new leader confirms it.
    member.confirm();
    expect(responses).toEqual([[], []]);
    const request = { kind: 'leaseQuestion', to: 2, term: 3, id: 7n };
    expect(member.sent).toMatchObject([request, request]);
    member.advance(2_000);
    expect(member.commands()).toEqual([]);
  });

  it('starts tracking lease deadlines only after applying an entry of its own term', () => {
    const member = new LeaseMember();
    Object.assign(member.node, { role: 'leader', term: 5, leader: SELF_ID });
    member.leases.leaderChanged();
    const responses = member.request('renew', 7n);
    member.confirm();
    expect(responses).toEqual([]);
    // The grant is an entry from the previous term that is committed only now.
    member.apply({ kind: 'leaseGrant', id: 7n, ttlSeconds: 1 }, 4);
    member.advance(1_500);
    expect(member.commands()).toEqual([]);
    member.leases.applied(5);
    member.advance(TICK_MS);
    member.confirm();
    expect(responses).toEqual(foundReply(1, 2));
    // The lease gets its full TTL, plus an election timeout for renewals that were lost.
    member.advance(1_800);
    expect(member.commands()).toEqual([]);
    member.advance(100);
    expect(member.commands()).toEqual([revoke(7n)]);
  });

  it('does not count the time of a process pause against a lease', () => {
    const member = new LeaseMember();
    member.lead(2);
    member.grant(7n, 3);
    member.grant(8n, 1);
    member.advance(1_000);
    expect(member.commands()).toEqual([revoke(8n)]);
    member.runtime.advance(60_000);
    // After a process pause, queued requests may be handled before the first tick.
    const responses = member.request('renew', 7n);
    const expired = member.request('renew', 8n);
    member.confirm();
    expect(responses).toEqual(foundReply(3));
    expect(expired).toEqual(missingReply);
    member.advance(2_900);
    expect(member.commands()).not.toContainEqual(revoke(7n));
    member.advance(200);
    expect(member.commands()).toContainEqual(revoke(7n));
  });

  it('does not extend a lease by a pause that happened before its grant', () => {
    const member = new LeaseMember();
    member.lead(2);
    member.runtime.advance(60_000);
    // Grant a lease after the process pause, but before the first tick detects the pause.
    member.grant(7n, 3);
    member.advance(3_000);
    expect(member.commands()).toEqual([revoke(7n)]);
    member.apply({ kind: 'leaseGrant', id: 8n, ttlSeconds: 3 });
    member.follow(3, 2);
    member.runtime.advance(60_000);
    member.lead(4);
    member.advance(3_000 + ELECTION_MS);
    expect(member.commands()).toContainEqual(revoke(8n));
  });

  it('proposes TTL checkpoints for long leases, with at most one proposal in flight', () => {
    const member = new LeaseMember();
    member.lead(2);
    member.grant(7n, 60);
    member.grant(8n, 2);
    member.advance(2_000);
    for (const { command, done } of member.proposed.splice(0)) done(member.apply(command));
    member.grant(9n, 60);
    member.advance(3_100);
    const checkpoint = { id: 7n, remainingSeconds: 55 };
    const proposal = { kind: 'leaseCheckpoint', checkpoints: [checkpoint] };
    expect(member.commands()).toEqual([proposal]);
    // The next checkpoint is due, but must wait until the first one is applied.
    member.advance(2_000);
    expect(member.proposed).toHaveLength(1);
    member.proposed[0]!.done(member.apply(member.proposed[0]!.command));
    member.advance(TICK_MS);
    const next = { id: 9n, remainingSeconds: 55 };
    expect(member.commands()).toMatchObject([proposal, { checkpoints: [next] }]);
  });

  it('proposes no expiry or checkpoint that could hit a later lease with the same id', () => {
    const member = new LeaseMember();
    member.lead(2);
    for (const id of [5n, 6n]) member.grant(id, 1);
    for (const id of [7n, 8n]) member.grant(id, 60);
    member.unappliedRevocations.add(5n).add(7n);
    member.advance(1_000);
    expect(member.commands()).toEqual([revoke(6n)]);
    member.apply(member.proposed.shift()!.command);
    member.advance(CHECKPOINT_MS);
    expect(member.commands()).toMatchObject([{ checkpoints: [{ id: 8n }] }]);
  });

  it("clears a lease's TTL checkpoint in the log before it acknowledges a renewal", () => {
    const member = new LeaseMember();
    member.lead(2);
    member.grant(7n, 60);
    member.advance(CHECKPOINT_MS);
    const { command, done } = member.proposed.splice(0)[0]!;
    // The renewal must wait: the TTL checkpoint in flight would undo it once applied.
    const firstRenewal = member.request('renew', 7n);
    member.confirm();
    const reset = { kind: 'leaseCheckpoint', checkpoints: [{ id: 7n, remainingSeconds: 0 }] };
    expect(member.commands()).toEqual([reset]);
    expect(firstRenewal).toEqual([]);
    done(member.apply(command));
    const late = member.request('renew', 7n);
    member.confirm();
    expect(member.commands()).toEqual([reset, reset]);
    const [first, second] = member.proposed.splice(0);
    first!.done(member.apply(first!.command));
    expect(firstRenewal).toEqual(foundReply(60));
    second!.done(new NotServed('timeout', false, 'not applied'));
    expect(late).toEqual([]);
    member.advance(TICK_MS);
    member.confirm();
    expect(late).toEqual(foundReply(60));
    expect(member.proposed).toEqual([]);
  });

  it("clears a TTL checkpoint on renewal even if the checkpoint's proposal timed out", () => {
    const member = new LeaseMember();
    member.lead(2);
    member.grant(7n, 60);
    member.advance(CHECKPOINT_MS);
    member.proposed.splice(0)[0]!.done(new NotServed('timeout', false, 'indeterminate'));
    member.request('renew', 7n);
    member.confirm();
    expect(member.commands()).toMatchObject([{ kind: 'leaseCheckpoint' }]);
  });

  it('proposes the next TTL checkpoint even if the previous proposal failed', () => {
    const member = new LeaseMember();
    member.lead(2);
    member.grant(7n, 60);
    for (const isDefinite of [false, true, false]) {
      member.advance(CHECKPOINT_MS + TICK_MS);
      const [proposal, ...others] = member.proposed.splice(0);
      expect(proposal?.command).toMatchObject({ kind: 'leaseCheckpoint' });
      expect(others).toEqual([]);
      proposal!.done(new NotServed('timeout', isDefinite, 'indeterminate'));
    }
    member.advance(CHECKPOINT_MS);
    const { command, done } = member.proposed.splice(0)[0]!;
    done(member.apply(command));
    // No TTL checkpoint is in flight now, so the renewal is acknowledged without a log write.
    member.apply({ kind: 'leaseCheckpoint', checkpoints: [{ id: 7n, remainingSeconds: 0 }] });
    const responses = member.request('renew', 7n);
    member.confirm();
    expect(responses).toEqual(foundReply(60));
  });
});

describe('lease handling on a follower', () => {
  const response = (sequence: number, outcome: LeaseResponse['outcome']): LeaseResponse => {
    const seconds = outcome === 'known' ? 60 : 0;
    const times = { grantedSeconds: seconds, remainingSeconds: seconds };
    return { kind: 'leaseAnswer', from: 2, to: SELF_ID, sequence, outcome, ...times };
  };
  const sentRequests = (member: LeaseMember) => member.sent.splice(0) as LeaseRequest[];

  it('forwards a request to the leader, retries it, and returns only the first response', () => {
    const member = new LeaseMember();
    member.follow(3, 2);
    const responses = member.request('timeToLive', 7n);
    const [first] = sentRequests(member);
    expect(first).toMatchObject({ from: SELF_ID, to: 2, term: 3, ask: 'timeToLive', id: 7n });
    member.advance(600);
    expect(sentRequests(member)).toEqual([first]);
    member.leases.receive(response(first!.sequence + 1, 'known'));
    expect(responses).toEqual([]);
    member.leases.receive(response(first!.sequence, 'known'));
    member.leases.receive(response(first!.sequence, 'missing'));
    expect(responses).toEqual(foundReply(60));
    member.advance(5_000);
    expect(sentRequests(member)).toEqual([]);
  });

  it('resends a request at once if the leader changes, and on the next tick after "retry"', () => {
    const member = new LeaseMember();
    member.follow(3, 2);
    const responses = member.request('renew', 7n);
    const [first] = sentRequests(member);
    member.follow(4, 3);
    expect(sentRequests(member)).toMatchObject([{ to: 3, term: 4, sequence: first!.sequence }]);
    member.leases.receive(response(first!.sequence, 'retry'));
    expect(sentRequests(member)).toEqual([]);
    member.advance(TICK_MS);
    expect(sentRequests(member)).toHaveLength(1);
    member.leases.receive(response(first!.sequence, 'missing'));
    expect(responses).toEqual(missingReply);
  });

  it('fails a timed-out request with "noLeader" if no leader is known, else "timeout"', () => {
    const member = new LeaseMember();
    const leaderless = member.request('renew', 7n);
    expect(sentRequests(member)).toEqual([]);
    member.advance(3_900);
    expect(leaderless).toEqual([]);
    member.advance(100);
    expect(leaderless).toMatchObject([{ reason: 'noLeader' }]);
    member.follow(3, 2);
    const timedOut = member.request('renew', 7n);
    member.advance(4_000);
    expect(timedOut).toMatchObject([{ reason: 'timeout', certain: false }]);
  });

  it('rejects requests above the pending limit, and fails pending ones on shutdown', () => {
    const member = new LeaseMember();
    const waiting = [1n, 2n, 3n].map((id) => member.request('renew', id));
    expect(member.request('renew', 4n)).toMatchObject([
      { reason: 'tooManyRequests', certain: true },
    ]);
    member.leases.stop(new NotServed('stopped', false, 'the member is stopping'));
    for (const responses of waiting) expect(responses).toMatchObject([{ reason: 'stopped' }]);
    expect(member.request('renew', 5n)).toMatchObject([{ reason: 'stopped' }]);
  });

  it('responds "retry" to a forwarded request unless it is the leader of that term', () => {
    const member = new LeaseMember();
    const request = (term: number): LeaseRequest => {
      const envelope = { from: 2, to: SELF_ID, sequence: 99 };
      return { kind: 'leaseQuestion', ...envelope, term, ask: 'renew', id: 7n };
    };
    member.follow(3, 2);
    member.leases.receive(request(3));
    member.lead(4);
    member.grant(7n, 60);
    member.leases.receive(request(3));
    expect(member.sent.splice(0)).toEqual([
      { ...response(99, 'retry'), from: SELF_ID, to: 2 },
      { ...response(99, 'retry'), from: SELF_ID, to: 2 },
    ]);
    member.leases.receive(request(4));
    member.confirm();
    expect(member.sent).toEqual([{ ...response(99, 'known'), from: SELF_ID, to: 2 }]);
  });
});

describe('new leases', () => {
  it('get unique positive ids and a minimum TTL that outlasts an election', () => {
    const member = new LeaseMember();
    const ids = Array.from({ length: 100 }, () => member.leases.newId());
    expect(new Set(ids).size).toBe(100);
    for (const id of ids) expect(id > 0n && id < 2n ** 63n).toBe(true);
    expect(member.leases.ttlSecondsMin).toBe(2);
  });
});
