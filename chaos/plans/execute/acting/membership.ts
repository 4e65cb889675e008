/** Changes the membership as an operator would, and checks that every member lists the result. */
import { ClusterService, type Member } from '../../../../src/api';
import { Undecided } from '../../../stage';
import { kinds } from '../../format/kinds';
import type { membershipChanges, StepOf } from '../../format/plan';
import type { Role } from '../../format/symptoms';
import { CaseFailure } from '../failure';
import { memberListAt } from '../sending/memberList';
import { expectJoining } from './joining';
import type { Members } from '../members';
import type { Execution } from '../execution';
import type { Reply } from '../checking/reply';
import { promoteUnstarted } from './unsafeChanges';

type MembershipStep = StepOf<(typeof membershipChanges)[number]>;

/** A change may take several attempts: a learner must catch up, and an error may hide a success. */
type Change = (asked: number, ID: bigint) => Promise<Reply>;

export class Membership {
  /** Whether the requests of the current step go to a follower. */
  private atFollower = false;

  constructor(
    private readonly execution: Execution,
    private readonly members: Members,
  ) {}

  /** Makes the change, after the changes that it presupposes. */
  async change({ f: change, member: choice, atFollower = false }: MembershipStep): Promise<void> {
    const { roles, serving } = this.members;
    const member = await this.members.chosen(choice);
    this.atFollower = atFollower;
    if (change === 'remove') return this.remove(member);
    if (change !== 'update' || serving.length === 0) await this.members.recover();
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
    await this.apply(member, 'voter', `promote ${this.execution.names[member]}`, (asked, ID) =>
      this.execution.call(asked, ClusterService.memberPromote, { ID }),
    );
    await this.members.settle();
  }

  private async remove(member: number): Promise<void> {
    const { members, execution } = this;
    const { cluster } = execution;
    const name = execution.names[member]!;
    const others = members.withRole('voter').filter((other) => other !== member);
    if (members.roles[member] === 'removed' || others.length === 0) return;
    // A member that is away learns of the change later, if the others have a quorum without it.
    const keepsQuorum = 2 * members.serving.filter((one) => one !== member).length > others.length;
    const sharesCut = members.healingOf(member) === 'mendLinks' && members.faults.size > 1;
    if (!keepsQuorum || sharesCut) await members.recover();
    // A member exits when it learns that it was removed.
    cluster.allowExit(name);
    await this.apply(member, 'removed', `remove ${name}`, (asked, ID) =>
      execution.call(asked, ClusterService.memberRemove, { ID }),
    );
    if (members.healingOf(member) === 'mendLinks') await cluster.mendAll();
    members.faults.delete(member);
    members.recovered.delete(member);
    const isDown = (): boolean => members.isDown(member);
    if (!isDown())
      await cluster
        .kill(name)
        .catch((error: unknown) => isDown() || Promise.reject(error as Error));
    await members.settle();
    // Raft need not store its commit index at once, and a last voter that forgets it has no quorum.
    if (others.length === 1) await members.appendEntry();
  }

  private async add(member: number, isLearner: boolean): Promise<void> {
    const { members, execution } = this;
    const { cluster, names } = execution;
    const name = names[member]!;
    const text = `add ${name} as a ${isLearner ? 'learner' : 'voter'}, without data`;
    await this.apply(member, isLearner ? 'learner' : 'voter', text, (asked) =>
      execution.call(asked, ClusterService.memberAdd, {
        peerURLs: [cluster.peerUrl(name)],
        isLearner,
      }),
    );
    const peers = members.withRole('voter', 'learner').map((one) => names[one]!);
    if (isLearner && execution.uses('unsafeChanges'))
      await promoteUnstarted(execution, (await this.askedAbout(member))[0]!, member);
    await cluster.wipe(name);
    members.onInterruption([name]);
    execution.audit?.forgetIds();
    await cluster.startAnew(name, peers.map((peer) => `${peer}=${cluster.peerUrl(peer)}`).join());
    members.markRecovered(member);
    members.rebuilt = member;
    // A member that is interrupted before it has joined may rightly refuse to start again.
    await expectJoining(execution, members, member);
    await members.settle();
  }

