/**
 * The Cluster service. As in etcd, its headers have no revision, since the membership is not in the
 * key-value store. The response to a change is sent once it is applied, and lists all members.
 */
import type { UntypedServiceImplementation } from '@grpc/grpc-js';
import type { Member, MemberListResponse, ClusterService } from '../../../api';
import type { MemberInfo } from './backend';
import { headerAt, unaryHandlers, type UnaryMethods } from './handler';
import type { ServiceContext } from './serviceContext';

export function clusterHandlers(context: ServiceContext): UntypedServiceImplementation {
  return unaryHandlers(context, methods, (name) => ({
    audience: name === 'memberList' ? 'users' : 'root',
  }));
}

const methods: UnaryMethods<typeof ClusterService> = {
  async memberList(context, { linearizable }) {
    if (linearizable) await context.backend.linearizableRead();
    return listResponse(context, context.backend.members());
  },
  async memberAdd(context, { peerURLs, isLearner }) {
    const { member, members } = await context.backend.membership.add(peerURLs, isLearner);
    return { ...listResponse(context, members), member: memberToWire(member) };
  },
  memberPromote: async (context, { ID }) =>
    listResponse(context, await context.backend.membership.promote(ID)),
  memberRemove: async (context, { ID }) =>
    listResponse(context, await context.backend.membership.remove(ID)),
  memberUpdate: async (context, { ID, peerURLs }) =>
    listResponse(context, await context.backend.membership.update(ID, peerURLs)),
};

function listResponse(context: ServiceContext, members: readonly MemberInfo[]): MemberListResponse {
  return { header: headerAt(context, 0), members: members.map(memberToWire) };
}

function memberToWire(member: MemberInfo): Member {
  return {
    ID: member.id,
    name: member.name,
    peerURLs: [...member.peerUrls],
    clientURLs: [...member.clientUrls],
    isLearner: member.isLearner,
  };
}
