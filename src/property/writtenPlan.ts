/** Hand-written test plans. Omitted fields default to empty, time 0 or the first client. */

import { clusterEvents } from './clusterEvents';
import { TestMistake } from './testMistake';
import type { Plan, PlannedFault, PlannedOperation } from './plan';

export interface WrittenOperation extends Partial<PlannedOperation> {
  readonly f: string;
}

export interface WrittenFault extends Partial<PlannedFault> {
  readonly fault: string;
}

export interface WrittenPlan extends Partial<Omit<Plan, 'operations' | 'faults'>> {
  readonly operations: readonly WrittenOperation[];
  readonly faults?: readonly WrittenFault[];
}

const operationDefaults = { client: 0, at: 0, argument: null, held: [] };
const faultDefaults = { at: 0, argument: null, for: 0, held: [] };
const planDefaults = { faults: [], seed: 0, jitterMs: 0 };

/** @throws TestMistake if the plan uses an operation or fault that the test does not define. */
export function completePlan(
  written: WrittenPlan,
  operations: readonly string[],
  faults: readonly string[],
): Plan {
  const steps: unknown = (written as WrittenPlan | undefined)?.operations;
  if (!Array.isArray(steps))
    throw new TestMistake('a plan needs operations, as in { operations: [{ f: "get" }] }');
  const plan: Plan = {
    ...planDefaults,
    ...written,
    operations: written.operations.map((step) => ({ ...operationDefaults, ...step })),
    faults: (written.faults ?? []).map((step) => ({ ...faultDefaults, ...step })),
  };
  for (const { f } of plan.operations) requireKnown(f, operations, 'operation');
  for (const { fault } of plan.faults) requireKnown(fault, faults, 'fault');
  for (const step of plan.operations)
    requireFields(step, ['f', 'node', 'on', 'after', ...Object.keys(operationDefaults)]);
  for (const step of plan.faults)
    requireFields(step, ['fault', 'on', 'after', ...Object.keys(faultDefaults)]);
  requireFields(plan, ['operations', 'cluster', ...Object.keys(planDefaults)]);
  requireFields(plan.cluster ?? {}, ['count', 'links', 'settings']);
  return plan;
}

function requireKnown(name: string, allowed: readonly string[], kind: string): void {
  if (allowed.includes(name)) return;
  throw new TestMistake(`unknown ${kind} "${name}" in a plan; expected ${allowed.join(', ')}`);
}

/** Rejects unknown fields, because a misspelled field would silently change the plan. */
function requireFields(step: object, allowed: readonly string[]): void {
  for (const [name, value] of Object.entries(step)) {
    requireKnown(name, allowed, 'field');
    if (name === 'on') requireKnown(String(value), clusterEvents, 'event');
    const isNumber = ['client', 'node'].includes(name)
      ? Number.isInteger(value)
      : Number.isFinite(value);
    if (
      ['at', 'after', 'for', 'client', 'node', 'jitterMs'].includes(name) &&
      !(isNumber && value >= 0)
    ) {
      throw new TestMistake(`"${name}" in a plan must be a number >= 0, got ${String(value)}`);
    }
  }
}

/** Returns the plan as JSON without defaults, or undefined if JSON cannot represent it. */
export function planToJson(plan: Plan): string | undefined {
  const withoutDefaults = (fields: object, defaults: Record<string, unknown>): object => {
    const isDefault = ([name, value]: [string, unknown]): boolean =>
      name in defaults && JSON.stringify(value) === JSON.stringify(defaults[name]);
    return Object.fromEntries(Object.entries(fields).filter((entry) => !isDefault(entry)));
  };
  const { operations, faults, cluster = {} } = plan;
  if (!isPlainData([operations, faults, cluster])) return undefined;
  const written = withoutDefaults(
    {
      ...plan,
      operations: operations.map((step) => withoutDefaults(step, operationDefaults)),
      faults: faults.map((step) => withoutDefaults(step, faultDefaults)),
    },
    planDefaults,
  );
  return JSON.stringify(written);
}

/** Whether JSON can represent the value. Arbitraries may generate dates, Infinity and so on. */
function isPlainData(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value);
  if (typeof value !== 'object') return typeof value === 'string' || typeof value === 'boolean';
  if (value === null) return true;
  // A plain object's prototype has no prototype; that of a class instance does.
  const prototype = Object.getPrototypeOf(value) as object | null;
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
  return (isPlain || Array.isArray(value)) && Object.values(value).every(isPlainData);
}
