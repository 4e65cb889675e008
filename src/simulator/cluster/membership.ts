/** The member records of a simulated cluster. */
import type { MemberRecord } from '../../reference/kv';
import type { NodeId } from '../../reference/raft/types';

export function simMemberRecord(id: NodeId, isLearner: boolean): MemberRecord {
  return { id, name: `n${id}`, peerUrls: [`http://n${id}`], clientUrls: [], isLearner };
}
