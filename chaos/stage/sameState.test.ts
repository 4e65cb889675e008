import { checkSameState } from './sameState';
import type { Session } from './session';

const ok = (value: object) => ({ type: 'ok', revision: 9, value });
const hash = (value: number, compactRevision: bigint) =>
  ok({ hash: value, compactRevision, hashRevision: 0n });
const compacted = { type: 'fail', code: 'outOfRange', error: 'revision has been compacted' };

function check(hashes: object[], values: string) {
  type At = { endpoint: number };
  const client = {
    endpoints: ['a', 'b', 'c'],
    hashKv: (_: number, { endpoint }: At) => Promise.resolve(hashes[endpoint]),
    range: (_: object, { endpoint }: At = { endpoint: 0 }) =>
      Promise.resolve(ok({ kvs: [{ key: 'k', value: values[endpoint], mod: 9 }] })),
  };
  const session = {
    client,
    signal: new AbortController().signal,
    names: ['m1', 'm2', 'm3'],
    storeKey: (key: string) => key,
    untilHealed: () => undefined,
    retried: (send: () => unknown) => send(),
  };
  return checkSameState(session as unknown as Session, 400);
}

it.concurrent.each([
  ['a member was restarted', [hash(1, -1n), hash(1, -1n), hash(2, 9n)]],
  ['hashes are rejected', [compacted, compacted, compacted]],
])('after a compaction at the newest revision, the keys decide if %s', async (_, hashes) => {
  const results = await Promise.all([check(hashes, 'vvv'), check(hashes, 'vvw')]);
  expect(results).toMatchObject([{ verdict: 'ok' }, { verdict: 'fail' }]);
});

it('members with the same keys fail if their histories differ', async () => {
  const hashes = [hash(1, 3n), hash(1, 3n), hash(2, 3n)];
  expect(await check(hashes, 'vvv')).toMatchObject({ verdict: 'fail' });
});
