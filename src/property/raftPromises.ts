/**
 * Checks what Raft nodes promise each other, at the moment when a promise is made or broken. A
 * forgotten vote leads to two leaders only in rare plans, but shows here in the first.
 *
 * Invariant: a node's state is reported at each start, and before any message that relies on it. A
 * message may leave late, though, so no rule assumes that it describes the current state.
 */

import { getOrInsert } from '../../models/lookups';
import type { ClusterEvents } from './clusterEvents';
import { jsGlue, returnedText, type GlueNames } from './raftGlue';
import type { RaftState } from './raftInvariants';
import { TestMistake } from './testMistake';

/**
 * What a message promises. A `campaign` requests a vote, and a `vote` grants one. An `ack` says
 * that the log or snapshot matches the leader's up to `index`. Pre-votes promise nothing.
 */
export type RaftPromise =
  | { readonly type: 'campaign' | 'vote'; readonly term: number }
  | { readonly type: 'ack'; readonly term: number; readonly index: number };

/** The sets of voters that each need a majority. A joint configuration has two. */
type Configuration = readonly (readonly number[])[];

/** What was promised in one term. The arrays are indexed by node. */
class Term {
  /** The leader's state when it was elected. Every later entry of its log has this term. */
  leader: RaftState | undefined;
  /** The leader's latest configuration. */
  configuration: Configuration = [[]];
  /** Whether a majority has acknowledged an entry of this term. */
  isEstablished = false;
  readonly candidates: (RaftState | undefined)[] = [];
  readonly votes: (number | undefined)[] = [];
  readonly arrivedVotes: (number | undefined)[] = [];
  readonly acks: (number | undefined)[] = [];
  readonly arrivedAcks: (number | undefined)[] = [];
}

function lastIndexOf({ log, dropped = 0 }: RaftState): number {
  return dropped + log.length;
}

export function isQuorum(
  configuration: Configuration,
  agrees: (voter: number) => boolean,
): boolean {
  return configuration.every((voters) => 2 * voters.filter(agrees).length > voters.length);
}

function requireValid(promise: RaftPromise, glue: GlueNames): void {
  const { type, term } = promise;
  const isKnown =
    type === 'ack' ? Number.isInteger(promise.index) : ['campaign', 'vote'].includes(type);
  if (isKnown && Number.isInteger(term)) return;
  throw new TestMistake(
    `${glue.promises} must give the "type" campaign, vote or ack, an integer "term", and for an ` +
      `ack an integer "index"; got ${returnedText(promise)}`,
  );
}

/** The promises of one run. */
export class RaftPromises {
  private readonly terms = new Map<number, Term>();
  /** The latest state of each node since its start. */
  private readonly states: (RaftState | undefined)[] = [];
  private readonly promisedTerms: number[] = [];
  /** The terms of committed entries by index, which a compacted log no longer shows. */
  private readonly committedTerms: (number | undefined)[] = [];
  /** The highest index that some leader has had the right to commit. */
  private committable = 0;
  private messageCount = 0;
  /** By receiver and sender, the number of the latest message that has arrived. */
  private readonly heard: (number[] | undefined)[] = [];
  /** By receiver and sender, the sender's state at the latest message that promised nothing. */
  private readonly unstated: (RaftState | undefined)[][] = [];
  private readonly statedTypes = new Set<RaftPromise['type']>();
  private latestElectedTerm = -1;
  private latestCommittingTerm = -1;

  constructor(
    private readonly initialVoters: readonly number[],
    private readonly events: ClusterEvents,
    private readonly fail: (violation: string) => void,
    private readonly glue: GlueNames = jsGlue,
  ) {}

  get lacksCampaigns(): boolean {
    return this.statedTypes.has('vote') && !this.statedTypes.has('campaign');
  }

  isLeader(id: number): boolean {
    return this.states[id]?.isLeader === true;
  }

  started(id: number): void {
    this.states[id] = undefined;
  }