  /** Sets the peer URL that the member already has, which must change nothing. */
  private async update(member: number): Promise<void> {
    const { execution, members } = this;
    const name = execution.names[member]!;
    const [asked = member] = await this.askedAbout(member);
    const entry = (await this.listAt(asked))?.find(this.isEntryOf(member));
    const request = { ID: entry?.ID ?? 0n, peerURLs: [execution.cluster.peerUrl(name)] };
    const reply = await execution.call(asked, ClusterService.memberUpdate, request);
    execution.lines.push(
      `update the peer URL of ${name} to the same one -> ${'error' in reply ? reply.error : 'ok'}`,
    );
    await members.settle();
    await this.expectRoles();
  }

  /** Checks that the serving members, except for one that has not started, list the right roles. */
  async expectRoles(except?: number): Promise<void> {
    const { execution, members } = this;
    const expected = members.roles.map((role, i) => `${execution.names[i]}: ${role}`).join(', ');
    const failure = { kind: kinds.members, symptom: 'wrong-members', expected } as const;
    const problemOf = async (): Promise<string | undefined> => {
      const asked = members
        .withRole('voter')
        .filter((one) => one !== except && !members.faults.has(one));
      for (const member of asked) {
        const list = await this.listAt(member);
        const roles = execution.names.map((name, i) => `${name}: ${this.roleIn(list ?? [], i)}`);
        // A new voter that has not started may leave the others without a quorum to log in with.
        if (list !== undefined && roles.join(', ') !== expected)
          return `${execution.names[member]} lists ${roles.join(', ')}`;
      }
      return undefined;
    };
    const entries = members.withRole('voter', 'learner').map((one) => {
      const peerURLs = [execution.cluster.peerUrl(execution.names[one]!)];
      return { peerURLs, isLearner: members.roles[one] === 'learner' };
    });
    const correct = { type: 'response', message: { members: entries } } as const;
    // A member only has to apply one entry for this.
    await execution.expect(failure, problemOf, execution.patienceMs / 4, correct);
  }

  /** Returns the members that can be asked to change this one, the step's choice first. */
  private async askedAbout(member: number): Promise<readonly number[]> {
    const leader = await this.members.chosen('leader');
    const rankOf = (one: number): number => Number((one === leader) === this.atFollower);
    const others = this.members.serving.filter((one) => one !== member);
    return others.sort((a, b) => rankOf(a) - rankOf(b));
  }

  private async apply(member: number, role: Role, text: string, change: Change): Promise<void> {
    const { execution, members } = this;
    const [first, ...others] = await this.askedAbout(member);
    execution.lines.push(`${execution.names[first!]}: ${text}`);
    const problemAt = async (asked: number): Promise<string | undefined> => {
      const list = await this.listAt(asked);
      if (list === undefined) return 'there is no member list';
      if (this.roleIn(list, member) === role) return undefined;
      const reply = await change(asked, list.find(this.isEntryOf(member))?.ID ?? 0n);
      return reply.type === 'served' ? undefined : reply.error;
    };
    const problem = await execution.problemAfterWait(() => problemAt(first!));
    if (problem === undefined) {
      members.roles[member] = role;
      return this.expectRoles(member);
    }
    const other = others.at(-1);
    if (other === undefined || (await problemAt(other)) !== undefined) {
      // While a member is away, the store may rightly take any change for unsafe.
      if (members.faults.size > 0) throw new Undecided(`could not ${text}: ${problem}`);
      throw new CaseFailure({
        kind: {
          ...kinds.noisySafeguard,
          failureTitle: 'A healthy cluster kept rejecting a safe membership change',
        },
        symptom: `safeguard:no change from ${members.roles[member]!} to ${role}`,
        expected: 'served',
        actual: `could not ${text}: ${problem}`,
        needsRepeat: true,
        isTimeout: true,
      });
    }
    const { names } = execution;
    throw new CaseFailure({
      kind: kinds.uneven,
      symptom: `uneven-change:from-${members.roles[member]!}-to-${role}`,
      expected: 'the same decision at both members',
      actual: `${names[first!]} kept failing (${problem}); ${names[other]}: served`,
      needsRepeat: true,
      isTimeout: true,
    });
  }

  private async listAt(member: number): Promise<readonly Member[] | undefined> {
    const reply = await memberListAt(this.execution, member);
    return reply.type === 'served' ? reply.value.members : undefined;
  }

  private roleIn(list: readonly Member[], member: number): Role {
    const entry = list.find(this.isEntryOf(member));
    if (entry === undefined) return 'removed';
    return entry.isLearner ? 'learner' : 'voter';
  }

  private isEntryOf(member: number): (entry: Member) => boolean {
    const url = this.execution.cluster.peerUrl(this.execution.names[member]!);
    return ({ peerURLs }) => peerURLs.includes(url);
  }
}
