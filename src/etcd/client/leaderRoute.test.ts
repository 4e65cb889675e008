import { status } from '@grpc/grpc-js';

import { ok } from './connection';
import { isNotLeader, LeaderRoute } from './leaderRoute';
import { failure } from './outcome';

const outcomes = {
  leader: ok({}),
  follower: failure(status.UNAVAILABLE, 'node is not the leader', true),
  down: failure(status.UNAVAILABLE, 'connection refused', false),
  silent: failure(status.DEADLINE_EXCEEDED, 'timed out', true),
};

/** Sends a request to the first of these members, and returns its outcome and its way. */
async function sendAmong(roles: readonly (keyof typeof outcomes)[], route = new LeaderRoute()) {
  let way = '';
  const { type } = await route.send('put', '0', Object.keys(roles), (endpoint) => {
    way += endpoint;
    return Promise.resolve(outcomes[roles[Number(endpoint)]!]);
  });
  return [type, way];
}

it.each([
  [['leader', 'follower', 'follower'], 'ok', '0'],
  [['follower', 'down', 'leader'], 'ok', '012'],
  [['follower', 'follower', 'down'], 'fail', '012'],
  [['follower', 'silent', 'leader'], 'info', '01'],
  [['down', 'leader', 'follower'], 'fail', '0'],
] as const)('among %j, a request is %s after going to %s', async (roles, type, way) => {
  expect(await sendAmong(roles)).toEqual([type, way]);
});

it('a later request goes to the last leader first', async () => {
  const route = new LeaderRoute();
  await sendAmong(['follower', 'follower', 'leader'], route);
  expect(await sendAmong(['follower', 'follower', 'leader'], route)).toEqual(['ok', '02']);
});

it('a request that a deposed leader may have proposed is not sent again', async () => {
  const route = new LeaderRoute();
  await sendAmong(['leader', 'follower'], route);
  expect(await sendAmong(['follower', 'leader'], route)).toEqual(['info', '0']);
  expect(await sendAmong(['follower', 'leader'], route)).toEqual(['ok', '01']);
});

it.each([
  ['etcdserver: not leader', true],
  ['NotLeader { leader_id: 2 }', true],
  ['has to forward request to: Some(2)', true],
  ['writes are not supported on a follower', true],
  ['election: not leader', false],
  ['etcdserver: no leader', false],
  ['timed out waiting for a follower', false],
])('"%s" is the refusal of a follower: %s', (error, expected) => {
  expect(isNotLeader({ error })).toBe(expected);
});
