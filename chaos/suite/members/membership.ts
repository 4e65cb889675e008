/** Situations in which members are added, updated and removed. */
import { ClusterService, type Member } from '../../../src/api';
import type { RequestOutcome } from '../../../src/client';
import {
  violation,
  pass,
  suspiciousVerdict,
  noVerdict,
  type TestVerdict,
  type StepMark,
  type Stage,
} from '../../stage';
import { waitFor } from '../../wait';
import { putRepeatedly } from '../filling';
import type { Situation } from '../situation';
import { shortLog, untilServes } from '../snapshots/leftBehind';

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

/** Kills and removes a member, then restarts it as an empty learner. @returns its new id. */
export async function replaceByLearner(
  stage: Stage,
  endpoint: number,
  via: number,
): Promise<bigint> {
  const { client, cluster } = stage;
  const name = stage.names[endpoint]!;
  const url = cluster.peerUrl(name);
  const isAtUrl = ({ peerURLs }: Member): boolean => peerURLs.includes(url);
  const change = (send: () => Promise<RequestOutcome<unknown>>, isListed: boolean) =>
    changeMembers(stage, via, send, (members) => members.some(isAtUrl) === isListed);
  const oldMember = (await listMembers(stage, via)).find(isAtUrl)!;
  await cluster.kill(name);
  // etcd changes the membership only when its members have been connected for 5 s.
  await change(() => client.memberRemove(oldMember.ID, { endpoint: via }), false);
  await cluster.wipe(name);
  await change(
    () => client.memberAdd({ peerUrls: [url], isLearner: true }, { endpoint: via }),
    true,
  );
  const members = await listMembers(stage, via);
  const initialCluster = members
    .map((peer) => `${peer.name === '' ? name : peer.name}=${peer.peerURLs[0]}`)
    .join(',');
  await cluster.startAnew(name, initialCluster);
  // The learner exits if it gets no member list in time; the test is about the other members.
  cluster.allowExit(name);
  return members.find(isAtUrl)!.ID;
}

async function updatePeerUrls(stage: Stage, id: bigint, endpoint: number): Promise<void> {
  const member = (await listMembers(stage, endpoint)).find(({ ID }) => ID === id)!;
  const request = { ID: id, peerURLs: [...member.peerURLs] };
  await stage.retried(() => stage.client.call(ClusterService.memberUpdate, request, { endpoint }));
}

/** Tests that a learner is not listed as a voter, which would suggest a false quorum. */
const learnerStays: Situation = {
  name: 'learner-after-an-update',
  promise: 'A learner stays a learner when its peer URLs are updated, even after a restart',
  failureTitle: 'A learner was no longer listed as a learner after its peer URLs were updated',
  category: 'api',
  trigger: 'administrator',
  isSentByKubernetes: false,
  needs: ['rejoin', 'kill', 'leader', 'ownStore'],
  clusterOptions: shortLog,
  seconds: 12,
  run: async (stage) => {
    const { random } = stage;
    const { leader, followers } = await stage.roles();
    const endpoint = random.pick(followers);
    const id = await replaceByLearner(stage, endpoint, leader);
    await untilServes(stage, leader);
    await updatePeerUrls(stage, id, leader);
    const checkLearner = async (): Promise<TestVerdict | undefined> => {
      const member = (await listMembers(stage, leader)).find(({ ID }) => ID === id);
      if (member?.isLearner) return undefined;
      const actual = `${stage.names[endpoint]} is ${member ? 'listed as a voter' : 'not listed'}`;
      return violation(actual, 'a learner', { step: lastList });
    };
    const earlyFailure = await checkLearner();
    if (earlyFailure !== undefined) return earlyFailure;
    await putRepeatedly(stage, { key: 'busy', count: 120, endpoint: leader });
    await stage.restart([stage.names[leader]!]);
    await untilServes(stage, leader);
    return (await checkLearner()) ?? pass({ updates: 1, restarts: 1 });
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

export const membershipSituations: readonly Situation[] = [learnerStays, joinWhileOneIsDown];
