/** Known pitfalls of other Raft implementations. knownPitfalls.test.ts lists them all. */
import { emptyConf, emptyMessage, type Message } from '../../src/reference/raft';
import { asciiBytes, change, RaftGroup } from '../../src/simulator/smallScope/group';

describe('the acknowledgement that a Raft write is on disk', () => {
  test('creates no new Ready by itself', () => {
    const group = new RaftGroup([1, 2, 3]);
    group.elect(1);
    group.node(1).propose([asciiBytes('a')]);
    group.run();
    for (const id of [1, 2, 3]) {
      group.node(id).step(emptyMessage('persisted', id, id, group.node(id).term));
      expect(group.node(id).hasReady).toBe(false);
    }
  });

  test('covers the whole log, including entries from an earlier write and term', () => {
    const group = new RaftGroup([1, 2, 3]);
    const node = group.node(3);
    const append = (term: number, index: number, logTerm: number): Message => ({
      ...emptyMessage('append', term, 3, term),
      index,
      logTerm,
      entries: [{ term, index: index + 1, type: 'normal', data: asciiBytes('x') }],
    });
    node.step(append(1, 0, 0));
    const first = node.ready().persist!;
    node.step(append(2, 1, 1));
    const second = node.ready().persist!;
    group.log(3).setHardState(second.hard!);
    group.log(3).append(first.entries);
    group.log(3).append(second.entries);
    // The first acknowledgement is from an earlier term, so the node ignores it.
    for (const ack of first.acks) if (ack.to === 3) node.step(ack);
    const selfAcks = second.acks.filter(({ to }) => to === 3);
    expect(selfAcks).toMatchObject([{ type: 'persisted', index: 2, logTerm: 2 }]);
    for (const ack of selfAcks) node.step(ack);
    const commit = { ...emptyMessage('heartbeat', 2, 3, 2), commit: 2 };
    node.step(commit);
    expect(node.ready().apply!.entries.map(({ index }) => index)).toEqual([1, 2]);
  });

  test('for an overwritten entry does not mark its replacement as stable', () => {
    const group = new RaftGroup([1, 2, 3]);
    const node = group.node(3);
    const append = (term: number): Message => ({
      ...emptyMessage('append', term, 3, term),
      entries: [{ term, index: 1, type: 'normal', data: asciiBytes(String(term)) }],
    });
    node.step(append(1));
    const oldWrite = node.ready().persist!;
    node.step(append(2));
    node.ready();
    for (const ack of oldWrite.acks) if (ack.to === 3) node.step(ack);
    node.step({ ...emptyMessage('heartbeat', 2, 3, 2), commit: 1 });
    expect(node.ready().apply).toBeUndefined();
  });
});

describe('outgoing Raft messages', () => {
  test('are ordered by node id, regardless of the order in the configuration', () => {
    const group = new RaftGroup([5, 3, 1, 4, 2]);
    group.elect(3);
    group.node(3).propose([asciiBytes('a')]);
    expect(
      group
        .node(3)
        .ready()
        .send.map(({ to }) => to),
    ).toEqual([1, 2, 4, 5]);
    group.tick(3, 1);
    expect(
      group
        .node(3)
        .ready()
        .send.map(({ to }) => to),
    ).toEqual([1, 2, 4, 5]);
  });
});

test('an unknown candidate learns the current term only if there is no leader', () => {
  const group = new RaftGroup([1, 2], { preVote: false, checkQuorum: false }, [3]);
  group.log(3).setConf({ ...emptyConf, voters: [2, 3] });
  group.start(3, 0);
  group.elect(1);
  group.elect(2);
  group.elect(3);
  const { role, term } = group.node(3);
  expect([group.node(2).term, role, term]).toEqual([2, 'candidate', 1]);
  group.isolatedIds.add(1);
  group.start(2, 0);
  group.elect(2);
  group.elect(3);
  expect(group.node(3)).toMatchObject({ role: 'follower', term: 3 });
});

test('a voter honors the leader lease even after it moves to a higher term', () => {
  const group = new RaftGroup([1, 2, 3], { readOnly: 'lease' });
  group.elect(1);
  group.tick(1, 1);
  group.run();
  expect(group.node(1).hasLease).toBe(true);
  const voter = group.node(2);
  const term = voter.term + 2;
  // Node 3 has since campaigned, and now responds to an old pre-vote request.
  voter.step({ ...emptyMessage('preVoteResponse', 3, 2, term), reject: true });
  expect(voter.term).toBe(term);
  const { lastIndex: index } = voter;
  const logTerm = voter.termAt(index)!;
  const vote = { ...emptyMessage('vote', 3, 2, term), index, logTerm };
  voter.step(vote);
  expect(voter.vote).toBe(0);
  // A leader gives up its lease when it transfers leadership.
  voter.step({ ...vote, transfer: true });
  expect(voter.vote).toBe(3);
});

test.each([
  ['the last remaining voter learns the commit index from the removed voter', 'remove', []],
  ['the last remaining voter learns the commit index from the demoted voter', 'addLearner', [2]],
] as const)('%s', (_, kind, learners) => {
  const group = new RaftGroup([1, 2]);
  group.elect(1);
  group.node(1).proposeChange(change(kind, 2));
  group.run();
  const { lastIndex, appliedIndex } = group.node(2);
  // Restart node 1 without its newest commit index, and give node 2 one entry more than node 1.
  group.log(1).setHardState({ term: 1, vote: 1, commit: lastIndex - 1 });
  group.log(1).setConf({ ...emptyConf, voters: [1, 2] });
  group.start(1, 0);
  group.log(2).append([{ index: lastIndex + 1, term: 1, type: 'normal', data: asciiBytes('') }]);
  group.log(2).setConf({ ...emptyConf, voters: [1], learners });
  group.start(2, appliedIndex);
  group.elect(1);
  expect(group.node(1)).toMatchObject({ role: 'follower', commitIndex: lastIndex });
  group.elect(1);
  expect(group.node(1).role).toBe('leader');
});

test('a candidate requests votes only after its term and log are persisted', () => {
  const group = new RaftGroup([1, 2, 3], { preVote: false });
  const candidate = group.node(1);
  candidate.campaign();
  const { send, persist } = candidate.ready();
  expect(send).toEqual([]);
  expect(persist?.hard).toMatchObject({ term: 1, vote: 1 });
  expect(persist?.acks.map(({ type, to }) => `${type} ${to}`)).toEqual([
    'voteResponse 1',
    'vote 2',
    'vote 3',
  ]);
});

test('a late response to an earlier pre-vote does not start an election', () => {
  const group = new RaftGroup([1, 2, 3]);
  const candidate = group.node(1);
  candidate.step(emptyMessage('heartbeat', 3, 1, 4));
  candidate.campaign();
  group.drain(1);
  const preCandidate = { role: 'preCandidate', term: 4 };
  candidate.step(emptyMessage('preVoteResponse', 2, 1, 4));
  expect(candidate).toMatchObject(preCandidate);
  candidate.step(emptyMessage('preVoteResponse', 2, 1, 5));
  expect(candidate).toMatchObject({ role: 'candidate', term: 5 });
});
