/** `check` changes and ignores nothing silently, and withholds a verdict that rests on a guess. */

import { check, sequential, suggestedFields } from './testing/checkLines';

const HEADER = 'client,op,key,value,result,start,end';

describe('a history that fails only as it was read', () => {
  const reads = (first: unknown, last: unknown) =>
    sequential(
      { op: 'read', result: first },
      { op: 'write', value: 1 },
      { op: 'write', value: 2 },
      { op: 'read', result: last },
    );

  it.each([0, -1, 'ENOENT'])('gets no verdict if %j may mean "not found"', async (word) => {
    const { verdict, out } = await check(reads(word, 2));
    expect([verdict, /--missing=(\S+)\n/.exec(out)?.[1]]).toEqual([
      'error',
      typeof word === 'string' ? word : undefined,
    ]);
    expect((await check(reads(word, 2), { missing: `${word}` })).verdict).toBe('ok');
    expect((await check(reads(word, 2), { missing: 'null' })).verdict).toBe('fail');
    expect((await check(reads(word, 1))).verdict).toBe('fail');
  });

  it('gets no verdict if a zero that is also written may be the initial value', async () => {
    const lines = sequential({ op: 'read', result: 0 }, { op: 'write', value: 0 });
    expect((await check(lines)).out).toMatch(/Add --initial null .* with --initial\n/);
    expect((await check(lines, { initial: '0' })).verdict).toBe('ok');
    expect((await check(lines, { initial: 'null' })).verdict).toBe('fail');
  });

  it('gets no verdict if an ignored flag may mark a failed request', async () => {
    const lines = sequential(
      { op: 'write', value: 1 },
      { op: 'write', value: 2, gaveUp: true },
      { op: 'read', result: 1 },
    );
    expect((await check(lines)).out).toMatch(/Add --fields error= .* add --fields error=gaveUp\n/);
    expect((await check(lines, { fields: 'error=gaveUp' })).verdict).toBe('ok');
    expect((await check(lines, { fields: 'error=' })).verdict).toBe('fail');
  });

  it('gets no verdict if writes may return versions instead of old values', async () => {
    const lines = sequential(...[0, 1, 2].map((n) => ({ op: 'write', value: n + 1, result: n })));
    expect((await check(lines)).out).toMatch(/Add --model map .* register with --model\n/);
    expect((await check(lines, { model: 'map' })).verdict).toBe('fail');
  });
});

test('a word for "not found" is a value if it was written or is the initial value', async () => {
  const read = { op: 'get', key: 'x', result: 'none' };
  const put = { op: 'put', key: 'x', value: 'none' };
  expect((await check(sequential(put, read))).verdict).toBe('ok');
  expect((await check(sequential(put, { ...read, result: null }))).verdict).toBe('fail');
  expect((await check(sequential(read), { initial: '{"x":"none"}' })).verdict).toBe('ok');
});

test.each([
  ['"none"', '', 'fail'],
  ['"none"', '"none"', 'ok'],
  ['"a "', '"a"', 'fail'],
  ['"TRUE"', '"true"', 'fail'],
  [' a', 'a ', 'ok'],
])('a CSV that writes %s and reads %s is %s', async (value, result, verdict) => {
  const rows = ['0,put,x,old,,1,2', `0,put,x,${value},,3,4`, `1,get,x,,${result},5,6`];
  expect((await check([HEADER, ...rows])).verdict).toBe(verdict);
});

test('a CSV keeps unquoted spaces in appended strings, and reports dropped words', async () => {
  const rows = ['1,get,x,,None,0,1', '0,append,x,a ,,2,3', '0,append,x,b,,4,5', '1,get,x,,a b,6,7'];
  const { verdict, out } = await check([`${HEADER},rack`, ...rows.map((row) => `${row},r1`)]);
  expect(verdict).toBe('ok');
  expect(out).toContain('None without quotes was read as no value');
});

