/** Tests realistic histories, each with a passing version and a minimally different failing one. */

import { modelFor, modelNamed } from '../../models';
import { readHistory, type ReadOptions } from '.';

type Event = readonly [process: number, type: string, f: string, value: string, more?: string];

/** Formats Jepsen events. `more` is extra text for the map. */
function edn(...events: readonly Event[]): string {
  return events
    .map(([process, type, f, value, more = '']) => {
      return `{:process ${process}, :type :${type}, :f :${f}, :value ${value}${more}}`;
    })
    .join('\n');
}

/** Formats sequential operations from their inputs and outputs, each by a new process. */
function calls(...all: readonly (readonly [f: string, input: string, output: string])[]): string {
  return edn(
    ...all.flatMap(([f, input, output], process): readonly Event[] => [
      [process, 'invoke', f, input],
      [process, 'ok', f, output],
    ]),
  );
}

function jsonl(...operations: readonly (readonly [f: string, input: unknown, output: unknown])[]) {
  return operations
    .flatMap(([f, input, output], id) => [
      { id, process: id, type: 'invoke', f, value: input, time: 2 * id },
      { id, process: id, type: 'ok', f, value: output, time: 2 * id + 1 },
    ])
    .map((event) => JSON.stringify(event))
    .join('\n');
}

function verdict(text: string, options: ReadOptions = {}, name?: string): string {
  const history = readHistory(text, 'h', undefined, options);
  const model = name === undefined ? modelFor(history)! : modelNamed(name)!;
  return `${model.check(history).verdict} by ${model.name}`;
}

