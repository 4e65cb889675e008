/** Invariants about how a member becomes the leader, and stays it. */
import type { RaftNode } from '../../reference/raft';
import type { NodeId, Term, Message, Entry, Index } from '../../reference/raft/types';
import { Field, isQuorum, type Invariant, type MemberView, type Report } from './invariant';

/** Election safety (Raft paper, figure 3): two leaders of a term could commit conflicting data. */
export class ElectionSafety implements Invariant {
  readonly name = 'electionSafety';
  readonly sentence = 'At most one member is leader in a term.';
  readonly observedFieldBits = Field.role | Field.term;
  private readonly leaders = new Map<Term, NodeId>();

  /** `votersFor` returns the voters that have sent their vote for a member in a term. */
  constructor(
    private readonly report: Report,
    private readonly votersFor: (member: NodeId, term: Term) => readonly NodeId[],
  ) {}

  changed(member: MemberView): void {
    const { role, term } = member.now;
    if (role !== 'leader') return;
    const leader = this.leaders.get(term);
    if (leader === undefined) this.leaders.set(term, member.id);
    else if (leader !== member.id) {
      const votes = [leader, member.id].map((id) => this.describeVotes(id, term));
      const text = `n${leader} and n${member.id} are both leaders of term ${term}`;
      this.report(this, `${text} (${votes.join('; ')})`);
    }
  }

  private describeVotes(id: NodeId, term: Term): string {
    const voters = this.votersFor(id, term).map((voter) => `n${voter}`);
    return `votes for n${id}: ${voters.join(' ') || 'none'}`;
  }
}

/**
 * Recounts each election from the vote responses that were sent, under the winner's configuration.
 * Learners, removed members, duplicates and responses to other requests must not count.
 */
export class VoteAudit implements Invariant {
  readonly name = 'voteAudit';
  readonly sentence = 'The leader of a term was elected by a majority of its voters.';
  readonly sentTypes = ['voteResponse'] as const;
  readonly observedFieldBits = Field.role | Field.term;
  /** The candidate that each member voted for, by term. */
  private readonly votes = new Map<Term, Map<NodeId, NodeId>>();

  constructor(private readonly report: Report) {}

  sent(member: NodeId, message: Message): void {
    if (message.type !== 'voteResponse' || message.reject) return;
    const votes = this.votesOf(message.term);
    const before = votes.get(member);
    if (before !== undefined && before !== message.to) {
      this.report(
        this,
        `n${member} votes for n${message.to} in term ${message.term}, after voting for n${before}`,
      );
    }
    votes.set(member, message.to);
  }

  changed(member: MemberView): void {
    const { id, now, before } = member;
    if (before === undefined) this.restarted(id);
    // A candidate's vote for itself is not sent as a message.
    if (now.role === 'candidate') this.votesOf(now.term).set(id, id);
    if (now.role !== 'leader' || (before?.role === 'leader' && before.term === now.term)) return;
    this.elected(member);
  }

  /** Returns the members that have voted for `member` in `term`, including itself. */
  votersFor(member: NodeId, term: Term): readonly NodeId[] {
    return [...this.votesOf(term)].filter(([, to]) => to === member).map(([voter]) => voter);
  }

  private elected({ id, now, conf }: MemberView): void {
    const votes = this.votesOf(now.term);
    if (isQuorum(conf, (voter) => voter === id || votes.get(voter) === id)) return;
    const voters = this.votersFor(id, now.term).map((voter) => `n${voter}`);
    this.report(
      this,
      `n${id} leads term ${now.term} without a majority: its own vote and those of ` +
        `${voters.join(' ') || 'nobody'} ` +
        `among ${conf.voters.map((voter) => `n${voter}`).join(' ')}`,
    );
  }

  /** Forgets a restarted member's votes for itself: they may have been unsynced and lost. */
  private restarted(member: NodeId): void {
    for (const votes of this.votes.values()) {
      if (votes.get(member) === member) votes.delete(member);
    }
  }

  private votesOf(term: Term): Map<NodeId, NodeId> {
    let votes = this.votes.get(term);
    if (votes === undefined) this.votes.set(term, (votes = new Map<NodeId, NodeId>()));
    return votes;
  }
}

/**
 * A configuration takes effect when applied. A candidate with unapplied committed changes counts
 * votes under an old configuration; after two changes its majority may not overlap the current one.
 * A non-voter, such as a learner, must not campaign at all.
 */
export class CampaignConfig implements Invariant {
  readonly name = 'campaignConfig';
  readonly sentence =
    'A candidate is a voter, and has applied all membership changes that it knows are committed.';
  readonly observedFieldBits = Field.role;

  /** `entriesOf` returns a running member's log entries from `low` to the end. */
  constructor(
    private readonly report: Report,
    private readonly entriesOf: (member: NodeId, low: Index) => readonly Entry[],
  ) {}

