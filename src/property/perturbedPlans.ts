/**
 * The last resort of shrinking: removes one step of a test plan and randomly changes a few others.
 * This often finds a shorter failing plan that no single change would reach.
 *
 * Invariant: candidates are shorter and deterministic, so fast-check can replay a shrink path.
 */

import type { Plan, PlannedFault, PlannedOperation } from './plan';
import { randomNumbers } from './randomNumbers';
import { type SmallerPlan, withoutSteps } from './smallerPlans';

type PlanStep = PlannedOperation | PlannedFault;

/** Test plans up to this size are readable as they are; only larger ones are perturbed. */
const readableSize = { operations: 5, faults: 2 };
const ATTEMPTS = 4_000;
/** How far a step may move, in virtual milliseconds. */
const SHIFT_MS_MAX = 10;

export function* perturbedPlans(plan: Plan): Generator<SmallerPlan> {
  const count = plan.operations.length;
  if (count <= readableSize.operations && plan.faults.length <= readableSize.faults) return;
  const random = randomNumbers(plan.seed);
  const randomBelow = (limit: number): number => Math.floor(random() * limit);
  const steps: readonly PlanStep[] = [...plan.operations, ...plan.faults];
  const perturb = perturberOf(steps, randomBelow);
  for (let i = 0; i < ATTEMPTS; i++) {
    const smaller = withoutSteps(plan, [randomBelow(steps.length)]);
    const operations = smaller.plan.operations.map(perturb);
    yield { ...smaller, plan: { ...plan, operations, faults: smaller.plan.faults.map(perturb) } };
  }
}

/** Returns a function that may change one field of a step; about three steps change per plan. */
function perturberOf(steps: readonly PlanStep[], randomBelow: (limit: number) => number) {
  const randomStep = (): PlanStep => steps[randomBelow(steps.length)]!;
  const clients = steps.flatMap((step) => ('client' in step ? step.client : []));
  const heldMs = 2 * Math.max(SHIFT_MS_MAX, ...steps.flatMap(({ held }) => held));
  const changes: readonly ((step: PlanStep) => Partial<PlanStep>)[] = [
    () => ({ at: randomStep().at + randomBelow(SHIFT_MS_MAX) }),
    ({ at }) => ({ at: Math.max(0, at + randomBelow(2 * SHIFT_MS_MAX) - SHIFT_MS_MAX) }),
    () => ({ held: randomStep().held }),
    ({ held }) => ({ held: withDelay(held, randomBelow(held.length + 3), randomBelow(heldMs)) }),
    (step) =>
      'for' in step
        ? { for: randomBelow(2 * step.for + SHIFT_MS_MAX) }
        : { client: clients[randomBelow(clients.length)]! },
  ];
  return <T extends PlanStep>(step: T): T =>
    randomBelow(steps.length + 2) < 3
      ? { ...step, ...changes[randomBelow(changes.length)]!(step) }
      : step;
}

function withDelay(delays: readonly number[], message: number, ms: number): readonly number[] {
  const length = Math.max(delays.length, message + 1);
  return Array.from({ length }, (_, i) => (i === message ? ms : (delays[i] ?? 0)));
}
