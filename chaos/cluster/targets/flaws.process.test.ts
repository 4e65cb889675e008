/** Tests which requests a flaw keeps from the store, and that all others are sent. */
import { op } from '../../../src/history';
import { quickTimings } from '../../testing';
import { testedTraitsOf, withFlaws } from './flaws';
import { referenceProcess } from './processes/referenceProcess';
import { clientOf } from './storeClient';

jest.setTimeout(120_000);

const list = (options?: object) => op.range('a', { end: 'z', ...options });
const grant = (ttlSeconds: number) => ({ f: 'leaseGrant', value: { ttlSeconds } }) as const;
const watch = (value: object) => ({ f: 'watch', key: 'a', value });

it.each([
  ['range with limit', list({ limit: 1 }), op.range('a', { limit: 1 })],
  ['range with keysOnly', op.txn({ success: [list({ keysOnly: true })] }), list()],
  ['put', op.put('a', '1'), op.txn({ success: [op.put('a', '1')] })],
  ['short lease', grant(2), grant(300)],
  ['watch with revision', watch({ revision: 2 }), watch({ revision: 0 })],
  ['watch of deletions', watch({}), watch({ filters: ['nodelete'] })],
])('one request has the trait "%s", and a similar one lacks it', (trait, has, lacks) => {
  expect(testedTraitsOf(has)).toContain(trait);
  expect(testedTraitsOf(lacks)).not.toContain(trait);
});

it('a request with a flaw counts as unsupported, and has no effect', async () => {
  const flaws = ['put with prevKv', 'watch with prevKv'].map((feature) => ({ feature, row: 'R' }));
  const target = withFlaws(referenceProcess({ ...quickTimings, memberCount: 1 }), flaws);
  await using cluster = await target.start();
  using client = clientOf(cluster, { timeoutMs: 30_000 });
  const leftOut = { code: 'unimplemented', error: expect.stringContaining('"R"') as string };
  expect(await client.send(op.put('a', '1'))).toMatchObject({ type: 'ok' });
  expect(await client.send(op.put('a', '2', { prevKv: true }))).toMatchObject(leftOut);
  expect(await client.send(op.range('a'))).toMatchObject({ value: { kvs: [{ value: '1' }] } });
  const end = await new Promise((onEnd) =>
    client.watch({ onResponse: onEnd, onEnd }).create({ key: 'a', prevKv: true }),
  );
  expect(end).toMatchObject(leftOut);
});
