/**
 * Shrinks a failing plan: its cluster, its faults and its requests. Each attempt needs a new
 * cluster, so the candidates that remove the most come first. fast-check's own shrinker reaches the
 * same lengths in up to three times as many attempts.
 */
import type { Unsynced } from '../../../src/base/disk/crashState';
import { features } from '../draw/features';
import { unusualTraitsOf } from '../format/unusualTraits';
import { shiftRevisions, withPlainSetup, withUsualKeys, withUsualValues } from './plainerSteps';
import { Shrinker, type Edit } from './shrinker';
import { encode, without } from '../format/shapes';
import { hasFault, isFault, isRequest, type Plan, type Step } from '../format/plan';
import { simplerSteps, withLessOf, withoutOneOf, type StepLimits } from './simplerSteps';
import { featuresOfStep } from '../format/features';

/** Returns the plan if it still fails in the same way, without the steps after the failure. */
export type Attempt = (plan: Plan) => Promise<Plan | undefined>;

export interface ShrinkLimits extends Pick<StepLimits, 'keepsRequests'> {
  /** The numbers of members that the target allows. */
  readonly sizes: readonly number[];
}

export interface ShrinkOptions extends ShrinkLimits {
  /** How many attempts may run beside the one whose result is needed next. Default none. */
  readonly lookaheadOf?: (plan: Plan) => number;
  /** The runner's own request that failed. It may need no step of the plan. */
  readonly request?: Step | undefined;
  /** Returns a plan with only some of its steps. Default: those stay as they are. */
  readonly withSteps?: (plan: Plan, kept: readonly Step[]) => Plan;
  /** What was unsynced at the last power failure of a plan that has failed. */
  readonly unsyncedIn?: (plan: Plan) => Unsynced | undefined;
}

/** Runs each plan only once, so that an attempt can start before its result is needed. */
function memoized(attempt: Attempt): Attempt & AsyncDisposable {
  const attempts = new Map<string, ReturnType<Attempt>>();
  const start: Attempt = (plan) => {
    const key = JSON.stringify(plan, encode);
    const result = attempts.get(key) ?? attempt(plan);
    attempts.set(key, result);
    // Nobody waits for an attempt that was started in vain.
    result.catch(() => undefined);
    return result;
  };
  const finish = async (): Promise<void> => void (await Promise.allSettled(attempts.values()));
  return Object.assign(start, { [Symbol.asyncDispose]: finish });
}

export async function shrinkPlan(
  failing: Plan,
  attempt: Attempt,
  options: ShrinkOptions,
): Promise<Plan> {
  const { keepsRequests = false, lookaheadOf, unsyncedIn, request } = options;
  // The size of its cluster is part of what a ledger's finding says.
  const sizes = failing.cluster.ledger === undefined ? options.sizes : [];
  await using once = memoized(attempt);
  const shrinker = new Shrinker(failing, once, lookaheadOf);
  // A raw call says less than most steps do, so it replaces only a fault.
  if (request !== undefined && request.f !== 'call')
    await shrinker.tryFirst([{ ...failing, steps: [request] }]);
  await shrinker.tryEach([keeping((_, isLast) => isLast)]);
  await shrinker.tryAny((plan) => smallerClusters(plan, sizes));
  // Most failures need only their last step, and the steps that put the cluster into some state.
  await shrinker.tryEach([
    withLastFaultOnly,
    keeping((step, isLast) => isLast || changesState(step)),
  ]);
  await shrinker.tryEach(
    kindsOf(shrinker.best.steps).map((kind) => keeping((step) => kindOf(step) !== kind, 2)),
  );
  // One simplification can make another possible, as when a user is no longer needed.
  for (let before: Plan | undefined; before !== shrinker.best;) {
    before = shrinker.best;
    await shrinker.tryParts(
      ({ steps }) => steps,
      options.withSteps ?? ((plan, steps) => ({ ...plan, steps })),
      options.withSteps ? undefined : shiftRevisions,
    );
    await shrinker.tryAny((plan) => simplerClusters(plan, sizes));
    await shrinker.tryParts(
      ({ cluster }) => cluster.flags ?? [],
      (plan, flags) =>
        flags.length > 0 ? { ...plan, cluster: { ...plan.cluster, flags } } : undefined,
    );
    if (!keepsRequests)
      await shrinker.tryEach([withPlainSetup, withUsualKeys, withUsualValues].map(ifPlainer));
    for (const at of [...shrinker.best.steps.keys()].reverse()) {
      await shrinker.tryAny((plan) => {
        const limits = { keepsRequests, unsynced: unsyncedIn?.(plan) };
        const simpler = plan.steps[at] ? simplerSteps(plan.steps[at], limits) : [];
        return simpler.map((step) => ({ ...plan, steps: plan.steps.with(at, step) }));
      });
    }
    // A fault must not be blamed if it only leads the runner to make the failing request.
    if (request !== undefined && shrinker.best.steps.some(hasFault))
      await shrinker.tryFirst([{ ...shrinker.best, steps: [request] }]);
  }
  await shrinker.tryAny((plan) => withoutOneOf(plan, ['ignores']));
  return shrinker.best;
}

