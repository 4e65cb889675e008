/**
 * Compares one follower's log with the AppendEntries rules of the Raft paper (figure 2) after every
 * step. Leaders change, messages are delayed, duplicated and reordered, the disk and the state
 * machine lag, and the node crashes. Disks in the simulator are rarely this slow.
 */
import fc from 'fast-check';
import {
  emptyMessage,
  emptyConf,
  MemoryLog,
  RaftNode,
  type ApplyWork,
  type Entry,
  type Index,
  type Message,
  type PersistWork,
  type Term,
} from '../../src/reference/raft';
import { assertTrue } from '../checks/assertions';
import { choice, listOf, weighted } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'followerLog',
  sentence: "A follower's log matches what its leaders sent, however slow its disk is.",
};
const FOLLOWER_ID = 1;
const conf = { ...emptyConf, voters: [1, 2, 3] };
const RUNS = 8;
const IN_FLIGHT_MAX = 12;

const size = fc.nat(39);
const steps = fc.oneof(
  weighted(6, 'elect', { candidate: choice, uncommitted: choice, size }),
  weighted(4, 'propose', { sizes: fc.array(size, { minLength: 1, maxLength: 3 }) }),
  weighted(4, 'commit', { ahead: choice }),
  weighted(15, 'sendAppend', { isDeposed: fc.boolean(), back: fc.nat(7), count: fc.nat(4) }),
  weighted(1, 'sendSnapshot', { at: choice }),
  weighted(24, 'deliver', { at: choice, isDuplicated: fc.constantFrom(false, false, true) }),
  weighted(20, 'ready'),
  weighted(12, 'write'),
  weighted(12, 'sync'),
  weighted(16, 'apply'),
  weighted(2, 'compact', { retained: fc.nat(2) }),
  weighted(2, 'crash'),
);
const inputs = fc.record({
  maxApplyingBytes: fc.constantFrom(100_000, 100, 1),
  steps: listOf(steps, 400),
});

type StepOf<Kind> = Extract<ValueOf<typeof steps>, { do: Kind }>;

/** A simulated leader. Its log starts at entry 1 and includes entries of earlier leaders. */
interface Leader {
  readonly id: number;
  readonly term: Term;
  readonly log: Entry[];
}

export const checkFollowerLog = propertyCheck(claim, fc.noBias(inputs), run, RUNS);

function run({ maxApplyingBytes, steps }: ValueOf<typeof inputs>): void {
  const follower = new FollowerHarness(maxApplyingBytes);
  for (const step of steps) {
    follower[step.do](step as never);
    follower.compareWithModel();
  }
}

class FollowerHarness {
  private readonly leaders: Leader[] = [{ id: 2, term: 0, log: [] }];
  /** The entries that a majority has, independently of this follower. */
  private committed: readonly Entry[] = [];
  private readonly inFlight: Message[] = [];
  private readonly disk = new MemoryLog(conf);
  private node: RaftNode;
  private toWrite: PersistWork[] = [];
  private syncing: readonly PersistWork[] = [];
  private toApply: ApplyWork[] = [];
  private applied: Index = 0;
  /** The model: the expected term of each entry in the follower's log, starting at entry 1. */
  private terms: Term[] = [];

  constructor(private readonly maxApplyingBytes: number) {
    this.node = this.start();
  }

  /** Elects a leader that has all committed entries, and possibly some uncommitted ones. */
  elect({ candidate, uncommitted, size }: StepOf<'elect'>): void {
    const { committed, leaders } = this;
    const end = committed.length;
    const eligible = leaders.filter(({ log }) => log[end - 1]?.term === committed.at(-1)?.term);
    const { log } = eligible[candidate % eligible.length]!;
    const term = leaders.at(-1)!.term + 1;
    const inherited = log.slice(0, end + (uncommitted % (log.length - end + 1)));
    leaders.push({ id: 2 + (term % 2), term, log: inherited });
    this.propose({ sizes: [size] });
  }

  propose({ sizes }: { readonly sizes: readonly number[] }): void {
    const { term, log } = this.leaders.at(-1)!;
    if (term === 0) return;
    for (const size of sizes) {
      log.push({ term, index: log.length + 1, type: 'normal', data: new Uint8Array(size) });
    }
  }

  /** The current leader advances its commit index, but only to an entry of its own term. */
  commit({ ahead }: StepOf<'commit'>): void {
    const { term, log } = this.leaders.at(-1)!;
    const index = this.committed.length + 1 + (ahead % (log.length - this.committed.length + 1));
    if (log[index - 1]?.term === term) this.committed = log.slice(0, index);
  }

  sendAppend({ isDeposed, back, count }: StepOf<'sendAppend'>): void {
    const { id, term, log } = this.leaders.at(isDeposed ? -2 : -1) ?? this.leaders[0]!;
    if (term === 0) return;
    const message = emptyMessage('append', id, FOLLOWER_ID, term);
    message.index = Math.max(0, log.length - back);
    message.logTerm = log[message.index - 1]?.term ?? 0;
    message.entries = log.slice(message.index, message.index + count);
    message.commit = isDeposed ? 0 : this.committed.length;
    if (this.inFlight.push(message) > IN_FLIGHT_MAX) this.inFlight.shift();
  }

