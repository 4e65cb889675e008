/** Invariants about taking and sending snapshots. */
import type { RaftNode } from '../../reference/raft';
import type { NodeId, Index, Message, Term } from '../../reference/raft/types';
import type { SimDisk } from '../../reference/storage/simulated/simDisk';
import type { Invariant, MemberView, Report } from './invariant';

/** The disk of a member. */
type FilesOnDisk = Pick<SimDisk, 'generation' | 'list'>;

const inProgressSuffixes = ['.creating', '.receiving'] as const;

/** Limits a member's concurrent snapshots, since each holds a read transaction and a file. */
export class BoundedSnapshots implements Invariant {
  readonly name = 'boundedSnapshots';
  readonly sentence = 'A member writes one snapshot at a time, and receives one at a time.';
  private readonly generations: number[] = [];

  constructor(
    private readonly report: Report,
    private readonly filesOf: (member: NodeId) => FilesOnDisk,
  ) {}

  changed({ id }: MemberView): void {
    const files = this.filesOf(id);
    if (this.generations[id] === files.generation) return;
    this.generations[id] = files.generation;
    const names = files.list('snapshots');
    if (names.length > 1) this.check(id, names);
  }

  private check(id: NodeId, names: readonly string[]): void {
    for (const suffix of inProgressSuffixes) {
      const inProgress = names.filter((name) => name.endsWith(suffix));
      if (inProgress.length > 1)
        this.report(
          this,
          `n${id} has ${inProgress.length} snapshots in progress: ${inProgress.join(', ')}`,
        );
    }
  }
}

/** A snapshot transfer, identified by the leader's term and the snapshot's index. */
interface Transfer {
  readonly term: Term;
  readonly index: Index;
}

/** A transfer whose acknowledgement the leader may still be waiting for. */
interface StartedTransfer extends Transfer {
  isAcknowledged: boolean;
  /** Whether an append was rejected meanwhile, after which the leader may resend the snapshot. */
  wasRejected: boolean;
}

interface AcknowledgedTransfer extends Transfer {
  readonly leader: NodeId;
}

/** The leader state that this invariant needs. */
type SenderView = Pick<RaftNode, 'term' | 'firstIndex' | 'matchIndexOf'>;

/**
 * A snapshot is the whole state, so a leader sends one only if its log lacks an entry that the
 * member needs, and never resends one that the member has acknowledged.
 *
 * Exceptions: a member that restarts or rejects an append (even a stale rejection) may have lost
 * the snapshot. A member with an empty log always gets one, to learn the initial membership.
 */
export class NeededSnapshots implements Invariant {
  readonly name = 'neededSnapshots';
  readonly sentence = 'A leader sends a snapshot only to members that need it, and only once.';
  readonly arrivingTypes = ['appendResponse'] as const;
  readonly observedFieldBits = 0;
  /** Transfers by sender and then by receiver, since a deposed leader may still be sending. */
  private readonly started: (StartedTransfer | undefined)[][] = [];
  /** The latest acknowledged transfer of each receiver. */
  private readonly acknowledged: (AcknowledgedTransfer | undefined)[] = [];
  /** When each member last acknowledged entries or a whole snapshot. */
  private readonly lastAckMs: (number | undefined)[] = [];

  constructor(
    private readonly report: Report,
    private readonly senderOf: (member: NodeId) => SenderView,
    private readonly nowMs: () => number,
  ) {}

  snapshotBegun(member: NodeId, to: NodeId, index: Index): void {
    const sender = this.senderOf(member);
    const { term, firstIndex } = sender;
    // Allow a snapshot that was already queued when the member's acknowledgement arrived.
    const hasJustResponded = this.lastAckMs[to] === this.nowMs();
    const text = `n${member} sends n${to} a snapshot up to entry ${index} in term ${term}`;
    const acknowledged = this.acknowledged[to];
    if (
      acknowledged?.leader === member &&
      acknowledged.term === term &&
      index <= acknowledged.index
    ) {
      if (hasJustResponded) return;
      this.report(this, `${text}, but it already has one up to entry ${acknowledged.index}`);
      return;
    }
    const transfers = (this.started[member] ??= []);
    const started = transfers[to];
    // The first chunk is resent until it is acknowledged.
    if (started?.term === term && started.index === index && !started.isAcknowledged) return;
    transfers[to] = { term, index, isAcknowledged: false, wasRejected: false };
    const matchIndex = sender.matchIndexOf(to) ?? 0;
    if (matchIndex === 0 || matchIndex + 1 < firstIndex || hasJustResponded) return;
    this.report(
      this,
      `${text}, but the follower has entries up to ${matchIndex}, and the ` +
        `log of the leader begins at ${firstIndex}`,
    );
  }

  snapshotAcknowledged(leader: NodeId, from: NodeId, index: Index, term: Term): void {
    this.lastAckMs[from] = this.nowMs();
    const started = this.started[leader]?.[from];
    if (started?.term !== term || started.index !== index) return;
    // Ignore a duplicate acknowledgement: the leader may have received a rejection since.
    if (started.isAcknowledged) return;
    started.isAcknowledged = true;
    if (!started.wasRejected) this.acknowledged[from] = { leader, term, index };
  }

  arriving(member: NodeId, { type, from, reject }: Message): void {
    if (type !== 'appendResponse') return;
    if (!reject) {
      this.lastAckMs[from] = this.nowMs();
      return;
    }
    this.acknowledged[from] = undefined;
    const started = this.started[member]?.[from];
    if (started !== undefined) started.wasRejected = true;
  }

  /** Called only when a member starts. Forgets its snapshot, which the restart may have lost. */
  changed({ id }: MemberView): void {
    this.acknowledged[id] = undefined;
  }
}

/** A log retention limit that no simulated log reaches. Only then must every entry be kept. */
const UNLIMITED_HOLD_BYTES = 16 * 1024 * 1024;

/**
 * Checks that the leader keeps the entries after a snapshot that it is sending. Otherwise, under
 * load, a follower would need one snapshot after another; the final idle phase would hide that.
 */
export class HeldLog implements Invariant {
  readonly name = 'heldLog';
  readonly sentence = 'While a snapshot is being sent, the log entries after it are kept.';

  /** `holdBytes` is how many bytes of log a leader may retain for a snapshot transfer. */
  constructor(
    private readonly report: Report,
    private readonly holdBytes: number,
    private readonly firstIndexOf: (member: NodeId) => Index,
  ) {}

  /** Called when a member sends a chunk of the snapshot that ends at `index`. */
  onChunkSent(member: NodeId, to: NodeId, index: Index): void {
    if (this.holdBytes < UNLIMITED_HOLD_BYTES) return;
    const firstIndex = this.firstIndexOf(member);
    if (firstIndex <= index + 1) return;
    const text = `n${member} sends n${to} a snapshot up to entry ${index}`;
    this.report(this, `${text}, but its log begins at ${firstIndex}`);
  }
}
