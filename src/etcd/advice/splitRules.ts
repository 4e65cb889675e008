/**
 * Decides whether the endpoints of one command lead to more than one cluster.
 *
 * A member that starts afresh gets a new cluster id. Ids alone do not settle it, though: a member
 * keeps them under `--force-new-cluster`, and members that were restored alone may get equal ones.
 */
import { listed } from '../../base/helpers/words';
import { backupCommand, type Reach } from './maintenance';
import { commandRemedy } from './remedies';
import type { Advice } from './ruleInput';
import { countText } from './text';

/** What one member said in several rounds of requests, each of which went to all endpoints. */
export interface MemberView {
  readonly url: string;
  /** All ids are in hex. A store without Raft reports 0. */
  readonly clusterId: string;
  readonly id: string;
  /** The leader that it named in every round; undefined if there was none, or an election. */
  readonly leader: string | undefined;
  /** Its Raft index in the first and in the last round; undefined if it did not respond then. */
  readonly firstIndex: number | undefined;
  readonly lastIndex: number | undefined;
  readonly revision: number;
  /** The ids in its member list; undefined if it did not return that. */
  readonly memberIds: readonly string[] | undefined;
}

function excludes(one: MemberView, other: MemberView): boolean {
  if (one.clusterId !== other.clusterId) return true;
  // The index of a single member never falls, at whichever address it is asked.
  if (one.id === other.id) return (one.lastIndex ?? Infinity) < (other.firstIndex ?? 0);
  const haveTwoLeaders = !!one.leader && !!other.leader && one.leader !== other.leader;
  return haveTwoLeaders && one.memberIds?.includes(other.id) === false;
}

/** Groups the members by cluster, the largest first. */
export function clustersOf(views: readonly MemberView[]): readonly (readonly MemberView[])[] {
  const clusters: MemberView[][] = [];
  for (const view of views.filter(({ clusterId }) => clusterId !== '0')) {
    const own = clusters.find((members) =>
      members.every((member) => !excludes(view, member) && !excludes(member, view)),
    );
    if (own === undefined) clusters.push([view]);
    else own.push(view);
  }
  return clusters.sort((a, b) => b.length - a.length);
}

export function splitAdvice({ access }: Reach, views: readonly MemberView[]): Advice | undefined {
  const clusters = clustersOf(views);
  if (clusters.length < 2) return undefined;
  const descriptions = clusters.map((members) => {
    const { clusterId, revision } = members[0]!;
    const urls = listed([...new Set(members.map(({ url }) => url))]);
    return `${urls} (cluster ${clusterId}, revision ${countText(revision)})`;
  });
  const backups = clusters.map(([member], i) =>
    commandRemedy(backupCommand({ urls: [member!.url], access }, `cluster-${i + 1}`)),
  );
  return {
    rule: 'split-cluster',
    level: 'limit',
    inOrder: true,
    what:
      `the endpoints lead to ${clusters.length} different clusters, so clients see different ` +
      `data: ${descriptions.join('; ')}`,
    remedies: [
      { what: 'if an endpoint is mistaken, correct it; otherwise keep clients away from it' },
      ...backups,
      { what: 'copy the writes that only the stray cluster has, and then replace its members' },
    ],
  };
}
