/** Labels for what a step does: the features that it uses, and finer traits such as its options. */
import { describeFields, describeRequest, describeSpan } from '../../../models/etcd/etcdDescribe';
import { cached } from '../../../src/base/helpers/cached';
import { groupBy } from '../../../src/base/helpers/lists';
import { plainMessage } from '../../../src/etcd/client';
import { leavesOf } from '../../../src/history';
import { abbreviateHuge } from '../calls/text';
import { faultsAtCalls, isAtMessage, selectsCall, type StepFault } from '../faults/shapes';
import { inspections, isEtcdRequest } from './requestShapes';
import { traitsOfRequest } from './requestTraits';
import type { FeatureName } from '../draw/features';
import { nameOfFlag } from './flags';
import {
  isFault,
  isRequest,
  isUnderLoad,
  membershipChanges,
  requestOf,
  SHORT_LEASE,
  type ClusterPlan,
  type Request,
  type Step,
  type StepOf,
} from './plan';
import type { ChoreName, Party } from './trafficSteps';

const featuresByName: Partial<Record<Step['f'], FeatureName>> = {
  txn: 'transactions',
  compact: 'compaction',
  claimCompaction: 'claims',
  watch: 'watches',
  login: 'users',
  userGet: 'users',
  roleGet: 'users',
  alarmRaise: 'alarms',
  scan: 'data',
  call: 'calls',
  fill: 'quota',
  lead: 'leadership',
  upgrade: 'stop',
  force: 'membership',
  restore: 'membership',
  damage: 'damage',
  tamper: 'tampering',
  unsafeChanges: 'unsafeChanges',
  inspect: 'inspection',
  manyLeases: 'manyLeases',
  stall: 'slowWatches',
  workload: 'traffic',
  silence: 'silence',
  activity: 'kill',
  traffic: 'messages',
  diverge: 'messages',
  elect: 'messages',
  ...Object.fromEntries(inspections.map((f) => [f, 'maintenance'])),
  ...Object.fromEntries(membershipChanges.map((f) => [f, 'membership'])),
};

export const featuresOfParties: Partial<Record<Party, FeatureName>> = {
  peer: 'pause',
  learner: 'membership',
  database: 'database',
};

export const featuresOfChores: Partial<Record<ChoreName, FeatureName>> = {
  compact: 'compaction',
  compactPhysically: 'compaction',
  defragment: 'maintenance',
  snapshot: 'maintenance',
  hashKv: 'maintenance',
  lead: 'leadership',
  remove: 'membership',
};

/** Returns the ids of the leases that a request uses. */
export function leasesIn(request: Request): readonly string[] {
  if (request.f === 'renew' || request.f === 'lock' || request.f === 'campaign')
    return [request.value.lease];
  const leaves = isEtcdRequest(request) ? leavesOf(request) : [];
  return leaves
    .flatMap(({ value }) => ('lease' in value && value.lease) || [])
    .filter((id) => id !== '0');
}

/** Returns the features of a step. Only a run can tell whether `recover` took a snapshot. */
export const featuresOfStep = cached((step: Step): readonly FeatureName[] => {
  const leases = isRequest(step) ? leasesIn(step) : [];
  const leaves = isEtcdRequest(step) ? leavesOf(step) : [];
  const isSwitch = step.f === 'access' && /^(?:en|dis)able$/.test(step.value.change);
  const isNested = step.f === 'txn' && traitsOfRequest(step).includes('txn: nested');
  const found: readonly (FeatureName | false | undefined)[] = [
    isFault(step) ? step.f : featuresByName[step.f],
    isUnderLoad(step) && (isFault(step) ? 'load' : 'traffic'),
    ...(step.f === 'silence' ? featuresOfSilence(step) : []),
    step.f === 'access' && (isSwitch ? 'auth' : 'users'),
    isNested && 'nesting',
    leaves.some(({ f, value }) => f === 'range' && value.revision) && 'history',
    (step.f === 'leaseLeases' || leases.some((id) => id !== SHORT_LEASE)) && 'leases',
    leases.includes(SHORT_LEASE) && 'expiry',
    step.afterMs !== undefined && 'concurrency',
    'via' in step && (step.via === 'gateway' ? 'gateway' : 'metadata'),
    'cancelMs' in step && 'cancellation',
    isRequest(step) && 'clients' in step ? 'contention' : 'times' in step && 'repetition',
  ];
  const ofFault = 'fault' in step && step.f !== 'activity' ? featuresOfFault(step.fault) : [];
  return [...found.filter((name) => typeof name === 'string'), ...ofFault];
});

function featuresOfSilence({ of, chores = [] }: StepOf<'silence'>): readonly FeatureName[] {
  const ofParties = of.flatMap((party) => featuresOfParties[party] ?? []);
  return [...new Set([...ofParties, ...chores.flatMap(({ f }) => featuresOfChores[f] ?? [])])];
}

export function featuresOfFault(fault: StepFault | undefined): readonly FeatureName[] {
  if (fault === undefined) return [];
  if (isAtMessage(fault)) return ['messages'];
  const { features } = faultsAtCalls[fault.f];
  return selectsCall(fault) ? [...new Set([...features, 'fileCalls' as const])] : features;
}

export function featuresOfCluster(cluster: ClusterPlan): readonly FeatureName[] {
  const { flags = [], tls, keys, aged } = cluster;
  const isLimit = (flag: string): boolean => /^--max-(?:txn-ops|request-bytes)\b/.test(flag);
  const found: readonly (FeatureName | false)[] = [
    flags.length > 0 && 'flags',
    flags.some(isLimit) && 'limits',
    tls === true && 'tls',
    keys !== undefined && 'data',
    aged === true && 'aged',
  ];
  return found.filter((name) => name !== false);
}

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
  const byRange = groupBy(changesIn(steps, 'grantPermission'), ({ role, permission }) =>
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

export function describeCluster({ members, flags = [], tls, keys, aged }: ClusterPlan): string {
  const size = members === 1 ? '1 member' : `${members} members`;
  const parts = [size, aged && 'aged', tls && 'TLS', keys && `${keys} keys`, flags.join(' ')];
  return parts.filter(Boolean).join(', ');
}

/** Abbreviates the padding of values. With `x{100,}`, megabytes would overflow the stack. */
export function withoutPadding(text: string): string {
  return text.replaceAll(/x{100}x*/g, ({ length }) => `<${length} times x>`);
}

export function describePlanned(request: Request): string {
  switch (request.f) {
    case 'call':
      return abbreviateHuge(
        `${request.rpc} ${describeFields(plainMessage(request.request), true)}`,
      );
    case 'access': {
      const { change, user, role, permission: granted, password } = request.value;
      const name = /able$/.test(change) ? `${change} authentication` : wordsOf(change);
      const range = granted && `${granted.access} ${describeSpan(granted.key, granted.rangeEnd)}`;
      const parts = [user, user && role && 'to', role, range, password];
      return [name, ...parts].filter(Boolean).join(' ');
    }
    case 'lock':
    case 'campaign':
      return `${request.f} "${request.key}" with lease ${request.value.lease}`;
    case 'scan': {
      const { times } = request.value;
      const read = 'get the first of the initial keys, sorted by value';
      return times === 1 ? read : `txn do { ${times} times: ${read} }`;
    }
    default:
      if (request.f === 'watch' || isEtcdRequest(request))
        return withoutPadding(describeRequest(request, true));
      return `${request.f}${'value' in request ? ` ${describeFields(request.value, true)}` : ''}`;
  }
}

function wordsOf(camelCase: string): string {
  return camelCase.replaceAll(/[A-Z]/g, ' $&').toLowerCase();
}
