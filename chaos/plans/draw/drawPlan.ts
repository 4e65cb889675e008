/** The fast-check arbitrary of plans: a cluster, some features, and their shuffled steps. */
import fc from 'fast-check';
import { weighted } from '../../../models/oracle/requests';
import { leavesOf, mapFields } from '../../../src/history';
import type { FlagChoices } from '../../cluster/targets/target';
import { faultsOf } from './faults';
import { isEtcdRequest } from '../format/requestShapes';
import { closingSteps } from './closing';
import { boundedKeys, forLiveCluster, writesAndReadsThePast } from './sequences';
import { featureNames, features, roundEnd, type Episode, type Setting } from './features';
import { areExclusive, limitsOf, nameOfFlag, type OfferedFlags } from '../format/flags';
import {
  FORGER,
  isFault,
  isRequest,
  type ClusterPlan,
  type Plan,
  type RequestStep,
  type Step,
} from '../format/plan';
import * as drawn from './requests';
import { featuresOfFault, featuresOfStep, type FeatureName } from '../format/features';

/** What plans may use on one store. */
export interface Scope {
  /** The features for each number of members. */
  readonly features: ReadonlyMap<number, readonly FeatureName[]>;
  readonly flags: OfferedFlags;
  /** These list the further flags that a stored plan may set. Default none. */
  readonly helpTexts?: FlagChoices['helpTexts'];
  readonly exclusiveFlags?: FlagChoices['exclusive'];
  readonly isKubernetes: boolean;
  /** Whether other clients use the store, so that no step may harm it. */
  readonly isLive: boolean;
}

/**
 * The most features that a case has of each cost. One that pays for peers always uses them, and
 * has more of the others too, since they add little to its cost.
 */
const featuresMax = (members: number) => ({ low: 10, usual: members > 1 ? 8 : 5, peers: 3 });
/** How many tuning flags a case draws. Some are drawn twice. */
const TUNING_DRAWS = 12;
const QUICK_OPERATIONS_MAX = 20;
const contender = { clients: 3, times: 12 };
/** How many times a case, or one of its rounds, draws from the generators of its features. */
const drawCounts = {
  whole: { minLength: 8, maxLength: 26, size: 'max' },
  round: { minLength: 5, maxLength: 14, size: 'max' },
} as const;
/** A larger cluster costs more to start, so more of its cases go on for several rounds. */
const roundCounts = (members: number) => (members > 1 ? [1, 1, 2, 3] : [1, 1, 1, 2, 4]);
/** A case on three members costs five times as much as on one, so they get most of the time. */
const weightsOfSizes: Readonly<Record<number, number>> = { 1: 76, 3: 23, 5: 1 };

/**
 * Capabilities depend on the machine and the user. So plans are drawn as if the target had them
 * all, and then lose what it cannot do, and a seed gives the same cases for one store.
 */
export function plans(scope: Scope, mayBeLong = true): fc.Arbitrary<Plan> {
  const drawable = [...scope.features].map(([size, possible]) => {
    const isDrawn = (name: FeatureName): boolean => {
      const { needs, cost } = features[name];
      if (needs === undefined) return possible.includes(name);
      return suits(name, scope) && (size > 1 || cost !== 'peers');
    };
    return [size, featureNames.filter(isDrawn)] as const;
  });
  const all = new Map(drawable);
  return plansOf({ ...scope, features: all }, mayBeLong).map(({ cluster, steps }) => {
    const possible = scope.features.get(cluster.members)!;
    const lacking = all.get(cluster.members)!.filter((name) => !possible.includes(name));
    return { cluster, steps: steps.flatMap((step) => withoutFeatures(step, lacking)) };
  });
}

/** Whether the profile, the store's flags and the safety of a live cluster allow a feature. */
export function suits(name: FeatureName, scope: Omit<Scope, 'features'>): boolean {
  const { isSafe, isForKubernetes, flags: purposes = [] } = features[name];
  const isInProfile = scope.isKubernetes ? isForKubernetes : isForKubernetes !== 'only';
  if ((scope.isLive && !isSafe) || !isInProfile) return false;
  if (name === 'tls') return scope.flags.tls.length > 0;
  return purposes.every((purpose) => scope.flags[purpose].length > 0);
}

