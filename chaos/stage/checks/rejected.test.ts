/** Tests that permanently rejected operation types are reported, and transient errors are not. */
import type { Operation } from '../../../src/history';
import { checkRejections } from './rejected';

function attempts(count: number, f: string, error?: string): readonly Operation[] {
  return Array.from({ length: count }, (_, id) => ({
    id,
    process: 0,
    f,
    key: 'k',
    input: undefined,
    output: undefined,
    call: 0,
    return: 1,
    ...(error === undefined ? { outcome: 'ok' as const } : { outcome: 'fail' as const, error }),
  }));
}

const UNSUPPORTED = 'invalidArgument: unsupported operations in txn request';

it.each([
  ['never succeeded', attempts(20, 'cas', UNSUPPORTED), `no cas succeeded: ${UNSUPPORTED}`],
  [
    'was mostly rejected',
    [...attempts(30, 'cas', UNSUPPORTED), ...attempts(5, 'cas')],
    `30 of 35 cas were rejected: ${UNSUPPORTED}`,
  ],
])('checkRejections reports a type of operation that %s', (_, operations, reason) => {
  expect(checkRejections([...operations, ...attempts(50, 'read')])).toMatchObject({
    id: 'refused',
    verdict: 'skipped',
    reason,
  });
});

it.each([
  ['every operation succeeded', attempts(20, 'cas')],
  ['members were down', attempts(20, 'cas', 'unavailable: connection refused')],
  ['there were too few attempts', attempts(5, 'cas', UNSUPPORTED)],
  ['only a minority was rejected', [...attempts(5, 'cas', UNSUPPORTED), ...attempts(20, 'cas')]],
])('checkRejections reports nothing when %s', (_, operations) => {
  expect(checkRejections(operations)).toBeUndefined();
});
