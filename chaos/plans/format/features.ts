/**
 * A feature is a part of a store, or a kind of fault, that a plan may use and a target may lack.
 * `draw/features.ts` generates the steps of each, and this file finds the features of a given step.
 */
import { cached } from '../../../src/base/helpers/cached';
import { leavesOf } from '../../../src/history';
import { faultsAtCalls, isAtMessage, selectsCall, type StepFault } from './faultShapes';
import {
  isFault,
  isRequest,
  isUnderLoad,
  membershipChanges,
  SHORT_LEASE,
  type FaultName,
  type Request,
  type ClusterPlan,
  type Step,
  type StepOf,
} from './plan';
import { isEtcdRequest, inspections } from './requestShapes';
import { traitsOfRequest } from './requestTraits';
import type { ChoreName, Party } from './trafficSteps';

export type FeatureName =
  | 'transactions'
  | 'nesting'
  | 'history'
  | 'compaction'
  | 'claims'
  | 'leases'
  | 'expiry'
  | 'watches'
  | 'auth'
  | 'users'
  | 'maintenance'
  | 'inspection'
  | 'slowWatches'
  | 'manyLeases'
  | 'calls'
  | 'concurrency'
  | 'cancellation'
  | 'repetition'
  | 'contention'
  | 'metadata'
  | 'gateway'
  | 'limits'
  | 'data'
  | 'flags'
  | 'tls'
  | 'quota'
  | 'alarms'
  | 'fileCalls'
  | 'messages'
  | 'damage'
  | 'tampering'
  | 'load'
  | 'snapshot'
  | 'leadership'
  | 'membership'
  | 'unsafeChanges'
  | 'traffic'
  | 'silence'
  | 'database'
  | 'aged'
  | FaultName;

/** Returns the ids of the leases that a request uses. */
export function leasesIn(request: Request): readonly string[] {
  if (request.f === 'renew' || request.f === 'lock' || request.f === 'campaign')
    return [request.value.lease];
  const leaves = isEtcdRequest(request) ? leavesOf(request) : [];
  return leaves
    .flatMap(({ value }) => ('lease' in value && value.lease) || [])
    .filter((id) => id !== '0');
}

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
