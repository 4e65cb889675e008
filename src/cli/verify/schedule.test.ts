/** Tests when the workloads of `verify` start. */
import { situations, type Situation } from '../../../chaos';
import { Schedule } from './schedule';

const REQUEST_SECONDS = 10;

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

/** Returns the second at which the workloads start, if the requests take `seconds`. */
async function workloadStart(seconds: number, beside: readonly Situation[]): Promise<number> {
  const schedule = new Schedule({
    simulationSeconds: 0,
    requestSeconds: REQUEST_SECONDS,
    situations: beside,
    situationSeconds: undefined,
    workloadCount: 1,
    chaosSeconds: 10,
    endMs: undefined,
    fillsTime: false,
  });
  const startMs = Date.now();
  const requests = schedule.requests.time(
    () => new Promise((resolve) => setTimeout(resolve, seconds * 1_000)),
  );
  const started = schedule.untilWorkloads(requests, new AbortController().signal).then(Date.now);
  await jest.runAllTimersAsync();
  return ((await started) - startMs) / 1_000;
}

it('workloads start as soon as the requests end', async () => {
  expect(await workloadStart(5, situations)).toBe(5);
});

it('workloads do not wait for overdue requests while situations run', async () => {
  expect(await workloadStart(100, situations)).toBe(2 * REQUEST_SECONDS);
});

it('workloads wait for overdue requests if no situations run', async () => {
  expect(await workloadStart(100, [])).toBe(100);
});
