/** Situations in which members are added, updated and removed. */
import { ClusterService, type Member } from '../../../src/api';
import type { RequestOutcome } from '../../../src/client';
import {
  violation,
  pass,
  suspiciousVerdict,
  noVerdict,
  type StepMark,
  type Stage,
} from '../../stage';
import { waitFor } from '../../wait';
import type { Situation } from '../situation';

export async function listMembers(stage: Stage, endpoint: number): Promise<readonly Member[]> {
  const send = () => stage.client.memberList({}, { endpoint });
  return (await stage.retried(send)).value.members;
}

/** Identifies the last MemberList request as the offending step of a failure. */
export const lastList: StepMark = ({ f }) => f === 'Cluster.MemberList';

/** Retries a membership change until it succeeds or, after a timeout, shows in the member list. */
export async function changeMembers(
  stage: Stage,
  endpoint: number,
  send: () => Promise<RequestOutcome<unknown>>,
  isDone: (members: readonly Member[]) => boolean,
): Promise<void> {
  await stage.retried(async () => {
    const outcome = await send();
    if (outcome.type === 'ok') return outcome;
    const list = await stage.client.memberList({}, { endpoint });
    return list.type === 'ok' && isDone(list.value.members) ? list : outcome;
  });
}

const storedPeerUrls: Situation = {
  name: 'stored-peer-urls',
  promise: 'MemberUpdate rejects the peer URLs that MemberAdd rejects',
  failureTitle: 'A member update stored peer URLs that are rejected for a new member',
  category: 'api',
  trigger: 'administrator',
  isSentByKubernetes: false,
  needs: ['ownStore', 'stop'],
  clusterOptions: { memberCount: 1 },
  seconds: 2,
  run: async (stage) => {
    const { client } = stage;
    const [member] = await listMembers(stage, 0);
    if (member === undefined) return noVerdict('the store lists no member');
    let refused = 0;
    for (const peerURLs of [['127.0.0.2:9'], ['http://127.0.0.2'], ['ftp://127.0.0.2:9'], []]) {
      // Add it as a learner, so that the quorum is unaffected if the URL is accepted.
      const added = await stage.responseTo(
        client.memberAdd({ peerUrls: peerURLs, isLearner: true }),
      );
      if (added.type === 'ok' || added.code !== 'invalidArgument') continue;
      const request = { ID: member.ID, peerURLs };
      const updated = await stage.responseTo(client.call(ClusterService.memberUpdate, request));
      const listedUrls = (await listMembers(stage, 0)).find(({ ID }) => ID === member.ID)?.peerURLs;
      if (updated.type !== 'ok') refused += 1;
      else if (String(listedUrls) === String(peerURLs)) {
        const actual = `ok, and the member is listed with ${JSON.stringify(listedUrls)}`;
        return violation(actual, 'a rejection, as when adding a member', { step: updated });
      }
    }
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
  isSentByKubernetes: false,
  needs: ['kill', 'leader', 'ownStore'],
  // Use a long election timeout, or five members elect no leader on a busy machine.
  clusterOptions: { memberCount: 5, electionMs: 5_000, partitions: false },
  seconds: 30,
  run: async (stage) => {
    const { client, cluster, random } = stage;
    const { leader, followers } = await stage.roles();
    const name = stage.names[random.pick(followers)]!;
    await cluster.kill(name);
    // The new member is never started. Its URL is an alias for the member that is down.
    const peerUrls = [cluster.peerUrl(name).replace('127.0.0.1', 'localhost')];
    let last: RequestOutcome<unknown> | undefined;
    let isIndeterminate = false;
    const add = async (): Promise<string> => {
      const added = await client.memberAdd({ peerUrls }, { endpoint: leader });
      last = added;
      isIndeterminate ||= added.type === 'info';
      if (added.type === 'ok') return '';
      if (added.code === 'unimplemented') return added.error;
      throw new Error(added.error);
    };
    const term = await stage.highest('raftTerm');
    const what = `add a sixth member at ${stage.names[leader]}`;
    try {
      const signal = stage.signal;
      const problem = await waitFor(add, { what, limitMs: LIMIT_MS, intervalMs: 500, signal });
      if (problem !== '') return noVerdict(problem);
      const members = await listMembers(stage, leader);
      const { length } = members.filter(({ peerURLs }) => peerURLs.includes(peerUrls[0]!));
      if (length > 1) {
        const details = { step: lastList, title: 'An added member was listed more than once' };
        return violation(`${length} members with its peer URL`, '1 member', details);
      }
      return length === 1
        ? pass({ members: members.length })
        : suspiciousVerdict('the added member is not listed');
    } catch (error) {
      stage.signal.throwIfAborted();
      // A leader change suggests unstable connections, for which etcd may rightly reject the add.
      if ((await stage.highest('raftTerm')) !== term) return noVerdict('the leader changed');
      // A timeout proves nothing on a busy machine, and makes later attempts fail as duplicates.
      if (last?.type !== 'fail' || isIndeterminate) throw error;
      return violation(last.error, 'success, as four of six members are a quorum', { step: last });
    }
  },
};

export const membershipSituations: readonly Situation[] = [storedPeerUrls, joinWhileOneIsDown];
