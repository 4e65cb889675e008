import { Admission, SAMPLE_MS } from './admission';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

it.each([
  ['is busy', { idleShare: 0 }, 8],
  ['is idle', {}, 16],
  ['is idle, but the runner is not', { ownShare: 1 }, 8],
  ['is busy, and so is the runner', { idleShare: 0, ownShare: 1 }, 2],
  ['has no free memory', { freeBytes: 0 }, 0],
])('cases of explore run side by side as a machine allows that %s', (_, state, expected) => {
  const { idleShare, ownShare, freeBytes } = {
    idleShare: 1,
    ownShare: 0,
    freeBytes: 2 ** 33,
    ...state,
  };
  const cpuTimes = (totalMs = performance.now()) => ({
    idleMs: totalMs * idleShare,
    ownMs: totalMs * ownShare,
    totalMs,
  });
  const admission = new Admission({ cores: 2, cpuTimes, freeBytes: () => freeBytes });
  jest.advanceTimersByTime(5_000);
  let count = 0;
  for (let sample = 0; sample < 100; sample++) {
    while (admission.admitsCase(count)) count += 1;
    jest.advanceTimersByTime(SAMPLE_MS);
  }
  expect(count).toBe(expected);
});
