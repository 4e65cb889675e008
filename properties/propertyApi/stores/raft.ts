/**
 * A small Raft with single-server membership changes. It sends one entry per message, so it often
 * reaches the corner cases that Raft's safety rules exist for.
 *
 * A membership change takes effect as soon as its entry is in the log, committed or not.
 */

import type {
  MemberChange,
  NodeAnswer,
  NodeStart,
  Output,
  RaftOptions,
  Request,
  SansIoNode,
} from '../../../src/property';

export const raftBugs = [
  'a vote is not saved',
  'the log is not saved',
  'votes are granted without a log check',
  'the log match ignores the term',
  'entries of older terms are committed by count',
  'reads return uncommitted writes',
] as const;

export const membershipBugs = [
  'two membership changes can be pending at once',
  'a new leader changes the membership before its first commit',
] as const;

export interface ExampleRaftOptions {
  readonly bug?: (typeof raftBugs | typeof membershipBugs)[number] | undefined;
  /** Whether a leader starts its term with a no-op entry, as etcd's does. */
  readonly hasNoOp?: boolean;
}

export interface ExampleEntry {
  readonly term: number;
  readonly request?: Request;
  readonly voters?: readonly number[];
  /** Id of the client request to respond to when the entry is applied. */
  readonly id?: number;
}

export interface SavedState {
  readonly term: number;
  readonly vote: number | undefined;
  readonly log: readonly ExampleEntry[];
}

type Message = { readonly term: number } & (
  | { type: 'vote for me'; length: number; lastTerm: number }
  | { type: 'vote' }
  | {
      type: 'append';
      after: number;
      afterTerm: number;
      entry: ExampleEntry | undefined;
      commit: number;
    }
  | { type: 'appended'; length: number; hasMatched: boolean }
);

export const exampleRaft: RaftOptions<Message, ExampleRaftNode> = {
  stateOf: ({ term, role, vote = null, log, commit, voters }) => {
    const isLeader = role === 'leader';
    return { term, isLeader, vote, log, committed: commit, voters, confirmsReads: true };
  },
  promiseOf: (message) => {
    const { type, term } = message;
    if (type === 'vote for me') return { type: 'campaign', term };
    if (type === 'vote') return { type: 'vote', term };
    const isAck = type === 'appended' && message.hasMatched;
    return isAck ? { type: 'ack', term, index: message.length } : undefined;
  },
};

const ELECTION_TICKS = 8;
const HEARTBEAT_TICKS = 3;

export class ExampleRaftNode implements SansIoNode<Message, SavedState> {
  readonly id: number;
  term = 0;
  log: readonly ExampleEntry[] = [];
  commit = 0;
  vote: number | undefined;
  role: 'follower' | 'candidate' | 'leader' = 'follower';
  private readonly bug: ExampleRaftOptions['bug'];
  private applied = 0;
  private readonly values = new Map<string, string>();
  private votes = new Set<number>();
  /** The leader's matchIndex and nextIndex for each member. */
  private readonly matchIndexes = new Map<number, number>();
  private readonly nextIndexes = new Map<number, number>();
  private ticksLeft = 0;
  private messages: { to: number; message: Message }[] = [];
  private answers: NodeAnswer[] = [];

  constructor(
    private readonly self: NodeStart<SavedState>,
    private readonly options: ExampleRaftOptions,
  ) {
    const { bug } = options;
    this.bug = bug;
    this.id = self.id;
    if (self.saved !== undefined) {
      this.term = self.saved.term;
      if (bug !== 'the log is not saved') this.log = self.saved.log;
      if (bug !== 'a vote is not saved') this.vote = self.saved.vote;
    }
    this.resetElectionTimer();
  }

  tick(): Output<Message, SavedState> | undefined {
    if (--this.ticksLeft > 0) return undefined;
    if (this.role === 'leader') this.replicate();
    else this.campaign();
    return this.output();
  }

