/** Tests the request rate limit and the write budget of a run on a live cluster. */
import { formatMib } from '../../../../models/memory';
import { Allowance, QUOTA_SHARE } from './allowance';

describe('the request rate limit', () => {
  beforeEach(() => jest.useFakeTimers({ now: 0 }));
  afterEach(() => jest.useRealTimers());

  /** Asks for `count` turns at once, and returns the virtual time at which each one came. */
  async function turnTimesMs(allowance: Allowance, count: number): Promise<readonly number[]> {
    const turns = Array.from({ length: count }, () => allowance.turn().then(() => Date.now()));
    await jest.runAllTimersAsync();
    return Promise.all(turns);
  }

  it('spreads the requests of all clients evenly over time', async () => {
    expect(await turnTimesMs(new Allowance({ rate: 200 }), 5)).toEqual([0, 5, 10, 15, 20]);
  });

  it('allows no burst of requests after an idle period', async () => {
    const allowance = new Allowance({ rate: 100 });
    await allowance.turn();
    jest.advanceTimersByTime(60_000);
    expect(await turnTimesMs(allowance, 3)).toEqual([60_000, 60_010, 60_020]);
  });

  it('is disabled by default', async () => {
    expect(new Set(await turnTimesMs(new Allowance(), 1_000))).toEqual(new Set([0]));
  });
});

describe('the write budget', () => {
  it('is a fixed share of the free quota, and signals when it is used up', () => {
    const lines: string[] = [];
    const allowance = new Allowance({ say: (line) => lines.push(line) });
    const freeBytes = 2 ** 24;
    allowance.limitBytes(freeBytes, (maxBytes) => `at most ${formatMib(maxBytes)}`);
    allowance.limitBytes(2 ** 40, () => 'another one');
    let writtenBytes = 0;
    while (allowance.spend(1_000)) writtenBytes += 1_000;
    expect(writtenBytes).toBeGreaterThan(0);
    expect(writtenBytes).toBeLessThan(freeBytes * QUOTA_SHARE);
    expect(allowance.budgetSignal.aborted).toBe(true);
    expect((allowance.budgetSignal.reason as Error).message).toContain(
      '5% of the free quota: 0.8 MiB',
    );
    expect(lines).toEqual(['at most 0.8 MiB']);
  });
});
