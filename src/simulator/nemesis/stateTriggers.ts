/**
 * Injects faults when a member reaches a rare state (a "moment"). Some bugs need a crash within the
 * few hundred microseconds in which only the leader has an entry, which a fixed schedule hits once
 * in thousands of seeds. The trigger states occur in a correct cluster; they are not bug symptoms.
 */
import type { ConfState, NodeId } from '../../reference/raft/types';
import type { SimCluster } from '../cluster/simCluster';
import type { AskFault, HuntFault, HuntMoment, InterruptFault } from '../plan/faults';
import type { SimMember } from '../cluster/simMember';

/** A fault that is injected when a member reaches a given state, not at a fixed time. */
type TriggeredFault = HuntFault | AskFault;

/** Maximum bytes of uncommitted log entries that are searched for a membership change. */
const TAIL_BYTES_MAX = 64 * 1024;

export class StateTriggers {
  private readonly armedFaults: TriggeredFault[] = [];
  /** Faults that wait for snapshot chunks, with the number of chunks to let through first. */
  private readonly interrupts = new Map<InterruptFault, number>();
  /** Each member's last seen configuration, used to detect membership changes. */
  private readonly confs: (ConfState | undefined)[] = [];
  private readonly skipsLeft = new Map<TriggeredFault, number>();
  /** The `leaderId/term` for which a delayed `oldTail` fault has already been scheduled. */
  private scheduledFor = '';

  constructor(
    private readonly world: SimCluster,
    private readonly fire: (target: SimMember, fault: TriggeredFault | InterruptFault) => void,
  ) {}

  /** Waits for the fault's trigger, until the returned function is called. */
  arm(fault: TriggeredFault | InterruptFault): () => void {
    if (fault.kind === 'interrupt') {
      this.interrupts.set(fault, fault.chunks);
      return () => this.interrupts.delete(fault);
    }
    this.armedFaults.push(fault);
    return () => this.disarm(fault);
  }

  /** Returns whether the fault was still waiting for its trigger. */
  private disarm(fault: TriggeredFault): boolean {
    const at = this.armedFaults.indexOf(fault);
    if (at >= 0) this.armedFaults.splice(at, 1);
    return at >= 0;
  }

  /** Called when a member has received a snapshot chunk. */
  chunkReceived(member: SimMember, from: NodeId, isLast: boolean): void {
    if (isLast) {
      this.trigger('installing', member);
      this.trigger('delivered', this.world.members[from - 1]!);
    }
    for (const [fault, remaining] of this.interrupts) {
      if (remaining > 0) {
        this.interrupts.set(fault, remaining - 1);
        continue;
      }
      this.interrupts.delete(fault);
      // Defer the crash: a process dies between events, not in the middle of one.
      this.world.scheduler.after(0, () => {
        if (member.isUp) this.fire(member, fault);
      });
    }
  }

  /** Fires the faults whose trigger is the arrival of a message, rather than a member state. */
  trigger(moment: HuntMoment, target: SimMember): void {
    for (const isRequest of [true, false]) {
      const isMatch = (fault: TriggeredFault): boolean =>
        fault.moment === moment && (fault.kind === 'ask') === isRequest;
      const next = this.armedFaults.find(isMatch);
      if (next !== undefined) this.injectNext(target, next);
    }
  }

  /** Injects the fault after the current event, if the target member is still running then. */
  private injectNext(target: SimMember, fault: TriggeredFault): void {
    this.world.scheduler.after(0, () => {
      if (target.isUp && this.disarm(fault)) this.fire(target, fault);
    });
  }

  /** Called after each change of any member. Injects the faults whose trigger state is reached. */
  observe(changed: SimMember): void {
    if (this.armedFaults.length === 0) return;
    const isChanging = this.changesMembership(changed);
    let hasRequested = false;
    for (let i = 0; i < this.armedFaults.length; i++) {
      const fault = this.armedFaults[i]!;
      if (fault.moment === 'changing') {
        if (!isChanging || this.shouldSkip(fault)) continue;
        this.inject(changed, fault);
        return;
      }
      if (fault.kind === 'ask' && hasRequested) continue;
      const target = this.targetOf(fault.moment, changed);
      if (target === undefined) continue;
      if (fault.kind === 'ask') {
        // Keep looking: a fault that only sends requests lets another fault fire on this state.
        hasRequested = true;
        this.injectNext(target, fault);
        continue;
      }
      if (fault.moment === 'oldTail') {
        this.injectLater(target, fault);
        continue;
      }
      this.inject(target, fault);
      return;
    }
  }

