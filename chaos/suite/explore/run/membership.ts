/** Changes the membership as an operator would, and checks that every member lists the result. */
import { ClusterService, type Member } from '../../../../src/api';
import type { RequestOptions, RequestOutcome } from '../../../../src/client';
import { Undecided } from '../../../stage';
import type { MembershipChange } from '../plan/plan';
import { kinds } from './failure';
import type { Members, Role } from './members';
import type { Scene } from './scene';

/** A change may take several attempts: a learner must catch up, and an error may hide a success. */
type Change = (
  entry: Member | undefined,
  options: RequestOptions,
) => Promise<RequestOutcome<object>>;

export class Membership {
  constructor(
    private readonly scene: Scene,
    private readonly members: Members,
  ) {}

  /** Makes the change, after the changes that it presupposes. */
  async change(change: MembershipChange, member: number): Promise<void> {
    const { roles } = this.members;
    if (change === 'remove') return this.remove(member);
    await this.members.recover();
    if (change === 'update') return roles[member] === 'removed' ? undefined : this.update(member);
    if (change === 'promote' && roles[member] === 'learner') return this.promote(member);
    // A cluster of etcd may have only one learner.
    for (const learner of this.members.withRole('learner')) await this.promote(learner);
    await this.remove(member);
    if (roles[member] !== 'removed') return;
    await this.add(member, change !== 'addVoter');
    if (change === 'promote') await this.promote(member);
  }

  async promote(member: number): Promise<void> {
    const { client } = this.scene.sender;
    await this.apply(member, 'voter', `promote ${this.scene.names[member]}`, (entry, options) =>
      client.call(ClusterService.memberPromote, { ID: entry?.ID ?? 0n }, options),
    );
    await this.members.settle();
  }

  private async remove(member: number): Promise<void> {
    const { members, scene } = this;
    const { cluster, sender } = scene;
    const name = scene.names[member]!;
    const others = members.withRole('voter').filter((other) => other !== member);
    if (members.roles[member] === 'removed' || others.length === 0) return;
    const isOnlyFault = members.faults.size === 1 && members.faults.has(member);
    if (!isOnlyFault || members.serving.length === 0) await members.recover();
    // A member exits when it learns that it was removed.
    cluster.allowExit(name);
    await this.apply(member, 'removed', `remove ${name}`, (entry, options) =>
      sender.client.memberRemove(entry?.ID ?? 0n, options),
    );
    if (members.faults.get(member) === 'partition') await cluster.mendAll();
    members.faults.delete(member);
    members.recovered.delete(member);
    const isDown = (): boolean => cluster.members()[member]!.state === 'down';
    if (!isDown())
      await cluster
        .kill(name)
        .catch((error: unknown) => isDown() || Promise.reject(error as Error));
    await members.settle();
  }

  private async add(member: number, isLearner: boolean): Promise<void> {
    const { members, scene } = this;
    const { cluster, names, sender } = scene;
    const name = names[member]!;
    const text = `add ${name} as a ${isLearner ? 'learner' : 'voter'}, without data`;
    await this.apply(member, isLearner ? 'learner' : 'voter', text, (_, options) =>
      sender.client.memberAdd({ peerUrls: [cluster.peerUrl(name)], isLearner }, options),
    );
    const peers = members.withRole('voter', 'learner').map((one) => names[one]!);
    await cluster.wipe(name);
    await cluster.startAnew(name, peers.map((peer) => `${peer}=${cluster.peerUrl(peer)}`).join());
    members.markRecovered(member);
    await members.settle();
  }

  /** Sets the peer URL that the member already has, which must change nothing. */
  private async update(member: number): Promise<void> {
    const { scene, members } = this;
    const { client } = scene.sender;
    const name = scene.names[member]!;
    const entry = (await this.listAt(members.serving[0]!))?.find(this.isEntryOf(member));
    const request = { ID: entry?.ID ?? 0n, peerURLs: [scene.cluster.peerUrl(name)] };
    const reply = await scene.ask(members.serving[0]!, (options) =>
      client.call(ClusterService.memberUpdate, request, options),
    );
    scene.lines.push(
      `update the peer URL of ${name} to the same one -> ${'error' in reply ? reply.error : 'ok'}`,
    );
    await members.settle();
    await this.expectRoles();
  }

  /** Checks that the serving members, except for one that has not started, list the right roles. */
  async expectRoles(except?: number): Promise<void> {
    const { scene, members } = this;
    const expected = members.roles.map((role, i) => `${scene.names[i]}: ${role}`).join(', ');
    const failure = { kind: kinds.members, symptom: 'member list', expected };
    const problemOf = async (): Promise<string | undefined> => {
      const asked = members
        .withRole('voter')
        .filter((one) => one !== except && !members.faults.has(one));
      for (const member of asked) {
        const list = await this.listAt(member);
        const roles = scene.names.map((name, i) => `${name}: ${this.roleIn(list ?? [], i)}`);
        // A new voter that has not started may leave the others without a quorum to log in with.
        if (list !== undefined && roles.join(', ') !== expected)
          return `${scene.names[member]} lists ${roles.join(', ')}`;
      }
      return undefined;
    };
    // A member only has to apply one entry for this.
    await scene.expect(failure, problemOf, scene.patienceMs / 4);
  }

  private async apply(member: number, role: Role, text: string, change: Change): Promise<void> {
    const { scene, members } = this;
    const asked = members.serving.find((other) => other !== member)!;
    scene.lines.push(text);
    const problem = await scene.problemAfterWait(async () => {
      const list = await this.listAt(asked);
      if (list === undefined) return 'there is no member list';
      if (this.roleIn(list, member) === role) return undefined;
      const entry = list.find(this.isEntryOf(member));
      const reply = await scene.ask(asked, (options) => change(entry, options));
      return reply.type === 'served' ? undefined : reply.error;
    });
    if (problem !== undefined) throw new Undecided(`could not ${text}: ${problem}`);
    members.roles[member] = role;
    await this.expectRoles(member);
  }

  private async listAt(member: number): Promise<readonly Member[] | undefined> {
    const { client } = this.scene.sender;
    const reply = await this.scene.ask(member, (options) => client.memberList({}, options));
    return reply.type === 'served' ? reply.value.members : undefined;
  }

  private roleIn(list: readonly Member[], member: number): Role {
    const entry = list.find(this.isEntryOf(member));
    if (entry === undefined) return 'removed';
    return entry.isLearner ? 'learner' : 'voter';
  }

  private isEntryOf(member: number): (entry: Member) => boolean {
    const url = this.scene.cluster.peerUrl(this.scene.names[member]!);
    return ({ peerURLs }) => peerURLs.includes(url);
  }
}
