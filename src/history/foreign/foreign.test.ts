/** Histories from other tools keep their meaning: what passes there also passes here. */

import { modelFor } from '../../../models';
import { jsonOf, readHistory, writeHistory, type ReadOptions } from '..';

function verdict(text: string, options: ReadOptions = {}): string {
  const history = readHistory(text, 'history', undefined, options);
  return modelFor(history)!.check(history).verdict;
}

/** Builds an EDN history of one write followed by one read. */
function ednOf(written: string, read: string): string {
  return [
    `{:process 0 :type :invoke :f :write :value ${written}}`,
    `{:process 0 :type :ok :f :write :value ${written}}`,
    '{:process 1 :type :invoke :f :read :value nil}',
    `{:process 1 :type :ok :f :read :value ${read}}`,
  ].join('\n');
}

function jsonlOf(written: unknown, read: unknown): string {
  const events = [
    { id: 0, process: 0, type: 'invoke', f: 'write', value: written, time: 1 },
    { id: 0, process: 0, type: 'ok', f: 'write', time: 2 },
    { id: 1, process: 1, type: 'invoke', f: 'read', time: 3 },
    { id: 1, process: 1, type: 'ok', f: 'read', value: read, time: 4 },
  ];
  return events.map((event) => jsonOf(event)).join('\n');
}

describe('EDN values', () => {
  test.each([
    ['\\A', '\\u0041'],
    ['#{1 2}', '#{2 1}'],
    ['{:a 1 :b #{3 4}}', '{:b #{4 3}, :a 1}'],
    ['(1 2)', '[1 2]'],
    ['2/4', '1/2'],
    ['1N', '1'],
    ['1.50M', '1.5M'],
    ['##Inf', '##Inf'],
    ['^{:doc "x"} [1 #_ 2]', '[1]'],
    ["f'", "f' ; a comment"],
    ['9223372036854775807', '9223372036854775807'],
  ])('that are equal in EDN compare as equal: %s, %s', (written, read) => {
    expect(verdict(ednOf(written, read))).toBe('ok');
  });

  test.each([
    ['\\A', '"A"'],
    [':foo', '":foo"'],
    ['foo', '"foo"'],
    ['1', '1.0'],
    ['1.5', '1.5M'],
    ['#{1 2}', '[1 2]'],
    ['{:a 1}', '{"a" 1}'],
    ['[1 [1.0]]', '[1 [1]]'],
    ['#inst "2020"', '"2020"'],
    ['9223372036854775807', '9223372036854775806'],
  ])('that differ in EDN compare as different: %s, %s', (written, read) => {
    expect(verdict(ednOf(written, read))).toBe('fail');
    expect(verdict(ednOf(read, written))).toBe('fail');
    // The distinction survives writing the history and reading it back.
    const history = readHistory(ednOf(written, read));
    for (const format of ['jsonl', 'edn'] as const) {
      const [file] = writeHistory(format, history);
      expect(verdict([...file!.lines].join(''))).toBe('fail');
    }
  });

  test('become plain JavaScript values if no two distinct values would collide', () => {
    const { operations } = readHistory(ednOf('[\\a 3.0 #{2 1}]', 'nil'));
    expect(operations[0]!.input).toEqual(['a', 3, [1, 2]]);
  });
});

describe('JSON values', () => {
  test.each([
    [
      { a: 1, b: [2] },
      { b: [2], a: 1 },
    ],
    [2n ** 63n, 2n ** 63n],
  ])('are equal: %p, %p', (written, read) => expect(verdict(jsonlOf(written, read))).toBe('ok'));

  test.each([
    [2n ** 53n, 2n ** 53n + 1n],
    ['[1]', [1]],
  ])('differ: %p, %p', (written, read) => expect(verdict(jsonlOf(written, read))).toBe('fail'));
});