  /** Injects a crash or partition now; other faults wait until the current event is done. */
  private inject(target: SimMember, fault: TriggeredFault): void {
    if (fault.kind === 'ask' || fault.action === 'handOver' || fault.action === 'change') {
      this.injectNext(target, fault);
    } else if (this.disarm(fault)) this.fire(target, fault);
  }

  /** Injects the fault after a delay, so that the majority's responses reach the leader first. */
  private injectLater(target: SimMember, fault: TriggeredFault): void {
    const { scheduler, marks, plan } = this.world;
    const { term } = target.now;
    const key = `${target.id}/${term}`;
    if (this.scheduledFor === key) return;
    this.scheduledFor = key;
    marks.hit('old term tail on a majority');
    const roundTripUs = 2 * plan.options.network.delayUsMax + plan.options.disk.syncUsMax;
    scheduler.after(Math.round(roundTripUs / 2), () => {
      const stillLeads = target.isUp && target.now.role === 'leader' && target.now.term === term;
      if (stillLeads && this.disarm(fault)) this.fire(target, fault);
    });
  }

  /** Whether the member is the leader and has just applied a new configuration. */
  private changesMembership(member: SimMember): boolean {
    if (!member.isUp) return false;
    const before = this.confs[member.id];
    const { conf } = member;
    this.confs[member.id] = conf;
    return before !== undefined && before !== conf && member.now.role === 'leader';
  }

  private shouldSkip(fault: TriggeredFault): boolean {
    if (fault.kind === 'ask' || fault.action !== 'secede') return false;
    const remaining = this.skipsLeft.get(fault) ?? fault.reach;
    this.skipsLeft.set(fault, remaining - 1);
    return remaining > 0;
  }

  private targetOf(moment: HuntMoment, changed: SimMember): SimMember | undefined {
    switch (moment) {
      case 'elected':
        return changed.now.role === 'leader' && changed.before?.role !== 'leader'
          ? changed
          : undefined;
      case 'appended':
        return this.world.members.find((member) => this.hasUnreplicatedEntry(member));
      case 'unsynced':
        return changed.isUp && changed.log!.lastIndex() > changed.stableIndex ? changed : undefined;
      case 'oldTail':
        return this.world.members.find((member) => this.hasOldTail(member));
      case 'committed':
        return hasCommitted(changed) ? changed : undefined;
      case 'torn':
        return changed.isUp && hasUnsyncedTerm(changed) ? changed : undefined;
      case 'proposed':
        return hasProposedChange(changed) ? changed : undefined;
      case 'changing':
      case 'leaving':
      case 'installing':
      case 'delivered':
      case 'installed':
        return undefined;
    }
  }

  /** Whether a leader has synced a new entry that at most one other member has. */
  private hasUnreplicatedEntry(member: SimMember): boolean {
    if (!member.isUp || member.now.role !== 'leader') return false;
    const { lastIndex, commitIndex, term } = member.now;
    if (lastIndex <= commitIndex || member.stableIndex < lastIndex) return false;
    return member.termAt(lastIndex) === term && this.countHolders(lastIndex, term) <= 2;
  }

  /** Whether a majority has an uncommitted old-term entry, but no entry of the leader's term. */
  private hasOldTail(member: SimMember): boolean {
    if (!member.isUp || member.now.role !== 'leader') return false;
    const { lastIndex, commitIndex, term } = member.now;
    const majority = (this.world.members.length >> 1) + 1;
    for (let index = commitIndex + 1; index <= lastIndex; index++) {
      const entryTerm = member.termAt(index);
      if (entryTerm === undefined || entryTerm === term) return false;
      if (
        this.countHolders(index, entryTerm) >= majority &&
        member.termAt(index + 1) === term &&
        this.countHolders(index + 1, term) < majority
      ) {
        return true;
      }
    }
    return false;
  }

  private countHolders(index: number, term: number): number {
    let count = 0;
    for (const member of this.world.members) if (member.termAt(index) === term) count++;
    return count;
  }
}

/** Whether the leader has just advanced its commit index, which it has not announced yet. */
function hasCommitted({ now, before }: SimMember): boolean {
  return now.role === 'leader' && before?.role === 'leader' && now.commitIndex > before.commitIndex;
}

/** Whether the member has written both a new term and entries, and synced neither. */
function hasUnsyncedTerm(member: SimMember): boolean {
  const log = member.log!;
  return log.lastIndex() > member.stableIndex && log.hardState.term > member.stableTerm;
}

function hasProposedChange(member: SimMember): boolean {
  if (!member.isUp || member.now.role !== 'leader') return false;
  const { commitIndex } = member.now;
  const last = member.stableIndex;
  if (last <= commitIndex) return false;
  const tail = member.log!.entries(commitIndex + 1, last + 1, TAIL_BYTES_MAX) ?? [];
  return tail.some(({ type }) => type !== 'normal');
}
