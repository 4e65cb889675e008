/**
 * Invariants of the Raft core that must hold under any loss, delay, duplication or crash.
 *
 *   election safety      at most one leader in a term
 *   leader completeness  a new leader has every entry that was committed before
 *   state machine safety all members apply the same entry at an index, in order, without gaps
 *   same configuration   all members have the same configuration after a change
 *   log matching         logs with the same term at an index are equal up to that index
 *   monotonicity         terms and commit indices never decrease, and votes never change
 *   reads                a read sees every entry that was committed before it started
 *   prompt commits       an entry on a quorum is committed, even after the quorum shrinks
 *   leases               while a leader holds a read lease, no other node leads a later term,
 *                        and no voter that backs the lease votes for another node
 */
import type {
  ConfState,
  Entry,
  HardState,
  Index,
  NodeId,
  ReadState,
  Term,
} from '../../src/reference/raft/types';
import type { Message, RaftNode } from '../../src/reference/raft';
import { LeasePromise } from '../../src/simulator/invariants/reads';
import { PromptCommit } from '../../src/simulator/invariants/commits';

export class RaftViolation extends Error {}

export class Oracle {
  /** Entries by index, as first applied by any node. */
  readonly appliedEntries: Entry[] = [];
  elections = 0;
  reads = 0;
  private readonly leaders = new Map<Term, NodeId>();
  private readonly hard = new Map<NodeId, HardState>();
  private readonly commits = new Map<NodeId, Index>();
  private readonly terms = new Map<NodeId, Term>();
  private readonly confs = new Map<Index, string>();
  private readonly pendingReads = new Map<string, Index>();
  private readonly leaseInvariant: LeasePromise | undefined;
  private readonly promptCommit = new PromptCommit(
    (_, text) => fail(text),
    (id) => this.observed.get(id)!.progress,
  );
  private readonly observed = new Map<NodeId, RaftNode>();

  /** Without `leaseMs`, lease reads are not checked. */
  constructor(leaseMs: number | undefined, nowMs: () => number, termOf: (id: NodeId) => Term) {
    if (leaseMs === undefined) return;
    this.leaseInvariant = new LeasePromise((_, text) => fail(text), leaseMs, nowMs, termOf);
  }

  sent(message: Message): void {
    this.leaseInvariant?.sent(message.from, message);
  }

  received(message: Message): void {
    this.leaseInvariant?.arriving(message.to, message);
  }

  observe(id: NodeId, node: RaftNode): void {
    if (node.term < (this.terms.get(id) ?? 0)) fail(`node ${id} went back to term ${node.term}`);
    this.terms.set(id, node.term);
    const commit = this.commits.get(id) ?? 0;
    if (node.commitIndex < commit) fail(`node ${id}'s commit index fell below ${commit}`);
    this.commits.set(id, node.commitIndex);
    if (node.role === 'leader') this.observeLeader(id, node);
  }

  hardState(id: NodeId, hard: HardState): void {
    const before = this.hard.get(id);
    if (before !== undefined && before.term === hard.term) {
      const changed = before.vote !== 0 && before.vote !== hard.vote;
      if (changed)
        fail(`node ${id} voted for ${before.vote} and ${hard.vote} in term ${hard.term}`);
    }
    this.hard.set(id, hard);
  }

  /** Records a restart, after which a node needs to remember only what it had persisted. */
  restarted(id: NodeId): void {
    this.terms.set(id, this.hard.get(id)?.term ?? 0);
    this.commits.delete(id);
    for (const key of [...this.pendingReads.keys()]) {
      if (key.startsWith(`${id}/`)) this.pendingReads.delete(key);
    }
  }

  applied(id: NodeId, before: Index, entry: Entry): void {
    if (entry.index !== before + 1) fail(`node ${id} applied entry ${entry.index} after ${before}`);
    const first = this.appliedEntries[entry.index];
    if (first === undefined) this.appliedEntries[entry.index] = entry;
    else if (!sameEntry(first, entry)) {
      fail(`node ${id} diverges at entry ${entry.index}: terms ${first.term} and ${entry.term}`);
    }
  }

  changed(id: NodeId, index: Index, conf: ConfState): void {
    const text = JSON.stringify(conf);
    const first = this.confs.get(index) ?? text;
    if (first !== text) fail(`node ${id} has config ${text} at ${index}; another had ${first}`);
    this.confs.set(index, text);
  }

  readStarted(id: NodeId, token: number, committed: Index): void {
    this.pendingReads.set(`${id}/${token}`, committed);
  }

  readAnswered(id: NodeId, { token, index }: ReadState): void {
    const key = `${id}/${token}`;
    const committed = this.pendingReads.get(key);
    if (committed === undefined) fail(`read ${token} of node ${id} was served but never requested`);
    if (index < committed) fail(`read ${token} got index ${index}, below commit ${committed}`);
    this.pendingReads.delete(key);
    this.reads++;
  }

  checkLeases(nodes: readonly RaftNode[]): void {
    for (const { id, term, role } of nodes) {
      if (role !== 'leader') continue;
      const holder = nodes.find((other) => other.term < term && other.hasLease);
      if (holder === undefined) continue;
      fail(
        `node ${id} leads term ${term} while node ${holder.id} has a lease in term ${holder.term}`,
      );
    }
  }

  checkLogs(nodes: readonly RaftNode[]): void {
    for (const a of nodes) {
      for (const b of nodes) {
        if (a.id < b.id) checkMatching(a, b);
      }
    }
  }

  private observeLeader(id: NodeId, node: RaftNode): void {
    const existingLeader = this.leaders.get(node.term);
    const { role, term, commitIndex, lastIndex, conf, appliedIndex } = node;
    const now = { role, term, commitIndex, lastIndex, appliedIndex, revision: 0 };
    const termAt = (index: Index): Term | undefined => node.termAt(index);
    this.observed.set(id, node);
    this.promptCommit.changed({ id, now, before: undefined, conf, termAt });
    if (existingLeader === id) return;
    if (existingLeader !== undefined)
      fail(`nodes ${existingLeader} and ${id} both lead in term ${node.term}`);
    this.leaders.set(node.term, id);
    this.elections++;
    for (let index = node.firstIndex; index < this.appliedEntries.length; index++) {
      const entry = this.appliedEntries[index];
      if (entry !== undefined && node.termAt(index) !== entry.term) {
        fail(`leader ${id} of term ${node.term} is missing committed entry ${index}`);
      }
    }
  }
}

function checkMatching(a: RaftNode, b: RaftNode): void {
  const first = Math.max(a.firstIndex, b.firstIndex);
  let matched = false;
  for (let index = Math.min(a.lastIndex, b.lastIndex); index >= first; index--) {
    if (a.termAt(index) === b.termAt(index)) matched = true;
    else if (matched) fail(`logs of ${a.id} and ${b.id} differ at ${index} and match later`);
  }
}

function sameEntry(a: Entry, b: Entry): boolean {
  return (
    a.term === b.term &&
    a.type === b.type &&
    a.data.length === b.data.length &&
    a.data.every((byte, i) => byte === b.data[i])
  );
}

function fail(message: string): never {
  throw new RaftViolation(message);
}