  request(request: Request, id: number): Output<Message, SavedState> {
    if (this.role !== 'leader') return this.reject(id, 'not the leader');
    if (request.f === 'get' && this.bug === 'reads return uncommitted writes') {
      const puts = this.log.filter((entry) => entry.request?.key === request.key);
      const value = puts.findLast((entry) => entry.request?.f === 'put')?.request?.value;
      this.answers.push({ id, value });
      return this.output();
    }
    return this.append({ term: this.term, request, id });
  }

  reconfigure(change: MemberChange, id: number): Output<Message, SavedState> {
    if (this.role !== 'leader') return this.reject(id, 'not the leader');
    const isChanging = this.log.findLastIndex((entry) => entry.voters !== undefined) >= this.commit;
    if (isChanging && this.bug !== 'two membership changes can be pending at once') {
      return this.reject(id, 'a membership change is pending');
    }
    // Until it commits in its own term, a leader may not know of its predecessor's pending change.
    const isNewLeader = this.termAt(this.commit) !== this.term;
    const earlyChangeBug = 'a new leader changes the membership before its first commit';
    if (isNewLeader && this.bug !== earlyChangeBug)
      return this.reject(id, 'nothing is committed in this term');
    const { voters } = this;
    const after =
      'joins' in change
        ? [...new Set([...voters, change.joins])]
        : voters.filter((voter) => voter !== change.leaves);
    if (after.length === 0) return this.reject(id, 'no voter would be left');
    this.self.note(`changes the voters to ${after.join(', ')}`);
    return this.append({ term: this.term, voters: after, id });
  }

  step(message: Message, from: number): Output<Message, SavedState> {
    if (message.term > this.term) {
      this.term = message.term;
      this.vote = undefined;
      this.role = 'follower';
    }
    if (message.term < this.term) return this.output();
    if (message.type === 'vote for me') {
      const ownTerm = this.termAt(this.log.length);
      const { lastTerm, length } = message;
      const isBehind = ownTerm > lastTerm || (ownTerm === lastTerm && this.log.length > length);
      const skipsLogCheck = this.bug === 'votes are granted without a log check';
      if ((this.vote ?? from) === from && (!isBehind || skipsLogCheck)) {
        this.vote = from;
        this.resetElectionTimer();
        this.send(from, { type: 'vote', term: this.term });
      }
    } else if (message.type === 'append') {
      this.handleAppend(message, from);
    } else if (message.type === 'vote' && this.role === 'candidate') {
      this.votes.add(from);
      this.becomeLeaderIfElected();
    } else if (message.type === 'appended' && this.role === 'leader') {
      const matchIndex = this.matchIndexes.get(from) ?? 0;
      if (message.hasMatched) this.matchIndexes.set(from, Math.max(matchIndex, message.length));
      this.nextIndexes.set(from, message.length);
      this.advanceCommit();
      if (!message.hasMatched || message.length < this.log.length) this.sendNext(from);
    }
    return this.output();
  }

  get voters(): readonly number[] {
    return this.log.findLast((entry) => entry.voters !== undefined)?.voters ?? this.self.voters;
  }

  private campaign(): void {
    this.resetElectionTimer();
    if (!this.voters.includes(this.id)) return;
    this.role = 'candidate';
    this.term++;
    this.vote = this.id;
    this.votes = new Set([this.id]);
    const { term, log } = this;
    for (const to of this.otherVoters) {
      this.send(to, {
        type: 'vote for me',
        term,
        length: log.length,
        lastTerm: this.termAt(log.length),
      });
    }
    this.becomeLeaderIfElected();
  }

  private becomeLeaderIfElected(): void {
    if (!this.isMajority((voter) => this.votes.has(voter))) return;
    this.self.note(`has the votes of ${[...this.votes].join(', ')}`);
    this.role = 'leader';
    this.matchIndexes.clear();
    this.nextIndexes.clear();
    for (const to of this.otherVoters) this.nextIndexes.set(to, this.log.length);
    if (this.options.hasNoOp === true) this.log = [...this.log, { term: this.term }];
    this.replicate();
  }

