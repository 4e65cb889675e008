/** Scripted tests in which a leader removes itself from the cluster. */
import { violation, pass, noVerdict } from '../../../stage';
import type { Situation } from '../../harness/situation';
import { cutOff } from '../snapshots/leftBehind';

const READ_COUNT = 5;

/** Pauses a removed leader in the second before it exits, while its successor accepts a write. */
export const removedLeaderReads: Situation = {
  name: 'reads-at-a-removed-leader',
  promise: 'A removed leader serves no stale linearizable read',
  failureTitle: 'A removed leader served a stale linearizable read',
  category: 'reads',
  trigger: 'administrator',
  needs: ['leader', 'pause', 'ownStore'],
  clusterOptions: { memberCount: 2, electionMs: 200 },
  seconds: 7,
  runs: 3,
  run: async (stage) => {
    const { client, cluster, names } = stage;
    await stage.retried(() => client.put({ key: 'x', value: 'old' }));
    const { leader, followers } = await stage.roles();
    const endpoint = followers[0]!;
    const name = names[leader]!;
    const { memberId } = await cluster.status(name);
    // A member exits when it learns of its removal.
    cluster.allowExit(name);
    // etcd changes the membership only when its members have been connected for 5 s.
    const remove = () => client.memberRemove(memberId, { endpoint: leader });
    await stage.retried(remove);
    await cluster.pause(name);
    // Puts overlap, because one that arrives before the election may never get a response.
    let isWritten = false;
    await stage.until('the remaining member to accept a write', () => {
      const put = client.put({ key: 'x', value: 'new' }, { endpoint });
      void put.then(({ type }) => (isWritten ||= type === 'ok'));
      return isWritten;
    });
    // The leader must not hear from its successor, or it exits before it serves the reads.
    const canCut = cluster.capabilities.has('partition');
    if (canCut) await cutOff(stage, leader);
    const pending = Array.from({ length: READ_COUNT }, () =>
      client.range({ key: 'x' }, { endpoint: leader, timeoutMs: 3_000 }),
    );
    await stage.sleep(50);
    await cluster.resume(name);
    await Promise.race([Promise.all(pending), stage.sleep(300)]);
    if (canCut) await cluster.mendAll();
    const outcomes = await Promise.all(pending);
    const served = outcomes.filter((read) => read.type === 'ok');
    for (const step of served) {
      const value = step.value.kvs[0]?.value ?? 'nothing';
      if (value !== 'new') return violation(`"${value}"`, '"new", or an error', { step });
    }
    // A server error counts as a response; a closed connection does not.
    const errors = outcomes.flatMap((read) => (read.type === 'ok' ? [] : [read.error]));
    const rejections = errors.filter((error) => error.includes('etcdserver:'));
    const answered = served.length + rejections.length;
    if (answered > 0) return pass({ reads: READ_COUNT, answered });
    return noVerdict(`${name} responded to none of ${READ_COUNT} reads: ${errors[0]}`);
  },
};