  changed({ id, now, before, conf }: MemberView): void {
    const isCampaigning = now.role === 'preCandidate' || now.role === 'candidate';
    if (!isCampaigning || before?.role !== 'follower') return;
    if (!conf.voters.includes(id) && !conf.votersOutgoing.includes(id)) {
      this.report(this, `n${id} campaigns in term ${now.term} but is not a voter`);
      return;
    }
    const { appliedIndex, commitIndex } = now;
    if (appliedIndex >= commitIndex) return;
    const unappliedChange = this.entriesOf(id, appliedIndex + 1).find(
      ({ index, type }) => index <= commitIndex && type !== 'normal',
    );
    if (unappliedChange === undefined) return;
    this.report(
      this,
      `n${id} campaigns in term ${now.term} with entries up to ${appliedIndex} applied, while ` +
        `the change in entry ${unappliedChange.index} is committed`,
    );
  }
}

/** Raft state that only a leader has; it must be empty in any other role. */
type LeaderOnlyState = Pick<
  RaftNode,
  'pendingReads' | 'uncommittedBytes' | 'transferee' | 'snapshotWanted'
>;

/**
 * A leader's volatile state (Raft paper, figure 2) must be reset each term. A leftover read would
 * get a stale index, and leftover bytes would lower the next term's limit, both much later.
 */
export class LeaderState implements Invariant {
  readonly name = 'leaderState';
  readonly sentence = 'Pending reads, proposals and transfers of a leader end with its leadership.';
  readonly observedFieldBits = Field.role | Field.term;

  constructor(
    private readonly report: Report,
    private readonly stateOf: (member: NodeId) => LeaderOnlyState,
  ) {}

  changed({ id, now }: MemberView): void {
    if (now.role === 'leader') return;
    const { pendingReads, uncommittedBytes, transferee, snapshotWanted } = this.stateOf(id);
    const leftovers = [
      pendingReads > 0 && `${pendingReads} reads`,
      uncommittedBytes > 0 && `${uncommittedBytes} bytes of proposals`,
      transferee !== 0 && `a transfer to n${transferee}`,
      snapshotWanted && 'a snapshot request',
    ].filter((text) => text !== false);
    if (leftovers.length === 0) return;
    this.report(
      this,
      `n${id} is a ${now.role} in term ${now.term} but still has ${leftovers.join(', ')}`,
    );
  }
}

interface LastResponses {
  term: Term;
  /** Time of each member's last response in this term. */
  atMs: (number | undefined)[];
}

/**
 * Within its term, a leader steps down only if its quorum check fails or it is no longer a voter.
 * Stepping down earlier costs an election, and may leave a membership change unfinished.
 */
export class LeaderStays implements Invariant {
  readonly name = 'leaderStays';
  readonly sentence =
    'A leader that hears from a quorum stays leader until it learns of a newer term.';
  readonly arrivingTypes = ['heartbeatResponse', 'appendResponse'] as const;
  readonly observedFieldBits = Field.role;
  private readonly lastResponses: (LastResponses | undefined)[] = [];

  /** Responses count for `windowMs`, which must be below every member's CheckQuorum interval. */
  constructor(
    private readonly report: Report,
    private readonly windowMs: number,
    private readonly nowMs: () => number,
  ) {}

  arriving(member: NodeId, { type, term, from }: Message): void {
    if (type !== 'heartbeatResponse' && type !== 'appendResponse') return;
    const lastResponses = (this.lastResponses[member] ??= { term, atMs: [] });
    if (term < lastResponses.term) return;
    if (term > lastResponses.term) lastResponses.atMs = [];
    lastResponses.term = term;
    lastResponses.atMs[from] = this.nowMs();
  }

  changed(member: MemberView): void {
    const { now, before } = member;
    if (before?.role !== 'leader' || now.role === 'leader' || now.term !== before.term) return;
    if (member.conf.voters.includes(member.id)) this.steppedDown(member);
  }

  private steppedDown({ id, now, conf }: MemberView): void {
    const lastResponses = this.lastResponses[id];
    const sinceMs = this.nowMs() - this.windowMs;
    const hasResponded = (voter: NodeId): boolean =>
      voter === id ||
      (lastResponses?.term === now.term && (lastResponses.atMs[voter] ?? -1) > sinceMs);
    if (!isQuorum(conf, hasResponded)) return;
    const names = conf.voters.filter(hasResponded).map((voter) => `n${voter}`);
    this.report(
      this,
      `n${id} steps down to ${now.role} in term ${now.term}, though a quorum (${names.join(' ')} ` +
        `of ${conf.voters.map((v) => `n${v}`).join(' ')}) responded within ${this.windowMs} ms`,
    );
  }
}
