/** Tests on virtual time that a quota gives fast and slow stores the same work. */
import fc from 'fast-check';

import { alone } from '../../../time/quiet';
import { pause } from '../../../time/wait';
import { Quota } from './quota';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

const SHARE = 100;
const FAULT_MS = 2_000;

/** Runs five clients through three faults. Every `lostEvery`-th request gets no response. */
async function workWith(latencyMs: number, lostEvery: number) {
  const counts = { sent: 0, answered: 0, inFlight: 0 };
  const faults: { inFlight: number; answered: number }[] = [];
  let isOver = false;
  const quota = new Quota();
  const client = async () => {
    for (await quota.take(); !isOver; await quota.take()) {
      const hasResponse = ++counts.sent % lostEvery !== 0;
      counts.inFlight += 1;
      await pause(latencyMs);
      counts.inFlight -= 1;
      counts.answered += Number(hasResponse);
      quota.settle(hasResponse);
    }
  };
  const nemesis = async () => {
    for (let fault = 0; fault < 3; fault += 1) {
      await quota.beginShare(SHARE);
      const { inFlight, answered } = counts;
      await pause(FAULT_MS);
      faults.push({ inFlight, answered: counts.answered - answered });
    }
    quota.allow(4 * SHARE);
    await quota.untilAnswered(4 * SHARE);
    isOver = true;
    quota[Symbol.dispose]();
  };
  await Promise.all([nemesis(), ...Array.from({ length: 5 }, client), jest.runAllTimersAsync()]);
  return { answered: counts.answered, faults };
}

it('a quota ends with exactly its operations, and keeps clients busy through each fault', () =>
  fc.assert(
    fc.asyncProperty(
      fc.integer({ min: 1, max: 500 }),
      fc.integer({ min: 2, max: 50 }),
      async (latencyMs, lostEvery) => {
        const { answered, faults } = await workWith(latencyMs, lostEvery);
        expect(answered).toBe(4 * SHARE);
        for (const fault of faults) {
          expect(fault.inFlight).toBeGreaterThan(0);
          expect(fault.answered).toBeGreaterThan(5);
        }
      },
    ),
    { numRuns: 20 },
  ));

it('a quota holds its clients back while a timeout is being confirmed', async () => {
  using quota = new Quota();
  quota.allow(Infinity);
  const send = jest.fn();
  await alone(async () => {
    void quota.take().then(send);
    await jest.advanceTimersByTimeAsync(1_000);
    expect([send.mock.calls.length, quota.isIdle]).toEqual([0, true]);
  });
  await jest.advanceTimersByTimeAsync(1_000);
  expect([send.mock.calls.length, quota.isIdle]).toEqual([1, false]);
});