describe('checking a Jepsen history', () => {
  test('checks versioned registers whose versions appear only in responses', () => {
    const read = (output: string) =>
      calls(
        ['write', '[0 [nil 3]]', '[0 [1 3]]'],
        ['cas', '[0 [nil [3 4]]]', '[0 [2 [3 4]]]'],
        ['read', '[0 [nil nil]]', `[0 ${output}]`],
      );
    expect(verdict(read('[2 4]'))).toBe('ok by versioned-register');
    expect(verdict(read('[1 4]'))).toBe('fail by versioned-register');
    expect(verdict(read('[2 3]'))).toBe('fail by versioned-register');
    expect(verdict(read('[nil nil]'))).toBe('fail by versioned-register');
  });

  test('checks transactions on several registers', () => {
    const read = (y: number) =>
      calls(
        ['write', '[0 [[:w :x 1] [:w :y 2]]]', '[0 [[:w :x 1] [:w :y 2]]]'],
        ['read', '[0 [[:r :y nil]]]', `[0 [[:r :y ${y}]]]`],
      );
    expect(verdict(read(2))).toBe('ok by multi-register');
    expect(verdict(read(1))).toBe('fail by multi-register');
    const ownWrite = calls(['txn', '[[:write 1 5] [:read 1 nil]]', '[[:write 1 5] [:read 1 5]]']);
    expect(verdict(ownWrite)).toBe('ok by multi-register');
  });

  test.each([
    calls(['write', '7', '7'], ['read', 'nil', '#{7}']),
    calls(['write', '5', '5'], ['read', '5', '[5 ["5_1" "5_0"]]']),
    calls(['add', '[1 -2 3]', '[1 -2 3]'], ['read', 'nil', '[1 -2 3]']),
  ])('rejects workloads whose reads fit neither a register nor a set', (text) => {
    expect(() => verdict(text)).toThrow('fits no register or set');
  });

  test('checks only the final reads of an eventually consistent counter', () => {
    const read = (last: number) =>
      edn(
        [0, 'invoke', 'add', '1'],
        [0, 'ok', 'add', '1'],
        [1, 'invoke', 'read', 'nil'],
        [1, 'ok', 'read', '0'],
        [1, 'invoke', 'read', 'nil', ', :final? true'],
        [1, 'ok', 'read', `${last}`, ', :final? true'],
      );
    expect(verdict(read(1))).toBe('ok by counter');
    expect(verdict(read(0))).toBe('fail by counter');
  });

  test('treats :exhausted as an empty queue, but not a dequeue that timed out', () => {
    const end = (error: string) =>
      edn(
        [0, 'invoke', 'enqueue', '1'],
        [0, 'ok', 'enqueue', '1'],
        [1, 'invoke', 'dequeue', 'nil'],
        [1, 'fail', 'dequeue', error],
      );
    expect(verdict(end(':timeout'))).toBe('unknown by total-queue');
    expect(verdict(end(':exhausted'))).toBe('fail by total-queue');
  });

  test('accepts a drain that is recorded as separate dequeues', () => {
    const drainHistory = (element: number) =>
      edn(
        [0, 'invoke', 'enqueue', '1'],
        [0, 'ok', 'enqueue', '1'],
        [0, 'invoke', 'drain', 'nil'],
        [0, 'invoke', 'dequeue', 'nil'],
        [0, 'ok', 'dequeue', `${element}`],
        [0, 'ok', 'drain', ':exhausted'],
      );
    expect(verdict(drainHistory(1))).toBe('ok by total-queue');
    expect(verdict(drainHistory(2))).toBe('fail by total-queue');
    const asDequeue = edn(
      [0, 'invoke', 'enqueue', '1'],
      [0, 'ok', 'enqueue', '1'],
      [0, 'invoke', 'drain', 'nil'],
      [0, 'ok', 'dequeue', '1'],
    );
    expect(verdict(asDequeue, {}, 'queue')).toBe('ok by queue');
  });

  test('accepts nil as the value of a set or counter that was never written', () => {
    const set = (last: string) =>
      calls(['read', 'nil', 'nil'], ['add', '1', '1'], ['read', 'nil', last]);
    expect(verdict(set('[1]'))).toBe('ok by set-full');
    expect(verdict(set('[]'))).toBe('fail by set-full');
    expect(verdict(set('1'))).toBe('ok by counter');
  });

  test('computes counter and bank sums exactly, for any size of number', () => {
    const counterHistory = (sum: string) =>
      calls(['add', '9007199254740992', '0'], ['add', '1', '0'], ['read', 'nil', sum]);
    expect(verdict(counterHistory('9007199254740993'))).toBe('ok by counter');
    expect(verdict(counterHistory('9007199254740992'))).toBe('fail by counter');
    // The reader keeps 5.0 distinct from 5 when both occur.
    const twice = (sum: string) => calls(['add', '5', '5'], ['read', 'nil', sum]);
    expect(verdict(twice('5.0'))).toBe('ok by counter');
    expect(verdict(twice('6.0'))).toBe('fail by counter');
    const bankHistory = (last: string) =>
      calls(['read', 'nil', '[0.1 0.2 0.3]'], ['transfer', '{}', '{}'], ['read', 'nil', last]);
    expect(verdict(bankHistory('[0.3 0.2 0.1]'))).toBe('ok by bank');
    expect(verdict(bankHistory('[0.3 0.2 0.2]'))).toBe('fail by bank');
    // A read may omit accounts, because some clients delete those with a zero balance.
    expect(verdict(bankHistory('{0 0.6}'))).toBe('ok by bank');
  });

  test('takes the value of a write from its completion if the invocation has none', () => {
    const read = (value: number) => calls(['write', 'nil', '5'], ['read', 'nil', `${value}`]);
    expect(verdict(read(5))).toBe('ok by register');
    expect(verdict(read(6))).toBe('fail by register');
  });

  test('treats the keys 1 and "1" as different', () => {
    const read = (value: number) =>
      calls(
        ['write', '["1" 5]', '["1" 5]'],
        ['write', '[1 6]', '[1 6]'],
        ['read', '["1" nil]', `["1" ${value}]`],
      );
    expect(verdict(read(5))).toBe('ok by register');
    expect(verdict(read(6))).toBe('fail by register');
  });

  test("does not mistake a lock's cas values [from to] for [key value] pairs", () => {
    const next = (from: string) =>
      calls(['cas', '[nil 1]', '[nil 1]'], ['cas', '[1 nil]', '[1 nil]'], ['cas', from, from]);
    expect(verdict(next('[nil 2]'))).toBe('ok by register');
    expect(verdict(next('[1 2]'))).toBe('fail by register');
  });

  test('orders events by :time when the lines are out of order', () => {
    const readAt = (at: number) =>
      edn(
        [0, 'invoke', 'write', '1', ', :time 10'],
        [0, 'ok', 'write', '1', ', :time 20'],
        [1, 'invoke', 'read', 'nil', `, :time ${at}`],
        [1, 'ok', 'read', 'nil', `, :time ${at + 1}`],
      );
    expect(verdict(readAt(1))).toBe('ok by register');
    expect(verdict(readAt(21))).toBe('fail by register');
    expect(readHistory(readAt(1)).readings).toEqual([expect.stringContaining('sorted by :time')]);
  });

  test('tolerates a clock that goes back, but rejects event indexes that restart', () => {
    const read = (value: number, index: number) =>
      edn(
        [0, 'invoke', 'write', '1', ', :time 10, :index 0'],
        [0, 'ok', 'write', '1', ', :time 20, :index 1'],
        [0, 'invoke', 'read', 'nil', `, :time 5, :index ${index}`],
        [0, 'ok', 'read', `${value}`, `, :time 6, :index ${index + 1}`],
      );
    expect(verdict(read(1, 2))).toBe('ok by register');
    expect(verdict(read(2, 2))).toBe('fail by register');
    expect(() => verdict(read(1, 0))).toThrow('is this a second run?');
  });

  test('accepts a nemesis event with a composite :f', () => {
    const text = `{:process :nemesis, :type :info, :f [:start :kill], :value nil}\n`;
    expect(verdict(text + calls(['write', '1', '1']))).toBe('ok by register');
    expect(readHistory(text).faults).toMatchObject([{ fault: '[:start :kill]' }]);
  });

  test('reads Jepsen events in JSON, which have no ids', () => {
    const event = (index: number, type: string, f: string, value: unknown) =>
      JSON.stringify({ index, type, process: 0, f, value });
    const read = (value: number) =>
      [
        event(0, 'invoke', 'write', 1),
        event(1, 'ok', 'write', 1),
        event(2, 'invoke', 'read', null),
        event(3, 'ok', 'read', value),
      ].join('\n');
    expect(verdict(read(1))).toBe('ok by register');
    expect(verdict(read(2))).toBe('fail by register');
    const parts = [['append', 5, 1]];
    expect(verdict(event(0, 'invoke', 'txn', parts))).toBe('unknown by list-append');
    expect(verdict('{:type :invoke, :process 0, :value [[:append 5 1]]}')).toBe(
      'unknown by list-append',
    );
  });

  test('reads an EDN vector of events that was cut off', () => {
    const whole = `[${calls(['write', '1', '1'])}`;
    expect(readHistory(whole)).toMatchObject({ operations: [{ outcome: 'ok' }] });
    expect(readHistory(whole).torn).toBeUndefined();
    expect(readHistory(`${whole}\n{:process 5, :ty`).torn).toMatchObject({ line: 3 });
    const open = `[{:process 0, :type :invoke, :f "write\n${calls(['write', '1', '1'])}]`;
    expect(() => readHistory(open)).toThrow('1: ends in the middle');
  });
});

