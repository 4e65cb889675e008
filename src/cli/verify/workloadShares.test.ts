import fc from 'fast-check';
import { WorkloadShares, type WorkloadTimes } from './workloadShares';

const workloads = ['a', 'b', 'c', 'd', 'e'];

/** Runs five workloads on a fake clock; returns their seconds, and the time that all took. */
function run(budget: number, overhead: number, fitting: WorkloadTimes['fitting']) {
  let nowMs = 0;
  const times = { workloads, chaosSeconds: 45, endMs: budget * 1_000, fitting };
  const shares = new WorkloadShares(times, () => nowMs);
  const seconds = workloads.map((_, i) => {
    const share = shares.next(i);
    if (share !== undefined) nowMs += (share + overhead) * 1_000;
    return share;
  });
  return { seconds, total: nowMs / 1_000 };
}

describe('the time of the workloads', () => {
  it('ends within 15% of the budget, however slowly the store starts', () => {
    const budgets = fc.integer({ min: 60, max: 3_600 });
    fc.assert(
      fc.property(budgets, fc.integer({ min: 0, max: 12 }), (budget, overhead) => {
        const { total } = run(budget, overhead, 'timesAndCount');
        expect(Math.abs(total - budget)).toBeLessThanOrEqual(0.15 * budget);
      }),
    );
  });

  it('leaves out those that do not fit, except the first and those that the user named', () => {
    expect(run(20, 4, 'timesAndCount').seconds.filter(Boolean)).toHaveLength(2);
    expect(run(1, 4, 'timesAndCount').seconds[0]).toBe(3);
    expect(run(1, 4, 'times').seconds).toEqual([3, 3, 3, 3, 3]);
  });

  it('is an equal share of --seconds if that is given', () => {
    expect(run(600, 4, undefined).seconds).toEqual([9, 9, 9, 9, 9]);
  });
});
