/** The comparison of failures with accepted ones ends on time, and is not green if it is cut. */
import { plansOfRun } from '../../../reports/verdict/known/storedPlans';
import { restart } from '../format/plan';
import type { EarlierDefects } from './earlier';
import type { Runner } from './replay';
import { accept, afterFault, compact, job, lost, put, read, storeWith } from './testing';

const store = storeWith([afterFault, lost]);

afterEach(() => jest.restoreAllMocks());

/** Meets the accepted loss in another plan, on a store whose every run takes these minutes. */
async function laterJob(minutes: number, settings: Partial<EarlierDefects>) {
  const accepted = await accept(store, [...restart, read]);
  let nowMs = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
  const slow: Runner = {
    run: (plan, options) => {
      nowMs += minutes * 60_000;
      return store.run(plan, options);
    },
  };
  const earlier = { plans: plansOfRun({ properties: accepted }), ...settings };
  const steps = [put, compact, ...restart, put, read];
  const outcome = await job(slow, steps, { accepted, earlier, replaysStored: false });
  return { ...outcome, minutes: nowMs / 60_000 };
}

it('a quick comparison ends with its verdict', async () => {
  const { verdict } = await laterJob(0.1, { limitsComparisons: true, planUse: 'dropped' });
  expect(verdict).toBe('ok');
});

it('a gate is inconclusive after three minutes', async () => {
  const { verdict, minutes } = await laterJob(2, { limitsComparisons: true, planUse: 'dropped' });
  expect([verdict, minutes]).toEqual(['unknown', 6]);
});

it('a night reports the failure as possibly new, with its plan', async () => {
  const { verdict, results } = await laterJob(2, { limitsComparisons: true, planUse: 'kept' });
  expect(verdict).toBe('fail');
  expect(results[0]!.finding).toMatchObject({ isPossiblyNew: true });
  expect(results[0]!.finding!.plan).toContain('compact');
});

it('a limit that the user has chosen allows more', async () => {
  expect((await laterJob(2, { planUse: 'dropped' })).verdict).toBe('ok');
});

it('a plan for known.yaml is finished, however small the usual budget is', async () => {
  const budget = () => ({ members: 1 });
  const isUnfinished = async (planUse: EarlierDefects['planUse']) => {
    const earlier = { plans: [], planUse };
    const [first] = await accept(store, [put, compact, ...restart, put, read], { budget, earlier });
    return first!.finding!.isUnfinished;
  };
  expect([await isUnfinished('kept'), await isUnfinished('finished')]).toEqual([true, undefined]);
});
