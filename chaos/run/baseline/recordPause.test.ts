import { RecordPause } from './recordPause';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

it('a part starts at once within the share of the records, and without any deadline', async () => {
  const pauses = [new RecordPause(10, () => false), new RecordPause(undefined, () => false)];
  jest.advanceTimersByTime(9_999);
  for (const pause of pauses) expect([await pause.hasTime(), pause.isOn]).toEqual([true, false]);
});

it.each([true, false])('a later part waits for the tests, and then learns: %s', async (hasTime) => {
  const pause = new RecordPause(10, () => hasTime);
  jest.advanceTimersByTime(10_000);
  const decided = jest.fn();
  const waiting = pause.hasTime().then(decided);
  await pause.begun;
  await jest.advanceTimersByTimeAsync(60_000);
  expect([pause.isOn, decided.mock.calls]).toEqual([true, []]);
  pause.end();
  await waiting;
  expect([pause.isOn, decided.mock.calls]).toEqual([false, [[hasTime]]]);
});