function withoutFeatures(step: Step, lacking: readonly FeatureName[]): readonly Step[] {
  const lacksFault =
    'fault' in step && featuresOfFault(step.fault).some((name) => lacking.includes(name));
  const plain = withoutGaps({
    ...step,
    ...(lacksFault && { fault: undefined }),
    ...(lacking.includes('load') && { isUnderLoad: undefined }),
    ...(lacking.includes('snapshot') && { bySnapshot: undefined }),
  });
  return featuresOfStep(plain).some((name) => lacking.includes(name)) ? [] : [plain];
}

/** Draws from exactly the features of the scope. */
export function plansOf(scope: Scope, mayBeLong = false): fc.Arbitrary<Plan> {
  const sizes = [...scope.features.keys()].map(
    (size) => [weightsOfSizes[size] ?? 1, fc.constant(size)] as const,
  );
  const plan = weighted(...sizes).chain((members) => {
    const possible = scope.features.get(members)!;
    const canRestart = mayBeLong && possible.includes('kill');
    const rounds = fc.constantFrom(...(canRestart ? roundCounts(members) : [1]));
    return fc.tuple(someOf(possible, members), rounds).chain(([names, roundCount]) =>
      clusters(members, names, scope).chain((cluster) => {
        const has = (name: FeatureName): boolean => names.includes(name);
        const setting = { ...scope, ...cluster, has, limits: limitsOf(cluster.flags ?? []) };
        const end: readonly Step[] = possible.includes('inspection') ? [{ f: 'inspect' }] : [];
        const drawnSteps = stepsInRounds(roundCount, names, setting);
        if (scope.isLive)
          return drawnSteps.map((steps) => ({ cluster, steps: steps.flatMap(harmless) }));
        const open = drawnSteps.map((steps) => ({ cluster, steps: [...steps, ...end] }));
        return mayBeLong ? withClosing(open, scope) : open;
      }),
    );
  });
  // fast-check prefers small and extreme values, which would make some features rare.
  return fc.noBias(plan);
}

/** The members are compared first, since the closing steps could repair a difference. */
export function withClosing(
  open: fc.Arbitrary<Plan>,
  { features: bySize, isKubernetes }: Scope,
): fc.Arbitrary<Plan> {
  // A restart would also repair what the probes look for in the memory of a member.
  return fc.tuple(open, drawn.oneIn(3)).map(([plan, restarts]) => {
    const closing = closingSteps(plan, bySize.get(plan.cluster.members)!, {
      isKubernetes,
      restarts,
    });
    return { ...plan, steps: [...plan.steps, { f: 'compare' }, ...closing] };
  });
}

function someOf(
  names: readonly FeatureName[],
  members: number,
): fc.Arbitrary<readonly FeatureName[]> {
  const subsets = Object.entries(featuresMax(members)).map(([cost, max]) => {
    const all = names.filter(
      (name) => !features[name].isOfTraffic && (features[name].cost ?? 'usual') === cost,
    );
    // Even a store with few features gets cases that leave some of them out.
    const minLength = all.length > 1 ? 1 : 0;
    return fc.shuffledSubarray(all, { minLength, maxLength: Math.min(max, all.length) });
  });
  return fc.tuple(...subsets).map((chosen) => chosen.flat());
}

