/** For an ambiguous history, `check` reports the option to add, and gives a verdict with it. */

import { check, suggestedFields, sequential, type HistoryLine } from './testing/checkLines';

describe('a history with ambiguous field names', () => {
  test.each<[string, string, (value: number) => readonly HistoryLine[]]>([
    [
      'one field with arguments and responses',
      'value=blob',
      (read) =>
        sequential({ op: 'write', blob: 1 }, { op: 'write', blob: 2 }, { op: 'read', blob: read }),
    ],
    [
      'the response',
      'answer=saw',
      (read) => sequential({ op: 'write', value: 2 }, { op: 'read', saw: read, tries: 1 }),
    ],
    [
      'the argument',
      'value=becomes',
      (read) => sequential({ op: 'write', becomes: 2 }, { op: 'read', result: read }),
    ],
    [
      'the argument and the response',
      'value=becomes,answer=saw',
      (read) => sequential({ op: 'write', becomes: 2 }, { op: 'read', saw: read }),
    ],
    [
      'the key',
      'key=account',
      (read) =>
        sequential(
          { op: 'write', account: 'a', value: 2 },
          { op: 'write', account: 'b', value: 3 },
          { op: 'read', account: 'a', result: 2 },
          { op: 'read', account: 'b', result: 3 },
          { op: 'read', account: 'a', result: read },
        ),
    ],
    [
      'the key, value and response of HTTP requests',
      'key=path,value=body,answer=response_body',
      (read) =>
        sequential(
          ...['/kv/a', '/kv/b'].map((path, i) => ({ method: 'PUT', path, body: `${i + 2}` })),
          { method: 'GET', path: '/kv/a', status: 200, response_body: `${read}` },
        ),
    ],
  ])('makes check suggest --fields for: %s', async (_, option, history) => {
    const run = await check(history(2));
    expect({ verdict: run.verdict, option: suggestedFields(run) }).toEqual({
      verdict: 'error',
      option,
    });
    expect((await check(history(2), { fields: option })).verdict).toBe('ok');
    expect((await check(history(1), { fields: option })).verdict).toBe('fail');
    expect((await check([`--fields ${option}`, ...history(2)])).verdict).toBe('ok');
    expect((await check([`--fields ${option}`, ...history(1)])).verdict).toBe('fail');
  });
});

describe('a history that fails only if an ignored field is not its key', () => {
  const history = (name: string): readonly HistoryLine[] =>
    sequential(
      ...['write', 'read'].flatMap((op) =>
        ['a', 'b'].map((value) => ({ op, value, [name]: value })),
      ),
    );

  it.each([
    ['docName', 'key=docName'],
    ['shelf', 'key=FIELD'],
  ])('gets no verdict if the field is called %s, and the advice %s', async (name, advice) => {
    expect(suggestedFields(await check(history(name)))).toBe(advice);
    expect((await check(history(name), { fields: `key=${name}` })).verdict).toBe('ok');
    expect((await check(history(name), { fields: 'key=' })).verdict).toBe('fail');
  });

  it('fails if the field names a replica', async () => {
    expect((await check(history('replica'))).verdict).toBe('fail');
  });
});

test('the order of the values of a cas is never taken from the data', async () => {
  const advice = async (from: string, to: string): Promise<string | undefined> => {
    const cas = { op: 'cas', [from]: 2, [to]: 1, result: true };
    const read = { op: 'read', result: 1 };
    const lines = sequential({ op: 'write', value: 1 }, read, cas, { ...read, result: 2 });
    return suggestedFields(await check(lines));
  };
  expect(await advice('a', 'b')).toBe('from=FIELD,to=FIELD');
  expect((await advice('guard', 'target')) ?? '').not.toContain('from=target');
});

test('--fields rejects a field that no record has, and lists the existing ones', async () => {
  const { verdict, out } = await check(sequential({ op: 'read' }), { fields: 'answer=sen' });
  expect(verdict).toBe('error');
  expect(out).toContain('"sen", which no record has; found client, start, end and op');
  const unknownRole = await check(sequential({ op: 'read' }), { fields: 'colour=x' });
  expect(unknownRole.out).toContain('valid names: value, answer, key, operation, client');
});

test('check treats push and pop as a queue only with --model queue', async () => {
  const history = sequential(
    { op: 'push', value: 1 },
    { op: 'push', value: 2 },
    { op: 'pop', result: 1 },
  );
  const { verdict, out } = await check(history);
  expect([verdict, /--model \w+/.exec(out)?.[0]]).toEqual(['error', '--model queue']);
  expect((await check(history, { model: 'queue' })).verdict).toBe('ok');
});

test.each([
  ["{'op': 'write', 'value': 1}", 'json.dumps'],
  ['{ClientId:0 Op:Put Key:x}', 'json.Marshal'],
])('check suggests a JSON serializer for a non-JSON line: %s', async (line, advice) => {
  expect((await check([line])).out).toContain(advice);
});

test('check does not treat locks on different resources as one lock', async () => {
  const locks = (second: string): readonly HistoryLine[] =>
    sequential(
      { op: 'acquire', resource: 'a', ok: true },
      { op: 'acquire', resource: second, ok: true },
    );
  expect(suggestedFields(await check(locks('b')))).toBe('key=resource');
  expect((await check(locks('a'))).verdict).toBe('fail');
});

test('check ignores unknown fields that do not affect the verdict', async () => {
  const history = (read: number): readonly HistoryLine[] =>
    sequential(
      { op: 'write', value: 1, region: 'eu', latency_ms: 3 },
      { op: 'write', value: 2, region: 'us', latency_ms: 4 },
      { op: 'read', result: read, region: 'eu', latency_ms: 1 },
    );
  expect((await check(history(2))).verdict).toBe('ok');
  expect((await check(history(1))).verdict).toBe('fail');
});
