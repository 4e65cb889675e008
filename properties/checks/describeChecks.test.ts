/** How a failing check is reported to tests and to mutation testing. */
import fc from 'fast-check';
import { assertTrue } from './assertions';
import { listOf } from '../arbitraries/lists';
import { asyncPropertyCheck, propertyCheck } from './check';
import { assertCheck } from './describeChecks';

const claim = { check: 'sorted', sentence: 'No number below 10 follows a number of 90 or more.' };
const lists = listOf(fc.nat(99), 200, 300);
const run = (list: number[]): void =>
  assertTrue(!list.some((a, i) => a >= 90 && list.slice(i).some((b) => b < 10)), 'out of order');

describe.each([
  ['a synchronous check', propertyCheck(claim, lists, run, 3)],
  ['an asynchronous check', asyncPropertyCheck(claim, lists, (l) => Promise.resolve(run(l)), 3)],
])('a failing check (%s)', (_, check) => {
  it('is reported with the shrunk input, the fast-check seed and path, and the error', async () => {
    const result = assertCheck(check, 2);
    await expect(result).rejects.toThrow(/seed: -?\d+, path: ".+\nCounterexample: \[\[90,0]]/);
    await expect(result).rejects.toMatchObject({ cause: { message: 'out of order' } });
  });
});

it('assertCheck runs numRuns inputs per seed; a check called directly never shrinks', async () => {
  const [passing, failing] = [jest.fn(), jest.fn(run)];
  await assertCheck(propertyCheck(claim, lists, passing, 3), 5);
  expect(propertyCheck(claim, lists, failing, 3)(1)).toMatchObject(claim);
  expect([passing.mock.calls.length, failing.mock.calls.length]).toEqual([15, 1]);
});
