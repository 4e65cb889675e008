/** Invariants about the contents and the size of the members' logs. */
import { decodeCommand, decodeOrigin } from '../../reference/kv';
import type { Entry, NodeId, Term, Index } from '../../reference/raft/types';
import { sameBytes } from '../../reference/storage/bytes';
import type { LogWork, LogStore } from '../../reference/storage/logStore';
import { Field, type Invariant, type Report, type MemberView } from './invariant';
import type { EntryLedger } from './ledger';

/** Log matching (Raft paper, figure 3), by induction on each entry's data and previous term. */
export class LogMatching implements Invariant {
  readonly name = 'logMatching';
  readonly sentence =
    'Two logs that have an entry of the same index and term are the same up to that entry.';

  constructor(
    private readonly report: Report,
    private readonly ledger: EntryLedger,
  ) {}

  onAppend(member: NodeId, work: LogWork, previousTerm: Term | undefined): void {
    if (work.entries === undefined) return;
    let termBefore = previousTerm;
    for (const entry of work.entries) {
      if (termBefore === undefined) {
        this.report(this, `n${member} writes entry ${entry.index} after a gap in its log`);
        return;
      }
      this.check(member, entry, termBefore);
      termBefore = entry.term;
    }
  }

  private check(member: NodeId, entry: Entry, previousTerm: Term): void {
    const existing = this.ledger.entry(entry.index, entry.term);
    if (existing === undefined) {
      this.ledger.write(entry, previousTerm, member);
      return;
    }
    if (existing.previousTerm !== previousTerm) {
      this.report(
        this,
        `${describeEntry(entry)} follows term ${existing.previousTerm} at n${existing.by} ` +
          `and term ${previousTerm} at n${member}`,
      );
    } else if (!sameData(existing.entry, entry)) {
      this.report(
        this,
        `${describeEntry(entry)} has different data at n${existing.by} than at n${member}`,
      );
    }
  }
}

function describeEntry({ index, term }: Entry): string {
  return `entry ${index} of term ${term}`;
}

/** Whether two entries have equal data. They are usually the same object, which is fast. */
function sameData(left: Entry, right: Entry): boolean {
  if (left === right || left.data === right.data) return true;
  return left.type === right.type && sameBytes(left.data, right.data);
}

/** The log of a running member, including unsynced writes. */
type LogOnDisk = Pick<LogStore, 'firstIndex' | 'lastIndex' | 'term'>;

/**
 * The log on disk holds only what Raft wrote: no old entries survive after an installed snapshot,
 * and terms never decrease. Leftover entries would affect elections and replication on restart.
 */
export class StoredLog implements Invariant {
  readonly name = 'storedLog';
  readonly sentence = 'A log ends with the entry written last, and its terms never decrease.';
  readonly observedFieldBits = Field.start;
  /** The expected last index of each member's log. */
  private readonly lastIndexes: Index[] = [];

  constructor(
    private readonly report: Report,
    private readonly logOf: (member: NodeId) => LogOnDisk,
  ) {}

  onAppend(member: NodeId, { snapshot, entries }: LogWork): void {
    this.compare(member);
    if (snapshot !== undefined) this.lastIndexes[member] = snapshot.index;
    const last = entries?.[entries.length - 1];
    if (last !== undefined) this.lastIndexes[member] = last.index;
  }

  synced(member: NodeId): void {
    this.compare(member);
  }

  changed({ id, before }: MemberView): void {
    if (before !== undefined) return;
    const log = this.logOf(id);
    this.lastIndexes[id] = log.lastIndex();
    let termBefore = 0;
    for (let index = log.firstIndex() - 1; index <= log.lastIndex(); index++) {
      const term = log.term(index) ?? 0;
      if (term < termBefore) {
        this.report(
          this,
          `n${id} restarts with term ${term} at index ${index}, after term ${termBefore}`,
        );
        return;
      }
      termBefore = term;
    }
  }

  private compare(member: NodeId): void {
    const end = this.lastIndexes[member];
    const last = this.logOf(member).lastIndex();
    if (end === undefined || last === end) return;
    this.report(this, `the log of n${member} ends at ${last}, but the last write ended at ${end}`);
  }
}

