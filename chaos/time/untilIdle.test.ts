/** A store does not count as idle while either the client or the store is starved of CPU. */
import { VirtualMachine } from '../testing/virtualMachine';
import { pause } from './wait';
import { untilIdle, type WaitOutcome } from './untilIdle';

interface FakeTiming {
  /** For how long the client is blocked at each poll. */
  readonly blockedMs?: number;
  /** The store's response time for a small request. */
  readonly responseMs?: number;
  /** Number of the poll at which the awaited event arrives. */
  readonly arrivalPoll?: number;
}

async function simulateWait(timing: FakeTiming): Promise<WaitOutcome> {
  const { blockedMs = 0, responseMs = 1, arrivalPoll = Infinity } = timing;
  using machine = new VirtualMachine();
  let polls = 0;
  const isDone = (): boolean => {
    machine.freeze(blockedMs);
    return ++polls >= arrivalPoll;
  };
  const ping = (): Promise<boolean> => pause(responseMs).then(() => true);
  return await machine.run(untilIdle({ isDone, count: () => 0, ping, limitMs: 90_000 }));
}

it("untilIdle does not report the store as idle if the client's own polling is slow", async () => {
  expect(await simulateWait({ blockedMs: 3_000, arrivalPoll: 10 })).toBe('done');
  expect(await simulateWait({ blockedMs: 3_000 })).toBe('busy');
});

it('untilIdle reports a store that responds slowly as busy, not idle', async () => {
  expect(await simulateWait({ responseMs: 400 })).toBe('busy');
});

it('untilIdle reports a responsive store as idle when frequent polls find no events', async () => {
  expect(await simulateWait({})).toBe('still');
});
