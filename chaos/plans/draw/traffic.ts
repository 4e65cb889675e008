/**
 * The arbitrary of plans with traffic. Such a plan is an ordinary one, whose faults and chores get
 * concurrent clients, and between whose steps some parties go silent.
 *
 * Single pairs of a party and a chore would meet too rarely, so each silence has a random half of
 * all of them, at one member. Shrinking finds the pair that matters.
 */
import fc from 'fast-check';
import { weighted } from '../../../models/oracle/requests';
import { nameOfFlag } from '../format/flags';
import { isFault, membershipChanges, type Plan, type Step, type StepOf } from '../format/plan';
import {
  choreNames,
  silentClients,
  trafficKinds,
  type ChoreName,
  type Party,
} from '../format/trafficSteps';
import { plans, type Scope } from './drawPlan';
import { features, withoutTraffic } from './features';
import { oneIn } from './requests';
import { featuresOfChores, featuresOfParties, type FeatureName } from '../format/features';

/** Races between members need several of them, so more of these plans pay for three. */
const weightsOfSizes: Readonly<Record<number, number>> = { 1: 45, 3: 54, 5: 1 };
const AGED_EVERY = 5;
/** Each size of cluster has to be aged by itself. */
const AGED_MEMBERS_MAX = 3;
/** A store must outlast the timeouts of its database's client. */
const DATABASE_MS = 30_000;
const loadedSteps: readonly Step['f'][] = [
  ...membershipChanges,
  'recover',
  'lead',
  'compact',
  'defragment',
  'snapshot',
  'hashKv',
];
/** An API server opens no other streams. */
const clientsOfKubernetes: readonly Party[] = ['watch', 'rangeStream', 'preface', 'request'];

interface Setting {
  readonly members: number;
  readonly isKubernetes: boolean;
  readonly has: (name: FeatureName | undefined) => boolean;
}

/** A short plan has no silence and no aged cluster, as a hang takes a minute to confirm. */
export function trafficPlans(scope: Scope, mayBeLong = true): fc.Arbitrary<Plan> | undefined {
  const sizes = [...scope.features].filter(([, names]) => names.includes('traffic'));
  if (sizes.length === 0) return undefined;
  const bySize = sizes.map(([members, possible]) => {
    const has = (name: FeatureName | undefined): boolean =>
      name === undefined ||
      (possible.includes(name) && (members > 1 || features[name].cost !== 'peers'));
    const own = new Map([[members, possible.filter((name) => !withoutTraffic.includes(name))]]);
    const setting = { members, isKubernetes: scope.isKubernetes, has };
    const drawn = plans({ ...scope, features: own }, false).chain((plan) =>
      withTraffic(plan, setting, mayBeLong),
    );
    return [weightsOfSizes[members] ?? 1, drawn] as const;
  });
  return fc.noBias(weighted(...bySize)).map((plan) => withQuickChanges(plan, scope));
}

function withTraffic(plan: Plan, setting: Setting, mayBeLong: boolean): fc.Arbitrary<Plan> {
  const { cluster, steps } = plan;
  // The aged data has peer URLs without TLS, and is in the store's usual backend.
  const hasOtherData = cluster.tls || cluster.flags?.map(nameOfFlag).includes('--backend');
  const canAge = setting.has('aged') && !hasOtherData && cluster.members <= AGED_MEMBERS_MAX;
  const counts = { minLength: 1, maxLength: 3, size: 'max' } as const;
  const added = mayBeLong ? fc.array(silences(setting), counts) : fc.constant([]);
  const placed = fc
    .tuple(added, workloads(setting))
    .chain(([all, later]) =>
      fc.tuple(...[...all, later].map((step) => fc.tuple(fc.nat(steps.length), fc.constant(step)))),
    );
  return fc
    .tuple(workloads(setting), fc.tuple(...steps.map(maybeLoaded)), placed, oneIn(AGED_EVERY))
    .map(([first, loaded, others, isAged]) => {
      const before = (at: number): readonly Step[] =>
        others.filter(([place]) => place === at).map(([, step]) => step);
      const mixed = [
        ...loaded.flatMap((step, at) => [...before(at), step]),
        ...before(steps.length),
      ];
      const aged = isAged && canAge && mayBeLong;
      return { cluster: { ...cluster, ...(aged && { aged }) }, steps: [first, ...mixed] };
    });
}

