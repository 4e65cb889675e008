/**
 * Shrink candidates for a failing plan, the most aggressive first.
 *
 * Invariant: each candidate is smaller than its plan, so shrinking terminates. Each removes one
 * thing only: a run of operations, a fault, a delay or a time gap.
 */

import type { Plan, PlannedFault, PlannedOperation } from './plan';

export interface SmallerPlan {
  readonly plan: Plan;
  /** Indexes of the remaining operations and faults in the original plan. */
  readonly operations: readonly number[];
  readonly faults: readonly number[];
}

/** Removes steps by their index, which counts the operations first and then the faults. */
export function withoutSteps(plan: Plan, removed: readonly number[]): SmallerPlan {
  const count = plan.operations.length;
  const operations = [...plan.operations.keys()].filter((i) => !removed.includes(i));
  const faults = [...plan.faults.keys()].filter((i) => !removed.includes(count + i));
  const steps = {
    operations: operations.map((i) => plan.operations[i]!),
    faults: faults.map((i) => plan.faults[i]!),
  };
  return { plan: { ...plan, ...steps }, operations, faults };
}

export function* smallerPlans(plan: Plan): Generator<SmallerPlan> {
  const candidate = (changed: Partial<Plan>) => withoutSteps({ ...plan, ...changed }, []);
  yield* withoutSegments(plan, [...plan.operations.keys()]);
  const faults = plan.faults.map((_, i) => plan.operations.length + i);
  yield* withoutSegments(plan, faults);
  if ([...plan.operations, ...plan.faults].some(({ held }) => held.length > 0)) {
    yield candidate({
      operations: plan.operations.map((step) => ({ ...step, held: [] })),
      faults: plan.faults.map((step) => ({ ...step, held: [] })),
    });
  }
  for (const changed of shorterDelays(plan.operations)) yield candidate({ operations: changed });
  for (const changed of shorterDelays(plan.faults)) yield candidate({ faults: changed });
  for (const changed of simplerAims(plan.operations)) yield candidate({ operations: changed });
  for (const changed of simplerAims(plan.faults)) yield candidate({ faults: changed });
  for (const changed of fewerClients(plan.operations)) yield candidate({ operations: changed });
  for (const [i, { node, ...operation }] of plan.operations.entries()) {
    if (node !== undefined) yield candidate({ operations: plan.operations.with(i, operation) });
  }
  for (const [i, fault] of plan.faults.entries()) {
    for (const smaller of smallerNumbers(fault.for)) {
      yield candidate({ faults: plan.faults.with(i, { ...fault, for: smaller }) });
    }
  }
  for (const changed of withShorterGaps(plan)) yield candidate(changed);
  for (const jitterMs of smallerNumbers(plan.jitterMs)) yield candidate({ jitterMs });
  for (const seed of smallerNumbers(plan.seed)) yield candidate({ seed });
}

/** Shrink candidates that also move steps. There are hundreds and few fail, so they come last. */
export function* rearrangedPlans(plan: Plan): Generator<SmallerPlan> {
  yield* withoutFiller(plan);
  yield* removeAndMove(plan);
}

const waitsMs = [2, 4, 6, 9, 13, 18, 25, 35, 50, 75, 100];

/** Removes one operation and delays the same client's next one, to preserve the timing. */
function* withoutFiller(plan: Plan): Generator<SmallerPlan> {
  const { operations } = plan;
  for (const [removed, { client }] of operations.entries()) {
    const next = operations.findIndex((step, i) => i > removed && step.client === client);
    const nextStep = operations[next];
    if (nextStep === undefined) continue;
    for (const ms of waitsMs) {
      const moved = operations.with(next, { ...nextStep, at: nextStep.at + ms });
      yield withoutSteps({ ...plan, operations: moved }, [removed]);
    }
  }
}

/** Maximum plan size for moving steps. Larger plans have simpler candidates to try first. */
const MOVABLE_STEPS_MAX = 8;
/** Delays after another step at which a moved step is tried, to replace a removed step's time. */
const offsetsMs = [0, 1, 2, 3, 5, 8, 13];

/**
 * Removes one or two steps and moves another close to a remaining step. This is the only way to
 * remove a step that the failure needs just for its timing.
 */