function clusters(
  members: number,
  names: readonly FeatureName[],
  { flags: offered, exclusiveFlags }: Scope,
): fc.Arbitrary<ClusterPlan> {
  const tuningDraws = Math.min(TUNING_DRAWS, Math.ceil(offered.tuning.length / 2));
  const choices = names
    .flatMap((name) => [...(features[name].flags ?? []), ...(features[name].usefulFlags ?? [])])
    .flatMap((purpose) =>
      Array<typeof purpose>(purpose === 'tuning' ? tuningDraws : 1).fill(purpose),
    )
    .filter((purpose) => offered[purpose].length > 0)
    .map((purpose) => fc.constantFrom(...offered[purpose]));
  return fc.tuple(fc.tuple(...choices), drawn.sizes(30, 3)).map(([all, size]) => {
    const named = [...new Map(all.map((flag) => [nameOfFlag(flag), flag])).values()];
    const flags = named.filter(
      (flag, i) => !named.slice(i + 1).some((later) => areExclusive(flag, later, exclusiveFlags)),
    );
    // Keys cost more to write if transactions must be narrow.
    const keys = Math.ceil(size * Math.min(1, limitsOf(flags).txnOps / 100));
    return {
      members,
      ...(names.includes('tls') && { tls: true }),
      ...(flags.length > 0 && { flags }),
      ...(names.includes('data') && { keys }),
    };
  });
}

/** Each of several rounds has some of the episodes, and ends in a restart or a snapshot. */
function stepsInRounds(
  count: number,
  names: readonly FeatureName[],
  setting: Setting,
): fc.Arbitrary<readonly Step[]> {
  if (count === 1) return stepLists(names, setting, 'whole');
  // These two make the model forget the past, so they wait for the last round.
  const lasting = names.filter((name) => name !== 'calls' && name !== 'contention');
  const rounds = Array.from({ length: count }, (_, i) => {
    const own = fc.tuple(
      ...(i < count - 1 ? lasting : names).map((name) =>
        fc.constantFrom([name], features[name].episode ? [] : [name]),
      ),
    );
    return [own.chain((some) => stepLists(some.flat(), setting, 'round')), roundEnd(setting)];
  });
  return fc.tuple(...rounds.flat()).map((parts) => parts.flat());
}

function stepLists(
  names: readonly FeatureName[],
  setting: Setting,
  size: keyof typeof drawCounts,
): fc.Arbitrary<readonly Step[]> {
  const basic = setting.isKubernetes ? drawn.objectRequests : drawn.keyRequests;
  const own = names.flatMap((name) => features[name].steps?.(setting) ?? []);
  const draws = weighted<readonly Step[]>(
    [Math.max(1, Math.ceil(own.length / 2)), basic.map((step) => [step])],
    ...own.map((steps) => [1, steps] as const),
  );
  const places = fc.array(fc.nat(99), { minLength: 5, maxLength: 5 });
  const episodes = [
    ...names.flatMap((name) => features[name].episode?.(setting) ?? []),
    ...(names.includes('contention') ? [contentionOf(draws)] : []),
  ]
    // An episode sometimes happens twice, since the first may leave something behind.
    .flatMap((episode) => [episode, weighted<Episode>([4, fc.constant([])], [1, episode])])
    .map((episode) => fc.tuple(episode, places));
  return fc
    .tuple(fc.array(draws, drawCounts[size]), fc.tuple(...episodes))
    .map(([groups, placed]) => interleave(groups, placed))
    .chain((steps) => fc.tuple(...steps.map((step) => withFault(step, setting))));
}

/** Gives some requests to other clients. They start late, since their writes pause the model. */
function contentionOf(draws: fc.Arbitrary<readonly Step[]>): fc.Arbitrary<Episode> {
  return fc.array(draws, { minLength: 2, maxLength: 5, size: 'max' }).map((groups) => {
    const requests = groups.flat().filter(isQuick);
    return [[], requests.map((step) => ({ ...step, ...contender }))];
  });
}

/** Whether a step is a request that is cheap enough to send many times. */
function isQuick(step: Step): boolean {
  if ('atOnce' in step) return false;
  if (step.f === 'txn' && leavesOf(step).length > QUICK_OPERATIONS_MAX) return false;
  return isRequest(step) && !['scan', 'call'].includes(step.f) && step.padding === undefined;
}

