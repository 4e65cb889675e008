/**
 * The features that a case can combine. Each case draws only some of them (swarm testing), so that
 * their steps meet often and a defect of one feature does not hide those of the others.
 *
 * How likely a feature is depends only on its cost. None is written for a particular defect.
 */
import fc from 'fast-check';
import { weighted } from '../../../models/oracle/requests';
import { op } from '../../../src/history';
import type { Capability } from '../../cluster/targets/target';
import { damageSteps, losses } from './faults';
import { faultNames, lastingFaults } from '../format/faultShapes';
import type { Limits, OfferedFlags } from '../format/flags';
import {
  FILLED_KEY,
  LONG_TTL_SECONDS,
  type ClusterPlan,
  type FaultName,
  type MemberChoice,
  type Request,
  type RequestStep,
  type Step,
} from '../format/plan';
import * as drawn from './requests';
import type { FeatureName } from '../format/features';

/** What the generators of a feature know about the rest of the case. */
export interface Setting extends Pick<ClusterPlan, 'members' | 'keys'> {
  readonly limits: Limits;
  readonly isKubernetes: boolean;
  readonly has: (name: FeatureName) => boolean;
}

/** Groups of steps that keep their order. The steps of other features come in between. */
export type Episode = readonly (readonly Step[])[];

export interface Feature {
  readonly needs?: readonly Capability[];
  /** The purposes of the flags that the feature cannot do without. */
  readonly flags?: readonly (keyof OfferedFlags)[];
  /** The purposes of flags that make it quicker. */
  readonly usefulFlags?: readonly (keyof OfferedFlags)[];
  /** A request that only a store with this feature serves. */
  readonly sample?: RequestStep;
  /** Whether the feature cannot harm a live cluster. Default false. */
  readonly isSafe?: boolean;
  /** Whether a store for Kubernetes must have it, and if no other store. Default false. */
  readonly isForKubernetes?: boolean | 'only';
  /** `low`: it is quick and hinders no other feature. `peers`: it needs several members. */
  readonly cost?: 'low' | 'peers';
  /** Whether only the plans with traffic have it, which `traffic.ts` draws. Default false. */
  readonly isOfTraffic?: boolean;
  /** An earlier feature in whose cases this one is not drawn. */
  readonly excludes?: string;
  readonly steps?: (setting: Setting) => fc.Arbitrary<readonly Step[]>;
  readonly episode?: (setting: Setting) => fc.Arbitrary<Episode>;
}

const singly = (steps: fc.Arbitrary<Step>): fc.Arbitrary<readonly Step[]> => steps.map((s) => [s]);
const some = (steps: fc.Arbitrary<Step>, maxLength: number): fc.Arbitrary<readonly Step[]> =>
  fc.array(steps, { minLength: 1, maxLength, size: 'max' });
const anyMember = ({ members }: Setting): fc.Arbitrary<MemberChoice> => fc.nat(members - 1);
const leaseSample: Request = { f: 'leaseGrant', value: { ttlSeconds: LONG_TTL_SECONDS } };

function optionsOfFault(f: FaultName, bySnapshot: boolean): fc.Arbitrary<object> {
  switch (f) {
    case 'kill':
    case 'stop':
    case 'pause':
      return fc.constant({});
    case 'partition':
      // A snapshot needs the others to go on, which a one-way partition may prevent.
      if (bySnapshot) return fc.constant({});
      return fc.constantFrom({}, {}, { direction: 'in' }, { direction: 'out' });
    case 'power':
      return losses;
  }
}

