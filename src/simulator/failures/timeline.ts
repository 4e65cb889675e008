/** Describes a plan for a person who reads a failure. */
import { describeFault } from '../plan/faults';
import { describeRequests, type SimPlan } from '../plan/plan';

/** Lists the faults and requests in the order of their times. */
export function timelineOf(plan: SimPlan): readonly string[] {
  const steps = [
    ...plan.faults.map((fault) => ({ atMs: fault.atMs, text: `fault  ${describeFault(fault)}` })),
    ...describeRequests(plan).map(({ atMs, text }) => ({ atMs, text: `client ${text}` })),
  ].sort((a, b) => a.atMs - b.atMs);
  return steps.map(({ text }, i) => `  ${String(i + 1).padStart(2)} ${text}`);
}
