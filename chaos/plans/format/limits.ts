/** Limits the whole of a plan, since its parts multiply: repeats, clients, times and sizes. */
import { sum } from '../../../src/base/helpers/lists';
import { MIB } from '../../../src/base/helpers/sizes';
import { isRequest, type Plan, type RequestStep } from './plan';
import { encode } from './shapes';

/** docs/reference/plans.md lists these limits. */
export const planLimits = {
  'levels of nesting': 200,
  steps: 20_000,
  'JSON values': 1_000_000,
  characters: 64 * MIB,
  flags: 1_000,
  requests: 100_000,
  'initial keys': 1_000_000,
  'bytes to send': 256 * MIB,
  'ms of waiting': 600_000,
};

export type Amounts = Readonly<Partial<Record<keyof typeof planLimits, number>>>;

/** Describes the first amount that is too large, with its limit. */
export function excessIn(amounts: Amounts, subject = 'the plan has'): string | undefined {
  const scale = Math.max(1, Number(process.env['CRUCIBLE_PLAN_SCALE']) || 1);
  for (const [name, usualLimit] of Object.entries(planLimits)) {
    // Deeper nesting would overflow the stack.
    const isFixed = name === 'levels of nesting';
    const limit = isFixed ? usualLimit : Math.floor(scale * usualLimit);
    const amount = amounts[name as keyof Amounts] ?? 0;
    if (amount <= limit) continue;
    const advice = isFixed ? '' : ' (CRUCIBLE_PLAN_SCALE multiplies it)';
    return `${subject} ${amount} ${name}; the limit is ${limit}${advice}`;
  }
  return undefined;
}

export function assertWithinLimits(amounts: Amounts, subject?: string): void {
  const excess = excessIn(amounts, subject);
  if (excess !== undefined) throw new Error(excess);
}

export function added(one: Amounts, other: Amounts): Amounts {
  const names = Object.keys(other) as (keyof Amounts)[];
  return Object.fromEntries(names.map((name) => [name, (one[name] ?? 0) + other[name]!]));
}

/** Measures parsed JSON without recursion, so that any depth can be reported. */
export function amountsOfJson(json: unknown): Amounts {
  let depth = 0;
  let values = 0;
  for (let level = [json]; level.length > 0; depth++) {
    values += level.length;
    level = level.flatMap((value): unknown[] =>
      typeof value === 'object' && value !== null ? Object.values(value) : [],
    );
  }
  return { 'levels of nesting': depth - 1, 'JSON values': values };
}

/** Returns the work that a run of the plan does. */
export function workOf({ cluster, steps }: Plan): Amounts {
  const requests = steps.filter(isRequest);
  const total = (amountOf: (step: RequestStep) => number): number =>
    sum(requests.map((step) => amountOf(step) * (step.times ?? 1) * (step.clients ?? 1)));
  const waits = steps.map((step) => (step.afterMs ?? 0) + (('ms' in step && step.ms) || 0));
  return {
    flags: cluster.flags?.length ?? 0,
    'initial keys': cluster.keys ?? 0,
    requests:
      total((step) => (step.f === 'scan' ? step.value.times : 1)) +
      sum(steps.map((step) => (step.f === 'manyLeases' ? step.count : 0))) +
      sum(steps.map((step) => (step.f === 'workload' && step.requests) || 0)),
    'bytes to send':
      total((step) => JSON.stringify(step, encode).length + (step.padding ?? 0)) +
      sum(steps.flatMap((step) => (step.f === 'diverge' ? step.valueSizes : []))) +
      sum(steps.map((step) => (step.f === 'silence' && step.bytes) || 0)),
    // `cancelMs` is only a deadline, which a request to a healthy store does not reach.
    'ms of waiting': sum(waits),
  };
}
