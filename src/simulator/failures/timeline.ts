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

/** Describes the liveness phase, whose own faults may be the only ones that a failure needs. */
function endingOf({ outsiders = [], core, estranged, rival, spares }: SimPlan): readonly string[] {
  const steps = [
    (outsiders.length > 0 || core === 'divergent') && 'a majority is healed, and must serve alone',
    'all faults are healed, and clients read and write on every member',
    estranged === true && 'a follower is cut off from the leader',
    rival === true && 'a former leader campaigns',
    spares !== undefined && 'the leader is removed from the cluster',
  ];
  return steps.filter((step) => step !== false).map((step) => `  then ${step}`);
}

/** Some operations only delay others. One client that never pauses needs none of those. */
function smallestOf(failing: SimPlan, fails: (plan: SimPlan) => boolean): SimPlan {
  const { plan } = shrinkPlan(failing, { fails });
  const inOrder = plan.operations.toSorted((a, b) => a.atMs - b.atMs);
  const operations = inOrder.map((one) => ({ ...one, client: 0, atMs: inOrder[0]!.atMs }));
  const sequential = { ...plan, operations };
  return fails(sequential) ? shrinkPlan(sequential, { fails }).plan : plan;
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
  const plan = smallestOf(failing, (one) => errorOf(one) !== undefined);
  const cause = errorOf(plan) ?? new Error('The plan failed once, and then passed.');
  const lines = [
    cause.message,
    '',
    ...timelineOf(plan),
    ...endingOf(plan),
    '',
    `${plan.members} members: ${JSON.stringify(plan.options.member)}`,
    `Network: ${JSON.stringify(plan.options.network)}`,
    `To reproduce: ${seed}`,
  ];
  return new Error(lines.join('\n'), { cause });
}
