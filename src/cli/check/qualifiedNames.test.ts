/** A correct history never fails because a word such as `cache` qualifies the name of a field. */

import { check, sequential } from './testing/checkLines';

type Fields = Readonly<Record<string, unknown>>;
type RecordOf = (key: string, value: number) => Fields;

/** Writes two keys and reads both back, four times. */
function rounds(write: RecordOf, read: RecordOf): readonly Fields[] {
  return [10, 20, 30, 40].flatMap((n) =>
    [write, read].flatMap((recordOf) => [recordOf('a', n), recordOf('b', n + 1)]),
  );
}

/** The last write carries the mark, and took no effect. */
function withLostWrite(mark: Fields, plain: Fields = {}): readonly Fields[] {
  const [put, get] = [
    { op: 'put', key: 'x' },
    { op: 'get', key: 'x', result: 1, ...plain },
  ];
  return [{ ...put, value: 1, ...plain }, get, { ...put, value: 2, ...mark }, get];
}

async function expectQuestion(records: readonly Fields[], advice: string, answer: string) {
  const lines = sequential(...records);
  const asked = await check(lines);
  expect(asked.out).toContain(advice);
  expect(asked.verdict).toBe('error');
  expect((await check(lines, { fields: answer })).verdict).toBe('ok');
}

it.each([
  ['cache_key', 'cache_key'],
  ['hostKey', 'hostKey'],
  ['test_key', 'test_key'],
  ['node_path', 'FIELD'],
  ['last_name', 'FIELD'],
  ['model_id', 'FIELD'],
])('check asks whether %s is the key, and suggests %s', (name, shown) => {
  const recordOf =
    (op: string): RecordOf =>
    (key, value) => ({ op, [name]: key, value });
  return expectQuestion(rounds(recordOf('write'), recordOf('read')), `key=${shown}`, `key=${name}`);
});

it.each(['cached_value', 'server_response', 'client_saw', 'last_seen'])(
  'check asks whether %s is the result',
  (name) => {
    const records = rounds(
      (key, value) => ({ op: 'put', key, value }),
      (key, value) => ({ op: 'get', key, [name]: value }),
    );
    return expectQuestion(records, 'answer=FIELD', `answer=${name}`);
  },
);

it.each(['client_timeout', 'server_error', 'connection_lost'])(
  'check asks whether %s marks an error',
  (name) => expectQuestion(withLostWrite({ [name]: true }), 'error=FIELD', `error=${name}`),
);

it('check asks whether server_ack is the outcome', () => {
  const records = withLostWrite({ server_ack: false }, { server_ack: true });
  return expectQuestion(records, 'outcome=FIELD', 'outcome=server_ack');
});

it.each(['MISS', 'deleted', 'no rows'])('check asks whether %s means "not found"', async (word) => {
  const get = { op: 'get', key: 'x' };
  const lines = sequential(
    { ...get, result: word },
    { op: 'put', key: 'x', value: 'a' },
    { ...get, result: 'a' },
  );
  const { verdict, out } = await check(lines);
  expect(out).toContain('--missing');
  expect(verdict).toBe('error');
});

it.each(['replica', 'leader_id', 'served_by'])('%s is never taken for the key', async (name) => {
  const recordOf =
    (op: string): RecordOf =>
    (place, value) => ({ op, [name]: place, value });
  const lines = sequential(...rounds(recordOf('write'), recordOf('read')));
  expect((await check(lines)).verdict).toBe('fail');
});