  /** Keeps `state`, so the caller must not change it afterwards. */
  observe(state: RaftState): void {
    const { id, term, committed, dropped = 0 } = state;
    const before = this.states[id];
    this.states[id] = state;
    const known = Math.min(committed, lastIndexOf(state));
    for (let index = Math.max(dropped, before?.committed ?? 0) + 1; index <= known; index++)
      this.committedTerms[index] ??= this.termAt(state, index);
    if (state.isLeader && this.termOf(term).leader === undefined) this.elect(state, before);
    if (this.termOf(term).leader?.id === id) this.followLeader(state, before);
    this.checkCommit(state, before);
    this.checkTermAndVote(state, before);
    for (const promised of this.terms.values()) this.checkEntries(state, promised);
  }

  /** Notes any message between nodes. Returns a function to call when it arrives. */
  sent(from: number, to: number, promise?: RaftPromise | null): () => void {
    const number = ++this.messageCount;
    const sender = this.states[from];
    if (promise) this.promised(from, to, promise);
    return () => {
      const heard = (this.heard[to] ??= []);
      heard[from] = Math.max(heard[from] ?? 0, number);
      if (promise) this.arrived(from, to, promise);
      else (this.unstated[to] ??= [])[from] = sender;
    };
  }

  private promised(from: number, to: number, promise: RaftPromise): void {
    requireValid(promise, this.glue);
    this.statedTypes.add(promise.type);
    const { type, term } = promise;
    const state = this.states[from];
    if (state === undefined)
      throw new TestMistake(`node ${from} must report its term and log before its first ${type}`);
    // A response to a heartbeat need not wait for the disk.
    if (type === 'ack' && promise.index === 0) return;
    this.promisedTerms[from] = Math.max(this.promisedTerms[from] ?? 0, term);
    if (type === 'ack') {
      this.acknowledge(state, to, term, promise.index);
    } else {
      if (type === 'vote') this.vote(state, to, term);
      else this.termOf(term).candidates[from] = state;
      this.events.report(type, from);
    }
    this.checkTermAndVote(state);
  }

  private arrived(from: number, to: number, promise: RaftPromise): void {
    const term = this.termOf(promise.term);
    if (promise.type === 'vote') term.arrivedVotes[from] = to;
    if (promise.type !== 'ack' || term.leader?.id !== to) return;
    term.arrivedAcks[from] = Math.max(term.arrivedAcks[from] ?? 0, promise.index);
    this.countAcks(term, promise.index);
  }

  /** Notes that a read arrives at a node. Returns a function to call when the node serves it. */
  beginRead(id: number): () => void {
    const { latestCommittingTerm, messageCount } = this;
    const asked = this.states[id];
    return () => {
      const state = this.states[id];
      // Any other node may pass on the response of a leader.
      if (!asked?.isLeader || !state?.isLeader || asked.term !== state.term) return;
      const { leader, isEstablished } = this.termOf(state.term);
      const read = `node ${id} serves a read as leader of term ${state.term}`;
      if (latestCommittingTerm > state.term)
        this.fail(`${read}, but term ${latestCommittingTerm} had committed before it arrived`);
      // A leader that has committed all entries of earlier terms cannot miss any.
      else if (!isEstablished && this.leaderTermAt(leader!, state.committed + 1) !== state.term)
        this.fail(`${read} before it has committed an entry of that term`);
      const configuration = this.configurationOf(state);
      const hasChanged = String(this.configurationOf(asked)) !== String(configuration);
      if (state.confirmsReads !== true || hasChanged) return;
      const hasConfirmed = (voter: number): boolean =>
        voter === id || (this.heard[id]?.[voter] ?? 0) > messageCount;
      if (!isQuorum(configuration, hasConfirmed))
        this.fail(`${read}, but no majority has confirmed that since the read arrived`);
    };
  }

  /** Blames the glue if it never stated a type of promise that node `id` seems to have received. */
  private omissionOf(
    type: 'vote' | 'ack',
    id: number,
    mayPromise: (sender: RaftState) => boolean,
  ): string {
    const isReceived = this.unstated[id]?.some((sender) => sender && mayPromise(sender));
    if (this.statedTypes.has(type) || isReceived !== true) return '';
    return `${this.glue.promises} has stated no "${type}" for any response, so it seems that `;
  }

  configurationOf({ voters = this.initialVoters, oldVoters }: RaftState): Configuration {
    return oldVoters?.length ? [voters, oldVoters] : [voters];
  }