describe('Jepsen histories', () => {
  const keyedHistory = (last: string): string =>
    [
      '{:process 0 :type :invoke :f :write :value [7 3]}',
      '{:process 0 :type :ok :f :write :value [7 3]}',
      '{:process 0 :type :invoke :f :write :value [8 4]}',
      '{:process 0 :type :ok :f :write :value [8 4]}',
      '{:process 1 :type :invoke :f :cas :value [7 [3 5]]}',
      '{:process 1 :type :ok :f :cas :value [7 [3 5]]}',
      '{:process 1 :type :invoke :f :read :value [7 nil]}',
      `{:process 1 :type :ok :f :read :value [7 ${last}]}`,
    ].join('\n');

  test('are checked with one register per independent key', () => {
    expect(verdict(keyedHistory('5'))).toBe('ok');
    expect(verdict(keyedHistory('4'))).toBe('fail');
    const { operations, readings } = readHistory(keyedHistory('5'));
    expect(operations.map(({ key, input }) => [key, input])).toEqual([
      ['7', 3],
      ['8', 4],
      ['7', [3, 5]],
      ['7', null],
    ]);
    expect(readings).toEqual([expect.stringContaining('--no-independent')]);
  });

  test('are not split by key when a single register holds pairs', () => {
    expect(verdict(ednOf('[7 3]', '[7 3]'))).toBe('ok');
    expect(verdict(ednOf('[7 3]', '[8 3]'))).toBe('fail');
    expect(readHistory(ednOf('[7 3]', '[7 3]')).readings).toBeUndefined();
    expect(() => verdict(ednOf('[7 3]', '[7 3]'), { independent: true })).toThrow('no [key value]');
  });

  const failedCas = (line: (event: string) => string): string =>
    ['0 :invoke :write 1', '0 :ok :write 1', '0 :invoke :cas [1 2]', '0 :fail :cas [1 2]']
      .map((event) => line(event.replace(/ (?=:)| (?=[\d[]*\d)(?!.*\])/g, '\t')))
      .join('\n');

  test('treat a failed cas as a value mismatch only in the 2014 log format', () => {
    const log = (logger: string) => (event: string) => `${logger}${event}`;
    expect(verdict(failedCas(log('INFO\t[jepsen worker 0] jepsen.util: ')))).toBe('ok');
    expect(verdict(failedCas(log('INFO  jepsen.util - ')))).toBe('fail');
  });

  test('are rejected with a pointer to Elle if they contain rw-register transactions', () => {
    const writes = '{:process 0 :type :invoke :f :txn :value [[:w 1 1]]}';
    expect(() => readHistory(writes)).toThrow('run elle-cli --model rw-register');
  });

  test('skip unrelated log lines, but report a truncated event as an error', () => {
    const logWith = (line: string): string =>
      `lein test jepsen.etcd-test\n\nINFO  jepsen.core - ready\n${line}\n\tat java.lang.Thread\n`;
    expect(
      readHistory(logWith('INFO  jepsen.util - 0\t:invoke\t:read\tnil')).operations,
    ).toHaveLength(1);
    const torn = logWith('INFO  jepsen.util - 0\t:invoke\t:read\tnil\n0\t:inv');
    expect(readHistory(torn).operations).toHaveLength(1);
    expect(() => readHistory(logWith('INFO  jepsen.util - 0\t:inv'), 'a.log')).toThrow('a.log:4');
  });
});

describe('Porcupine histories', () => {
  const operation = (client: number, input: object, output: object, call: number): object => ({
    ClientId: client,
    Input: input,
    Call: call,
    Output: output,
    Return: call + 5,
  });
  const put = operation(0, { Op: 1, Key: 'k', Value: 'a', Version: 0 }, { Err: 'OK' }, 10);
  const get = (Value: string, Version: number): object =>
    operation(1, { Op: 0, Key: 'k', Value: '', Version: 0 }, { Value, Version, Err: 'OK' }, 20);

  test("of a versioned store are read from a JSON dump and from Porcupine's HTML page", () => {
    expect(verdict(JSON.stringify([put, get('a', 1)]))).toBe('ok');
    expect(verdict(JSON.stringify([put, get('b', 1)]))).toBe('fail');
    const retried = operation(
      0,
      { Op: 1, Key: 'k', Value: 'b', Version: 0 },
      { Err: 'ErrMaybe' },
      30,
    );
    expect(verdict(JSON.stringify([put, retried]))).toBe('ok');
    const page = (value: string): string => {
      const History = ["put('k', 'a', '0') -> ('OK')", `get('k') -> ('${value}', '1', 'OK')`].map(
        (Description, i) => ({ ClientId: i, Start: 200 * i, End: 200 * i + 100, Description }),
      );
      const data = JSON.stringify({ Partitions: [{ History }], Annotations: [] });
      return `<!doctype html><title>Porcupine</title>\nconst data = ${data}\n\nrender(data)\n`;
    };
    expect(verdict(page('a'))).toBe('ok');
    expect(verdict(page('b'))).toBe('fail');
  });

  test('with empty inputs get an error about unexported Go fields', () => {
    const empty = JSON.stringify([operation(0, {}, {}, 1)]);
    expect(() => readHistory(empty)).toThrow('fields that begin with a capital letter');
  });
});