/** Applies an edit only if that leaves fewer unusual options. */
function ifPlainer(edit: (steps: readonly Step[]) => readonly Step[]): Edit<Plan> {
  const optionCount = (steps: readonly Step[]): number => unusualTraitsOf(steps).flat().length;
  return (plan) => {
    const steps = edit(plan.steps);
    return optionCount(steps) < optionCount(plan.steps) ? { ...plan, steps } : undefined;
  };
}

function keeping(isKept: (step: Step, isLast: boolean) => boolean, removedMin = 1): Edit<Plan> {
  return (plan) => {
    const steps = plan.steps.filter((step, i, { length }) => isKept(step, i === length - 1));
    return steps.length <= plan.steps.length - removedMin ? { ...plan, steps } : undefined;
  };
}

/** Every fault of a step takes a restart or a wait, so later attempts are quicker without them. */
function withLastFaultOnly(plan: Plan): Plan | undefined {
  const earlier: readonly Step[] = plan.steps.filter((step) => 'fault' in step).slice(0, -1);
  const steps = plan.steps.map((step) => (earlier.includes(step) ? without(step, 'fault') : step));
  return earlier.length > 0 ? { ...plan, steps } : undefined;
}

function changesState(step: Step): boolean {
  return !isRequest(step) || hasFault(step) || step.f === 'access' || step.f === 'alarmRaise';
}

/** Returns the kinds of step in a plan, the slowest first. */
function kindsOf(steps: readonly Step[]): readonly string[] {
  const slowFirst = steps.toSorted((a, b) => Number(isRequest(a)) - Number(isRequest(b)));
  return [...new Set(slowFirst.map(kindOf))];
}

function kindOf(step: Step): string {
  if (isFault(step) || step.f === 'recover') return 'fault';
  return (
    featuresOfStep(step).find((name) => name !== 'concurrency' && name !== 'cancellation') ??
    'plain'
  );
}

/** Returns the plan on each smaller cluster, without the steps that this cannot run. */
export function onFewerMembers(plan: Plan, sizes: readonly number[]): readonly Plan[] {
  const { cluster, steps } = plan;
  return sizes
    .filter((members) => members < cluster.members)
    .map((members) => ({
      ...plan,
      cluster: { ...cluster, members },
      steps: members > 1 ? steps : steps.flatMap(onOneMember),
    }));
}

function onOneMember(step: Step): Step | [] {
  const needsNoPeers = (one: Step): boolean =>
    featuresOfStep(one).every((name) => features[name].cost !== 'peers');
  if (step.f !== 'silence') return [step, without(step, 'fault')].find(needsNoPeers) ?? [];
  const of = step.of.filter((party) => party !== 'peer' && party !== 'learner');
  const chores = step.chores?.filter((chore) => needsNoPeers({ ...step, of, chores: [chore] }));
  return { ...step, of, ...(chores && { chores }) };
}

/** Returns the plan on fewer members, and on a cluster without any option. */
function smallerClusters(plan: Plan, sizes: readonly number[]): readonly Plan[] {
  const { cluster } = plan;
  const smaller = onFewerMembers(plan, sizes);
  const isPlain = Object.keys(cluster).length === 1 || cluster.ledger !== undefined;
  return [...smaller, ...(isPlain ? [] : [{ ...plan, cluster: { members: cluster.members } }])];
}

function simplerClusters(plan: Plan, sizes: readonly number[]): readonly Plan[] {
  const clusters = [
    ...withoutOneOf(plan.cluster, ['aged', 'tls', 'keys', 'flags']),
    ...withLessOf(plan.cluster, ['keys']),
  ];
  return [...smallerClusters(plan, sizes), ...clusters.map((cluster) => ({ ...plan, cluster }))];
}
