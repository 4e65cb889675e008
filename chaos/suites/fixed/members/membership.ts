/** Situations in which members are added, updated and removed. */
import { ClusterService, type Member } from '../../../../src/api';
import type { RequestOutcome } from '../../../../src/etcd/client';
import {
  violation,
  pass,
  suspiciousVerdict,
  noVerdict,
  Unsupported,
  type StepMark,
  type Stage,
} from '../../../stage';
import { waitFor } from '../../../time/wait';
import type { Situation } from '../../harness/situation';

export async function listMembers(stage: Stage, endpoint: number): Promise<readonly Member[]> {
  const send = () => stage.client.memberList({}, { endpoint });
  return (await stage.retried(send)).value.members;
}

/** Identifies the last MemberList request as the offending step of a failure. */
export const lastList: StepMark = ({ f }) => f === 'Cluster.MemberList';

const storedPeerUrls: Situation = {
  name: 'stored-peer-urls',
  promise: 'MemberUpdate rejects the peer URLs that MemberAdd rejects',
  failureTitle: 'A member update stored peer URLs that are rejected for a new member',
  category: 'api',
  trigger: 'administrator',
  needs: ['ownStore', 'stop'],
  clusterOptions: { memberCount: 1 },
  seconds: 2,
  run: async (stage) => {
    const { client } = stage;
    const [member] = await listMembers(stage, 0);
    if (member === undefined) return noVerdict('the store lists no member');
    let [invalid, refused] = [0, 0];
    for (const peerURLs of [['127.0.0.2:9'], ['http://127.0.0.2'], ['ftp://127.0.0.2:9'], []]) {
      // Add it as a learner, so that the quorum is unaffected if the URL is accepted.
      const added = await stage.responseTo(
        client.memberAdd({ peerUrls: peerURLs, isLearner: true }),
      );
      if (added.type === 'ok' || added.code !== 'invalidArgument') continue;
      invalid += 1;
      const request = { ID: member.ID, peerURLs };
      const updated = await stage.responseTo(client.call(ClusterService.memberUpdate, request));
      const listedUrls = (await listMembers(stage, 0)).find(({ ID }) => ID === member.ID)?.peerURLs;
      if (updated.type !== 'ok') refused += 1;
      else if (String(listedUrls) === String(peerURLs)) {
        const actual = `ok, and the member is listed with ${JSON.stringify(listedUrls)}`;
        return violation(actual, 'a rejection, as when adding a member', { step: updated });
      }
    }
    if (invalid === 0) throw new Unsupported('MemberAdd rejects none of these URLs as invalid');
    return pass({ refused });
  },
};

const LIMIT_MS = 25_000;

/** Tests that a sixth member can join while one of five is down; four of six are a majority. */
const joinWhileOneIsDown: Situation = {
  name: 'member-added-while-one-is-down',
  promise: 'A member can be added while one of five members is down',
  failureTitle: 'No member could be added while one of five members was down',
  category: 'outage',
  trigger: 'administrator',
  needs: ['kill', 'leader', 'ownStore'],
  // Use a long election timeout, or five members elect no leader on a busy machine.
  clusterOptions: { memberCount: 5, electionMs: 5_000, partitions: false },
  seconds: 30,
  run: async (stage) => {
    const { client, cluster, random, signal } = stage;
    const { leader, followers } = await stage.roles();
    const name = stage.names[random.pick(followers)]!;
    await cluster.kill(name);
    // The new member is never started. Its URL is an alias for the member that is down.
    const peerUrls = [cluster.peerUrl(name).replace('127.0.0.1', 'localhost')];
    const term = await stage.highest('raftTerm');
    const attempts: RequestOutcome<unknown>[] = [];
    const add = async (): Promise<true | undefined> => {
      const added = await client.memberAdd({ peerUrls }, { endpoint: leader });
      attempts.push(added);
      return added.type === 'ok' || added.code === 'unimplemented' || undefined;
    };
    const limits = { what: 'a sixth member', limitMs: LIMIT_MS, intervalMs: 500, signal };
    await waitFor(add, limits).catch(() => signal.throwIfAborted());
    const last = attempts.at(-1)!;
    if (last.type !== 'ok') {
      // A leader change suggests unstable connections, for which etcd may rightly reject the add.
      if ((await stage.highest('raftTerm')) !== term) return noVerdict('the leader changed');
      // A timeout proves nothing on a busy machine, and makes later attempts fail as duplicates.
      if (last.code === 'unimplemented' || attempts.some(({ type }) => type === 'info'))
        return noVerdict(`no sixth member was added: ${last.error}`);
      return violation(last.error, 'success, as four of six members are a quorum', { step: last });
    }
    const members = await listMembers(stage, leader);
    const { length } = members.filter(({ peerURLs }) => peerURLs.includes(peerUrls[0]!));
    if (length === 0) return suspiciousVerdict('the added member is not listed');
    if (length === 1) return pass({ members: members.length });
    const title = 'An added member was listed more than once';
    const details = { step: lastList, title, cause: 'listed-twice' };
    return violation(`${length} members with its peer URL`, '1 member', details);
  },
};

export const membershipSituations: readonly Situation[] = [storedPeerUrls, joinWhileOneIsDown];
