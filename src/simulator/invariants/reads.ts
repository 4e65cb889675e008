/** Invariants about linearizable reads, by read index or by leader lease. */
import type { Index, NodeId, Term, Message } from '../../reference/raft/types';
import { Field, type Invariant, type Report, type MemberView } from './invariant';
import type { EntryLedger } from './ledger';

/**
 * Checks each linearizable read (Raft thesis, section 6.4): its member must have applied all that
 * was committed at request time. This finds stale reads even if the value has not changed.
 */
export class FreshReads implements Invariant {
  readonly name = 'freshReads';
  readonly sentence =
    'A linearizable read sees everything that was committed when it was requested.';

  constructor(
    private readonly report: Report,
    private readonly ledger: EntryLedger,
  ) {}

  /** The index that a read requested now must see. */
  get requiredIndex(): Index {
    return this.ledger.commitIndex;
  }

  /** Checks a served read. `requiredIndex` is the commit index when the read was requested. */
  served(member: NodeId, appliedIndex: Index, requiredIndex: Index): void {
    if (appliedIndex >= requiredIndex) return;
    this.report(
      this,
      `n${member} serves a read with entry ${appliedIndex} applied; ` +
        `when it was requested, entry ${requiredIndex} was committed`,
    );
  }
}

/**
 * A linearizable read (Raft thesis, section 6.4) waits only until its read index is applied, from
 * entries or a snapshot. A forgotten read would wait for the next write, or time out.
 */
export class ServedReads implements Invariant {
  readonly name = 'servedReads';
  readonly sentence = 'A confirmed read is served once its member has applied its read index.';
  readonly observedFieldBits = Field.appliedIndex;

  /** `awaitedBy` returns the lowest index that a member's confirmed reads are waiting for. */
  constructor(
    private readonly report: Report,
    private readonly awaitedBy: (member: NodeId) => Index | undefined,
  ) {}

  changed({ id, now }: MemberView): void {
    const readIndex = this.awaitedBy(id);
    if (readIndex === undefined || readIndex > now.appliedIndex) return;
    this.report(
      this,
      `n${id} has applied entry ${now.appliedIndex}, but reads still wait for entry ${readIndex}`,
    );
  }
}

/**
 * Leader leases (Raft thesis, section 6.4.1): while a leader would serve reads without a quorum, no
 * other member may be elected. This is checked at each election, even if no client reads in the few
 * milliseconds at risk. A late winner of an older term is ignored: no quorum follows it.
 */
export class LeaderLease implements Invariant {
  readonly name = 'leaderLease';
  readonly sentence = 'While the lease of a leader lasts, no member is elected in a newer term.';
  readonly observedFieldBits = Field.role;

  /** `holders` returns the running members that hold a leader lease from before `term`. */
  constructor(
    private readonly report: Report,
    private readonly holders: (term: Term) => readonly NodeId[],
  ) {}

  changed({ id, now, before }: MemberView): void {
    if (now.role !== 'leader' || before?.role === 'leader') return;
    const [holder] = this.holders(now.term);
    if (holder === undefined) return;
    this.report(this, `n${id} is elected in term ${now.term} while n${holder} has a lease`);
  }
}

interface Heartbeat {
  readonly term: Term;
  readonly atMs: number;
}

/**
 * Checks the basis of leader leases (Raft thesis, section 6.4.1): after responding to a leader, a
 * voter votes for no other candidate for an election timeout, even across a restart. This catches a
 * bad vote even in runs where it does not lead to a second leader.
 */
export class LeasePromise implements Invariant {
  readonly name = 'leasePromise';
  readonly sentence =
    'A voter that granted a leader a lease votes for no other candidate while it lasts.';
  /** The last heartbeat that each member received. It counts only once the member responds. */
  private readonly received: (Heartbeat | undefined)[] = [];
  private readonly acknowledged: (Heartbeat | undefined)[] = [];
  /** Terms of elections started by a leadership transfer; a transfer ends the leader's lease. */
  private readonly transferTerms = new Set<Term>();

  /** `termOf` returns a member's term at the time a message arrives. */
  constructor(
    private readonly report: Report,
    private readonly leaseMs: number,
    private readonly nowMs: () => number,
    private readonly termOf: (member: NodeId) => Term,
  ) {}

  arriving(member: NodeId, { type, term, transfer }: Message): void {
    if (type === 'vote' && transfer) this.transferTerms.add(term);
    // Ignore a heartbeat of an old term, so it does not replace one that still awaits a response.
    if (type !== 'heartbeat' || this.termOf(member) > term) return;
    this.received[member] = { term, atMs: this.nowMs() };
  }

  sent(member: NodeId, { type, to, term, reject }: Message): void {
    if (to === member) return;
    if (type === 'heartbeatResponse') {
      const received = this.received[member];
      if (received?.term === term) this.acknowledged[member] = received;
      return;
    }
    if (type !== 'voteResponse' || reject) return;
    const received = this.acknowledged[member];
    if (received === undefined || term <= received.term || this.transferTerms.has(term)) return;
    const elapsedMs = this.nowMs() - received.atMs;
    if (elapsedMs >= this.leaseMs) return;
    this.report(
      this,
      `n${member} votes for n${to} in term ${term}, ${elapsedMs} ms after it heard the leader ` +
        `of term ${received.term}, whose lease is ${this.leaseMs} ms`,
    );
  }
}