function maybeLoaded(step: Step): fc.Arbitrary<Step> {
  const canHaveLoad = isFault(step) || loadedSteps.includes(step.f);
  return fc.constantFrom(step, ...(canHaveLoad ? [{ ...step, isUnderLoad: true }] : []));
}

/** Keeps each item with a chance of one half. */
function halfOf<T>(items: readonly T[]): fc.Arbitrary<readonly T[]> {
  const flags = fc.tuple(...items.map(() => fc.boolean()));
  return flags.map((isKept) => items.filter((_, i) => isKept[i]));
}

function workloads({ has }: Setting): fc.Arbitrary<Step> {
  const all = trafficKinds.filter((kind) => kind !== 'leases' || has('leases'));
  const kinds = fc.oneof(
    fc.constant(all),
    halfOf(all).filter(({ length }) => length > 0),
  );
  const clients = fc.constantFrom(1, 3, 6);
  const fields = { kinds, clients, requests: fc.constantFrom(100, 300), seed: fc.nat(999_999) };
  return fc.record(fields).map((drawn) => ({ f: 'workload', ...drawn }));
}

function silences({ members, isKubernetes, has }: Setting): fc.Arbitrary<Step> {
  const clients = halfOf(isKubernetes ? clientsOfKubernetes : silentClients);
  const only = (party: Party, isPossible = true) =>
    [isPossible && has(featuresOfParties[party]) ? 1 : 0, fc.constant([party])] as const;
  const parties = weighted(
    [3, clients],
    only('peer', members > 1),
    only('learner'),
    only('database'),
  );
  const possible = choreNames.filter((f) => has(featuresOfChores[f]));
  return fc.tuple(parties, fc.constantFrom(100, 300, 1_000, 2_000)).chain(([of, ms]) => {
    const hasServer = of.includes('peer') || of.includes('learner');
    const chore = (f: ChoreName) => fc.nat(ms).map((atMs) => ({ f, atMs }));
    const chores = halfOf(possible.filter((f) => f !== 'remove' || hasServer));
    return fc
      .record({
        member: fc.nat(members - 1),
        chores: chores.chain((names) => fc.tuple(...names.map(chore))),
        bytes: fc.constantFrom(0, 500_000, 2_000_000),
        isUnderLoad: fc.boolean(),
        first: fc.constantFrom('writes', 'reads'),
      })
      .map(({ isUnderLoad, ...drawn }): StepOf<'silence'> => {
        const duration = of.includes('database') ? DATABASE_MS : ms;
        return { f: 'silence', of, ms: duration, ...drawn, ...(isUnderLoad && { isUnderLoad }) };
      });
  });
}

/** Within seconds of its start, etcd adds or removes a member only with this flag. */
function withQuickChanges(plan: Plan, { flags: { quickChanges } }: Scope): Plan {
  const { flags = [] } = plan.cluster;
  const isNeeded = plan.steps.some(
    (step) =>
      step.f === 'silence' &&
      (step.of.includes('learner') || step.chores?.some(({ f }) => f === 'remove')),
  );
  const added = quickChanges.filter((flag) => !flags.map(nameOfFlag).includes(nameOfFlag(flag)));
  if (!isNeeded || added.length === 0) return plan;
  return { ...plan, cluster: { ...plan.cluster, flags: [...flags, added[0]!] } };
}

/** Makes a plan judge the progress of each member after its faults, with these requests first. */
export function judgingFirst(first: 'writes' | 'reads', plan: Plan): Plan {
  const steps = plan.steps.map((step) => (step.f === 'recover' ? { ...step, first } : step));
  return { ...plan, steps };
}