describe('checking a history from a custom recorder', () => {
  test('treats the output false of a cas or acquire as a rejection', () => {
    const cas = (output: boolean) => jsonl(['cas', [5, 6], output], ['read', null, null]);
    expect(verdict(cas(false))).toBe('ok by register');
    expect(verdict(cas(true))).toBe('fail by register');
    const lock = (second: boolean) => jsonl(['acquire', 'a', true], ['acquire', 'b', second]);
    expect(verdict(lock(false))).toBe('ok by lock');
    expect(verdict(lock(true))).toBe('fail by lock');
    const whole = { process: 0, f: 'cas', input: [5, 6], output: false, call: 0, return: 1 };
    expect(verdict(JSON.stringify(whole))).toBe('ok by register');
  });

  test('treats the output false as success when the enqueued element is itself false', () => {
    const put = (read: boolean) => jsonl(['enqueue', false, false], ['dequeue', null, read]);
    expect(verdict(put(false))).toBe('ok by queue');
    expect(verdict(put(true))).toBe('fail by queue');
  });

  test('accepts reads of a versioned register that have a null input', () => {
    const read = (version: number) =>
      jsonl(['read', null, null], ['write', [null, 1], [1, 1]], ['read', null, [version, 1]]);
    expect(verdict(read(1))).toBe('ok by versioned-register');
    expect(verdict(read(2))).toBe('fail by versioned-register');
  });

  test('does not infer a versioned model from a pair that is read back as written', () => {
    const modelOf = (text: string) => modelFor(readHistory(text))?.name;
    expect(modelOf(jsonl(['put', [1, 2], null], ['get', null, [1, 2]]))).toBeUndefined();
    expect(modelOf(jsonl(['put', [1, 2], null], ['get', null, [1, 3]]))).toBe('versioned-kv');
  });

  test("throws if a transaction's output has different operations than its input", () => {
    const read = [['r', 'y', null]];
    const text = jsonl(['txn', [['w', 'x', 1], ...read], read]);
    expect(() => verdict(text)).toThrow('does not match its request');
  });

  test.each(['false', { ok: false }, 0])('treats a cas as failed on the output %j', (output) => {
    expect(verdict(jsonl(['cas', [5, 6], output], ['read', null, null]))).toBe('ok by register');
  });

  test('fails a transaction that reads a written register as empty', () => {
    const read = (value: number | null) =>
      jsonl(
        ['txn', [['w', 'x', 1]], [['w', 'x', 1]]],
        ['txn', [['r', 'x', null]], [['r', 'x', value]]],
      );
    expect(verdict(read(1))).toBe('ok by multi-register');
    expect(verdict(read(null))).toBe('fail by multi-register');
  });

  test('pairs events by process when they have no ids', () => {
    const event = (type: string, f: string, value: unknown, time: number) =>
      JSON.stringify({ process: 0, type, f, value, time });
    const failedCas = (from: number) =>
      [
        event('invoke', 'write', 1, 0),
        event('ok', 'write', null, 1),
        event('invoke', 'cas', [from, 2], 2),
        event('fail', 'cas', null, 3),
      ].join('\n');
    expect(verdict(failedCas(5))).toBe('ok by register');
    expect(verdict(failedCas(1))).toBe('fail by register');
  });

  test('treats equal times as overlapping when the lines are out of order', () => {
    const event = (id: number, type: string, f: string, time: number, value?: unknown) =>
      JSON.stringify({ id, process: id, type, f, value, time });
    const lines = (read: number) => [
      event(1, 'invoke', 'write', 20, 2),
      event(1, 'ok', 'write', 21),
      event(0, 'invoke', 'write', 5, 1),
      event(0, 'ok', 'write', 6),
      event(2, 'invoke', 'read', read),
      event(2, 'ok', 'read', read + 1, null),
    ];
    expect(verdict(lines(6).join('\n'))).toBe('ok by register');
    expect(verdict(lines(7).join('\n'))).toBe('fail by register');
  });

  test('rejects a second run in the same file unless it has a meta line', () => {
    const run = jsonl(['write', 1, null], ['read', null, 1]);
    expect(() => verdict(`${run}\n${run}`)).toThrow('is this a second run?');
    const withMeta = `{"meta":{}}\n${run}`;
    expect(readHistory(`${withMeta}\n${withMeta}`).sections).toHaveLength(2);
  });

  test('falls back to the plain register model when revisions have gaps', () => {
    const at = (rev: number) =>
      [
        { id: 0, process: 0, type: 'invoke', f: 'write', key: 'x', value: 1, time: 0 },
        { id: 0, process: 0, type: 'ok', f: 'write', key: 'x', rev, time: 1 },
      ].map((event) => JSON.stringify(event));
    expect(verdict(at(2).join('\n'))).toBe('ok by etcd-register');
    expect(verdict(at(10).join('\n'))).toBe('ok by register');
    // This indeterminate write starts too late to have created the missing revision 2.
    const lost = { id: 1, process: 1, type: 'invoke', f: 'write', key: 'x', value: 2, time: 2 };
    expect(verdict([...at(3), JSON.stringify(lost)].join('\n'))).toBe('ok by register');
  });

  test('lets another process release a lock after an indeterminate acquire', () => {
    const events = [
      { id: 0, process: 0, type: 'invoke', f: 'acquire', time: 1 },
      { id: 0, process: 0, type: 'info', f: 'acquire', time: 2 },
      { id: 1, process: 5, type: 'invoke', f: 'release', time: 3 },
      { id: 1, process: 5, type: 'ok', f: 'release', time: 4 },
    ];
    const text = (from: number) => events.slice(from).map((event) => JSON.stringify(event));
    expect(verdict(text(0).join('\n'))).toBe('ok by mutex');
    expect(verdict(text(2).join('\n'))).toBe('fail by lock');
  });

  test('reads pairs as [key value] only with the independent option', () => {
    const text = jsonl(['write', [0, 1], [0, 1]], ['read', [1, null], [1, null]]);
    expect(verdict(text, { independent: true })).toBe('ok by register');
    expect(verdict(text)).toBe('fail by register');
  });

  test('reads Porcupine operations whose Op is a name', () => {
    const read = (output: unknown) =>
      JSON.stringify([
        { ClientId: 0, Input: { Op: 'Write', Value: 5 }, Call: 1, Output: null, Return: 2 },
        { ClientId: 1, Input: { Op: 'Read' }, Call: 3, Output: output, Return: 4 },
      ]);
    expect(verdict(read(5))).toBe('ok by register');
    expect(verdict(read({ Value: 5 }))).toBe('ok by register');
    expect(verdict(read(6))).toBe('fail by register');
  });

  test('picks the kv model for string values but not for numbers', () => {
    const modelOf = (text: string) => modelFor(readHistory(text))?.name;
    expect(modelOf(jsonl(['put', 'a', null], ['get', null, 'a']))).toBe('kv');
    expect(modelOf(jsonl(['put', ['a', 0], null], ['get', null, ['a', 1]]))).toBe('versioned-kv');
    expect(modelOf(jsonl(['put', 5, null], ['get', null, 5]))).toBeUndefined();
  });

  test('fails a versioned put that reports a missing key after the key was created', () => {
    const last = (err: string) => {
      const put = (Value: string, Version: number) => ({ Op: 1, Key: 'x', Value, Version });
      return JSON.stringify([
        { ClientId: 0, Input: put('a', 0), Call: 1, Output: { Err: 'OK' }, Return: 2 },
        { ClientId: 0, Input: put('b', 1), Call: 3, Output: { Err: err }, Return: 4 },
      ]);
    };
    expect(verdict(last('OK'))).toBe('ok by versioned-kv');
    expect(verdict(last('ErrNoKey'))).toBe('fail by versioned-kv');
  });
});

describe('the `initial` option of readHistory', () => {
  test.each([
    ['a value that is written again later', calls(['read', 'nil', '0'], ['write', '0', '0']), 0],
    ['an empty string', jsonl(['read', null, ''], ['write', 'a', null]), ''],
    ['a counter total', calls(['read', 'nil', '7'], ['add', '1', '1'], ['read', 'nil', '8']), 7],
  ])('makes a failing history pass by declaring the initial state: %s', (_, text, initial) => {
    expect(verdict(text)).toMatch('fail');
    expect(verdict(text, { initial })).toMatch('ok');
  });

  test('warns when none of its keys occur in the history', () => {
    const event = { id: 0, process: 0, type: 'invoke', f: 'read', key: 'x', time: 0 };
    const history = readHistory(JSON.stringify(event), 'h', undefined, { initial: { X: 1 } });
    expect(history.readings).toEqual([expect.stringContaining('its keys include X')]);
  });
});
