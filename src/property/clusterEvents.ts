/** The events at which a plan can aim its steps. Random times rarely hit the moments after them. */

/** Only nodes that state their Raft promises have these events. */
export const promiseEvents = ['campaign', 'vote', 'ack', 'commit'] as const;
export type PromiseEvent = (typeof promiseEvents)[number];

export const clusterEvents = ['leader', 'transfer', 'snapshot', 'restart'] as const;

/** A new leader, a leadership transfer, a snapshot that is taken or received, or a restart. */
export type ClusterEvent = (typeof clusterEvents)[number];

/** The state that a run reaches when the leader differs from the one before it. */
export const LEADER_CHANGE_MARK = 'the leader changed';

type Listener = (member: number) => void;

export class ClusterEvents {
  /** Whether the run needs to know its leaders. If not, stores can skip the detection. */
  tracksLeaders = false;
  hasLeaderChanged = false;
  private leader: number | undefined;
  private readonly waiting = new Map<ClusterEvent | PromiseEvent, Listener[]>();

  /** Calls the listener once, at the next event of that kind. */
  onNext(event: ClusterEvent | PromiseEvent, listener: Listener): void {
    this.waiting.set(event, [...(this.waiting.get(event) ?? []), listener]);
  }

  report(event: ClusterEvent | PromiseEvent, member: number): void {
    const listeners = this.waiting.get(event) ?? [];
    this.waiting.delete(event);
    for (const listener of listeners) listener(member);
  }

  /** Notes that a member acts as the leader, which is an event unless it already did. */
  reportLeader(member: number, isNewTerm = false): void {
    if (member === this.leader && !isNewTerm) return;
    this.hasLeaderChanged ||= this.leader !== undefined && member !== this.leader;
    this.leader = member;
    this.report('leader', member);
  }
}