  sendSnapshot({ at }: StepOf<'sendSnapshot'>): void {
    const { id, term } = this.leaders.at(-1)!;
    const last = this.committed[at % this.committed.length];
    if (last === undefined) return;
    const message = emptyMessage('snapshot', id, FOLLOWER_ID, term);
    message.snapshot = { index: last.index, term: last.term, conf };
    if (this.inFlight.push(message) > IN_FLIGHT_MAX) this.inFlight.shift();
  }

  deliver({ at, isDuplicated }: StepOf<'deliver'>): void {
    const { inFlight, node } = this;
    const position = at % (inFlight.length + 1);
    const message = inFlight[position];
    if (message === undefined) return;
    if (!isDuplicated) inFlight.splice(position, 1);
    // A member restores one snapshot at a time.
    if (message.snapshot !== undefined && node.isRestoring) return;
    if (message.term >= node.term) this.updateModel(message);
    node.step(message);
  }

  private updateModel({ index, logTerm, entries, snapshot }: Message): void {
    const { terms, node } = this;
    if (snapshot !== undefined) {
      if (snapshot.index <= node.commitIndex) return;
      if (terms[snapshot.index - 1] === snapshot.term) return;
      this.terms = this.committed.slice(0, snapshot.index).map(({ term }) => term);
      return;
    }
    // Ignore an append that starts below the commit index or does not match the log.
    if (index < node.commitIndex || (index > 0 && terms[index - 1] !== logTerm)) return;
    const conflict = entries.find((entry) => terms[entry.index - 1] !== entry.term);
    if (conflict === undefined) return;
    const appended = entries.slice(entries.indexOf(conflict)).map(({ term }) => term);
    this.terms = [...terms.slice(0, conflict.index - 1), ...appended];
  }

  ready(): void {
    if (!this.node.hasReady) return;
    const { persist, apply } = this.node.ready();
    if (persist !== undefined) this.toWrite.push(persist);
    if (apply !== undefined) this.toApply.push(apply);
  }

  /** Writes all pending work, unless a sync is in progress. */
  write(): void {
    if (this.syncing.length > 0) return;
    this.syncing = this.toWrite;
    this.toWrite = [];
    for (const { snapshot, hard, entries } of this.syncing) {
      if (snapshot !== undefined) {
        this.disk.applySnapshot(snapshot);
        this.applied = Math.max(this.applied, snapshot.index);
      }
      if (hard !== undefined) this.disk.setHardState(hard);
      this.disk.append(entries);
    }
  }

  sync(): void {
    const syncedWork = this.syncing;
    this.syncing = [];
    for (const ack of syncedWork.flatMap(({ acks }) => acks)) {
      if (ack.to === FOLLOWER_ID) this.node.step(ack);
      else if (ack.type === 'appendResponse' && !ack.reject && ack.term >= this.node.term) {
        this.checkAcknowledged(ack);
      }
    }
  }

  /** Acknowledged entries must be on disk and match the leader's log. */
  private checkAcknowledged({ index, term }: Message): void {
    const { disk } = this;
    const log = this.leaders.find((leader) => leader.term === term)?.log ?? [];
    for (let i = disk.firstIndex(); i <= index; i++) {
      assertTrue(
        disk.term(i) === log[i - 1]?.term,
        `the follower acknowledged entry ${i} to the leader of term ${term}, but the entry has ` +
          `term ${disk.term(i)} on its disk and term ${log[i - 1]?.term} in the leader's log`,
      );
    }
  }

  apply(): void {
    const work = this.toApply.shift();
    if (work === undefined) return;
    for (const { index, term } of work.entries) {
      if (index <= this.applied) continue;
      assertTrue(index === this.applied + 1, `entry ${index} was applied after ${this.applied}`);
      const expected = this.committed[index - 1]?.term;
      assertTrue(
        term === expected,
        `applied entry ${index} has term ${term}, expected ${expected}`,
      );
      this.applied = index;
    }
    this.node.step(work.ack);
  }

  compact({ retained }: StepOf<'compact'>): void {
    const { disk, applied } = this;
    if (applied < disk.firstIndex()) return;
    disk.createSnapshot(applied, conf);
    disk.compact(applied - retained);
  }

  /** Crashes and restarts the node. The state machine survives; unwritten entries are lost. */
  crash(): void {
    const { disk } = this;
    this.toWrite = [];
    this.syncing = [];
    this.toApply = [];
    this.node = this.start();
    this.terms = this.terms.slice(0, disk.firstIndex() - 1);
    for (let i = disk.firstIndex(); i <= disk.lastIndex(); i++) this.terms.push(disk.term(i)!);
  }

  private start(): RaftNode {
    const { disk, applied, maxApplyingBytes } = this;
    const options = { electionTicks: 10, heartbeatTicks: 1, random: () => 0, maxApplyingBytes };
    return new RaftNode({ ...options, id: FOLLOWER_ID, log: disk, applied });
  }

  compareWithModel(): void {
    const { node, terms, committed } = this;
    assertTrue(
      node.commitIndex <= committed.length,
      `the follower committed ${node.commitIndex} entries, the leaders only ${committed.length}`,
    );
    const last = node.lastIndex;
    assertTrue(last === terms.length, `the log ends at index ${last}, expected ${terms.length}`);
    for (let i = node.firstIndex; i <= last; i++) {
      const term = node.termAt(i);
      assertTrue(term === terms[i - 1], `entry ${i} has term ${term}, expected ${terms[i - 1]}`);
    }
  }
}
