/** Failing plans shrink to a minimal case, and shrinking terminates. */

import fc from 'fast-check';

import { sum } from '../base/helpers/lists';
import type { Plan } from './plan';
import { PlanArbitrary } from './planArbitrary';
import { perturbedPlans } from './perturbedPlans';
import { rearrangedPlans, smallerPlans } from './smallerPlans';

/** The quantities that shrinking reduces, most important first. */
type PlanSize = readonly number[];

function planSizeOf({ operations, faults, seed, jitterMs }: Plan): PlanSize {
  const steps = [...operations, ...faults];
  const held = steps.flatMap((step) => step.held);
  return [
    steps.length,
    held.filter((ms) => ms > 0).length,
    sum(operations.map(({ client }) => client)),
    operations.filter(({ node }) => node !== undefined).length,
    steps.filter(({ on }) => on !== undefined).length,
    sum(held) + sum(faults.map((fault) => fault.for)) + held.length,
    sum(steps.map(({ at, after = 0 }) => at + after)),
    jitterMs,
    seed,
  ];
}

function isSmaller(left: PlanSize, right: PlanSize): boolean {
  const index = left.findIndex((size, i) => size !== right[i]);
  return index !== -1 && left[index]! < right[index]!;
}

const key = fc.constantFrom('x', 'y', 'z');
const plans = new PlanArbitrary({
  clients: 4,
  operations: 20,
  faults: 5,
  heldMs: 60,
  gapMs: 10,
  jitterMs: 5,
  operationsOf: { get: key, put: key },
  faultsOf: { failover: fc.constant(null), crash: fc.nat(2) },
  nodes: 3,
  isVirtual: true,
});

/** Shrinks a plan with fast-check, which continues from the first smaller plan that fails. */
function shrunk(start: Plan, fails: (plan: Plan) => boolean): Plan {
  const details = fc.check(
    fc.property(plans, (plan) => !fails(plan)),
    { examples: [[start]], numRuns: 1 },
  );
  return details.counterexample![0]!;
}

describe('a shrink candidate for a test plan', () => {
  it('is strictly smaller than the original plan, so shrinking terminates', () => {
    fc.assert(
      fc.property(plans, (plan) => {
        const size = planSizeOf(plan);
        const candidates = [...smallerPlans(plan), ...rearrangedPlans(plan)].map(
          (smaller) => smaller.plan,
        );
        expect(candidates.filter((smaller) => !isSmaller(planSizeOf(smaller), size))).toEqual([]);
      }),
      { numRuns: 60 },
    );
  });

  it('from random perturbation has fewer steps than the plan, and is reproducible', () => {
    const stepsOf = ({ operations, faults }: Plan): number => operations.length + faults.length;
    fc.assert(
      fc.property(plans, (plan) => {
        const perturbed = [...perturbedPlans(plan)];
        expect(perturbed.filter((shrink) => stepsOf(shrink.plan) >= stepsOf(plan))).toEqual([]);
        expect(perturbed.at(-1)).toEqual([...perturbedPlans(plan)].at(-1));
      }),
      { numRuns: 10 },
    );
  });

  it('that removes a step modifies at most one of the remaining steps', () => {
    fc.assert(
      fc.property(plans, (plan) => {
        const steps = plan.operations.length + plan.faults.length;
        const moved = [...smallerPlans(plan), ...rearrangedPlans(plan)]
          .filter(({ operations, faults }) => operations.length + faults.length < steps)
          .map(
            (shrink) =>
              shrink.operations.filter((i, at) => shrink.plan.operations[at] !== plan.operations[i])
                .length +
              shrink.faults.filter((i, at) => shrink.plan.faults[at] !== plan.faults[i]).length,
          )
          .filter((count) => count > 1);
        expect(moved).toEqual([]);
      }),
      { numRuns: 60 },
    );
  });
});

describe('shrinking a failing test plan', () => {
  it('keeps only the steps and delays that the failure needs', () => {
    // The failure needs a put of x with its second message delayed, a failover, and a later get.
    const fails = ({ operations, faults }: Plan): boolean =>
      operations.some(
        (put) =>
          put.f === 'put' &&
          put.argument === 'x' &&
          (put.held[1] ?? 0) >= 3 &&
          faults.some(({ fault, at }) => fault === 'failover' && at > put.at) &&
          operations.some(({ f, argument, at }) => f === 'get' && argument === 'x' && at > put.at),
      );
    const failing = plans.filter(fails);
    fc.assert(
      fc.property(failing, (plan) => {
        expect(shrunk(plan, fails)).toEqual({
          operations: [
            { client: 0, at: 0, f: 'put', argument: 'x', held: [0, 3] },
            { client: 0, at: 1, f: 'get', argument: 'x', held: [] },
          ],
          faults: [{ at: 1, fault: 'failover', argument: null, for: 0, held: [] }],
          seed: 0,
          jitterMs: 0,
        });
      }),
      { numRuns: 25 },
    );
  });

  it('finds a short failing plan that is not a subset of the original long plan', () => {
    const get = { client: 0, at: 0, f: 'get', argument: 'x', held: [] };
    const long = { operations: Array<typeof get>(9).fill(get), faults: [], seed: 0, jitterMs: 0 };
    const fails = ({ operations }: Plan): boolean =>
      operations.length === 9 || operations.some(({ held }) => held.some((ms) => ms > 0));
    expect(shrunk(long, fails).operations).toEqual([{ ...get, held: expect.any(Array) as [] }]);
  });

  it('also shrinks the generated fault arguments', () => {
    const details = fc.check(
      fc.property(plans, ({ faults }) => !faults.some(({ fault }) => fault === 'crash')),
      { seed: 1, numRuns: 1000 },
    );
    expect(details.counterexample).toEqual([
      {
        operations: [],
        seed: 0,
        jitterMs: 0,
        faults: [{ at: 0, fault: 'crash', argument: 0, for: 0, held: [] }],
      },
    ]);
  });
});
