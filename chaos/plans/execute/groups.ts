/** Which steps of a plan run together, and what a group may do to its cluster. */
import {
  hasFault,
  isFault,
  isRequest,
  isUnderLoad,
  membershipChanges,
  type Step,
} from '../format/plan';

const GROUP_STEPS_MAX = 4;

/** Returns the first step and those that overlap it. At most one of them is not a request. */
export function firstGroupOf(steps: readonly Step[]): readonly Step[] {
  const group = steps.slice(0, 1);
  for (const step of steps.slice(1, GROUP_STEPS_MAX)) {
    const fits = group.every((one) => canOverlap(one) && (isRequest(one) || isRequest(step)));
    if (step.afterMs === undefined || !canOverlap(step) || !fits) break;
    group.push(step);
  }
  return group;
}

/** Whether a step can cause an election, or end connections. */
export function disturbsCluster(step: Step): boolean {
  const changes: readonly string[] = [...membershipChanges, 'lead', 'upgrade', 'force', 'restore'];
  return hasFault(step) || step.f === 'recover' || changes.includes(step.f);
}

function canOverlap(step: Step): boolean {
  if (isUnderLoad(step)) return false;
  if (isRequest(step)) return !step.times && !step.clients && !step.fault;
  return isFault(step) || step.f === 'lead';
}
