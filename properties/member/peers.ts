/**
 * A member dials all current members and no removed ones. A leader that stops hands over to the
 * voter with the longest log, preferring recently active voters.
 */
import fc from 'fast-check';
import { emptyCluster } from '../../src/reference/kv';
import type { RaftNode } from '../../src/reference/raft';
import { followMembership } from '../../src/reference/member/membership/followMembership';
import { nextLeaderOf } from '../../src/reference/member/membership/successor';
import { assertTrue, assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'peers',
  sentence: 'A member dials all its peers, and hands leadership to the most up-to-date voter.',
};
const RUNS = 30;
const SELF = 1;

const inputs = fc.record({
  others: fc.array(
    fc.record({
      is: fc.constantFrom('voter', 'voter', 'learner', 'removed'),
      recentActive: fc.boolean(),
      matchIndex: fc.nat(3),
    }),
    { maxLength: 5 },
  ),
  isLearner: fc.boolean(),
});

export const checkPeers = propertyCheck(claim, inputs, run, RUNS);

function run({ others: list, isLearner }: ValueOf<typeof inputs>): void {
  const others = list.map((other, i) => ({ ...other, id: SELF + 1 + i }));
  const idsOf = (...kinds: readonly string[]): readonly number[] =>
    others.filter(({ is }) => kinds.includes(is)).map(({ id }) => id);
  checkDialedPeers({ isLearner, members: idsOf('voter', 'learner'), removed: idsOf('removed') });

  const voters = others.filter(({ is }) => is === 'voter');
  const conf = { voters: [SELF, ...idsOf('voter')], learners: idsOf('learner') };
  const node = { id: SELF, role: 'leader', leader: SELF, conf, progress: others };
  const successor = others.find(({ id }) => id === nextLeaderOf(node as unknown as RaftNode));
  assertSame('whether a next leader was chosen', successor !== undefined, voters.length > 0);
  if (successor === undefined) return;
  const betterVoter = voters.find(({ recentActive, matchIndex }) => {
    if (recentActive !== successor.recentActive) return recentActive;
    return matchIndex > successor.matchIndex;
  });
  assertTrue(
    betterVoter === undefined,
    `n${successor.id} was chosen as next leader over n${betterVoter?.id}`,
  );
  assertSame('the role of the successor', successor.is, 'voter');
}

interface Membership {
  readonly isLearner: boolean;
  readonly members: readonly number[];
  readonly removed: readonly number[];
}

function checkDialedPeers({ isLearner, members, removed }: Membership): void {
  const record = (id: number) => {
    const isSelfLearner = id === SELF && isLearner;
    return { id, name: `n${id}`, peerUrls: [], clientUrls: [], isLearner: isSelfLearner };
  };
  // Initially the member dials the removed members and all current peers but one.
  const dialled = new Set([...members.slice(0, -1), ...removed]);
  const notified: number[] = [];
  const peers = {
    setPeer: ({ id }: { readonly id: number }) => void dialled.add(id),
    leavePeer: (id: number) => void dialled.delete(id),
    removePeer: (id: number) => {
      dialled.delete(id);
      notified.push(id);
    },
  };
  const records = [SELF, ...members].map(record);
  followMembership(peers, { ...emptyCluster, members: records, removed }, SELF);
  assertSame('the list of dialed peers', [...dialled].filter((id) => id !== SELF).sort(), members);
  // A learner must not notify removed peers, because the voters may still need them.
  assertSame('the list of peers notified of removal', notified, isLearner ? [] : removed);
}
