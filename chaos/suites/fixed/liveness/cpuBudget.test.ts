/** The share of a core that a member gets decides when its budget ends, but not whether it does. */
import { Stage } from '../../../stage/stage';
import { stubCluster } from '../../../stage/testing';
import * as machine from '../../../time/machine';
import { untilWithinBudget } from './cpuBudget';

beforeEach(() => {
  jest.useFakeTimers();
  jest.spyOn(machine, 'touchDisk').mockResolvedValue();
});
afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

/** Waits for a member that uses a share of a core, and tells how and when the wait has ended. */
async function waitForMember({ share = 1, limitMs = 12_000, respondsAtMs = Infinity }) {
  const cluster = stubCluster('http://127.0.0.1:1');
  await using stage = await Stage.open(cluster, { name: 'test', seed: 'test' });
  const startMs = performance.now();
  const elapsedMs = () => performance.now() - startMs;
  const responds = () => Promise.resolve(elapsedMs() >= respondsAtMs);
  const budget = { usedMs: () => share * elapsedMs(), limitMs };
  let result;
  const record = (end: string) => (result = { end, seconds: Math.floor(elapsedMs() / 1_000) });
  void untilWithinBudget(stage, 'm1 to respond', responds, budget).then(
    () => record('over'),
    (error: Error) => record(error.name),
  );
  await jest.advanceTimersByTimeAsync(200_000);
  return result;
}

test.each([
  ['ends when the member responds', { respondsAtMs: 2_000 }, 'over', 2],
  ['ends when the member overruns its budget', { share: 1 }, 'over', 12],
  ['outlasts the time limit for a member that gets little CPU time', { share: 0.08 }, 'over', 150],
  ['times out for a member that does not compute', { share: 0.01 }, 'WaitTimeout', 60],
  ['times out if the budget has no limit', { limitMs: Infinity }, 'WaitTimeout', 60],
])('the wait %s', async (_, member, end, seconds) => {
  expect(await waitForMember(member)).toEqual({ end, seconds });
});
