import { NaiveModel } from '../../../../models/oracle/naiveModel';
import { op } from '../../../../src/history';
import { outdatedKeys } from './missedWrites';

it.each([
  ['its newest value', ['2'], []],
  ['an older value', ['1'], ['a']],
  ['no value', [], ['a']],
  ['a value that was never written', ['9'], []],
])('a read that shows a key with %s has these outdated keys', (_, values, expected) => {
  const model = new NaiveModel();
  for (const value of ['1', '2']) model.apply(op.put('a', value));
  const kvs = values.map((value) => ({ key: 'a', value, mod: 2 }));
  expect(outdatedKeys(model, op.range('a'), kvs)).toEqual(expected);
});

it('a read that shows a key outside its range has no outdated keys', () => {
  const model = new NaiveModel();
  model.apply(op.put('b', '1'));
  const kvs = [{ key: 'b', value: '1', mod: 2 }];
  expect(outdatedKeys(model, op.range('b', { end: 'b' }), kvs)).toEqual([]);
});
