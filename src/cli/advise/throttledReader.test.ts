import { expectedMsOf, ReadCost } from './throttledReader';

const page = { keysReturned: 1_000, keysCounted: 1_000, bytes: 100_000 };

function lastCostOf(latenciesMs: readonly number[]): number {
  const cost = new ReadCost();
  return latenciesMs.map((latencyMs) => cost.costMsOf(page, latencyMs)).at(-1)!;
}

it('one stalled read is charged in part, and a member that is always slow in full', () => {
  expect(lastCostOf([2, 2, 2, 2, 20])).toBe(expectedMsOf(page));
  expect(lastCostOf([2, 2, 2, 2, 500])).toBeCloseTo(50, 0);
  expect(lastCostOf([500, 500, 500])).toBeCloseTo(500.4);
});
