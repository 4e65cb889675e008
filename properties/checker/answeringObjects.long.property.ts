/** Models whose writes return a value: the checker agrees with brute force on each response. */

import fc from 'fast-check';
import { answeringCounter, checkLinearizable, map } from '../../models';
import type { Operation } from '../../src/history';
import { expectAgreementOn } from './agreement';
import { histories, smallValue } from './requests';
import { answeringCounterSubject, mapSubject } from './sequentialObjects';

const read = fc.constant({ f: 'read', input: null });
const adds = fc.oneof(
  read,
  fc.integer({ min: -1, max: 3 }).map((input) => ({ f: 'add', input })),
);
const mapRequests = fc.oneof(
  fc.constant({ f: 'get', input: null }),
  fc.constant({ f: 'delete', input: null }),
  smallValue.map((input) => ({ f: 'put', input })),
  fc.tuple(smallValue, smallValue).map((input) => ({ f: 'cas', input })),
);

describe('the checker agrees with brute force', () => {
  test.each(['after', 'before'] as const)(
    'on counters whose add returns the sum from before or after the addition: %s',
    (when) => {
      const options = {
        lengthMax: 8,
        request: adds,
        wrongOutputs: fc.nat(6),
        corruptible: ['add', 'read'],
      };
      const subject = () => answeringCounterSubject(when);
      expectAgreementOn(histories(options, subject), answeringCounter(), 1000);
    },
  );

  test('on maps whose puts return the previous value', () => {
    const garbage = fc.oneof(smallValue, fc.constant(null));
    const options = {
      lengthMax: 8,
      request: mapRequests,
      wrongOutputs: garbage,
      corruptible: ['put', 'get'],
    };
    expectAgreementOn(histories(options, mapSubject), map(), 2000);
  });
});

const base = { id: 0, process: 0, key: 'k', outcome: 'ok' } as const;

test('the counter model rejects a mix of adds that return the old and the new sum', () => {
  const add = (id: number, output: number): Operation => {
    return { ...base, id, f: 'add', input: 1, output, call: 2 * id, return: 2 * id + 1 };
  };
  const verdict = (...outputs: readonly number[]): string =>
    checkLinearizable(
      outputs.map((output, id) => add(id, output)),
      answeringCounter(),
    ).verdict;
  expect([verdict(1, 2, 3), verdict(0, 1, 2), verdict(1, 1), verdict(0, 2)]).toEqual([
    'ok',
    'ok',
    'fail',
    'fail',
  ]);
});
