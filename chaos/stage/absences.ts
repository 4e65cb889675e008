/** Tracks members under a fault: whether they need a snapshot, and how they caught up. */
import { Undecided } from '../time/errors';
import { Unsupported } from './errors';
import { compactedIndex } from './gauges/logWindow';
import { snapshotsInstalled } from './gauges/snapshotLog';
import type { Session } from './session';

interface Absence {
  /** Highest Raft index of the other members just after the fault was injected. */
  readonly indexAtFault: Promise<number>;
  readonly snapshotsBefore: number | undefined;
  needsSnapshot: boolean;
}

/** Upper bound on the uncommitted entries that a member may already have received. */
const IN_FLIGHT_MAX = 64;
/** Entries that a leader may send without a response: 512 messages of 8 bulk writes each. */
const UNACKNOWLEDGED_MAX = 4_096;
/** Entries assumed to be retained if the log start is unknown; etcd keeps 5,000 by default. */
const ASSUMED_RETAINED = 6_000;
/** How long to wait for a snapshot's log line, which can appear after the member serves again. */
const snapshotLogLimitsMs = { expected: 10_000, unexpected: 500 };

export class Absences {
  private readonly absences = new Map<string, Absence>();

  constructor(private readonly session: Session) {}

  /** Records the cluster's Raft index at the time a fault is injected into these members. */
  begin(members: readonly string[]): void {
    const { session } = this;
    const peers = session.running.filter((name) => !members.includes(name));
    const indexAtFault = session.highest('raftIndex', peers);
    for (const name of members) {
      const snapshotsBefore = snapshotsInstalled(session.cluster, name);
      this.absences.set(name, { indexAtFault, snapshotsBefore, needsSnapshot: false });
    }
  }

  /** Resets connections, or a healed link could deliver the missing entries from its buffers. */
  async beforeHealing(members: readonly string[]): Promise<void> {
    const { cluster, running } = this.session;
    if (!cluster.capabilities.has('reset')) return;
    for (const name of members.filter((member) => running.includes(member))) {
      if (this.absences.get(name)?.needsSnapshot) await cluster.breakConnections(name);
    }
  }

  /** Whether the other members have compacted log entries that this faulted member still needs. */
  async needsSnapshot(member: string): Promise<boolean> {
    const { session } = this;
    const absence = this.absenceOf(member);
    const { cluster } = session;
    // Unless `beforeHealing` resets the connections, they still deliver the entries they buffered.
    const { state } = cluster.members().find(({ name }) => name === member)!;
    const isReset = state === 'down' || (state === 'running' && cluster.capabilities.has('reset'));
    const buffered = isReset ? 0 : UNACKNOWLEDGED_MAX;
    const lastIndex = (await absence.indexAtFault) + IN_FLIGHT_MAX + buffered;
    // Check every other member, since any of them may be the leader when this member returns.
    const peers = session.running.filter((name) => name !== member);
    const logStarts = await Promise.all(peers.map((name) => compactedIndex(cluster, name)));
    const newestIndex = await session.highest('raftIndex', peers);
    if (peers.length > 0 && newestIndex === 0 && logStarts.includes(undefined)) {
      throw new Undecided('no member reports its Raft index');
    }
    const isCompacted = (logStart = newestIndex - ASSUMED_RETAINED): boolean =>
      logStart > lastIndex;
    return (absence.needsSnapshot =
      peers.length > 0 && logStarts.every((logStart) => isCompacted(logStart)));
  }

  /** Waits until a member has caught up after its fault, and reads from its log how it did so. */
  async cameBackBy(member: string): Promise<'snapshot' | 'log'> {
    const { session } = this;
    const { snapshotsBefore, needsSnapshot } = this.absenceOf(member);
    const unreadable = new Unsupported(`the whole log of ${member} cannot be read`);
    if (snapshotsBefore === undefined) throw unreadable;
    const endpoint = session.names.indexOf(member);
    await session.until(`${member} to catch up`, () => session.client.healthy({ endpoint }));
    const isLogged = (): boolean =>
      (snapshotsInstalled(session.cluster, member) ?? 0) > snapshotsBefore;
    const limitMs = snapshotLogLimitsMs[needsSnapshot ? 'expected' : 'unexpected'];
    if (await session.becomesTrue(limitMs, isLogged)) return 'snapshot';
    if (snapshotsInstalled(session.cluster, member) === undefined) throw unreadable;
    return 'log';
  }

  private absenceOf(member: string): Absence {
    const absence = this.absences.get(member);
    if (absence === undefined) throw new Error(`during() has not injected a fault into ${member}`);
    return absence;
  }
}
