/** Describes a failing plan for the person who must fix it. */
import { describeFault } from '../plan/faults';
import { describeRequests, type SimPlan } from '../plan/plan';
import { shrinkPlan } from './shrink';

/** Lists the faults and requests in the order of their times. */
export function timelineOf(plan: SimPlan): readonly string[] {
  const steps = [
    ...plan.faults.map((fault) => ({ atMs: fault.atMs, text: `fault  ${describeFault(fault)}` })),
    ...describeRequests(plan).map(({ atMs, text }) => ({ atMs, text: `client ${text}` })),
  ].sort((a, b) => a.atMs - b.atMs);
  return steps.map(({ text }, i) => `  ${String(i + 1).padStart(2)} ${text}`);
}

/** Shrinks a plan for which `check` throws. Returns an error with the cause, and then the plan. */
export function shrunkError(
  failing: SimPlan,
  check: (plan: SimPlan) => unknown,
  seed: string,
): Error {
  const errorOf = (plan: SimPlan): Error | undefined => {
    try {
      check(plan);
      return undefined;
    } catch (error) {
      return error as Error;
    }
  };
  const { plan } = shrinkPlan(failing, { fails: (one) => errorOf(one) !== undefined });
  const cause = errorOf(plan) ?? new Error('The plan failed once, and then passed.');
  const lines = [
    cause.message,
    '',
    ...timelineOf(plan),
    '  Then all faults are healed, and clients read and write on every member.',
    '',
    `${plan.members} members: ${JSON.stringify(plan.options.member)}`,
    `Network: ${JSON.stringify(plan.options.network)}`,
    `To reproduce: ${seed}`,
  ];
  return new Error(lines.join('\n'), { cause });
}
