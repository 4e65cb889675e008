/** Writes are called lost only if the final reads prove it. */
import type { Operation } from '../../src/history';
import { modelNamed } from '../registry';
import { judge } from './judge';

/** Processes from this number on make the final reads. */
const FINAL = 9;

/** Parses `process f value`, one after the other. A `?` at the end means no response. */
function operationsOf(text: string): readonly Operation[] {
  return text.split('; ').map((step, id): Operation => {
    const [process, f = '', json = 'null', isUnknown] = step.split(' ');
    const value: unknown = JSON.parse(json);
    const [input, output] = /read|get/.test(f)
      ? [null, value]
      : [value, f === 'contains' ? false : null];
    const common = { id, process: Number(process), f, key: 'x', input, call: 2 * id };
    return isUnknown
      ? { ...common, output: undefined, outcome: 'info', return: Infinity }
      : { ...common, output, outcome: 'ok', return: 2 * id + 1 };
  });
}

function judged(model: string, text: string, meta: object = { firstFinalProcess: FINAL }) {
  const history = { meta: { ...meta }, operations: operationsOf(text), faults: [] };
  return judge(history, { model: modelNamed(model) });
}

test.each([
  ['register', '0 write 1; 1 write 2; 2 write 3; 9 read 1', '2 of 3'],
  ['register', '0 write 1; 1 cas [1,2]; 9 read null', '2 of 2'],
  ['register', '0 write 1; 1 write 2; 2 write 3; 9 read 1; 10 read 2', '1 of 3'],
  ['register', '0 write 1; 0 write 2; 0 write 1; 0 write 3; 9 read 1', '1 of 4'],
  ['kv', '0 put "a"; 1 delete; 9 get "a"', '1 of 2'],
  ['kv', '0 put "a"; 0 append "b"; 0 append "c"; 0 append "d"; 9 get "ac"', '2 of 4'],
  ['set', '0 add 1; 0 add 2; 0 add 3; 0 remove 3; 1 add 4 ?; 9 read [2]', '1 of 4'],
  ['set-full', '0 add 1; 0 add 2; 0 add 3; 9 read [1]; 10 read [2]', '1 of 3'],
  ['set', '0 add 1; 0 add 2; 0 add 3; 9 contains 2; 10 contains 2', '1 of 3'],
  ['counter', '0 add 1; 0 add 1; 0 add 1; 9 read 1', '2 of 3'],
  ['sequential', '0 write 1; 1 write 2; 9 read null', '2 of 2'],
  ['sequential', '0 write 1; 0 write 2; 1 read 2; 1 write 3; 2 write 4; 9 read 1', '2 of 4'],
])('the model %s counts the lost writes of: %s', (model, text, count) => {
  const { verdict, rules, decisive } = judged(model, text);
  expect(verdict).toBe('fail');
  expect(rules[0]!.violation!.message).toMatch(new RegExp(`^${count} acknowledged writes`));
  if (decisive!.verdict.verdict === 'fail') expect(decisive!.follows).toBe('durable');
});

test.each([
  ['one member shows the write', 'register', '0 write 1; 0 write 2; 9 read 1; 10 read 2'],
  ['the stale read is not final', 'register', '0 write 1; 0 write 2; 1 read 1; 9 read 2'],
  ['an old write may be late', 'register', '0 write 1 ?; 1 write 2; 1 read null; 9 read 1'],
  ['nobody wrote the final value', 'register', '0 write 1; 9 read 7'],
  ['a delete may be late', 'kv', '1 delete null ?; 0 put "a"; 0 get "b"; 9 get null'],
  ['a remove may be late', 'set', '1 remove 1 ?; 0 add 1; 0 read [7]; 9 read []'],
  ['the writes may be in another order', 'sequential', '0 write 1; 1 write 2; 9 read 1'],
])('no write is called lost if %s', (_, model, text) => {
  expect(judged(model, text).rules).toEqual([]);
});

test('no write is called lost in a history that does not mark its final reads', () => {
  expect(judged('register', '0 write 1; 9 read null', {}).rules).toEqual([]);
});