test.each([
  ['0,put,x,b,,3 o’clock,4', ':3: "start" is "3 o’clock", which is not a number or a date'],
  ['0,put,x,b,,3,late', ':3: "end" is "late", which is not a number or a date'],
  ['0,put,x,b,,1.7E+18,1.7E+18\n0,get,x,,b,1.7E+18,1.7E+18', 'were rounded to the same time'],
])('the error for the CSV row %j names the cell, and suggests no field', async (row, message) => {
  const { out } = await check([HEADER, '0,put,x,a,,1,2', row]);
  expect(out).toContain(message);
  expect(out).not.toContain('--fields');
});

test('numbered operations get no verdict if a get would carry a value', async () => {
  const put = {
    ClientId: 0,
    Input: { Op: 0, Key: 'x', Value: 'a' },
    Call: 1,
    Output: {},
    Return: 2,
  };
  expect((await check([put])).out).toContain('"Input.Op" holds numbers');
});

test('the suggested fields of a Porcupine history give its verdict', async () => {
  const lines = (Result: string) => [
    { ClientId: 0, Input: { Op: 'put', Key: 'x', Payload: 'a' }, Call: 1, Output: {}, Return: 2 },
    { ClientId: 0, Input: { Op: 'get', Key: 'x' }, Call: 3, Output: { Result }, Return: 4 },
  ];
  const fields = suggestedFields(await check(lines('a')))!;
  expect((await check(lines('a'), { fields })).verdict).toBe('ok');
  expect((await check(lines('b'), { fields })).verdict).toBe('fail');
});

test('a history in which only the writes have a key gets no verdict', async () => {
  const lines = sequential({ op: 'put', key: 'x', value: 'a' }, { op: 'get', result: 'a' });
  expect((await check(lines)).out).toContain('writes have a key, but no read has');
});

test('a counter beside the times is not suggested as the start', async () => {
  const lines = [0, 1, 2].map((n) => ({
    n,
    op: 'write',
    value: n,
    t0: 10 * n + 5,
    t1: 10 * n + 6,
  }));
  expect((await check(lines)).out).toContain('--fields start=t0,end=t1');
});

test('the ignored fields of a Jepsen history are named, and may hold the results', async () => {
  const lines = (readFields: string) => [
    '{:type :invoke, :process 0, :f :write, :value 1}',
    '{:type :ok, :process 0, :f :write, :value 1}',
    '{:type :invoke, :process 0, :f :read, :value nil}',
    `{:type :ok, :process 0, :f :read, ${readFields}}`,
  ];
  expect((await check(lines(':value 1, :node "n1"'))).out).toContain('ignored fields: :node\nok ');
  expect((await check(lines(':value nil, :saw 1'))).out).toContain('--fields answer=saw');
  expect((await check(lines(':value nil, :saw 1'), { fields: 'answer=:saw' })).verdict).toBe('ok');
});

test('field names and errors cannot forge a line or emit escape codes', async () => {
  const text = 'x\nok \u001b[32m\u009b';
  const write = { op: 'write', value: 1, [text]: 1 };
  const runs = [
    await check(sequential(write, { op: 'read', result: 2 })),
    await check(sequential(write, { op: text })),
    await check(sequential({ ...write, key: text }, { op: 'read', key: text }), { json: true }),
  ];
  for (const { out } of runs) expect(out.replaceAll(/\n(?!ok)/g, '')).not.toMatch(/\p{Cc}/u);
});

test.each([
  ['was read before anything wrote it', 'a1', 'YTE=1', 'YTE=1'],
  ['may wrap a value or a null', { x: 1, y: 1 }, { x: 1, y: 1 }, { x: null, y: null }],
])('a failure that may be a misreading has the note: %s', async (doubt, value, ...results) => {
  const reads = results.map((result) => ({ op: 'read', result }));
  const lines = sequential({ op: 'write', value }, ...reads);
  const { verdict, out } = await check(lines);
  expect(verdict).toBe('fail');
  expect(out).toContain(doubt);
});

