/**
 * Membership configurations and the changes between them; immutable values.
 *
 * A simple change adds or removes at most one voter, so that any two majorities of old and new
 * overlap. A larger one goes through a joint configuration, in which the majorities of both
 * sets of voters are needed (Raft thesis, section 4.3). A voter that becomes a learner in a
 * joint configuration still counts in the outgoing half and waits in `learnersNext`.
 *
 *   simple     C(old) ------------------------------> C(new)
 *   joint      C(old) --enter--> C(new)&&C(old) --leave--> C(new)
 */
import type { ConfState, NodeId } from './types';

/** The kind of a member change. `update` changes nothing, and only replicates its `context`. */
export type MemberChangeType = 'addVoter' | 'addLearner' | 'remove' | 'update';

export interface MemberChange {
  readonly type: MemberChangeType;
  /** The member to change. NOBODY (0) makes the change a no-op. */
  readonly id: NodeId;
}

/**
 * How joint consensus is used. `auto`: only for multiple changes, left automatically. `implicit`:
 * always, left automatically. `explicit`: always, left when an empty change is proposed.
 */
export type Transition = 'auto' | 'implicit' | 'explicit';

/** A membership change proposal. An empty `auto` change leaves the joint configuration. */
export interface ConfChange {
  readonly transition: Transition;
  readonly changes: readonly MemberChange[];
  /** Opaque data for the caller, such as the member's address. */
  readonly context: Uint8Array;
}

const noIds: readonly NodeId[] = Object.freeze([]);

export const emptyConf: ConfState = Object.freeze({
  voters: noIds,
  learners: noIds,
  votersOutgoing: noIds,
  learnersNext: noIds,
  autoLeave: false,
});

/** The configuration after a change, or the reason why the change is invalid. */
export type ChangeResult =
  | {
      readonly ok: true;
      readonly conf: ConfState;
      /** Members whose progress is reset: new ones, and those removed and added again. */
      readonly added: readonly NodeId[];
    }
  | { readonly ok: false; readonly reason: string };

export function isJoint(conf: ConfState): boolean {
  return conf.votersOutgoing.length > 0;
}

/** Whether the change asks to leave a joint configuration. */
export function leavesJoint(change: ConfChange): boolean {
  return change.transition === 'auto' && change.changes.length === 0;
}

/** Whether `id` is a voter or learner, in either half of a joint configuration. */
export function isMember({ voters, votersOutgoing, learners }: ConfState, id: NodeId): boolean {
  return voters.includes(id) || votersOutgoing.includes(id) || learners.includes(id);
}

/** Returns the incoming and outgoing voters, sorted. */
export function votersOf(conf: ConfState): readonly NodeId[] {
  if (!isJoint(conf)) return conf.voters;
  return sorted(new Set([...conf.voters, ...conf.votersOutgoing]));
}

/** Returns all voters (incoming and outgoing) and learners, sorted. */
export function membersOf(conf: ConfState): readonly NodeId[] {
  return sorted(new Set([...conf.voters, ...conf.votersOutgoing, ...conf.learners]));
}

/** Returns the configuration with its ids sorted and deduplicated. */
export function normalizeConf(conf: ConfState): ConfState {
  return {
    voters: sorted(new Set(conf.voters)),
    learners: sorted(new Set(conf.learners)),
    votersOutgoing: sorted(new Set(conf.votersOutgoing)),
    learnersNext: sorted(new Set(conf.learnersNext)),
    autoLeave: conf.autoLeave,
  };
}

/** Returns the configuration that results from a committed change. Deterministic. */
export function changeConf(conf: ConfState, change: ConfChange): ChangeResult {
  if (leavesJoint(change)) return leaveJoint(conf);
  if (change.transition !== 'auto' || change.changes.length > 1) {
    return enterJoint(conf, change.transition !== 'explicit', change.changes);
  }
  return applySimpleChange(conf, change.changes);
}