/** A fault and its end, at once or after other steps. The member may then take over as leader. */
function faultEpisode(f: FaultName, setting: Setting, bySnapshot = false): fc.Arbitrary<Episode> {
  const { members, has } = setting;
  const canHitAll = !bySnapshot && lastingFaults[f].healedBy === 'start';
  const member = weighted<MemberChoice | 'all'>(
    [3, anyMember(setting)],
    [1, fc.constant('leader')],
    [canHitAll ? 2 : 0, fc.constant('all')],
  );
  return fc
    .tuple(member, drawn.oneIn(4), fc.boolean(), fc.boolean(), optionsOfFault(f, bySnapshot))
    .map(([target, isBrief, isLoaded, leads, options]) => {
      const fault: Step = {
        f,
        member: target,
        ...options,
        ...(isLoaded && has('load') && { isUnderLoad: true }),
      };
      const end: readonly Step[] = [
        // This step heals all faults, so it must not take the snapshot from another one.
        { f: 'recover', ...(has('snapshot') && { bySnapshot: true }) },
        ...(leads && has('leadership') ? [{ f: 'lead', member: 'recovered' } as const] : []),
      ];
      // A snapshot should bring changes that the member has not seen.
      const endsAtOnce = (isBrief && !bySnapshot) || target === 'all' || members === 1;
      return endsAtOnce ? [[fault, ...end]] : [[fault], end];
    });
}

const faultFeature = (f: FaultName): Feature => ({
  needs: lastingFaults[f].needs,
  isForKubernetes: true,
  episode: (setting) => faultEpisode(f, setting),
  ...(lastingFaults[f].healedBy === 'mendLinks' && { cost: 'peers' }),
});
const faultFeatures = Object.fromEntries(faultNames.map((f) => [f, faultFeature(f)]));

const membershipEpisode = (setting: Setting): fc.Arbitrary<Episode> =>
  fc
    .tuple(anyMember(setting), fc.boolean(), fc.boolean())
    .chain(([member, isLearner, atFollower]) => {
      const changes = isLearner
        ? (['remove', 'addLearner', 'update', 'promote'] as const)
        : (['update', 'remove', 'addVoter'] as const);
      const steps = changes.map((f): readonly Step[] => [
        { f, member, ...(atFollower && { atFollower }) },
      ]);
      return fc.subarray(steps, { minLength: 1 });
    });

/** Exceeds the quota and later, as etcd's manual says, makes room and disarms the alarm. */
function quotaEpisode({ members }: Setting): fc.Arbitrary<Episode> {
  const remedy: readonly Step[] = [
    op.delete(FILLED_KEY),
    { f: 'compact', value: { revision: -1, physical: true } },
    ...Array.from({ length: members }, (_, member): Step => ({ f: 'defragment', member })),
    { f: 'alarmDisarm', value: { alarm: 'NOSPACE' } },
  ];
  return fc.constant([[{ f: 'fill' }], remedy]);
}

function snapshotEpisode(setting: Setting): fc.Arbitrary<Episode> {
  const others = (['partition', 'stop'] as const).filter(setting.has);
  return fc.constantFrom('kill', ...others).chain((f) => faultEpisode(f, setting, true));
}

/** Restarts one member or all, or lets one catch up from a snapshot. */
export function roundEnd(setting: Setting): fc.Arbitrary<readonly Step[]> {
  const bySnapshot = fc.constantFrom(false, setting.has('snapshot'));
  return fc
    .tuple(fc.constantFrom('kill', setting.has('stop') ? 'stop' : 'kill'), bySnapshot)
    .chain(([f, isBehind]) => faultEpisode(f, setting, isBehind))
    .map((parts) => parts.flat());
}

/** Many watches on a stream whose client stops reading, until the store must hold events back. */
function slowWatchEpisode(): fc.Arbitrary<Episode> {
  const stream = 'slow';
  return fc.tuple(drawn.watchRequests, drawn.plainPut).map(([watch, put]) => [
    [
      { ...watch, value: { ...watch.value, stream }, times: 6 },
      { f: 'watch', key: put.key, value: { stream }, times: 18 },
      { f: 'stall', stream },
      { ...put, padding: 2_000, times: 20 },
    ],
    [{ f: 'resume', stream }],
  ]);
}

