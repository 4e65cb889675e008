/** Reads one member's own list of the members. */
import { ClusterService, type Member } from '../../../../src/api';
import { kinds } from '../../format/kinds';
import { CaseFailure } from '../failure';
import type { Reply } from '../checking/reply';
import type { Execution } from '../execution';

/** Ends the case if two members share a peer URL, since later steps could not tell them apart. */
export async function memberListAt(
  execution: Execution,
  member: number,
): Promise<Reply<{ readonly members: readonly Member[] }>> {
  const reply = await execution.call(member, ClusterService.memberList, { linearizable: false });
  const urls = reply.type === 'served' ? reply.value.members.flatMap((one) => one.peerURLs) : [];
  const shared = urls.find((url, i) => urls.indexOf(url) < i);
  if (shared === undefined) return reply;
  throw new CaseFailure({
    kind: { ...kinds.members, failureTitle: 'A member lists one peer URL for two members' },
    symptom: 'shared-peer-url',
    actual: `${execution.names[member]} lists ${shared} twice`,
    expected: 'the peer URLs of the acknowledged changes',
  });
}
