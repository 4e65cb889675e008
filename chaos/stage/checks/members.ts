/**
 * Checks that at the end of a run every member reports the same membership, all of them voters.
 *
 * etcd 3.6 reads the membership from a different store than earlier versions, so an upgrade can
 * undo an earlier promotion or removal. Each member responds from its local state.
 */
import { defineCheck, findingOf } from '../../../models';
import { failed, inconclusive, passed, type CheckResult } from '../../../reports';
import { clientOf } from '../../cluster/targets/storeClient';
import type { RunningCluster } from '../../cluster/targets/target';

export interface MemberListEntry {
  readonly peerUrl: string;
  readonly isLearner: boolean;
}

/** Member lists by the name of the queried member. Members that did not respond are absent. */
export type MemberLists = ReadonlyMap<string, readonly MemberListEntry[]>;

const REQUEST_TIMEOUT_MS = 5_000;

export async function fetchMemberLists(cluster: RunningCluster): Promise<MemberLists> {
  using client = clientOf(cluster, { timeoutMs: REQUEST_TIMEOUT_MS });
  const lists = new Map<string, readonly MemberListEntry[]>();
  for (const [endpoint, { name }] of cluster.members().entries()) {
    const response = await client.memberList({}, { endpoint });
    if (response.type !== 'ok') continue;
    const entries = response.value.members.map(({ peerURLs, isLearner }) => {
      return { peerUrl: peerURLs[0] ?? '', isLearner };
    });
    lists.set(name, entries);
  }
  return lists;
}

const check = defineCheck({
  id: 'members',
  title: 'After an upgrade, each member lists exactly the started members, all as voters',
  failureTitle: 'After an upgrade, a member reported a wrong membership',
  category: 'outage',
  evidence: { members: 1 },
});

/** Checks each member list against `startedMembers`, which maps member names to peer URLs. */
export function checkMembers(
  lists: MemberLists,
  peerUrls: ReadonlyMap<string, string>,
): CheckResult {
  const evidence = { counts: { members: lists.size } };
  for (const [member, entries] of lists) {
    const mismatch = findMismatch(entries, peerUrls);
    if (mismatch === undefined) continue;
    const lines = [...lists].map(
      ([name, all]) => `${name}: ${all.map((entry) => describeMember(entry, peerUrls)).join(', ')}`,
    );
    const reason = `${member} lists ${mismatch}`;
    const finding = findingOf(check, { observed: reason, trigger: 'administrator' });
    return failed(check, evidence, finding, { title: reason, lines });
  }
  if (lists.size === peerUrls.size) return passed(check, evidence);
  return inconclusive(check, evidence, 'a member did not return its member list');
}

function findMismatch(
  entries: readonly MemberListEntry[],
  peerUrls: ReadonlyMap<string, string>,
): string | undefined {
  const unexpected = entries.find(({ peerUrl }) => ![...peerUrls.values()].includes(peerUrl));
  if (unexpected !== undefined) return `an unknown member at ${unexpected.peerUrl}`;
  const learner = entries.find(({ isLearner }) => isLearner);
  if (learner !== undefined) return `${describeMember(learner, peerUrls)}, which was a voter`;
  const urls = entries.map(({ peerUrl }) => peerUrl);
  const missingMember = [...peerUrls].find(([, url]) => !urls.includes(url));
  if (missingMember !== undefined) return `no ${missingMember[0]}`;
  return urls.length > peerUrls.size ? 'a member twice' : undefined;
}

function describeMember(
  { peerUrl, isLearner }: MemberListEntry,
  peerUrls: ReadonlyMap<string, string>,
): string {
  const name = [...peerUrls].find(([, url]) => url === peerUrl)?.[0] ?? peerUrl;
  return isLearner ? `${name} as a learner` : name;
}
