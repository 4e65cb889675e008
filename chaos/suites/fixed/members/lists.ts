/** Linearizable member lists while the membership changes and members fail. */
import { checkMembership } from '../../../../models/rules/membership';
import type { Member } from '../../../../src/api';
import type { Ok, RequestOutcome } from '../../../../src/etcd/client';
import type { HistoryRecorder, MemberListOutput } from '../../../../src/history';
import { allOf, violation, pass, Unsupported, type Stage } from '../../../stage';
import type { Situation } from '../../harness/situation';
import { cutOff, untilServes } from '../snapshots/leftBehind';

/** Time to wait so that a request reaches a member that cannot respond yet. */
const REQUEST_ARRIVAL_MS = 300;

/** Adds and removes a learner that never starts, and records the changes and all member lists. */
class MemberHistory {
  readonly recorder: HistoryRecorder;
  /** Outcomes by operation id in this history. */
  readonly outcomes = new Map<number, RequestOutcome<unknown>>();
  changes = 0;
  private processCount = 0;

  constructor(private readonly stage: Stage) {
    this.recorder = stage.record('members');
  }

  /** Retries until the learner is present (`isWanted`) or absent, even if a response is lost. */
  async change(endpoint: number, isWanted: boolean): Promise<void> {
    const { stage } = this;
    await stage.retried(async (): Promise<RequestOutcome<unknown>> => {
      const list = await this.list(endpoint);
      if (list.type !== 'ok') return list;
      const learner = list.value.members.find(({ isLearner }) => isLearner);
      if (isWanted === (learner !== undefined)) return list;
      const outcome = await (learner ? this.remove(endpoint, learner.ID) : this.add(endpoint));
      if (outcome.type === 'ok') this.changes += 1;
      return outcome;
    });
  }

  listEverywhere(): Promise<unknown> {
    return Promise.all(this.stage.names.map((_, endpoint) => this.list(endpoint)));
  }

  private list(endpoint: number): Promise<RequestOutcome<{ readonly members: readonly Member[] }>> {
    const send = () => this.stage.client.memberList({ linearizable: true }, { endpoint });
    return this.recorded('memberList', null, endpoint, send, ({ value }): MemberListOutput => ({
      members: value.members.map(({ ID, peerURLs: peerUrls, isLearner }) => {
        return { id: ID.toString(16), peerUrls, isLearner };
      }),
    }));
  }

  private add(endpoint: number): Promise<RequestOutcome<unknown>> {
    const { client, cluster, names } = this.stage;
    // Port 9 is the discard port, so no store listens there.
    const url = `${new URL(cluster.peerUrl(names[0]!)).protocol}//127.0.0.2:9`;
    const input = { peerUrls: [url], isLearner: true };
    const send = () => client.memberAdd(input, { endpoint });
    return this.recorded('memberAdd', input, endpoint, send, ({ value }) => {
      return { id: value.member?.ID.toString(16) };
    });
  }

  private remove(endpoint: number, id: bigint): Promise<RequestOutcome<unknown>> {
    const send = () => this.stage.client.memberRemove(id, { endpoint });
    return this.recorded('memberRemove', { id: id.toString(16) }, endpoint, send, () => ({}));
  }

  private async recorded<T>(
    f: string,
    value: unknown,
    endpoint: number,
    send: () => Promise<RequestOutcome<T>>,
    outputOf: (response: Ok<T>) => unknown,
  ): Promise<RequestOutcome<T>> {
    const member = this.stage.names[endpoint]!;
    const id = this.recorder.invoke({ process: this.processCount++, member, f, value });
    const outcome = await send();
    this.outcomes.set(id, outcome);
    const { type } = outcome;
    this.recorder.complete(id, type === 'ok' ? { type, value: outputOf(outcome) } : { type });
    return outcome;
  }
}

/** Skips the test on etcd before 3.5, which ignores `linearizable` in member list requests. */
async function requireLinearizableLists(stage: Stage): Promise<void> {
  const statuses = await Promise.all(stage.names.map((name) => stage.cluster.status(name)));
  const oldStatus = statuses.find(({ version }) => /^3\.[0-4]\./.test(version));
  if (oldStatus === undefined || stage.isReference) return;
  throw new Unsupported(`version ${oldStatus.version} has no linearizable member lists`);
}

export const listsUnderFaults: Situation = {
  name: 'member-lists-under-faults',
  promise: 'Linearizable member lists show every acknowledged change, even under faults',
  failureTitle: 'A linearizable member list contradicted the acknowledged membership',
  category: 'reads',
  trigger: 'fault',
  needs: ['kill', 'pause', 'partition', 'leader', 'ownStore'],
  seconds: 25,
  run: async (stage) => {
    const { cluster, names, random } = stage;
    await untilServes(stage, 0);
    await requireLinearizableLists(stage);
    const history = new MemberHistory(stage);
    for (const isLeader of random.shuffled([false, true])) {
      await history.change(random.integer(names.length), true);
      await history.listEverywhere();
      const { leader, followers } = await stage.roles();
      const isolated = isLeader ? leader : random.pick(followers);
      await cutOff(stage, isolated);
      await cluster.pause(names[isolated]!);
      await history.change((isolated + 1) % names.length, false);
      const listing = history.listEverywhere();
      await cluster.resume(names[isolated]!);
      await stage.sleep(REQUEST_ARRIVAL_MS);
      await cluster.mendAll();
      await listing;
      await stage.untilHealed();
    }
    await history.change(random.integer(names.length), true);
    await stage.restart(names, 'kill');
    await stage.untilHealed();
    await history.listEverywhere();
    const results = checkMembership(history.recorder.history().operations);
    const failures = results.map(({ violation: found }, i) => {
      const list = found?.operations.findLast(({ f }) => f === 'memberList');
      const step = list && history.outcomes.get(list.id);
      const cause = i > 0 ? 'malformed' : undefined;
      return found && violation(found.message, 'the current members', { step, cause });
    });
    return allOf(failures) ?? pass({ changes: history.changes, lists: results[0]!.looked });
  },
};