/** Applies changes without joint consensus. At most one voter may be added or removed. */
export function applySimpleChange(conf: ConfState, changes: readonly MemberChange[]): ChangeResult {
  if (isJoint(conf)) return reject("can't apply simple config change in joint config");
  const draft = new ConfDraft(conf);
  for (const change of changes) draft.apply(change);
  if (draft.voters.size === 0) return reject('removed all voters');
  if (symmetricDifferenceSize(conf.voters, draft.voters) > 1) {
    return reject('more than one voter changed without entering joint config');
  }
  return draft.finish(conf.autoLeave);
}

/** Makes the current voters the outgoing half, and applies the changes to the incoming half. */
export function enterJoint(
  conf: ConfState,
  autoLeave: boolean,
  changes: readonly MemberChange[],
): ChangeResult {
  if (isJoint(conf)) return reject('config is already joint');
  if (conf.voters.length === 0) return reject("can't make a zero-voter config joint");
  const draft = new ConfDraft(conf);
  draft.outgoing = new Set(conf.voters);
  for (const change of changes) draft.apply(change);
  if (draft.voters.size === 0) return reject('removed all voters');
  return draft.finish(autoLeave);
}

/** Leaves a joint configuration: drops the outgoing voters, and makes demoted ones learners. */
export function leaveJoint(conf: ConfState): ChangeResult {
  if (!isJoint(conf)) return reject("can't leave a non-joint config");
  const draft = new ConfDraft(conf);
  for (const id of conf.learnersNext) draft.learners.add(id);
  draft.learnersNext.clear();
  draft.outgoing.clear();
  return draft.finish(false);
}

function reject(reason: string): ChangeResult {
  return { ok: false, reason };
}

function sorted(ids: ReadonlySet<NodeId>): readonly NodeId[] {
  return [...ids].sort((a, b) => a - b);
}

/** Returns the size of the symmetric difference of two id sets. */
function symmetricDifferenceSize(before: readonly NodeId[], after: ReadonlySet<NodeId>): number {
  let commonCount = 0;
  for (const id of before) if (after.has(id)) commonCount++;
  return before.length + after.size - 2 * commonCount;
}

/** A configuration while it is being changed. */
class ConfDraft {
  readonly voters: Set<NodeId>;
  outgoing: Set<NodeId>;
  readonly learners: Set<NodeId>;
  readonly learnersNext: Set<NodeId>;
  private readonly memberIds: Set<NodeId>;
  private readonly added = new Set<NodeId>();

  constructor(conf: ConfState) {
    this.voters = new Set(conf.voters);
    this.outgoing = new Set(conf.votersOutgoing);
    this.learners = new Set(conf.learners);
    this.learnersNext = new Set(conf.learnersNext);
    this.memberIds = new Set(membersOf(conf));
  }

  apply(change: MemberChange): void {
    if (change.id === 0) return;
    switch (change.type) {
      case 'addVoter':
        return this.addVoter(change.id);
      case 'addLearner':
        return this.addLearner(change.id);
      case 'remove':
        return this.remove(change.id);
      case 'update':
        return;
    }
  }

  finish(autoLeave: boolean): ChangeResult {
    const conf: ConfState = {
      voters: sorted(this.voters),
      learners: sorted(this.learners),
      votersOutgoing: sorted(this.outgoing),
      learnersNext: sorted(this.learnersNext),
      autoLeave,
    };
    return { ok: true, conf, added: sorted(this.added) };
  }

  private track(id: NodeId): void {
    if (this.memberIds.has(id)) return;
    this.memberIds.add(id);
    this.added.add(id);
  }

  private addVoter(id: NodeId): void {
    this.track(id);
    this.learners.delete(id);
    this.learnersNext.delete(id);
    this.voters.add(id);
  }

  private addLearner(id: NodeId): void {
    this.track(id);
    if (this.learners.has(id)) return;
    this.voters.delete(id);
    // An outgoing voter cannot also be a learner, so it waits in `learnersNext`.
    if (this.outgoing.has(id)) this.learnersNext.add(id);
    else this.learners.add(id);
  }

  private remove(id: NodeId): void {
    this.voters.delete(id);
    this.learners.delete(id);
    this.learnersNext.delete(id);
    if (this.outgoing.has(id)) return;
    this.memberIds.delete(id);
    this.added.delete(id);
  }
}
