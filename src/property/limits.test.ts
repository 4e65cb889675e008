/** Tests that no time limit or interruption loses the failure of a plan. */
import fc from 'fast-check';
import { kv } from '../../models';
import { linearizable } from './linearizable';
import { propertyFailureOf } from './testing';

const LIMIT_MS = 60_000;
const key = fc.constant('x');
const common = { model: kv(), operations: { get: key, put: key }, seed: 1, numRuns: 500 };

let skippedMs: number;
let warn: jest.SpyInstance;
beforeEach(() => {
  const now = performance.now.bind(performance);
  skippedMs = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => now() + skippedMs);
  warn = jest.spyOn(console, 'warn').mockImplementation(() => undefined);
});
afterEach(() => jest.restoreAllMocks());

/** Returns a correct store, until `isWrong` is true for a read. */
function storeOf(isWrong: () => boolean) {
  const data = new Map<string, unknown>();
  return {
    put: (name: string, value: unknown) => Promise.resolve(void data.set(name, value)),
    get: (name: string) => Promise.resolve(isWrong() ? 'never written' : data.get(name)),
  };
}

it.each(['start', 'client'])('with %s, a plan fails while the time runs out', async (kind) => {
  const isWrong = (): boolean => (skippedMs = LIMIT_MS) > 0;
  const client = storeOf(isWrong);
  const options = { ...common, timeLimitMs: LIMIT_MS, sizes: { operations: 10, gapMs: 2 } };
  const failure = await propertyFailureOf(
    kind === 'start'
      ? linearizable({ ...options, start: () => storeOf(isWrong) })
      : linearizable({ ...options, client: () => client }),
  );
  expect(failure.message).toContain('never written');
  expect(failure.message).toContain('Shrinking ended early: timeLimitMs (60000 ms) had passed');
});

it('a failure is reported if the signal aborts the test while the plan is shrunk', async () => {
  const controller = new AbortController();
  const isWrong = (): boolean => {
    controller.abort(new Error('the test timed out'));
    return true;
  };
  const start = () => storeOf(isWrong);
  const failure = await propertyFailureOf(
    linearizable({ ...common, signal: controller.signal, start }),
  );
  expect(failure.message).toMatch(/never written[^]*Shrinking ended early: .*the test timed out/);
});

it('a failure is reported if a smaller plan cannot be run', async () => {
  let [hasRead, isGone] = [false, false];
  const client = (_: number, _name: string) => {
    if (isGone) throw new Error('the store is gone');
    return { ...storeOf(() => (hasRead = true)), close: () => (isGone = hasRead) };
  };
  const sizes = { operations: 10, gapMs: 2 };
  const failure = await propertyFailureOf(linearizable({ ...common, sizes, client }));
  expect(failure.message).toMatch(/never written[^]*Shrinking ended early: .*the store is gone/);
});

it('a pass says how many plans ran if, and only if, the time limit cut it short', async () => {
  const options = { ...common, timeLimitMs: LIMIT_MS };
  await linearizable({ ...options, start: () => storeOf(() => false) });
  expect(warn).not.toHaveBeenCalled();

  let runs = 0;
  const start = () => {
    if (++runs === 100) skippedMs = LIMIT_MS;
    return storeOf(() => false);
  };
  await linearizable({ ...options, start });
  expect(warn.mock.calls).toEqual([
    ['linearizable(): only 100 of 500 plans ran within timeLimitMs (60000 ms)'],
  ]);
});