/** Puts the parts of each episode between the groups of steps, at percentages of their length. */
function interleave(
  groups: readonly (readonly Step[])[],
  episodes: readonly (readonly [Episode, readonly number[]])[],
): readonly Step[] {
  const parts = episodes.flatMap(([episode, percentages]) => {
    // The latest place stays unused, so that more steps follow an episode than precede it.
    const places = percentages.slice(0, episode.length + 1).sort((a, b) => a - b);
    return episode.map((steps, i) => ({ steps, place: places[i]! }));
  });
  const others = groups.map((steps, i) => ({ steps, place: (100 * i) / groups.length }));
  return [...others, ...parts].sort((a, b) => a.place - b.place).flatMap(({ steps }) => steps);
}

function withFault(step: Step, setting: Setting): fc.Arbitrary<Step> {
  // Under a fault, each of hundreds of requests could wait for its timeout.
  if ('atOnce' in step) return fc.constant(step);
  return fc
    .tuple(withDelivery(step, setting), faultsOf(step, setting))
    .map(([delivered, fault]) => withoutGaps({ ...delivered, fault }));
}

/** Draws when a step starts and, for a request, who sends it where and whether it is cancelled. */
function withDelivery(step: Step, { members, has }: Setting): fc.Arbitrary<Step> {
  const sometimes = <T>(isOn: boolean, count: number, values: fc.Arbitrary<T>) =>
    weighted<T | undefined>([count - 1, fc.constant(undefined)], [isOn ? 1 : 0, values]);
  const canOverlap = has('concurrency') && (isRequest(step) || isFault(step) || step.f === 'lead');
  const afterMs = sometimes(canOverlap, 3, fc.constantFrom(0, 0, 1, 3, 10));
  if (!isRequest(step)) return afterMs.map((ms) => withoutGaps({ ...step, afterMs: ms }));
  // Root makes most changes of the state that later steps meet, or they would mostly be denied.
  const isAdministrative = ['access', 'alarmRaise', 'alarmDisarm', 'call'].includes(step.f);
  const users = weighted([10, drawn.userNames], [2, fc.constant('')], [1, fc.constant(FORGER)]);
  const ways = [
    ...(has('metadata') ? ['requireLeader', 'apiVersion'] : []),
    ...(has('gateway') && !has('tls') && isForGateway(step) ? ['gateway', 'gateway'] : []),
  ];
  const delivery = fc.record({
    member: fc.nat(members - 1).map((member) => step.member ?? (member || undefined)),
    user: sometimes(has('auth') && step.f !== 'scan', isAdministrative ? 10 : 2, users),
    cancelMs: sometimes(has('cancellation'), step.f === 'scan' ? 2 : 8, cancelTimes),
    via: sometimes(ways.length > 0, 2, fc.constantFrom(undefined, ...ways)),
    afterMs,
    times: sometimes(has('repetition') && isQuick(step), 5, fc.constantFrom(2, 6, 12)).map(
      (times) => step.times ?? times,
    ),
  });
  return delivery.map((fields) => withoutGaps({ ...step, ...fields }));
}

/** The gateway has no streams of ranges or renewals, and its own limit on the size of a body. */
function isForGateway(step: RequestStep): boolean {
  return isEtcdRequest(step) && !/^(?:rangeStream|leaseKeepAlive)$/.test(step.f) && !step.padding;
}

const cancelTimes = fc.constantFrom(1, 2, 4, 8, 16, 32, 64);

function withoutGaps(step: object): Step {
  return Object.fromEntries(
    Object.entries(step).filter(([, value]) => value !== undefined),
  ) as Step;
}

/** Makes a step safe for a live cluster, or drops it. */
export function harmless(step: Step): readonly Step[] {
  // A list of leases would show those of other clients.
  if (step.f === 'leaseLeases' || (step.f === 'txn' && writesAndReadsThePast(step))) return [];
  if (step.f === 'txn') return [forLiveCluster(step)];
  return [isEtcdRequest(step) || step.f === 'watch' ? mapFields(step, boundedKeys) : step];
}
