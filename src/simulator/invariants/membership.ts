/** Invariants about membership changes. */
import { decodeMembershipChange, type MemberRecord } from '../../reference/kv';
import { decodeChange } from '../../reference/raft';
import type { ConfState, Index, NodeId, Entry, Term, Message } from '../../reference/raft/types';
import type { LogWork } from '../../reference/storage/logStore';
import { Field, type Invariant, type Report, type MemberView } from './invariant';

interface ObservedConfig {
  readonly conf: string;
  readonly by: NodeId;
}

/**
 * After the same entry, every member must have the same configuration, whether it applied the
 * change or installed a snapshot. A snapshot with a stale one would cause harm only much later.
 */
export class ConfigAgreement implements Invariant {
  readonly name = 'configAgreement';
  readonly sentence = 'All members have the same configuration after the same entry.';
  /** For the index of each membership change, the first configuration seen after it. */
  private readonly observed = new Map<Index, ObservedConfig>();

  constructor(private readonly report: Report) {}

  /** Records that a member has applied the change at `index`. */
  recordChange(member: NodeId, index: Index, conf: ConfState): void {
    const text = describeConf(conf);
    const observed = this.observed.get(index);
    if (observed === undefined) this.observed.set(index, { conf: text, by: member });
    else if (observed.conf !== text) {
      this.report(
        this,
        `after entry ${index} n${observed.by} has ${observed.conf}, n${member} has ${text}`,
      );
    }
  }

  /** Checks that the configuration at `index` equals the one after the last change up to there. */
  checkConfAt(member: NodeId, index: Index, conf: ConfState): void {
    let changeIndex: Index | undefined;
    for (const observed of this.observed.keys()) {
      if (observed <= index && observed > (changeIndex ?? 0)) changeIndex = observed;
    }
    if (changeIndex !== undefined) this.recordChange(member, changeIndex, conf);
  }
}

function describeConf({ voters, votersOutgoing, learners, learnersNext }: ConfState): string {
  const parts = [`voters ${voters.join(' ')}`];
  if (votersOutgoing.length > 0) parts.push(`outgoing ${votersOutgoing.join(' ')}`);
  if (learners.length > 0) parts.push(`learners ${learners.join(' ')}`);
  if (learnersNext.length > 0) parts.push(`next learners ${learnersNext.join(' ')}`);
  return parts.join(', ');
}

/** A member's Raft configuration and its stored member list, after applying an entry. */
interface RecordsView {
  readonly conf: ConfState;
  readonly records: readonly MemberRecord[];
}

/** Checks that Raft's configuration matches the stored member list, so no unknown member votes. */
export class MemberRecords implements Invariant {
  readonly name = 'memberRecords';
  readonly sentence =
    'The Raft configuration matches the member records, and no removed member reappears.';
  /** Members that a test added to or removed from the Raft configuration, but not the list. */
  private readonly unrecorded = new Set<NodeId>();
  private readonly removed = new Set<NodeId>();
  private latestIds: readonly NodeId[] = [];
  private newestIndex: Index = 0;

  constructor(private readonly report: Report) {}

  /** Called when a member has applied a membership change entry. */
  applied(member: NodeId, { index, data }: Entry, view: RecordsView): void {
    const change = decodeChange(data);
    if (change?.context.length === 0) for (const { id } of change.changes) this.unrecorded.add(id);
    this.changedAt(member, index, view);
  }

  /** Checks a member's configuration and member list after the entry or snapshot at `index`. */
  changedAt(member: NodeId, index: Index, { conf, records }: RecordsView): void {
    // There is nothing to compare without a stored member list, or in a joint configuration.
    if (records.length === 0 || conf.votersOutgoing.length > 0) return;
    const ids = records.map(({ id }) => id);
    if (index > this.newestIndex) {
      for (const id of this.latestIds) if (!ids.includes(id)) this.removed.add(id);
      this.latestIds = ids;
      this.newestIndex = index;
    }
    const hasRecord = (id: NodeId): boolean => !this.unrecorded.has(id);
    const storedIds = (isLearner: boolean): NodeId[] =>
      records.filter((record) => record.isLearner === isLearner).map(({ id }) => id);
    const inUse = describe(conf.voters.filter(hasRecord), conf.learners.filter(hasRecord));
    const stored = describe(storedIds(false).filter(hasRecord), storedIds(true).filter(hasRecord));
    if (inUse !== stored) {
      this.report(this, `after entry ${index} n${member} uses ${inUse}, but has stored ${stored}`);
    }
    const readded = this.latestIds.find((id) => this.removed.has(id));
    if (readded === undefined) return;
    this.report(this, `after entry ${index} the removed member n${readded} is listed again`);
  }
}

function describe(voters: readonly NodeId[], learners: readonly NodeId[]): string {
  const names = (ids: readonly NodeId[]): string =>
    [...ids]
      .sort((a, b) => a - b)
      .map((id) => `n${id}`)
      .join(' ') || 'none';
  return `voters ${names(voters)} and learners ${names(learners)}`;
}

/** The state of a running member that this invariant needs. */
interface ChangeView {
  /** The term in which the member is leader; undefined if it is not. */
  readonly leads: Term | undefined;
  readonly appliedIndex: Index;
  /** Returns the member's log entries from `low` to the end. */
  entriesFrom(low: Index): readonly Entry[];
}

/** The entries that a leader appended in one event, and its applied index at that time. */
interface ProposedBatch {
  readonly first: Index;
  readonly last: Index;
  readonly appliedIndex: Index;
}

