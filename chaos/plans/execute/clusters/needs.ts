/** What a plan needs of its cluster. */
import { sum } from '../../../../src/base/helpers/lists';
import { MIB } from '../../../../src/base/helpers/sizes';
import type { TargetOptions } from '../../../cluster/targets/makeTarget';
import { faultNames, faultsHealedBy, lastingFaults } from '../../format/faultShapes';
import type { Plan, RequestStep, Step } from '../../format/plan';
import { blockingRpcs } from '../../calls/rpcs';
import type { Limits } from '../../format/flags';
import { featuresOfStep, type FeatureName } from '../../format/features';

const TRANSFER_MS_PER_MIB = 5_000;
const powerFaults = faultNames.filter((f) =>
  lastingFaults[f].needs.some((need) => need === 'power'),
);

/** Returns the options of the cheapest cluster that can run the plan. */
export function clusterOptionsFor({ cluster, steps }: Plan): TargetOptions {
  const has = (name: string): boolean => steps.some(({ f }) => f === name);
  const features = steps.flatMap(featuresOfStep);
  const uses = (...names: readonly FeatureName[]) => names.some((name) => features.includes(name));
  return {
    memberCount: cluster.members,
    electionMs: cluster.members === 1 ? 100 : 500,
    // A case waits for most of its time, so idle members should tick as seldom as they can.
    electionTicks: 5,
    cheapHashes: true,
    cheapStarts: true,
    partitions: uses(...faultsHealedBy('mendLinks'), 'messages'),
    ...(has('upgrade') && { upgraded: 0 }),
    ...(uses(...powerFaults, 'fileCalls') && { fileCalls: true, disks: 'logged' }),
    ...(uses('messages') && { messages: true }),
    ...(cluster.tls === true && { tls: true }),
  };
}

/** A large response needs hundreds of round trips, and a busy runner delays each of them. */
export function transferMsOf({ steps }: Plan): number {
  const bytes = sum(steps.map((step) => ('padding' in step && step.padding) || 0));
  return TRANSFER_MS_PER_MIB * Math.floor(bytes / MIB);
}

/** These requests leave nothing behind but keys under their own prefix, and leases. */
const confinedRequests: readonly Step['f'][] = [
  'range',
  'put',
  'delete',
  'txn',
  'leaseGrant',
  'leaseRevoke',
  'leaseTimeToLive',
];

const plainFields = ['f', 'key', 'value', 'member'];

/** Whether a plan can run on a cluster that others have used, and leaves that fit for more. */
export function allowsReuse({ cluster, steps }: Plan): boolean {
  const isConfined = (step: Step): boolean =>
    confinedRequests.includes(step.f) &&
    Object.keys(step).every((field) => plainFields.includes(field));
  return Object.keys(cluster).length === 1 && steps.every(isConfined);
}

/** A lock waits for its holder, and a physical compaction lasts as long as the flags make it. */
export function mayTakeLong(step: RequestStep, { compactsSlowly }: Limits): boolean {
  const name = step.f === 'call' ? step.rpc : step.f;
  return blockingRpcs.includes(name) || (name === 'compact' && compactsSlowly);
}
