/** Draws the plans whose responses are compared between two builds. */
import fc from 'fast-check';
import { ROOT_ROLE } from '../../models/etcd/permissions';
import { rangeOfAllKeys } from '../../models/oracle/requests';
import { MIB } from '../../src/basics/sizes';
import { op } from '../../src/history';
import { Random } from '../stage/random';
import { closingSteps } from '../plans/draw/closing';
import { plansOf } from '../plans/draw/drawPlan';
import type { FeatureName } from '../plans/draw/features';
import {
  implicitLeases,
  isRequest,
  NOBODY,
  passwords,
  SHORT_LEASE,
  type Plan,
  type Step,
} from '../plans/format/plan';
import { objectList } from '../plans/draw/requests';
import { featuresOfStep, leasesIn } from '../plans/format/traits';
import { blockingRpcs } from '../plans/calls/rpcs';
import type { OpenedBuild, Pair } from './openBuild';

export const planCounts = { usual: 40, short: 10 };

/** The features that are quick, and whose responses do not depend on timing. */
const sequentialFeatures: readonly FeatureName[] = [
  'transactions',
  'nesting',
  'history',
  'compaction',
  'leases',
  'watches',
  'auth',
  'users',
  'maintenance',
  'calls',
  'limits',
  'alarms',
  'kill',
  'stop',
];

/** Draws plans from the features that both builds have, on the smallest cluster of the target. */
export function sequentialPlans(
  { target, baseline }: Pair<OpenedBuild>,
  seed: string,
  count: number,
): readonly Plan[] {
  const size = Math.min(...target.scope.features.keys());
  const isShared = (name: FeatureName): boolean =>
    [target, baseline].every(({ scope }) => scope.features.get(size)?.includes(name));
  const scope = {
    ...target.scope,
    features: new Map([[size, sequentialFeatures.filter(isShared)]]),
  };
  const random = new Random(`${seed}/responses`);
  return Array.from({ length: count }, (_, i) => {
    const { cluster, steps } = fc.sample(plansOf(scope), {
      seed: random.integer(2 ** 31),
      numRuns: 1,
    })[0]!;
    const { isKubernetes } = scope;
    const reads = isKubernetes ? [objectList] : lastReads(steps);
    const kept: readonly Step[] = [...steps.filter((step) => !isLeftOut(step)), { f: 'recover' }];
    const closing = closingSteps({ cluster, steps }, scope.features.get(size)!, {
      isKubernetes,
      restarts: true,
    });
    return { cluster, steps: [...kept, ...reads, ...(i % 2 === 0 ? [...closing, ...reads] : [])] };
  });
}

/** Whether a step is slow, or ends at a time limit that a slower build would exceed more often. */
function isLeftOut(step: Step): boolean {
  if (step.f === 'call') return step.rpc === 'watch' || blockingRpcs.includes(step.rpc);
  if (step.f === 'inspect' || step.f === 'wait') return true;
  return isRequest(step) && (step.padding ?? 0) > MIB;
}

/** Reads the state that the steps have left, since the response to a write shows little of it. */
function lastReads(steps: readonly Step[]): readonly Step[] {
  const used = steps.flatMap(featuresOfStep);
  const leases = steps.filter(isRequest).flatMap(leasesIn);
  const names =
    used.includes('users') || used.includes('auth') ? [ROOT_ROLE, 'u1', 'u2', NOBODY] : [];
  return [
    rangeOfAllKeys,
    { ...rangeOfAllKeys, value: { ...rangeOfAllKeys.value, revision: -3 } },
    ...implicitLeases
      .filter((lease) => lease !== SHORT_LEASE && leases.includes(lease))
      .map((lease): Step => ({ f: 'leaseTimeToLive', value: { lease, keys: true } })),
    ...names.flatMap((name) =>
      (['userGet', 'roleGet'] as const).map((f) => ({ f, value: { name } })),
    ),
    { f: 'leaseLeases', value: {} },
    ...(used.includes('auth') ? names : []).flatMap((name): readonly Step[] => [
      { f: 'login', value: { name, password: passwords[0] } },
      { ...op.range('a'), user: name },
    ]),
    { f: 'call', rpc: 'authStatus', request: {} },
    ...(['userList', 'roleList', 'alarmList', 'hashKv', 'status'] as const).map((f) => ({ f })),
  ];
}
