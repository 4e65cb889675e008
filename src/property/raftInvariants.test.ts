/** Pairs each sequence of states that Raft forbids with a similar one that it allows. */

import fc from 'fast-check';

import { kv } from '../../models';
import { linearizable, raftInvariants, type Environment, type RaftState } from '.';

function follower(id: number, terms: readonly number[], committed = 0): RaftState {
  return { id, term: 1, isLeader: false, log: terms.map((term) => ({ term })), committed };
}

function leader(id: number, term: number, terms: readonly number[], committed = 0): RaftState {
  return { ...follower(id, terms, committed), term, isLeader: true };
}

function verdictOn(states: readonly RaftState[]): string | true {
  const run = { now: () => 0, mark: () => undefined, note: () => undefined, isTold: false };
  return raftInvariants((state: RaftState) => state)(states, run);
}

function applied(id: number, index: number, ...keys: readonly string[]): RaftState {
  const stateMachine = new Map(keys.map((key) => [key, 1]));
  return { ...follower(id, []), applied: index, stateMachine };
}

const commitsOldEntry = [follower(1, [1]), leader(0, 3, [1]), leader(0, 3, [1], 1)];
const committed = leader(0, 1, [1], 1);

it.each([
  ['term 1 has two leaders', [committed, leader(1, 1, [1])], [committed, leader(1, 2, [1])]],
  [
    'without the committed entry 1',
    [committed, leader(1, 3, [2])],
    [committed, { ...leader(1, 3, [2]), dropped: 1 }],
  ],
  [
    'agree on the term of entry 2, but differ in entry 1',
    [follower(0, [1, 3]), follower(1, [2, 3])],
    [follower(0, [1, 3]), follower(1, [2, 2])],
  ],
  ['entry 1 was committed as', [committed, follower(1, [2], 1)], [committed, follower(1, [2])]],
  [
    'state machines differ at applied index 2: node 0 had #{"x" 1, "y" 1}, and node 1 has #{"x" 1}',
    [applied(0, 2, 'x', 'y'), applied(0, 3, 'x'), applied(1, 2, 'x')],
    [applied(0, 2, 'x', 'y'), applied(0, 3, 'x'), applied(1, 2, 'y', 'x')],
  ],
  ['figure 8', [follower(2, [2]), ...commitsOldEntry], [follower(2, [1]), ...commitsOldEntry]],
])('raftInvariants passes a valid run and fails a similar one with: %s', (message, bad, good) => {
  expect(verdictOn(bad)).toContain(message);
  expect(verdictOn(good)).toBe(true);
});

it('raftInvariants finds the nodes of a store that uses members, and needs some', async () => {
  const always = raftInvariants((state: RaftState) => state);
  const test = { model: kv(), operations: { get: fc.constant('x') }, always, numRuns: 5 };
  const get = () => null;
  const cluster =
    (termOf: (id: number) => number) =>
    ({ members }: Environment) => {
      members(2, ({ id }) => leader(id, termOf(id), [1], 1));
      return { get };
    };
  await linearizable({ ...test, start: cluster((id) => id + 1) });
  await expect(linearizable({ ...test, start: cluster(() => 1) })).rejects.toThrow('two leaders');
  await expect(linearizable({ ...test, start: () => ({ get }) })).rejects.toThrow('found no nodes');
});

it('raftInvariants names "stateOf" if a malformed state breaks or violates a rule', () => {
  const withBigint = { ...committed, committed: 1n as never };
  expect(() => verdictOn([withBigint])).toThrow(/^"stateOf" returned 1n as "committed"/);
  const withText = { ...follower(1, [1]), isLeader: 'follower' as never };
  expect(verdictOn([committed, withText])).toMatch(/two leaders.* 'follower' as "isLeader"/);
});