describe('timestamps in a history', () => {
  const whole = (call: bigint, end: bigint, f: string, value: number | null): string =>
    jsonOf({ f, key: 'x', input: value, output: value, call, return: end });

  test('keep their order above 2^53, however far apart they are', () => {
    for (const start of [2n ** 53n, 1766184000123456788n]) {
      for (const first of ['', `${whole(1n, 2n, 'read', null)}\n`]) {
        const write = whole(start, start + 2n, 'write', 1);
        expect(verdict(`${first}${write}\n${whole(start + 1n, start + 3n, 'read', null)}`)).toBe(
          'ok',
        );
        expect(verdict(`${first}${write}\n${whole(start + 3n, start + 4n, 'read', null)}`)).toBe(
          'fail',
        );
      }
    }
  });

  test('are rejected with the line number when a return precedes its call', () => {
    const backwards = `${whole(1n, 2n, 'read', null)}\n${whole(9n, 8n, 'read', null)}\n`;
    expect(() => readHistory(backwards, 'h')).toThrow('h:2: returns at 8, before its call at 9');
    const events = jsonlOf(1, 1).replace('"time":2', '"time":0');
    expect(() => readHistory(events, 'h')).toThrow(
      'h:2: operation 0 returns at 0, before its call',
    );
  });
});

describe('the `initial` option of readHistory', () => {
  const reads = [0, 1].map((value) =>
    jsonOf({ f: 'read', key: `${value}`, output: value, call: 1, return: 2 }),
  );

  test('sets one initial value for all keys, or one value per key', () => {
    expect(verdict(reads[0]!)).toBe('fail');
    expect(verdict(reads[0]!, { initial: 0 })).toBe('ok');
    expect(verdict(reads.join('\n'), { initial: { 0: 0, 1: 1 } })).toBe('ok');
    expect(verdict(reads.join('\n'), { initial: 0 })).toBe('fail');
    expect(verdict(`{"meta":{"initial":0}}\n${reads[0]}`)).toBe('ok');
  });

  test.each([
    [
      'set',
      '{"f":"add","input":1,"call":1,"return":2}\n{"f":"read","output":[1,7],"call":3,"return":4}',
      [7],
    ],
    ['queue', '{"f":"dequeue","output":7,"call":1,"return":2}', [7, 8]],
    ['kv', '{"f":"get","key":"k","output":"ab","call":1,"return":2}', 'ab'],
  ])('sets the initial contents of a data type: %s', (_, text, initial) => {
    expect(verdict(text, { initial })).toBe('ok');
    expect(verdict(text)).toBe('fail');
  });
});

test('readHistory rejects deeply nested values, but accepts a list of 100,000 elements', () => {
  const deep = `${'['.repeat(600)}${']'.repeat(600)}`;
  expect(() => readHistory(jsonlOf(1, 1).replace('"value":1', `"value":${deep}`))).toThrow(
    'deeper',
  );
  expect(() => readHistory(ednOf(deep, '1'))).toThrow('is nested deeper than 500');
  const elements = Array.from({ length: 100_000 }, (_, i) => i);
  expect(verdict(jsonlOf(elements, elements))).toBe('ok');
});
