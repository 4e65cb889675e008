/** A real etcd and the reference store must reject the same membership changes alike. */
import { ClusterService, type Member as WireMember } from '../../../../src/api';
import { EtcdClient, type RequestOutcome } from '../../../../src/etcd/client';
import type { Cluster, RunningCluster } from '../../../cluster/targets/target';
import { etcdProcess } from '../../../cluster/targets/processes/etcdProcess';
import { referenceProcess } from '../../../cluster/targets/processes/referenceProcess';
import { describeWithEtcd, quickTimings } from '../../../testing';

type ChangeOutcome = RequestOutcome<{ readonly members: readonly WireMember[] }>;

/** Sends changes to one member and records the responses, without cluster-specific ids. */
class MembershipClient {
  readonly responses: string[] = [];
  hasQuorum = true;
  private readonly client: EtcdClient;
  private members: readonly WireMember[] = [];

  constructor(cluster: RunningCluster) {
    const [first] = cluster.members();
    this.client = new EtcdClient({ endpoints: [first!.clientUrl], timeoutMs: 20_000 });
  }

  close(): void {
    this.client.close();
  }

  /** Waits until `count` members are listed with a name, which shows that they have started. */
  async waitForMembers(count: number): Promise<void> {
    for (;;) {
      const list = await this.client.call(ClusterService.memberList, { linearizable: true });
      if (list.type !== 'ok') continue;
      this.members = list.value.members;
      if (this.members.filter(({ name }) => name !== '').length === count) return;
    }
  }

  /** Looks up a member's id by its name, or by its peer URL if it has no name yet. */
  id(key: string): bigint {
    return this.members.find(({ name, peerURLs }) => name === key || peerURLs.includes(key))!.ID;
  }

  url(name: string): string {
    return this.members.find((member) => member.name === name)!.peerURLs[0]!;
  }

  async add(title: string, isLearner: boolean, ...peerUrls: string[]): Promise<void> {
    await this.record(title, () => this.client.memberAdd({ peerUrls, isLearner }));
  }

  async promote(title: string, ID: bigint): Promise<void> {
    await this.record(title, () => this.client.call(ClusterService.memberPromote, { ID }));
  }

  async remove(title: string, id: bigint): Promise<void> {
    await this.record(title, () => this.client.memberRemove(id));
  }

  async update(title: string, ID: bigint, ...peerURLs: string[]): Promise<void> {
    await this.record(title, () => this.client.call(ClusterService.memberUpdate, { ID, peerURLs }));
  }

  private async record(title: string, change: () => Promise<ChangeOutcome>): Promise<void> {
    // etcd responds to a change before its Raft library knows that the change is applied, and
    // until then the library drops the next one. It does know once a later write has committed.
    if (this.hasQuorum) await this.client.put({ key: 'barrier', value: title });
    const outcome = await change();
    if (outcome.type !== 'ok') {
      this.responses.push(`${title}: ${outcome.code}: ${outcome.error}`);
      return;
    }
    this.members = outcome.value.members;
    const kinds = this.members.map(
      ({ name, isLearner }) =>
        `${name === '' ? 'new' : 'started'} ${isLearner ? 'learner' : 'voter'}`,
    );
    this.responses.push(`${title}: ok, ${kinds.sort().join(', ')}`);
  }
}

const A = 'http://127.0.0.1:11';
const B = 'http://127.0.0.1:12';

async function singleMember(session: MembershipClient): Promise<void> {
  await session.waitForMembers(1);
  const self = session.id('m1');
  const url = session.url('m1');
  await session.add('add without URLs', false);
  await session.add('add an invalid URL', false, 'not a url');
  await session.add('add another scheme', false, 'ftp://127.0.0.1:1');
  await session.add('add the own peer URL', false, url);
  await session.add('add a learner with the own peer URL', true, url);
  await session.remove('remove an unknown member', 7n);
  await session.update('update an unknown member', 7n, A);
  await session.promote('promote an unknown member', 7n);
  await session.promote('promote a voter', self);
  await session.remove('remove the only member', self);
  await session.update('update with the same URL', self, url);
  await session.add('add a learner', true, A);
  await session.add('add a second learner', true, B);
  // Add URL B too: etcd derives ids from the URLs and the second, so A alone would repeat an id.
  await session.add('add the URL of the learner', false, A, B);
  await session.update('update to the URL of the learner', self, A);
  const learner = session.id(A);
  await session.promote('promote an unstarted learner', learner);
  await session.remove('remove the only voter', self);
  await session.remove('remove the learner', learner);
  await session.remove('remove the learner again', learner);
  await session.promote('promote the removed learner', learner);
  await session.update('update the removed learner', learner, B);
  await session.add('add a voter to a single member', false, B);
  session.hasQuorum = false;
  await session.add('add another while it has not started', false, A);
  await session.add('add a learner while it has not started', true, A);
  await session.remove('remove the started voter', self);
}

async function oneOfThreeDown(session: MembershipClient, cluster: RunningCluster): Promise<void> {
  await session.waitForMembers(3);
  // Kill neither the leader nor m1, since etcd loses a change that arrives during an election.
  const leader = (await cluster.leader())!;
  const downMember = ['m2', 'm3'].find((name) => name !== leader)!;
  const upMember = downMember === 'm2' ? 'm3' : 'm2';
  await cluster.kill(downMember);
  await session.add('add a voter while one is down', false, A);
  await session.add('add a learner while one is down', true, A);
  await session.remove('remove a member needed for quorum', session.id(upMember));
  await session.remove('remove the serving member', session.id('m1'));
  await session.remove('remove the member that is down', session.id(downMember));
}

describeWithEtcd('membership changes are rejected with the same errors as in etcd', () => {
  it.each([
    ['in a single-member cluster', 1, singleMember],
    ['in a three-member cluster with one member down', 3, oneOfThreeDown],
  ] as const)('both stores return the same errors %s', async (_, memberCount, script) => {
    const options = { ...quickTimings, memberCount };
    const responsesOf = async (target: Cluster): Promise<readonly string[]> => {
      const cluster = await target.start();
      const session = new MembershipClient(cluster);
      try {
        await script(session, cluster);
        return session.responses;
      } finally {
        session.close();
        await cluster[Symbol.asyncDispose]();
      }
    };
    const reference = await responsesOf(referenceProcess(options));
    const etcd = await responsesOf(etcdProcess(options));
    expect(etcd.filter((line) => !line.includes(': ok, ')).length).toBeGreaterThan(3);
    expect(reference).toEqual(etcd);
  });
});