  private append(entry: ExampleEntry): Output<Message, SavedState> {
    this.log = [...this.log, entry];
    this.replicate();
    this.advanceCommit();
    return this.output();
  }

  private replicate(): void {
    this.ticksLeft = HEARTBEAT_TICKS;
    for (const to of this.otherVoters) this.sendNext(to);
  }

  private sendNext(to: number): void {
    const after = Math.min(this.nextIndexes.get(to) ?? this.log.length, this.log.length);
    this.nextIndexes.set(to, after);
    const { term, commit } = this;
    const entry = this.log[after];
    this.send(to, { type: 'append', term, after, afterTerm: this.termAt(after), entry, commit });
  }

  private handleAppend(
    { after, afterTerm, entry, commit }: Message & { type: 'append' },
    from: number,
  ): void {
    this.role = 'follower';
    this.resetElectionTimer();
    const { term } = this;
    const ignoresTerm = this.bug === 'the log match ignores the term';
    const hasMatched =
      after <= this.log.length && (this.termAt(after) === afterTerm || ignoresTerm);
    if (!hasMatched) {
      const length = Math.min(after - 1, this.log.length);
      this.send(from, { type: 'appended', term, length, hasMatched });
      return;
    }
    if (entry !== undefined && this.log[after]?.term !== entry.term) {
      this.log = [...this.log.slice(0, after), entry];
    }
    const length = after + (entry === undefined ? 0 : 1);
    this.send(from, { type: 'appended', term, length, hasMatched });
    this.apply(Math.min(commit, length));
  }

  private advanceCommit(): void {
    for (let length = this.log.length; length > this.commit; length--) {
      const isReplicated = this.isMajority(
        (voter) => voter === this.id || (this.matchIndexes.get(voter) ?? 0) >= length,
      );
      const commitsByCount = this.bug === 'entries of older terms are committed by count';
      if (!isReplicated || (this.termAt(length) !== this.term && !commitsByCount)) continue;
      this.apply(length);
      return;
    }
  }

  private apply(commit: number): void {
    this.commit = Math.max(this.commit, commit);
    for (; this.applied < this.commit; this.applied++) {
      const { request, id } = this.log[this.applied]!;
      const { f, key = '', value } = request ?? {};
      const oldValue = this.values.get(key);
      if (f === 'put') this.values.set(key, value as string);
      if (f === 'append') this.values.set(key, (oldValue ?? '') + (value as string));
      if (id !== undefined) this.answers.push({ id, value: f === 'get' ? oldValue : undefined });
    }
    // A removed leader steps down once its removal is committed.
    if (this.role === 'leader' && this.commit === this.log.length) {
      if (!this.voters.includes(this.id)) this.role = 'follower';
    }
  }

  private get otherVoters(): readonly number[] {
    return this.voters.filter((voter) => voter !== this.id);
  }

  private isMajority(predicate: (voter: number) => boolean): boolean {
    return this.voters.filter(predicate).length * 2 > this.voters.length;
  }

  private resetElectionTimer(): void {
    this.ticksLeft = ELECTION_TICKS + Math.floor(this.self.random() * ELECTION_TICKS);
  }

  private termAt(length: number): number {
    return this.log[length - 1]?.term ?? 0;
  }

  private reject(id: number, refused: string): Output<Message, SavedState> {
    this.answers.push({ id, refused });
    return this.output();
  }

  private send(to: number, message: Message): void {
    this.messages.push({ to, message });
  }

  private output(): Output<Message, SavedState> {
    const { term, vote, log, messages, answers } = this;
    this.messages = [];
    this.answers = [];
    return { saved: { term, vote, log }, messages, answers };
  }
}
