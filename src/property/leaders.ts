/** Notices when a leader acts. Unless nodes report their roles, that is a guess from outside. */

import type { ClusterEvents } from './clusterEvents';

/**
 * A sign that a member is the leader. `request`: it accepts a request. `broadcast`: it reacts to a
 * message by sending to several members, as a candidate does after winning an election.
 */
export type LeaderSign = 'request' | 'broadcast';

type Watcher = (member: number, sign: LeaderSign) => void;

export class Leaders {
  /** Set if nodes report their roles. */
  isLeader: ((member: number) => boolean) | undefined;
  private readonly watchers = new Set<Watcher>();

  constructor(private readonly events: ClusterEvents) {}

  /** Whether anything is waiting for a leader; if not, callers can skip leader detection. */
  get hasWatchers(): boolean {
    return this.watchers.size > 0 || this.events.tracksLeaders;
  }

  /** A follower may accept a request too, so that sign alone does not show a new leader. */
  reportSign(member: number, sign: LeaderSign, isLeading = sign === 'broadcast'): void {
    if (this.isLeader?.(member) === false) return;
    if (isLeading && this.isLeader === undefined) this.events.reportLeader(member);
    for (const watcher of this.watchers) watcher(member, sign);
  }

  /** Calls the watcher whenever a member acts like a leader. Returns a function to stop. */
  watch(watcher: Watcher): () => void {
    this.watchers.add(watcher);
    return () => this.watchers.delete(watcher);
  }
}
