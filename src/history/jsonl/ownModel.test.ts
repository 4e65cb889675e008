/** A program can read a history for a model of its own without declaring that model. */
import { readHistory } from '../read';

it('results that wrap the written value are read unchanged', () => {
  const result = { v: { n: 1 }, ver: 1 };
  const text = [
    { client: 0, op: 'put', key: 'a', value: { n: 1 }, start: 0, end: 1 },
    { client: 0, op: 'get', key: 'a', result, start: 2, end: 3 },
  ]
    .map((record) => JSON.stringify(record))
    .join('\n');
  expect(readHistory(text).operations[1]!.output).toEqual(result);
  expect(() => readHistory(text, 'history', 'jsonl', { hasOwnModel: false })).toThrow('--fields');
});
