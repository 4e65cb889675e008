/** Invariants about when entries are committed, and that they stay committed. */
import type { Index, ConfState, NodeId, ProgressStatus } from '../../reference/raft/types';
import { Field, isQuorum, type Invariant, type MemberView, type Report } from './invariant';
import type { EntryLedger } from './ledger';

/** State machine safety (Raft paper, figure 3), checked on commit rather than on apply. */
export class CommitAgreement implements Invariant {
  readonly name = 'commitAgreement';
  readonly sentence = 'No two members commit different entries at the same index.';
  readonly observedFieldBits = Field.commitIndex;

  constructor(
    private readonly report: Report,
    private readonly ledger: EntryLedger,
  ) {}

  changed(member: MemberView): void {
    const { now, before } = member;
    const from = before === undefined ? now.commitIndex : before.commitIndex + 1;
    for (let index = Math.max(1, from); index <= now.commitIndex; index++) {
      const term = member.termAt(index);
      // Skip entries covered by a snapshot: the snapshot's state is checked when it is installed.
      if (term === undefined) continue;
      const committed = this.ledger.commitAt(index);
      if (committed === undefined) {
        this.ledger.commit(index, { term, by: member.id, inTerm: now.term });
      } else if (committed.term !== term) {
        this.report(
          this,
          `at index ${index} n${member.id} commits an entry of term ${term}, ` +
            `but n${committed.by} committed one of term ${committed.term}`,
        );
        return;
      }
    }
  }
}

/**
 * Raft paper, section 5.3: only the leader commits, so the cluster's highest commit index grows
 * only at a leader. This catches a deposed leader that still counts acknowledgements. Section
 * 5.4.2: a leader counts replicas only for entries of its own term; older ones could still be
 * replaced (figure 8). Both bugs are caught before any data is lost.
 */
export class LeaderCommits implements Invariant {
  readonly name = 'leaderCommits';
  readonly sentence =
    'Only a leader advances the newest commit index, and only up to an entry of its own term.';
  readonly observedFieldBits = Field.commitIndex;
  private commitIndex: Index = 0;

  constructor(private readonly report: Report) {}

  changed(member: MemberView): void {
    const { now, before, id } = member;
    if (now.commitIndex <= this.commitIndex) return;
    // A member that has just started is exempt, since a new cluster begins with committed entries.
    // So is a leader that has just stepped down, since it may have committed in the same event.
    if (before === undefined) {
      this.commitIndex = now.commitIndex;
      return;
    }
    if (now.role !== 'leader' && before.role !== 'leader') {
      this.report(
        this,
        `n${id}, ${now.role} in term ${now.term}, commits up to ${now.commitIndex}; ` +
          `no leader has committed more than ${this.commitIndex}`,
      );
    }
    this.commitIndex = now.commitIndex;
    const staysLeader =
      now.role === 'leader' && before.role === 'leader' && now.term === before.term;
    const entryTerm = staysLeader ? member.termAt(now.commitIndex) : now.term;
    if (entryTerm === undefined || entryTerm === now.term) return;
    this.report(
      this,
      `n${id} leads term ${now.term} and commits up to entry ${now.commitIndex}, which is from ` +
        `term ${entryTerm}`,
    );
  }
}

/**
 * Leader Completeness (Raft paper, figure 3 and section 5.4). A new leader must have the newest
 * entry committed in an earlier term, and so by log matching all entries before it. Entries
 * committed in later terms are exempt, since delayed votes can elect a leader of an old term.
 */
export class LeaderCompleteness implements Invariant {
  readonly name = 'leaderCompleteness';
  readonly sentence = 'A leader holds every entry that was committed in an earlier term.';
  readonly observedFieldBits = Field.role | Field.term;

  constructor(
    private readonly report: Report,
    private readonly ledger: EntryLedger,
  ) {}

  changed(member: MemberView): void {
    const { now, before } = member;
    if (now.role !== 'leader') return;
    if (before?.role === 'leader' && before.term === now.term) return;
    for (let index = this.ledger.commitIndex; index > 0; index--) {
      const committed = this.ledger.commitAt(index);
      if (committed === undefined || committed.inTerm >= now.term) continue;
      const term = member.termAt(index);
      // The entry was compacted, so this member has applied it; other invariants check that.
      if (term === undefined && index < now.commitIndex) return;
      if (term !== committed.term) {
        this.report(
          this,
          `n${member.id} leads term ${now.term} ` +
            (term === undefined
              ? `without entry ${index}, which`
              : `with term ${term} at index ${index}, where term ${committed.term}`) +
            ` was committed by n${committed.by} in term ${committed.inTerm}`,
        );
      }
      return;
    }
  }
}

/**
 * An entry is committed as soon as a quorum has it (Raft paper, section 5.3). Removing voters can
 * complete a quorum with no further response, and the client must not wait for the next write.
 */
export class PromptCommit implements Invariant {
  readonly name = 'promptCommit';
  readonly sentence = 'An entry that a quorum has acknowledged to its leader is committed.';
  readonly observedFieldBits = Field.role | Field.appliedIndex;
  /** Each member's configuration at the last check, which is costly and so runs only on changes. */
  private readonly confs: (ConfState | undefined)[] = [];

  constructor(
    private readonly report: Report,
    private readonly progressOf: (member: NodeId) => readonly ProgressStatus[],
  ) {}

  changed(member: MemberView): void {
    const { id, now, conf } = member;
    if (this.confs[id] === conf) return;
    this.confs[id] = conf;
    if (now.role !== 'leader' || conf.voters.length === 0) return;
    const progress = this.progressOf(id);
    const matchOf = (voter: NodeId): Index =>
      progress.find((status) => status.id === voter)?.matchIndex ?? 0;
    for (let index = now.lastIndex; index > now.commitIndex; index--) {
      if (member.termAt(index) !== now.term) return;
      if (!isQuorum(conf, (voter) => matchOf(voter) >= index)) continue;
      const holders = progress.filter(({ matchIndex }) => matchIndex >= index);
      this.report(
        this,
        `n${id} has commit index ${now.commitIndex}, but entry ${index} was ` +
          `acknowledged by a quorum: ${holders.map((status) => `n${status.id}`).join(' ')}`,
      );
      return;
    }
  }
}
