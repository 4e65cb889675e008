/**
 * Implements etcd's `--experimental-corrupt-check-time`: periodically each member verifies its
 * whole state, and the leader compares the hashes of all members.
 *
 * A mismatch raises the CORRUPT alarm for that member, and the cluster rejects writes until the
 * alarm is disarmed (src/reference/kv/space.ts). As in etcd, hashes are compared only at equal
 * compact revisions, and no member may be ahead of a leader whose leadership is confirmed.
 */
import type { Command, StateAudit, StateMachine } from '../../kv';
import type { NodeId } from '../../raft/types';
import type { Runtime, Timer } from '../../../base/runtime/runtime';
import type { Logger } from '../config/logger';
import { hashResponse, peerHashOf, type PeerHash } from './peerHash';
import type { BarrierOutcome } from '../../member/readBarriers';

export const HASH_METHOD = 'hashKv';

export interface CorruptionMonitorParts {
  readonly runtime: Runtime;
  readonly intervalMs: number;
  readonly self: NodeId;
  readonly machine: StateMachine;
  readonly isLeader: () => boolean;
  readonly queryHash: (to: NodeId, revision: number, done: (response: unknown) => void) => void;
  readonly readBarrier: (done: (outcome: BarrierOutcome) => void) => void;
  readonly propose: (command: Command) => void;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
}

interface PeerResponse {
  readonly id: NodeId;
  readonly response: PeerHash;
}

export class CorruptionMonitor {
  private timer: Timer | undefined;
  private audit: StateAudit | undefined;
  private stopped = false;

  constructor(private readonly parts: CorruptionMonitorParts) {
    parts.logger.info('enabled corruption checking', { intervalMs: parts.intervalMs });
    this.scheduleCheck();
  }

  stop(): void {
    this.stopped = true;
    this.timer?.cancel();
    this.audit?.release();
    this.audit = undefined;
  }

  private scheduleCheck(): void {
    const { runtime, intervalMs } = this.parts;
    this.timer = runtime.after(intervalMs, () => {
      this.audit = this.parts.machine.audit();
      this.continueAudit();
    });
  }

  /** Verifies one slice of the state per event loop turn, so that requests are still served. */
  private continueAudit(): void {
    if (this.audit === undefined) return;
    const outcome = this.audit.step();
    if (outcome === undefined) {
      this.parts.runtime.defer(() => this.continueAudit());
      return;
    }
    this.audit = undefined;
    const { self, logger, isLeader } = this.parts;
    if (outcome.damage !== undefined) {
      logger.error('found its own state damaged', { damage: outcome.damage });
      this.raiseAlarm(self);
    } else if (isLeader()) this.queryPeers();
    this.scheduleCheck();
  }

  private queryPeers(): void {
    const { machine, self, queryHash } = this.parts;
    const peers = machine.cluster.members.filter(({ id }) => id !== self);
    const leaderHash = hashResponse(machine, machine.revision);
    const responses: PeerResponse[] = [];
    let pendingQueries = peers.length;
    for (const { id } of peers) {
      queryHash(id, machine.revision, (reply) => {
        const response = peerHashOf(reply);
        if (response !== undefined) responses.push({ id, response });
        if (--pendingQueries === 0) this.confirm(leaderHash, responses);
      });
    }
  }

  /** Compares the peers' hashes after a read barrier has confirmed that this member still leads. */
  private confirm(leaderHash: PeerHash, responses: readonly PeerResponse[]): void {
    if (this.stopped) return;
    this.parts.readBarrier((failure) => {
      if (this.stopped) return;
      if (failure !== undefined) {
        this.parts.logger.warn('failed to check hash KV', { error: failure.message });
        return;
      }
      for (const { id, response } of responses) this.compare(leaderHash, id, response);
    });
  }

  private compare(leaderHash: PeerHash, id: NodeId, response: PeerHash): void {
    const { machine, logger } = this.parts;
    const currentHash = hashResponse(machine, 0);
    const reply = { peer: id.toString(16), leader: leaderHash, follower: response };
    let text: string | undefined;
    if (response.revision > currentHash.revision) {
      text = "revision from follower must be less than or equal to leader's";
    } else if (response.compactRevision > currentHash.compactRevision) {
      text = "compact revision from follower must be less than or equal to leader's";
    } else if (
      response.hash !== undefined &&
      response.compactRevision === leaderHash.compactRevision &&
      response.hash !== leaderHash.hash
    ) {
      text = 'same compact revision then hashes must match';
    }
    if (text === undefined) return;
    logger.error(text, reply);
    this.raiseAlarm(id);
  }

  private raiseAlarm(memberId: NodeId): void {
    const alarm = { memberId: BigInt(memberId), alarm: 'corrupt' } as const;
    const { alarms } = this.parts.machine.cluster;
    const isRaised = alarms.some(
      (activeAlarm) => activeAlarm.memberId === alarm.memberId && activeAlarm.alarm === alarm.alarm,
    );
    // If the proposal fails, the next check finds the same mismatch and tries again.
    if (!isRaised) this.parts.propose({ kind: 'alarm', raised: true, alarm });
  }
}
