/** One cause gives one finding, and its plan is what has happened. */
import { findingKinds } from '../../../models';
import type { Step } from '../format/plan';
import { parsePlan } from '../format/planFile';
import { mayGoPast, type Runner } from './replay';
import {
  afterCompaction,
  compact,
  job,
  lost,
  put,
  read,
  storeWith,
  wrong,
  type Planted,
} from './testing';

const status: Step = { f: 'status' };
const otherBuild = { ...storeWith(), isAccepted: false, onDifference: () => undefined };
const atCompaction: Planted = [({ f }, before) => f === 'compact' && before.length === 0, wrong];

async function findingsOf(second: Planted) {
  const cases = [[compact], [put, compact, status, read]];
  const { results } = await job(storeWith(atCompaction, second), [], {
    otherBuild,
    cases: 2,
    choose: (number) => ({ plan: { cluster: { members: 1 }, steps: cases[number - 1]! } }),
  });
  return results.map(({ finding }) => finding!);
}

it('a worse failure that needs the trigger of a regression is listed under it', async () => {
  const findings = await findingsOf([afterCompaction, lost]);
  expect(findings).toHaveLength(1);
  expect(findings[0]!.absorbed).toContainEqual({ title: findingKinds.lost.failureTitle, count: 1 });
});

it('a failure that remains without that trigger is a regression of its own', async () => {
  const findings = await findingsOf([({ f }) => f === 'status', lost]);
  expect(findings.map(({ builds }) => builds?.outcome)).toEqual(['only', 'only']);
});

it.each([
  [false, [], true],
  [true, [], false],
  [true, [wrong.symptom], true],
])(
  'with a wrong state (%s) and the old symptoms %j, a case goes on: %s',
  (isWrong, old, goesOn) => {
    const failure = { ...wrong, expected: '', actual: '', leavesWrongState: isWrong };
    expect(mayGoPast({ all: [wrong.symptom], old }, failure)).toBe(goesOn);
  },
);

describe('a failure on a used cluster', () => {
  const store = storeWith([afterCompaction, lost]);
  const used: Runner = {
    run: async (plan, options) => {
      if (!options.mayReuse) return store.run(plan, options);
      const steps = [status, compact, ...plan.steps];
      return { ...(await store.run({ ...plan, steps }, options)), stepsOnCluster: steps };
    },
  };

  it('is shrunk from all that the cluster has run', async () => {
    const { results } = await job(used, [put, read], { mayReuse: true });
    expect(parsePlan(results[0]!.finding!.plan!).plan.steps).toEqual([compact, read]);
  });

  it('keeps that past if the run is stopped at once', async () => {
    const { results } = await job(used, [put, read], { mayReuse: true, runsMax: 1 });
    expect(parsePlan(results[0]!.finding!.plan!).plan.steps).toEqual([status, compact, put, read]);
  });

  it('loses no step of its own that the used cluster had run too', async () => {
    const { results } = await job(used, [compact, read], { mayReuse: true });
    expect(parsePlan(results[0]!.finding!.plan!).plan.steps).toEqual([compact, read]);
  });
});
