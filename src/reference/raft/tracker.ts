/**
 * The active configuration with the progress of its members.
 *
 * Members are iterated in id order, so the order of messages is deterministic. The progress of
 * incoming and outgoing voters is kept in two arrays, so computing a quorum allocates nothing.
 */
import type { ConfState, Index, NodeId } from './types';
import { emptyConf, membersOf } from './membership';
import { Progress } from './progress';
import { jointVote, majorityIndex, type VoteResult } from './quorum';

export class Tracker {
  conf: ConfState = emptyConf;
  /** All members, ascending by id. */
  members: readonly Progress[] = [];
  private byId = new Map<NodeId, Progress>();
  private incoming: readonly Progress[] = [];
  private outgoing: readonly Progress[] = [];
  /** Buffer for quorum calculations. Not a Float64Array: V8 would treat the indices as floats. */
  private readonly scratch: number[] = [];

  constructor(
    private readonly inflightMessagesMax: number,
    private readonly inflightBytesMax: number,
  ) {}

  get(id: NodeId): Progress | undefined {
    return this.byId.get(id);
  }

  /**
   * Activates `conf`. New members and those in `added` start at `nextIndex` and are marked active,
   * so that CheckQuorum does not count them as down before they had time to respond.
   */
  install(conf: ConfState, added: readonly NodeId[], nextIndex: Index): void {
    const addedIds = new Set(added);
    const learners = new Set(conf.learners);
    const previous = this.byId;
    this.byId = new Map();
    for (const id of membersOf(conf)) {
      const learner = learners.has(id);
      let progress = addedIds.has(id) ? undefined : previous.get(id);
      if (progress === undefined) {
        progress = new Progress(
          id,
          nextIndex,
          learner,
          this.inflightMessagesMax,
          this.inflightBytesMax,
        );
        progress.recentActive = true;
      }
      progress.learner = learner;
      this.byId.set(id, progress);
    }
    this.conf = conf;
    this.members = [...this.byId.values()];
    this.incoming = conf.voters.map((id) => this.byId.get(id)!);
    this.outgoing = conf.votersOutgoing.map((id) => this.byId.get(id)!);
  }

  /** Whether `id` is the only voter, and thus a quorum by itself. */
  isSoleVoter(id: NodeId): boolean {
    return this.incoming.length === 1 && this.incoming[0]!.id === id && this.outgoing.length === 0;
  }

  /** Returns the largest index that is stable on a quorum. */
  quorumMatch(): Index {
    return Math.min(this.matchOf(this.incoming), this.matchOf(this.outgoing));
  }

  /** Returns the number of the latest heartbeat that a quorum has acknowledged. */
  quorumRound(): number {
    return Math.min(this.roundOf(this.incoming), this.roundOf(this.outgoing));
  }

  /** Whether a quorum was heard from since the last check. */
  quorumActive(): boolean {
    const activity = new Map<NodeId, boolean>();
    for (const progress of this.members) {
      if (!progress.learner) activity.set(progress.id, progress.recentActive);
    }
    return this.voteResult(activity) === 'won';
  }

  voteResult(votes: ReadonlyMap<NodeId, boolean>): VoteResult {
    return jointVote(this.conf.voters, this.conf.votersOutgoing, votes);
  }

  private matchOf(voters: readonly Progress[]): Index {
    const count = voters.length;
    for (let i = 0; i < count; i++) this.scratch[i] = voters[i]!.matchIndex;
    return majorityIndex(this.scratch, count);
  }

  private roundOf(voters: readonly Progress[]): number {
    const count = voters.length;
    for (let i = 0; i < count; i++) this.scratch[i] = voters[i]!.ackedRound;
    return majorityIndex(this.scratch, count);
  }
}
