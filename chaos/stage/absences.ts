/** Tracks members under a fault: whether they need a snapshot, and how they caught up. */
import { MIB } from '../../src/base/helpers/sizes';
import { membersInState } from '../cluster/faults/fault';
import { wholeLog } from '../cluster/targets/logs/logFiles';
import type { LinkShape, RunningCluster } from '../cluster/targets/target';
import { Undecided } from '../time/errors';
import { WaitTimeout } from '../time/wait';
import { crashOf, describeCrash } from './checks/crash';
import { MemberCrash, Unsupported } from './errors';
import { compactedIndex } from './gauges/logWindow';
import { isReceivingSnapshot, snapshotsInstalled } from './gauges/snapshotLog';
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

/** Returns a link that keeps a large snapshot in flight for longer than a fault takes to inject. */
function slowLinkOf({ capabilities }: RunningCluster): LinkShape | undefined {
  if (capabilities.has('bandwidth')) return { bytesPerSecond: 4 * MIB };
  // Small kernels cannot limit the bandwidth of containers, but lost packets slow TCP down too.
  return capabilities.has('loss') ? { loss: 0.1 } : undefined;
}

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

  /**
   * Starts a member behind slow links, which the caller must heal. Returns whether its log, or else
   * `isArriving`, has shown in time that it is receiving a snapshot.
   */
  async startUntilReceiving(
    member: string,
    limitMs: number,
    isArriving?: () => Promise<boolean>,
  ): Promise<boolean> {
    const { cluster, running } = this.session;
    const slowLink = slowLinkOf(cluster);
    if (slowLink) for (const peer of running) await cluster.shape(peer, member, slowLink);
    const { length } = this.logOf(member);
    await cluster.start(member);
    return this.unlessCrashed(
      limitMs,
      () => isReceivingSnapshot(this.logOf(member).slice(length)) || (isArriving?.() ?? false),
    );
  }

  /** Starts a member that is down, and kills it in the middle of a snapshot. Heals all links. */
  async interruptSnapshot(member: string): Promise<void> {
    const { cluster, healLimitMs } = this.session;
    if (
      !this.absenceOf(member).needsSnapshot ||
      membersInState(cluster, [member], 'down').length === 0
    )
      throw new Error(`first kill ${member}, and write until needsSnapshot() returns true`);
    try {
      if (!(await this.startUntilReceiving(member, healLimitMs)))
        throw new WaitTimeout(`${member} to log that a snapshot is arriving`, healLimitMs);
      await cluster.kill(member);
    } finally {
      if (slowLinkOf(cluster)) await cluster.mendAll();
    }
    if (isReceivingSnapshot(this.logOf(member))) return;
    // A machine that cannot slow the links may miss the transfer, which is no fault of the store.
    this.session.require(['bandwidth']);
    throw new Undecided(`the transfer of the snapshot had ended before ${member} was killed`);
  }

  /** Waits until a member has caught up after its fault, and reads from its log how it did so. */
  async cameBackBy(member: string): Promise<'snapshot' | 'log'> {
    const { session } = this;
    const { snapshotsBefore, needsSnapshot } = this.absenceOf(member);
    const unreadable = new Unsupported(`the whole log of ${member} cannot be read`);
    if (snapshotsBefore === undefined) throw unreadable;
    const endpoint = session.names.indexOf(member);
    if (
      !(await this.unlessCrashed(session.healLimitMs, () => session.client.healthy({ endpoint })))
    )
      throw new WaitTimeout(`${member} to catch up`, session.healLimitMs);
    const isLogged = (): boolean =>
      (snapshotsInstalled(session.cluster, member) ?? 0) > snapshotsBefore;
    const limitMs = snapshotLogLimitsMs[needsSnapshot ? 'expected' : 'unexpected'];
    if (await session.becomesTrue(limitMs, isLogged)) return 'snapshot';
    if (snapshotsInstalled(session.cluster, member) === undefined) throw unreadable;
    return 'log';
  }

  /** Waits for a condition. A crash ends the wait, because its reason says more than a timeout. */
  private unlessCrashed(
    limitMs: number,
    holds: () => boolean | Promise<boolean>,
  ): Promise<boolean> {
    return this.session.becomesTrue(limitMs, () => {
      const [exit] = this.session.cluster.unexpectedExits();
      if (exit !== undefined) throw new MemberCrash(describeCrash(crashOf(exit)));
      return holds();
    });
  }

  private logOf(member: string): string {
    return wholeLog(this.session.cluster.log(member)) ?? '';
  }

  private absenceOf(member: string): Absence {
    const absence = this.absences.get(member);
    if (absence === undefined) throw new Error(`during() has not injected a fault into ${member}`);
    return absence;
  }
}