/**
 * Raft thesis, section 4.1: a leader proposes a membership change only when no other is waiting to
 * be applied, as two at once can create disjoint majorities. The check uses the applied index at
 * proposal time, because a busy disk may write the entry after the other change was applied.
 */
export class OneChange implements Invariant {
  readonly name = 'oneChange';
  readonly sentence = 'A leader starts a membership change only when no other is in progress.';
  readonly observedFieldBits = Field.role | Field.lastIndex;
  /** For each member, the proposals that have not been written to disk yet. */
  private readonly batches: (ProposedBatch[] | undefined)[] = [];

  constructor(
    private readonly report: Report,
    private readonly viewOf: (member: NodeId) => ChangeView,
  ) {}

  changed({ id, now, before }: MemberView): void {
    if (now.role !== 'leader' || before === undefined) this.batches[id] = undefined;
    else if (now.lastIndex > before.lastIndex) {
      const { lastIndex: last, appliedIndex } = now;
      (this.batches[id] ??= []).push({ first: before.lastIndex + 1, last, appliedIndex });
    }
  }

  onAppend(member: NodeId, { entries = [] }: LogWork): void {
    if (entries.length === 0) return;
    const batches = this.batches[member] ?? [];
    this.batches[member] = undefined;
    if (!entries.some(isChange)) return;
    const view = this.viewOf(member);
    const { leads } = view;
    if (leads === undefined) return;
    const appliedMin = Math.min(view.appliedIndex, ...batches.map((batch) => batch.appliedIndex));
    const changes = view.entriesFrom(appliedMin + 1).filter(isChange);
    for (const entry of entries.filter(isChange)) {
      const before = changes.filter(({ index }) => index < entry.index).pop();
      changes.push(entry);
      const batch = batches.find(({ first, last }) => first <= entry.index && entry.index <= last);
      const { appliedIndex } = batch ?? view;
      if (before === undefined || entry.term !== leads || before.index <= appliedIndex) continue;
      this.report(
        this,
        `n${member} begins a change with entry ${entry.index} in term ${leads}, while the ` +
          `change in entry ${before.index} is not applied (it has applied ${appliedIndex})`,
      );
      return;
    }
  }
}

function isChange({ type }: Entry): boolean {
  return type !== 'normal';
}

/** A leader's proposals during one term. */
interface LeaderTerm {
  readonly term: Term;
  readonly changes: Set<number>;
  /** Number of membership changes that followers forwarded in this term. */
  forwarded: number;
  /** Number of empty entries. Every term starts with one; each rejected change adds one. */
  empty: number;
}

/**
 * A leader must log each of its own membership changes once per term, and never one that it would
 * reject: a rejected change leaves an empty entry, so retries would fill the log. Changes that
 * followers forward are exempt, since a follower cannot know that they will be rejected.
 */
export class OneProposal implements Invariant {
  readonly name = 'oneProposal';
  readonly sentence = 'A leader writes each requested membership change to its log only once.';
  readonly arrivingTypes = ['propose'] as const;
  private readonly leaderTerms: (LeaderTerm | undefined)[] = [];

  /**
   * `termOf` returns the term that a member leads, if any. `uncheckedMax` is how many changes the
   * plan proposes directly to Raft, without checking that they will be accepted.
   */
  constructor(
    private readonly report: Report,
    private readonly termOf: (member: NodeId) => Term | undefined,
    private readonly uncheckedMax: number,
  ) {}

  arriving(member: NodeId, { type, entries }: Message): void {
    if (type !== 'propose') return;
    const term = this.termOf(member);
    if (term === undefined) return;
    for (const entry of entries)
      if (entry.type !== 'normal') this.leaderTermOf(member, term).forwarded++;
  }

  onAppend(member: NodeId, { entries = [] }: LogWork): void {
    const term = this.termOf(member);
    if (term === undefined) return;
    for (const entry of entries) {
      if (entry.term !== term) continue;
      if (entry.type !== 'normal') this.checkChange(member, entry);
      else if (entry.data.length === 0) this.checkEmpty(member, entry);
    }
  }

  private checkChange(member: NodeId, { index, term, data }: Entry): void {
    const context = decodeChange(data)?.context;
    if (context === undefined || context.length === 0) return;
    const { origin, sequence, change } = decodeMembershipChange(context);
    if (origin !== member) return;
    const { changes } = this.leaderTermOf(member, term);
    if (changes.has(sequence)) {
      const text = `n${member} writes its change (${change.kind}) into the log of term ${term}`;
      this.report(this, `${text} a second time, as entry ${index}`);
    }
    changes.add(sequence);
  }

  private checkEmpty(member: NodeId, { index, term }: Entry): void {
    const leaderTerm = this.leaderTermOf(member, term);
    const rejectedCount = leaderTerm.empty++;
    if (rejectedCount <= leaderTerm.forwarded + this.uncheckedMax) return;
    this.report(
      this,
      `n${member} logs a rejected membership change as empty entry ${index} in term ${term} ` +
        `(${rejectedCount} rejected so far, but only ${leaderTerm.forwarded} forwarded to it)`,
    );
  }

  private leaderTermOf(member: NodeId, term: Term): LeaderTerm {
    let leaderTerm = this.leaderTerms[member];
    if (leaderTerm?.term !== term) {
      leaderTerm = { term, changes: new Set(), forwarded: 0, empty: 0 };
      this.leaderTerms[member] = leaderTerm;
    }
    return leaderTerm;
  }
}
