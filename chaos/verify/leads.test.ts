/** Tests which rows of the conformance table the searches start from, and which they avoid. */
import { op } from '../../src/history';
import type { Step } from '../plans/format/plan';
import type { Attempt } from '../validate/attempts';
import { flawsIn, sequencesIn } from './leads';

const sorted = op.range('a', { end: 'c', sortTarget: 'value' });
const row = (result: Attempt['result'], step: Step, isInvalid = false): Attempt => ({
  result,
  plan: { steps: [op.put('a', '1'), step], isInvalid },
});

it('requests starts from the wrong rows only', () => {
  const wrong = row('wrong', sorted);
  expect(sequencesIn([row('unsupported', sorted), wrong, { result: 'wrong' }])).toEqual([
    wrong.plan!.steps,
  ]);
});

it.each([
  ['a wrong option', true, row('wrong', sorted)],
  ['an unsupported option', true, row('unsupported', op.txn({ success: [sorted] }))],
  ['a plain put', false, row('wrong', op.put('a', '2'))],
  [
    'a plain transaction',
    false,
    row('wrong', op.txn({ success: [op.put('a', '2'), op.range('a')] })),
  ],
  [
    'an option that is wrong only with an invalid value',
    false,
    row('wrong', op.range('a', { revision: 99 }), true),
  ],
])('whether explore avoids %s: %s', (_, isAvoided, attempt) => {
  expect(flawsIn([attempt])).toHaveLength(Number(isAvoided));
});