test('a torn read of a stored document fails, although each of its members passes', async () => {
  const lines = sequential(
    { op: 'write', value: { x: 1, y: 1 } },
    { op: 'read', result: { x: 1, y: 1 } },
    { op: 'write', value: { x: 2, y: 2 } },
    { op: 'read', result: { x: 2, y: 1 } },
  );
  expect((await check(lines)).verdict).toBe('fail');
});

test('a stored document is not compared by one member, even if no read is right', async () => {
  const write = { op: 'write', value: { body: 1, sum: 1 } };
  const lines = sequential(write, { op: 'read', result: { body: 1, sum: null } });
  expect((await check(lines)).verdict).toBe('fail');
});

test('a lost write fails if the response of a Porcupine put equals that of the get', async () => {
  const lines = ['v0', ''].map((Value, at) => {
    const Input = { Op: 1 - at, Key: 'k', Value };
    return { ClientId: at, Input, Call: 2 * at, Output: { Value: '' }, Return: 2 * at + 1 };
  });
  expect((await check(lines)).verdict).toBe('fail');
});

test('a key may consist of two fields', async () => {
  const lines = sequential(
    ...['put', 'get'].flatMap((op) =>
      ['a 1 x', 'b 1 y', 'a 2 z'].map((text) => {
        const [table, key, value] = text.split(' ');
        return { op, table, key, value };
      }),
    ),
  );
  expect(suggestedFields(await check(lines))).toBe('key=table+key');
  expect((await check(lines, { fields: 'key=table+key' })).verdict).toBe('ok');
});

test.each([
  ['999,25', 'ok'],
  ['999,75', 'fail'],
  ['1.000', 'fail'],
])('a CSV with semicolons has decimal commas: a stale read at %s is %s', async (start, verdict) => {
  const rows = ['0;put;x;a;;1;999,5', `1;get;x;;;${start};1.000,5`];
  expect((await check([HEADER.replaceAll(',', ';'), ...rows])).verdict).toBe(verdict);
});

type Layout = (key: string, value: string | null) => object;

test.each<[string, Layout, Layout]>([
  [
    'echoes an unusually named key',
    (name, data) => ({ input: { name, data } }),
    (name, data) => ({ input: { name }, output: { name, data } }),
  ],
  ['takes a bare key', (key, v) => ({ input: { key, v } }), (input, result) => ({ input, result })],
  [
    'has its own key field',
    (toPath, value) => ({ toPath, value }),
    (fromPath, result) => ({ fromPath, result }),
  ],
])('the advice makes a correct history pass if a read %s', async (_, put, get) => {
  const steps = ['get a', 'put a x', 'put b y', 'get a x', 'get b y'].map((text) => {
    const [op, key = '', value = null] = text.split(' ');
    return { op, ...(op === 'put' ? put : get)(key, value) };
  });
  const fields = suggestedFields(await check(sequential(...steps)))!;
  expect((await check(sequential(...steps), { fields })).verdict).toBe('ok');
});

test.each([
  ['start', 'has no call time'],
  ['op', 'has no operation name'],
])('a write without %s is an error, not a note to skip', async (name, problem) => {
  const put = { op: 'put', key: 'x', value: 'a', start: 1, end: 2 };
  const { out } = await check([
    { ...put, [name]: null },
    { ...put, op: 'get' },
  ]);
  expect(out).toContain(`:1: ${problem}`);
});

test('a response that only echoes the key is not taken for the written value', async () => {
  const lines = [{ op: 'put', blob: 'a' }, { op: 'get' }].flatMap((call) => [
    { client: 0, event: 'call', key: 'x', ...call },
    { client: 0, event: 'return', result: { key: 'x' } },
  ]);
  expect((await check(lines)).out).toContain('no write has a value');
});
