/** Invariants about how a leader tracks the logs of its followers. */
import type { RaftNode } from '../../reference/raft';
import type { Index, Message, NodeId, Term } from '../../reference/raft/types';
import type { Invariant, MemberView, Report } from './invariant';

/** Checking all followers' progress is costly, so it is done once per this many leader updates. */
const CHECK_INTERVAL = 8;

/** The match indexes last seen at a leader, by follower. */
interface MatchIndexes {
  readonly term: Term;
  readonly byFollower: (Index | undefined)[];
}

/** A leader's role, term and replication progress for each follower. */
type LeaderProgress = Pick<RaftNode, 'role' | 'term' | 'progress' | 'matchIndexOf'>;

/**
 * Checks a leader's follower progress: the next index is after the match index, and the follower
 * has all entries up to the match index. Only a deposed leader may have outdated progress.
 *
 * Within a term the match index never decreases, even for a late or duplicate response. Otherwise
 * entries would be resent needlessly, and an existing quorum would be lost.
 */
export class ReplicationProgress implements Invariant {
  readonly name = 'replicationProgress';
  readonly sentence =
    'A follower has synced all entries up to its match index, and is sent only later ones.';
  readonly arrivingTypes = ['appendResponse', 'heartbeatResponse'] as const;
  private newestTerm: Term = 0;
  private updateCount = 0;
  private readonly matches: (MatchIndexes | undefined)[] = [];

  /** `stableIndexOf` returns the last synced index of a member's log, including its snapshot. */
  constructor(
    private readonly report: Report,
    private readonly leaderAt: (member: NodeId) => LeaderProgress,
    private readonly stableIndexOf: (member: NodeId) => number,
  ) {}

  /** Checks that the leader's match index for the responding follower has not decreased. */
  arriving(member: NodeId, { type, term, from }: Message): void {
    if (type !== 'appendResponse' && type !== 'heartbeatResponse') return;
    const leader = this.leaderAt(member);
    if (leader.term !== term || leader.role !== 'leader') return;
    let matches = this.matches[member];
    if (matches?.term !== term) this.matches[member] = matches = { term, byFollower: [] };
    const before = matches.byFollower[from] ?? 0;
    const now = leader.matchIndexOf(from);
    matches.byFollower[from] = now;
    if (now === undefined || now >= before) return;
    const text = `n${member} had match index ${before} for n${from} in term ${term}`;
    this.report(this, `${text}, and has lowered it to ${now}`);
  }

  changed(member: MemberView): void {
    const { now, id } = member;
    if (now.term > this.newestTerm) this.newestTerm = now.term;
    if (now.role !== 'leader' || now.term < this.newestTerm) return;
    if (++this.updateCount % CHECK_INTERVAL !== 0) return;
    for (const { id: follower, matchIndex, nextIndex } of this.leaderAt(id).progress) {
      if (nextIndex <= matchIndex) {
        this.report(
          this,
          `n${id} has match index ${matchIndex} for n${follower}, but sends entry ` +
            `${nextIndex} next`,
        );
      } else if (matchIndex > this.stableIndexOf(follower)) {
        this.report(
          this,
          `n${id} has match index ${matchIndex} for n${follower}, whose log is ` +
            `synced only up to ${this.stableIndexOf(follower)}`,
        );
      }
    }
  }
}

/** One leader's search for the index at which one follower's log matches its own. */
interface MatchSearch {
  term: Term;
  /** The index preceding the entries of the latest append. */
  probedIndex: Index;
  /** The index of the latest rejection; Infinity if there was none. */
  rejectedIndex: Index;
  rejections: number;
}

/** Extra rejections allowed, because entries may be compacted or not yet written to disk. */
const EXTRA_REJECTIONS = 2;

/**
 * Raft paper, end of section 5.3: a rejected append lets the leader skip a whole term, so finding
 * where two logs match takes one rejection per term, not one per entry. A rejection counts only if
 * it is for the latest append and goes further back than earlier rejections.
 */
export class ShortCatchUp implements Invariant {
  readonly name = 'shortCatchUp';
  readonly sentence =
    'A leader finds where two logs match with at most one rejection per term, plus two.';
  readonly sentTypes = ['append'] as const;
  readonly arrivingTypes = ['appendResponse'] as const;
  readonly observedFieldBits = 0;
  /** The current search for a matching index, by leader and then by follower. */
  private readonly searches: (MatchSearch | undefined)[][] = [];

  /** `termsOf` returns the number of distinct terms in a member's log; 0 if it is down. */
  constructor(
    private readonly report: Report,
    private readonly termsOf: (member: NodeId) => number,
  ) {}

  sent(member: NodeId, { type, to, term, index }: Message): void {
    if (type !== 'append') return;
    const search = ((this.searches[member] ??= [])[to] ??= newSearch(term));
    if (search.term !== term) resetSearch(search, term);
    search.probedIndex = index;
  }

  arriving(member: NodeId, { type, from, term, index, reject }: Message): void {
    if (type !== 'appendResponse') return;
    const search = this.searches[member]?.[from];
    if (search?.term !== term) return;
    if (!reject) resetSearch(search, term);
    else if (index === search.probedIndex && index < search.rejectedIndex) {
      search.rejectedIndex = index;
      search.rejections++;
      if (search.rejections > EXTRA_REJECTIONS) this.check(member, from, search);
    }
  }

  /** Called only when a member starts. Resets its rejection counts, as its log may be shorter. */
  changed({ id }: MemberView): void {
    for (const searches of this.searches) {
      const search = searches?.[id];
      if (search !== undefined) resetSearch(search, search.term);
    }
  }

  private check(
    leader: NodeId,
    member: NodeId,
    { term, rejections, rejectedIndex }: MatchSearch,
  ): void {
    const leaderTerms = this.termsOf(leader);
    const other = this.termsOf(member);
    if (other === 0 || rejections <= leaderTerms + other + EXTRA_REJECTIONS) return;
    this.report(
      this,
      `n${member} has rejected ${rejections} appends from n${leader} in term ${term} (the last ` +
        `at index ${rejectedIndex}), but their logs span only ${leaderTerms} and ${other} terms`,
    );
  }
}

function newSearch(term: Term): MatchSearch {
  return { term, probedIndex: 0, rejectedIndex: Infinity, rejections: 0 };
}

function resetSearch(search: MatchSearch, term: Term): void {
  search.term = term;
  search.rejectedIndex = Infinity;
  search.rejections = 0;
}