function* removeAndMove(plan: Plan): Generator<SmallerPlan> {
  const { operations, faults } = plan;
  const steps = operations.length + faults.length;
  if (steps > MOVABLE_STEPS_MAX || steps < 2) return;
  const times = [
    ...new Set([...operations, ...faults].flatMap(({ at }) => offsetsMs.map((ms) => at + ms))),
  ];
  const indexes = [...Array(steps).keys()];
  for (const first of indexes) {
    for (const second of indexes.slice(first + 1)) yield withoutSteps(plan, [first, second]);
  }
  for (const removed of indexes) {
    const smaller = withoutSteps(plan, [removed]);
    for (const at of times) {
      for (const [i, step] of smaller.plan.faults.entries()) {
        if (step.at === at) continue;
        const moved = smaller.plan.faults.with(i, { ...step, at });
        yield { ...smaller, plan: { ...smaller.plan, faults: moved } };
      }
      for (const [i, step] of smaller.plan.operations.entries()) {
        if (step.at === at) continue;
        const moved = smaller.plan.operations.with(i, { ...step, at });
        yield { ...smaller, plan: { ...smaller.plan, operations: moved } };
      }
    }
  }
}

/** Removes halves, then quarters, and so on down to single items. */
function* withoutSegments(plan: Plan, all: readonly number[]): Generator<SmallerPlan> {
  for (let length = all.length; length >= 1; length = Math.floor(length / 2)) {
    // Start from the end, because a failure usually does not need the last steps.
    for (let end = all.length; end > 0; end -= length) {
      yield withoutSteps(plan, all.slice(Math.max(0, end - length), end));
    }
  }
}

function* smallerNumbers(value: number): Generator<number> {
  if (value <= 0) return;
  yield 0;
  for (let smaller = value >> 1; smaller > 0; smaller >>= 1) yield value - smaller;
}

function* shorterDelays<Step extends PlannedOperation | PlannedFault>(
  steps: readonly Step[],
): Generator<readonly Step[]> {
  for (const [i, step] of steps.entries()) {
    const { held } = step;
    if (held.length === 0) continue;
    yield steps.with(i, { ...step, held: [] });
    if (held.at(-1) === 0) yield steps.with(i, { ...step, held: held.slice(0, -1) });
    for (const [k, ms] of held.entries()) {
      for (const smaller of smallerNumbers(ms)) {
        yield steps.with(i, { ...step, held: held.with(k, smaller) });
      }
    }
  }
}

/** Lets a step start without its event, or right at it. */
function* simplerAims<Step extends PlannedOperation | PlannedFault>(
  steps: readonly Step[],
): Generator<readonly Step[]> {
  for (const [i, { on, after = 0, ...step }] of steps.entries()) {
    if (on === undefined) continue;
    yield steps.with(i, step as Step);
    if (after > 0) yield steps.with(i, { ...step, on } as Step);
  }
}

/** Reassigns all operations of a client, or one operation, to a client with a lower number. */
function* fewerClients(
  operations: readonly PlannedOperation[],
): Generator<readonly PlannedOperation[]> {
  const clients = [...new Set(operations.map(({ client }) => client))].sort((a, b) => b - a);
  for (const from of clients) {
    for (let to = 0; to < from; to++) {
      yield operations.map((step) => (step.client === from ? { ...step, client: to } : step));
    }
  }
  for (const [i, step] of operations.entries()) {
    for (let to = 0; to < step.client; to++) yield operations.with(i, { ...step, client: to });
  }
}

/** Shortens the gap between two steps, moving all later steps earlier. */
function* withShorterGaps(plan: Plan): Generator<Pick<Plan, 'operations' | 'faults'>> {
  const steps = [...plan.operations, ...plan.faults];
  const times = [...new Set(steps.map(({ at }) => at))].sort((a, b) => a - b);
  for (const [i, time] of times.entries()) {
    const gap = time - (times[i - 1] ?? 0);
    for (const shorterGap of smallerNumbers(gap)) {
      const moved = <Step extends PlannedOperation | PlannedFault>(step: Step): Step =>
        step.at >= time ? { ...step, at: step.at - (gap - shorterGap) } : step;
      yield { operations: plan.operations.map(moved), faults: plan.faults.map(moved) };
    }
  }
  // Also try moving a single fault earlier, leaving the other steps in place.
  for (const [i, fault] of plan.faults.entries()) {
    for (const at of smallerNumbers(fault.at)) {
      yield { operations: plan.operations, faults: plan.faults.with(i, { ...fault, at }) };
    }
  }
}