/** The unsafe changes come beside those of `membership`, and while a member is down. */
function unsafeEpisode(setting: Setting): fc.Arbitrary<Episode> {
  return fc
    .tuple(anyMember(setting), anyMember(setting), fc.boolean())
    .map(([member, other, isDown]) => {
      const step = { f: 'unsafeChanges', member } as const;
      return [isDown ? [{ f: 'kill', member: other }, step, { f: 'recover' }] : [step]];
    });
}

function historySteps({ has, isKubernetes }: Setting): fc.Arbitrary<readonly Step[]> {
  if (isKubernetes) return singly(drawn.pastObjectReads);
  const weight = has('transactions') ? 1 : 0;
  return singly(weighted<Step>([1, drawn.pastReads], [weight, drawn.pastReadsInTransactions]));
}

export const features: Readonly<Record<FeatureName, Feature>> = {
  transactions: {
    cost: 'low',
    isSafe: true,
    sample: op.txn({ success: [op.range('a')] }),
    steps: () => singly(drawn.transactions),
  },
  nesting: {
    cost: 'low',
    isSafe: true,
    sample: op.txn({ success: [op.txn({ success: [op.range('a')] })] }),
    steps: () => singly(drawn.nestedTransactions),
  },
  history: { cost: 'low', isSafe: true, isForKubernetes: true, steps: historySteps },
  compaction: {
    cost: 'low',
    needs: ['compaction'],
    isForKubernetes: true,
    steps: ({ isKubernetes }) => singly(isKubernetes ? drawn.objectCompactions : drawn.compactions),
  },
  claims: {
    cost: 'low',
    needs: ['compaction'],
    sample: { f: 'claimCompaction' },
    isForKubernetes: 'only',
    steps: () => fc.constant([{ f: 'claimCompaction' }]),
  },
  leases: {
    cost: 'low',
    isSafe: true,
    sample: leaseSample,
    isForKubernetes: true,
    steps: ({ isKubernetes }) => some(isKubernetes ? drawn.leasedObjects : drawn.leaseRequests, 2),
  },
  expiry: {
    sample: leaseSample,
    episode: () =>
      some(drawn.shortLeaseRequests, 3).map((uses) => [uses, [{ f: 'wait', ms: 1_600 }]]),
  },
  watches: {
    cost: 'low',
    isSafe: true,
    isForKubernetes: true,
    steps: ({ isKubernetes }) =>
      singly(
        weighted<Step>(
          [3, isKubernetes ? drawn.objectWatches : drawn.watchRequests],
          [1, fc.constantFrom({ f: 'progress' }, { f: 'progress' }, { f: 'unwatch' })],
        ),
      ),
  },
  auth: {
    cost: 'low',
    sample: { f: 'userList' },
    episode: () =>
      fc.tuple(fc.array(drawn.grants, { maxLength: 3 }), drawn.oneIn(5)).map(([grants, ends]) => {
        const enable = drawn.access({ change: 'enable' });
        return [[...grants, enable], ...(ends ? [[drawn.access({ change: 'disable' })]] : [])];
      }),
  },
  users: {
    cost: 'low',
    sample: { f: 'userList' },
    steps: () =>
      weighted(
        [5, some(fc.oneof(drawn.grants, drawn.accessRequests), 2)],
        [1, drawn.revokedGrants],
      ),
  },
  maintenance: {
    cost: 'low',
    needs: ['defragment', 'hash'],
    steps: () => singly(drawn.maintenanceRequests),
  },
  inspection: {
    cost: 'low',
    sample: { f: 'alarmList' },
    steps: () => fc.constant([{ f: 'inspect' }]),
  },
  slowWatches: { episode: slowWatchEpisode },
  manyLeases: {
    sample: { f: 'leaseLeases', value: {} },
    episode: () => drawn.sizes(2, 3).map((count) => [[{ f: 'manyLeases', count }]]),
  },
  // The calls are cheap, but pause the model, so there are many and they come late.
  calls: { episode: () => drawn.rawCalls.map((calls) => [[], calls]) },
  // `drawPlan` applies these six features to the steps of the others.
  concurrency: { cost: 'low', isSafe: true, isForKubernetes: true },
  cancellation: { isForKubernetes: true },
  repetition: {
    isForKubernetes: true,
    episode: ({ isKubernetes }) =>
      weighted<Episode>(
        [2, fc.constant([])],
        [isKubernetes ? 0 : 1, drawn.bursts.map((steps) => [steps])],
      ),
  },
  contention: {},
  metadata: { cost: 'low' },
  gateway: { cost: 'low', excludes: 'tls', sample: { ...op.range('a'), via: 'gateway' } },
  limits: {
    flags: ['txnOps', 'requestBytes'],
    steps: ({ limits }) => drawn.requestsAtLimits(limits),
  },
  data: {
    sample: op.txn({ success: [op.put('a', '1'), op.put('b', '1')] }),
    steps: ({ keys }) =>
      singly(weighted<Step>([2, drawn.scans(keys)], [1, drawn.largePuts], [1, drawn.manyPuts])),
  },
  flags: { cost: 'low', isForKubernetes: true, flags: ['tuning'] },
  tls: { isForKubernetes: true },
  quota: { flags: ['quota'], episode: quotaEpisode },
  alarms: {
    sample: { f: 'alarmList' },
    episode: () =>
      drawn.alarms.map((alarm) =>
        (['alarmRaise', 'alarmDisarm'] as const).map((f) => [{ f, value: { alarm } }]),
      ),
  },
  ...(faultFeatures as Record<FaultName, Feature>),
  // `faults.ts` gives the faults of these two features to the steps of the others.
  fileCalls: { needs: ['fileCalls', 'kill'], isForKubernetes: true },
  messages: { cost: 'peers', needs: ['messages', 'kill'], excludes: 'tls', isForKubernetes: true },
  damage: {
    cost: 'peers',
    needs: ['files', 'kill', 'rejoin'],
    isForKubernetes: true,
    usefulFlags: ['quickChanges'],
    episode: (setting: Setting): fc.Arbitrary<Episode> =>
      damageSteps(setting).map((step) => [[step]]),
  },
  tampering: {
    cost: 'peers',
    needs: ['files', 'kill', 'rejoin', 'hash', 'defragment', 'compaction'],
    usefulFlags: ['quickChanges', 'corruptionChecks', 'quickChecks'],
    episode: (setting) => anyMember(setting).map((member) => [[{ f: 'tamper', member }]]),
  },
  load: { needs: ['kill'], isForKubernetes: true },
  snapshot: {
    cost: 'peers',
    needs: ['kill', 'moveLeader'],
    isForKubernetes: true,
    flags: ['snapshots'],
    usefulFlags: ['shortLog'],
    episode: snapshotEpisode,
  },
  leadership: {
    cost: 'peers',
    needs: ['moveLeader'],
    isForKubernetes: true,
    episode: (setting) => anyMember(setting).map((member) => [[{ f: 'lead', member }]]),
  },
  membership: {
    cost: 'peers',
    needs: ['kill', 'rejoin'],
    isForKubernetes: true,
    usefulFlags: ['quickChanges'],
    episode: membershipEpisode,
  },
  unsafeChanges: {
    cost: 'peers',
    needs: ['kill', 'rejoin'],
    usefulFlags: ['strictChanges'],
    episode: unsafeEpisode,
  },
  traffic: { isOfTraffic: true, isForKubernetes: true },
  silence: { isOfTraffic: true, isForKubernetes: true },
  database: { isOfTraffic: true, isForKubernetes: true, needs: ['companion', 'pause'] },
  aged: { isOfTraffic: true, isForKubernetes: true, needs: ['copy', 'stop'], excludes: 'tls' },
};

export const featureNames = Object.keys(features) as readonly FeatureName[];

/** These let a store reject the traffic or change its keys, or take long without any traffic. */
export const withoutTraffic: readonly FeatureName[] = [
  'calls',
  'contention',
  'quota',
  'alarms',
  'tampering',
  'damage',
  'unsafeChanges',
  'limits',
  'load',
];