  private termOf(term: number): Term {
    return getOrInsert(this.terms, term, () => new Term());
  }

  private leadersAfter(term: number): readonly RaftState[] {
    const leaders = [...this.terms.values()].flatMap(({ leader }) => leader ?? []);
    return leaders.filter((leader) => leader.term > term);
  }

  private termAt({ log, dropped = 0 }: RaftState, index: number): number | undefined {
    if (index === 0) return 0;
    return index > dropped ? log[index - 1 - dropped]?.term : this.committedTerms[index];
  }

  private leaderTermAt(leader: RaftState, index: number): number | undefined {
    return index > lastIndexOf(leader) ? leader.term : this.termAt(leader, index);
  }

  /** Whether the node has the leader's entry at `index`, and so all entries before it. */
  private matches(state: RaftState, leader: RaftState, index: number): boolean {
    if (index <= (state.dropped ?? 0)) return true;
    const own = this.termAt(state, index);
    return own !== undefined && own === (this.leaderTermAt(leader, index) ?? own);
  }

  private vote(voter: RaftState, to: number, term: number): void {
    const { votes, candidates } = this.termOf(term);
    const vote = `node ${voter.id} votes for node ${to} in term ${term}`;
    const first = (votes[voter.id] ??= to);
    if (first !== to) this.fail(`${vote}, but has already voted for node ${first}`);
    const candidate = candidates[to];
    // Once there is a leader, it may have changed either log since the vote was decided.
    if (candidate === undefined || this.latestElectedTerm >= term) return;
    const [ownIndex, index] = [lastIndexOf(voter), lastIndexOf(candidate)];
    const [ownTerm, lastTerm] = [this.termAt(voter, ownIndex), this.termAt(candidate, index)];
    if (ownTerm === undefined || lastTerm === undefined) return;
    if (ownTerm < lastTerm || (ownTerm === lastTerm && ownIndex <= index)) return;
    this.fail(
      `${vote}, whose log is behind: it ends with entry ${index} of term ${lastTerm}, and the ` +
        `voter's with entry ${ownIndex} of term ${ownTerm}`,
    );
  }

  private elect(state: RaftState, before: RaftState | undefined): void {
    const { id, term } = state;
    const promised = this.termOf(term);
    promised.leader = state;
    this.latestElectedTerm = Math.max(this.latestElectedTerm, term);
    // A candidate's own vote binds it only now. Some request votes while they still save it.
    this.vote(state, id, term);
    const hasVoted = (voter: number): boolean =>
      voter === id || promised.arrivedVotes[voter] === id;
    const configuration = this.configurationOf(state);
    if (isQuorum(configuration, hasVoted)) return;
    // A new leader may change the membership at once.
    if (before !== undefined && isQuorum(this.configurationOf(before), hasVoted)) return;
    const counts = configuration.map((all) => `${all.filter(hasVoted).length} of ${all.length}`);
    const votes = counts.length === 1 ? counts[0] : `${counts[0]} new and ${counts[1]} old`;
    const omission = this.omissionOf(
      'vote',
      id,
      (peer) => peer.term === term && (peer.vote ?? id) === id,
    );
    this.fail(
      `${omission}node ${id} leads term ${term} without a majority: it has received ${votes} ` +
        'votes, its own included',
    );
  }

  /** Takes a state of a term's leader, which may have committed and then stepped down. */
  private followLeader(state: RaftState, before: RaftState | undefined): void {
    const { id, term, committed } = state;
    const promised = this.termOf(term);
    const lastIndex = lastIndexOf(state);
    // An entry that changes the membership may be committed by either configuration.
    this.countAcks(promised, lastIndex);
    promised.configuration = this.configurationOf(state);
    this.countAcks(promised, lastIndex);
    if (!state.isLeader || !before?.isLeader || before.term !== term) return;
    if (!this.matches(state, promised.leader!, lastIndexOf(before)))
      this.fail(`node ${id} leads term ${term}, and has removed entries from its own log`);
    if (committed <= before.committed) return;
    this.latestCommittingTerm = Math.max(this.latestCommittingTerm, term);
    // A leader that counts itself towards the majority promises as much as a follower.
    if (
      !isQuorum(promised.configuration, (voter) => (promised.arrivedAcks[voter] ?? 0) >= committed)
    )
      promised.acks[id] = committed;
    this.events.report('commit', id);
  }

