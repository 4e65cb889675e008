/**
 * Membership changes requested by clients: runs etcd's checks, then proposes the change.
 *
 * Only the leader knows whether a learner has caught up, so other members query the leader.
 */
import { kvErrors, type KvError, type MemberRecord, type MembershipChange } from '../../kv';
import type { NodeId } from '../../raft/types';
import { newMemberId, parseUrl } from '../config/clusterConfig';
import type { Driver } from '../../member/driver';
import { serviceRejections } from '../errors';
import {
  addRejection,
  promoteRejection,
  removeRejection,
  type MembershipView,
} from './membershipSafety';
import { NotServed } from '../../member/notServed';
import type { MemberAdded, MemberInfo, MembershipBackend } from '../services';
import { untilResult } from './promises';

export interface MembershipOperationsParts {
  readonly driver: Driver;
  readonly clusterId: number;
  readonly self: NodeId;
  readonly connectedForMs: (id: NodeId) => number | undefined;
  readonly wallMs: () => number;
  /** Whether changes that endanger the quorum are rejected. */
  readonly strictReconfigCheck: boolean;
  readonly healthyAfterMs: number;
}

/** Fraction of the leader's log that a learner needs in order to be promoted, as in etcd. */
const CAUGHT_UP_FRACTION = 0.9;
const LEARNER_READY_METHOD = 'isLearnerReady';
type LearnerReadiness = 'ready' | 'notReady' | 'notLeader';

export class MembershipOperations implements MembershipBackend {
  constructor(private readonly parts: MembershipOperationsParts) {
    parts.driver.calls.handle(LEARNER_READY_METHOD, (id) => this.localReadiness(id));
  }

  async add(peerUrls: readonly string[], isLearner: boolean): Promise<MemberAdded> {
    checkUrls(peerUrls);
    this.checkSafety((view) => addRejection(view, isLearner));
    const { clusterId, wallMs } = this.parts;
    const id = newMemberId(clusterId, peerUrls, wallMs());
    const member = { id, name: '', peerUrls, clientUrls: [], isLearner };
    const members = await this.change({ kind: 'add', member });
    return { member: memberInfo(member), members };
  }

  async promote(id: bigint): Promise<readonly MemberInfo[]> {
    const node = nodeId(id);
    if ((await this.readiness(node)) === 'notReady') throw serviceRejections.learnerNotReady();
    this.checkSafety(promoteRejection);
    return this.change({ kind: 'promote', id: node });
  }

  async remove(id: bigint): Promise<readonly MemberInfo[]> {
    const node = nodeId(id);
    this.checkSafety((view) => removeRejection(view, node));
    return this.change({ kind: 'remove', id: node });
  }

  async update(id: bigint, peerUrls: readonly string[]): Promise<readonly MemberInfo[]> {
    checkUrls(peerUrls);
    return this.change({ kind: 'update', id: nodeId(id), peerUrls });
  }

  private checkSafety(rejectionOf: (view: MembershipView) => KvError | undefined): void {
    if (!this.parts.strictReconfigCheck) return;
    const { driver } = this.parts;
    const rejection = rejectionOf({ ...this.parts, members: driver.machine.cluster.members });
    if (rejection !== undefined) throw rejection;
  }

  private async change(change: MembershipChange): Promise<readonly MemberInfo[]> {
    const members = await untilResult<readonly MemberRecord[]>((done) =>
      this.parts.driver.changeMembership(change, done),
    );
    return members.map(memberInfo);
  }

  private async readiness(id: NodeId): Promise<LearnerReadiness> {
    const local = this.localReadiness(id);
    if (local !== 'notLeader') return local;
    const { driver } = this.parts;
    const { leader } = driver.node;
    if (leader === 0) throw new NotServed('noLeader', true, 'no leader is known');
    const response = await new Promise((resolve) => {
      driver.calls.call(leader, LEARNER_READY_METHOD, id, resolve);
    });
    if (response === 'ready' || response === 'notReady') return response;
    throw new NotServed(
      'timeout',
      true,
      `the leader did not report whether learner ${id} is ready`,
    );
  }

  /** Returns whether a learner has caught up. An unknown member is rejected later, on apply. */
  private localReadiness(id: unknown): LearnerReadiness {
    const { node } = this.parts.driver;
    if (node.role !== 'leader') return 'notLeader';
    const progress = typeof id === 'number' ? node.progressOf(id) : undefined;
    if (progress === undefined || !progress.learner) return 'ready';
    const hasCaughtUp = progress.matchIndex >= node.lastIndex * CAUGHT_UP_FRACTION;
    return hasCaughtUp && progress.state !== 'snapshot' ? 'ready' : 'notReady';
  }
}

export function memberInfo(member: MemberRecord): MemberInfo {
  return { ...member, id: BigInt(member.id) };
}

/** Converts a wire id to a node id. Throws "member not found" if the id is out of range. */
export function nodeId(id: bigint): NodeId {
  if (id <= 0n || id > BigInt(Number.MAX_SAFE_INTEGER)) throw kvErrors.memberNotFound();
  return Number(id);
}

/** Returns the id of a leadership transfer target. Throws as etcd does unless it is a voter. */
export function transferee(members: readonly MemberRecord[], id: bigint): NodeId {
  const isInRange = id > 0n && id <= BigInt(Number.MAX_SAFE_INTEGER);
  const member = isInRange ? members.find((candidate) => candidate.id === Number(id)) : undefined;
  if (member === undefined || member.isLearner) throw serviceRejections.badTransferee();
  return member.id;
}

function checkUrls(urls: readonly string[]): void {
  if (urls.length === 0) throw serviceRejections.badMemberUrls();
  for (const url of urls) {
    try {
      parseUrl('peer URL', url);
    } catch {
      throw serviceRejections.badMemberUrls();
    }
  }
}