interface LogBound {
  readonly snapshotEntries: number;
  readonly catchUpEntries: number;
  /** Duration of one write transaction of the state database; 0 if the plan sets no delay. */
  readonly transactionMs: number;
  /** Interval at which members compact their logs. */
  readonly tickMs: number;
}

/** The log of a running member. */
interface RetainedLog {
  readonly entries: number;
  /** Whether the member retains the log because it is sending a snapshot. */
  readonly isSendingSnapshot: boolean;
}

/** Allowance for entries that arrive while a snapshot is written or a quorum is missing. */
const SLACK_ENTRIES = 300;

/**
 * Checks that a member's log is bounded by its own options, whatever other members do. The bound is
 * generous, as entries also wait for snapshots, the disk and a quorum; a log that is never
 * compacted exceeds any bound.
 *
 * The log may be longer while the state is being written to disk (which can take as long as an
 * election) or during a snapshot transfer (which retains entries), but must shrink afterwards.
 */
export class BoundedLog implements Invariant {
  readonly name = 'boundedLog';
  readonly sentence = 'The log of a member is bounded, even while others lag or are down.';
  readonly observedFieldBits = Field.lastIndex | Field.commitIndex;
  private readonly entriesMax: number;
  /** Time that compaction may take: two state database transactions and one tick. */
  private readonly checkpointMs: number;
  /** For each member, the time since which its log has exceeded the bound. */
  private readonly tooLongSinceMs: (number | undefined)[] = [];

  constructor(
    private readonly report: Report,
    bound: LogBound,
    private readonly logOf: (member: NodeId) => RetainedLog,
    private readonly nowMs: () => number,
  ) {
    const { snapshotEntries, catchUpEntries, transactionMs, tickMs } = bound;
    this.checkpointMs = 2 * transactionMs + tickMs;
    this.entriesMax = 2 * snapshotEntries + catchUpEntries + SLACK_ENTRIES;
  }

  changed({ id, now, before }: MemberView): void {
    // A restart aborts the state sync that compaction waits for, so start the timer again.
    if (before === undefined) this.tooLongSinceMs[id] = undefined;
    if (now.lastIndex <= this.entriesMax) return;
    const { entries, isSendingSnapshot } = this.logOf(id);
    if (entries <= this.entriesMax || isSendingSnapshot) {
      this.tooLongSinceMs[id] = undefined;
      return;
    }
    const nowMs = this.nowMs();
    const sinceMs = (this.tooLongSinceMs[id] ??= nowMs);
    if (nowMs - sinceMs < this.checkpointMs) return;
    this.report(this, `n${id} keeps ${entries} log entries; the limit is ${this.entriesMax}`);
  }
}

/**
 * Checks that a request enters the log at most once, despite loss, duplication and retries (Raft
 * thesis, section 6.3). If the member cannot ensure that, the client gets an unknown outcome.
 */
export class ExactlyOnce implements Invariant {
  readonly name = 'exactlyOnce';
  readonly sentence = 'No request takes effect twice.';
  /** Log index of each applied request, by proposing member and then by sequence number. */
  private readonly indexes = new Map<number, Map<number, Index>>();
  private seenIndex: Index = 0;

  constructor(private readonly report: Report) {}

  /** Call for each applied entry. Entries that another member has already applied are skipped. */
  applied({ index, type, data }: Entry): void {
    if (index <= this.seenIndex) return;
    this.seenIndex = index;
    if (type !== 'normal' || data.length === 0) return;
    const { origin, sequence } = decodeOrigin(data);
    let indexes = this.indexes.get(origin);
    if (indexes === undefined) this.indexes.set(origin, (indexes = new Map<number, Index>()));
    const firstIndex = indexes.get(sequence);
    if (firstIndex === undefined) indexes.set(sequence, index);
    else {
      const { kind } = decodeCommand(data).command;
      this.report(
        this,
        `request ${sequence} of n${origin} (${kind}) is applied at index ${firstIndex} ` +
          `and at index ${index}`,
      );
    }
  }
}
