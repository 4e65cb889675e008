/** The traits of steps and clusters: those of their requests, and how these are sent. */
import { cached } from '../../../src/base/helpers/cached';
import { isEtcdRequest } from './requestShapes';
import { traitsOfRequest } from './requestTraits';
import { nameOfFlag } from './flags';
import {
  isRequest,
  isUnderLoad,
  requestOf,
  type ClusterPlan,
  type Step,
  type StepOf,
} from './plan';

/** Returns labels such as `txn: put with lease`. Steps with the same labels count as alike. */
export const traitsOfStep = cached((step: Step): readonly string[] => {
  const fault = 'fault' in step && step.fault ? [`with ${step.fault.f}`] : [];
  return [...traitsWithoutFault(step), ...(isUnderLoad(step) ? ['under load'] : []), ...fault];
});

export function traitsOfSilence({ of, chores = [] }: StepOf<'silence'>): readonly string[] {
  return [...of.map((party) => `silent ${party}`), ...chores.map(({ f }) => `beside ${f}`)];
}

function traitsWithoutFault(step: Step): readonly string[] {
  if ('direction' in step) return [step.f, 'one-way'];
  if ('bySnapshot' in step) return [step.f, 'by snapshot'];
  if ('atFollower' in step) return [step.f, 'at a follower'];
  if (step.f === 'workload') return [step.f, ...step.kinds.map((kind) => `concurrent ${kind}`)];
  if (step.f === 'silence') return [step.f, ...traitsOfSilence(step)];
  if (!isRequest(step)) return [step.f];
  const { user, via, cancelMs, padding, times, clients } = step;
  const request = requestOf({ ...step, padding: 0 });
  const details = [
    request.f === 'access' && request.value.change,
    (request.f === 'alarmRaise' || request.f === 'alarmDisarm') && request.value.alarm,
    request.f === 'scan' && request.value.times > 1 && 'in a transaction',
    request.f === 'watch' && request.value.end === '\0' && 'watch to the end',
    user !== undefined && (user === '' ? 'without a login' : 'as a user'),
    via !== undefined && `via ${via}`,
    cancelMs !== undefined && 'cancelled',
    padding !== undefined && 'large',
    times !== undefined && 'repeated',
    clients !== undefined && 'by other clients',
  ];
  return [...traitsOfRequest(request), ...details.filter((one) => one !== false)];
}

type Change = StepOf<'access'>['value'];

function changesIn(steps: readonly Step[], name: Change['change']): readonly Change[] {
  return steps.flatMap((step) =>
    step.f === 'access' && step.value.change === name ? step.value : [],
  );
}

/** Returns the labels of all steps, and of what only several steps can do. */
export function traitsOfSteps(steps: readonly Step[]): readonly string[] {
  const byRange = Map.groupBy(changesIn(steps, 'grantPermission'), ({ role, permission }) =>
    JSON.stringify([role, permission?.key, permission?.rangeEnd]),
  );
  const isReplaced = [...byRange.values()].some(
    (same) => new Set(same.map(({ permission }) => permission?.access)).size > 1,
  );
  return [...steps.flatMap(traitsOfStep), ...(isReplaced ? ['replaced permission'] : [])];
}

/** Returns the steps that can be the cause if the store served this one in spite of a rule. */
export function causesOfServing(served: Step, steps: readonly Step[]): readonly Step[] {
  const user = 'user' in served ? served.user : undefined;
  // Each user starts with a role of the same name.
  const roles = [
    user,
    ...changesIn(steps, 'grantRole').flatMap((one) => (one.user === user ? [one.role] : [])),
  ];
  const others = steps.flatMap((step): Step | [] => {
    if (!isRequest(step)) return step;
    if (step.f === 'access' && step.value.permission && !roles.includes(step.value.role)) return [];
    return isEtcdRequest(step) || step.f === 'watch' ? [] : requestOf(step);
  });
  return [...others, served];
}

export function traitsOfCluster(cluster: ClusterPlan): readonly string[] {
  const { members, flags = [], tls, keys, aged } = cluster;
  const others = [members > 1 && 'several members', tls && 'tls', keys && 'data', aged && 'aged'];
  return [...flags.map(nameOfFlag), ...others.filter((trait) => typeof trait === 'string')];
}
