/** Validation of the `judge` options in the meta line of a history. */
import type { History } from '../../src/history';
import { judgeRules, modelsOf } from '../judge/selection';
import { parseJudgeOptions } from './judgeOptions';

const historyWith = (judge: unknown): History => ({ meta: { judge }, operations: [], faults: [] });

it('a history has no checker options if its meta line has no "judge" field', () => {
  expect(parseJudgeOptions({ name: 'older' })).toBeUndefined();
});

it.each([
  ['a string', 'strict', '"judge" in the meta line must be an object, got "strict"'],
  [
    'missing rules',
    {},
    '"judge.rules" in the meta line must be a list of response-shape, full-history, member-logs',
  ],
  ['an unknown rule', { rules: ['leases', 'leeses'] }, 'got ["leases","leeses"]'],
  [
    'a negative limit',
    { rules: [], leaseOutliveMsMax: -1 },
    'must be a non-negative number, got -1',
  ],
  ['a string as a limit', { rules: [], leaseOutliveMsMax: '9' }, 'non-negative number, got "9"'],
  [
    'a number',
    { rules: [], openWatches: [1] },
    '"judge.openWatches" in the meta line must be a list',
  ],
])('invalid checker options in a history are rejected: %s', (_, judge, message) => {
  expect(() => judgeRules(historyWith(judge))).toThrow(message);
});

it('modelsOf throws if the meta line names an unknown model', () => {
  const history = historyWith({ rules: [], valueModel: 'regster' });
  expect(() => modelsOf(history)).toThrow('must be the name of a model, got "regster"');
});

it('checking a history gives one result per rule listed in its meta line, in order', () => {
  const results = judgeRules(historyWith({ rules: ['headers', 'durable'] }));
  expect(results.map(({ rule, verdict }) => `${rule}: ${verdict}`)).toEqual([
    'headers: unknown',
    'durable: unknown',
  ]);
});
