/** `crucible check` with the models of the session guarantees. */

import { check, sequential } from './testing/checkLines';

const models = ['sequential', 'monotonic-reads', 'read-your-writes'];
const write = (client: number, value: number) => ({ client, op: 'write', key: 'x', value });
const read = (client: number, value: number | null) => ({ client, op: 'read', key: 'x', value });

test.each([
  ['a stale read', [write(0, 1), read(1, null)], 'ok ok ok'],
  [
    'a read that goes back',
    [write(0, 1), write(0, 2), read(1, 1), read(1, 2), read(1, 1)],
    'fail fail ok',
  ],
  ['reordered writes', [write(0, 1), write(0, 2), read(1, 2), read(1, 1)], 'fail ok ok'],
  ['a write before its cause', [write(0, 1), read(1, 1), write(1, 2), read(1, 1)], 'fail ok ok'],
  ['a read that misses its own write', [write(0, 1), read(0, null)], 'fail ok fail'],
  [
    'two clients that see different orders',
    [write(0, 1), write(1, 2), read(2, 1), read(2, 2), read(3, 2), read(3, 1)],
    'fail ok ok',
  ],
  [
    'operations that each have their own client',
    Array.from({ length: 20 }, (_, client) => (client % 2 ? read : write)(client, client >> 1)),
    'unknown unknown unknown',
  ],
])('the models tell apart %s', async (_, operations, expected) => {
  const verdicts = [];
  for (const model of models)
    verdicts.push((await check(sequential(...operations), { model })).verdict);
  expect(verdicts.join(' ')).toBe(expected);
});

test('a weaker model is not selected without --model', async () => {
  expect((await check(sequential(write(0, 1), read(1, null)))).verdict).toBe('fail');
});

test('the value of --initial is older than every write', async () => {
  const options = { model: 'sequential', initial: '7' };
  expect((await check(sequential(write(0, 1), read(1, 7)), options)).verdict).toBe('ok');
  const { out } = await check(sequential(write(0, 1), read(0, 7)), options);
  expect(out).toContain('read(x) -> 7 by process 0 violates sequential consistency');
});

test('a process with two operations in flight is no violation', async () => {
  const lines = sequential({ ...write(0, 1), end: 50 }, read(0, null));
  expect((await check(lines, { model: 'read-your-writes' })).verdict).not.toBe('fail');
});

test('a pass of the sequential model says that it is per key', async () => {
  const flag = { key: 'flag' };
  const lines = [
    write(0, 1),
    { ...write(0, 1), ...flag },
    { ...read(1, 1), ...flag },
    read(1, null),
  ];
  const { verdict, out } = await check(sequential(...lines), { model: 'sequential' });
  expect([verdict, out]).toEqual(['ok', expect.stringContaining('per key')]);
});