  /** Works out how far the leader may commit, if its own log reaches `lastIndex`. */
  private countAcks(promised: Term, lastIndex: number): void {
    const leader = promised.leader!;
    let [onMajority, onAll] = [Infinity, Infinity];
    for (const voters of promised.configuration) {
      const indexes = voters
        .map((voter) => (voter === leader.id ? lastIndex : (promised.arrivedAcks[voter] ?? 0)))
        .sort((left, right) => right - left);
      onMajority = Math.min(onMajority, indexes[indexes.length >> 1] ?? 0);
      onAll = Math.min(onAll, indexes.at(-1) ?? 0);
    }
    const isOwnEntry = this.leaderTermAt(leader, onMajority) === leader.term;
    promised.isEstablished ||= isOwnEntry;
    // An entry of an earlier term is safe only if every voter has it (Raft paper, section 5.4.2).
    this.committable = Math.max(this.committable, isOwnEntry ? onMajority : onAll);
  }

  private acknowledge(state: RaftState, to: number, term: number, index: number): void {
    const { leader, acks } = this.termOf(term);
    const ack = `node ${state.id} acknowledges entry ${index} to node ${to} in term ${term}`;
    if (leader?.id !== to) return this.fail(`${ack}, but that node does not lead this term`);
    // A deposed leader may still replicate under its old term, from a log that has since changed.
    const hasEntryOf = (source: RaftState): boolean => this.matches(state, source, index);
    if (state.term === term && !hasEntryOf(leader) && !this.leadersAfter(term).some(hasEntryOf))
      this.fail(`${ack}, but does not have the leader's entry there`);
    if (index <= (acks[state.id] ?? 0)) return;
    acks[state.id] = index;
    this.events.report('ack', state.id);
  }

  private checkCommit(state: RaftState, before: RaftState | undefined): void {
    const { id, committed, applied = 0, dropped = 0 } = state;
    const index = Math.max(committed, applied, dropped);
    // A cluster may start with committed entries, such as its configuration.
    if (this.latestElectedTerm < 0) this.committable = Math.max(this.committable, index);
    if (index > this.committable) {
      const omission = this.omissionOf('ack', id, (peer) => this.matches(peer, state, index));
      this.fail(
        `${omission}node ${id} treats entry ${index} as committed, but the acknowledgements that ` +
          `leaders have received commit only up to entry ${this.committable}`,
      );
    }
    if (before !== undefined && committed < before.committed)
      this.fail(`the commit index of node ${id} falls from ${before.committed} to ${committed}`);
  }

  private checkTermAndVote({ id, term, vote }: RaftState, before?: RaftState): void {
    const leastTerm = Math.max(this.promisedTerms[id] ?? 0, before?.term ?? 0);
    if (term < leastTerm) this.fail(`node ${id} is in term ${term}, after using term ${leastTerm}`);
    const { votes, leader } = this.termOf(term);
    // Some libraries replace the vote with the winner, which can elect nobody else.
    if (vote === undefined || vote === (votes[id] ?? vote) || vote === leader?.id) return;
    this.fail(`node ${id} has forgotten its vote for node ${votes[id]} in term ${term}`);
  }

  /** An acknowledged entry stays in the log or snapshot, unless a later leader lacks it. */
  private checkEntries(state: RaftState, { leader, acks }: Term): void {
    const { id } = state;
    if (leader === undefined) return;
    for (let index = acks[id] ?? 0; !this.matches(state, leader, index); acks[id] = --index) {
      const replacesEntry = (later: RaftState): boolean =>
        this.leaderTermAt(later, index) !== this.leaderTermAt(leader, index);
      if (this.leadersAfter(leader.term).some(replacesEntry)) continue;
      const promised = `${id === leader.id ? 'committed' : 'acknowledged'} in term ${leader.term}`;
      return this.fail(`node ${id} has lost entry ${index}, which it ${promised}`);
    }
  }
}
