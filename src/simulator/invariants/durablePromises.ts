/**
 * Persist before sending: the state behind a vote, vote request or append acknowledgement must be
 * synced before the message is sent, and must survive a crash.
 */
import {
  NOBODY,
  type HardState,
  type Index,
  type Message,
  type NodeId,
  type Term,
} from '../../reference/raft/types';
import type { LogWork, LogStore } from '../../reference/storage/logStore';
import { Field, type Invariant, type MemberView, type Report } from './invariant';

/** The log on a member's disk, including unsynced writes. */
export type WrittenLog = Pick<LogStore, 'hardState' | 'lastIndex' | 'term'>;

interface SyncedState {
  /** The synced hard state; `stableIndex` is the last synced log index. */
  hard: HardState;
  stableIndex: Index;
  /** The highest term in which the member voted or acknowledged; `vote` is its vote then. */
  term: Term;
  vote: NodeId;
  /** Index of the last entry that the member acknowledged. */
  index: Index;
  entryTerm: Term;
}

export class DurablePromises implements Invariant {
  readonly name = 'durablePromises';
  readonly sentence = 'Votes and acknowledgements are sent only when they are durable.';
  readonly sentTypes = ['vote', 'voteResponse', 'appendResponse'] as const;
  readonly observedFieldBits = Field.start;
  private readonly onDisk: SyncedState[] = [];

  /** `logOf` returns the log of a running member. */
  constructor(
    private readonly report: Report,
    members: number,
    private readonly logOf: (member: NodeId) => WrittenLog,
  ) {
    for (let id = 0; id <= members; id++) {
      const hard = { term: 0, vote: NOBODY, commit: 0 };
      this.onDisk.push({ hard, stableIndex: 0, term: 0, vote: NOBODY, index: 0, entryTerm: 0 });
    }
  }

  sent(member: NodeId, message: Message): void {
    if (message.reject) return;
    if (message.type === 'vote') this.checkVoteRequest(member, message);
    else if (message.type === 'voteResponse') this.checkVote(member, message);
    else if (message.type === 'appendResponse') this.checkAcknowledgement(member, message);
  }

  /** Tracks a log write. An acknowledged entry need not survive once a newer leader replaces it. */
  onAppend(member: NodeId, work: LogWork): void {
    const synced = this.onDisk[member]!;
    if (work.snapshot !== undefined) {
      synced.index = 0;
      synced.stableIndex = 0;
    }
    const firstEntry = work.entries?.[0];
    if (firstEntry === undefined) return;
    synced.stableIndex = Math.min(synced.stableIndex, firstEntry.index - 1);
    if (firstEntry.index > synced.index) return;
    const replacement = work.entries!.find((entry) => entry.index === synced.index);
    if (replacement?.term === synced.entryTerm) return;
    synced.index = firstEntry.index - 1;
    synced.entryTerm = this.logOf(member).term(synced.index) ?? 0;
  }

  synced(member: NodeId): void {
    const synced = this.onDisk[member]!;
    const log = this.logOf(member);
    synced.hard = log.hardState;
    synced.stableIndex = log.lastIndex();
  }

  changed(member: MemberView): void {
    if (member.before !== undefined) return;
    this.restarted(member);
    this.synced(member.id);
  }

  /**
   * Checks that a candidate synced its term before requesting votes. Otherwise it could crash,
   * campaign in the same term with a shorter log, and win with votes cast for its first request.
   */
  private checkVoteRequest(member: NodeId, { term }: Message): void {
    const synced = this.onDisk[member]!;
    const { hard } = synced;
    if (hard.term < term) {
      this.report(
        this,
        `n${member} asks for votes in term ${term}, but its disk says term ${hard.term}`,
      );
    }
    synced.term = Math.max(synced.term, term);
    if (synced.term === term) synced.vote = member;
  }

  private checkVote(member: NodeId, message: Message): void {
    const synced = this.onDisk[member]!;
    const { hard } = synced;
    if (hard.term < message.term || (hard.term === message.term && hard.vote !== message.to)) {
      this.report(
        this,
        `n${member} grants its vote in term ${message.term} to n${message.to}, but its disk ` +
          `says ${describeVote(hard.vote)} in term ${hard.term}`,
      );
    }
    if (message.term < synced.term) return;
    synced.term = message.term;
    synced.vote = message.to;
  }

  private checkAcknowledgement(member: NodeId, message: Message): void {
    const synced = this.onDisk[member]!;
    if (message.index > synced.stableIndex) {
      this.report(
        this,
        `n${member} acknowledges entry ${message.index}, but its disk holds only ` +
          `${synced.stableIndex} entries that are synced`,
      );
      return;
    }
    if (message.term > synced.term) {
      synced.term = message.term;
      synced.vote = NOBODY;
    }
    const entryTerm = this.logOf(member).term(message.index);
    if (entryTerm !== undefined && entryTerm > message.term) {
      // An entry newer than the leader's term means that the acknowledged entry was overwritten.
      this.report(
        this,
        `n${member} acknowledges entry ${message.index} in term ${message.term}, but its disk ` +
          `holds one of term ${entryTerm} there`,
      );
      return;
    }
    if (entryTerm === undefined || message.index <= synced.index) return;
    synced.index = message.index;
    synced.entryTerm = entryTerm;
  }

  private restarted(member: MemberView): void {
    const { term, vote, index, entryTerm } = this.onDisk[member.id]!;
    const { now, id } = member;
    const log = this.logOf(id);
    const { hardState } = log;
    const lastTerm = log.term(log.lastIndex()) ?? 0;
    if (lastTerm > hardState.term) {
      this.report(
        this,
        `n${id} restarts in term ${hardState.term} with an entry of term ${lastTerm} in its log`,
      );
      return;
    }
    if (hardState.term < term) {
      this.report(this, `n${id} responded in term ${term} but restarts in term ${hardState.term}`);
      return;
    }
    if (hardState.term === term && vote !== NOBODY && hardState.vote !== vote) {
      this.report(
        this,
        `n${id} voted for n${vote} in term ${term} and after a restart remembers ` +
          describeVote(hardState.vote),
      );
      return;
    }
    const foundTerm = member.termAt(index);
    const isCompacted = foundTerm === undefined && index <= now.commitIndex;
    if (index === 0 || foundTerm === entryTerm || isCompacted) return;
    this.report(
      this,
      `n${id} acknowledged entry ${index} of term ${entryTerm} and after a restart has ` +
        (foundTerm === undefined
          ? `a log that ends at ${now.lastIndex}`
          : `term ${foundTerm} there`),
    );
  }
}

function describeVote(vote: NodeId): string {
  return vote === NOBODY ? 'nobody' : `n${vote}`;
}
