/**
 * Shrinks a failing plan: its cluster, its faults and its requests. Each attempt needs a new
 * cluster, so the candidates that remove the most come first. fast-check's own shrinker reaches the
 * same lengths in up to three times as many attempts.
 */
import { simplerMessages } from '../calls/text';
import { Shrinker, simplerRequests, type Edit } from './shrinker';
import { encode } from '../format/shapes';
import { featuresOfStep } from '../format/traits';
import { deliveryFields, isFault, isRequest, membershipChanges } from '../format/plan';
import type { Plan, Step } from '../format/plan';

/** Returns the plan if it still fails in the same way, without the steps after the failure. */
export type Attempt = (plan: Plan) => Promise<Plan | undefined>;

const optionalFields = [...deliveryFields, 'isUnderLoad', 'bySnapshot', 'atFollower'];
const needsPeers: readonly Step['f'][] = ['partition', 'lead', ...membershipChanges];

export interface ShrinkLimits {
  /** The numbers of members that the target allows. */
  readonly sizes: readonly number[];
  /** Whether the store need not serve any simpler form of a request. Default false. */
  readonly keepsRequests?: boolean;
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

/** `lookaheadOf` says how many attempts may run beside the one whose result is needed next. */
export async function shrinkPlan(
  failing: Plan,
  attempt: Attempt,
  { sizes, keepsRequests = false }: ShrinkLimits,
  lookaheadOf: (plan: Plan) => number,
): Promise<Plan> {
  await using once = memoized(attempt);
  const shrinker = new Shrinker(failing, once, lookaheadOf);
  await shrinker.tryEach([keeping((_, isLast) => isLast)]);
  await shrinker.tryAny((plan) => smallerClusters(plan, sizes));
  // Most failures need only their last step, and the steps that put the cluster into some state.
  await shrinker.tryEach([keeping((step, isLast) => isLast || changesState(step))]);
  await shrinker.tryEach(
    kindsOf(shrinker.best.steps).map((kind) => keeping((step) => kindOf(step) !== kind, 2)),
  );
  // One simplification can make another possible, as when a user is no longer needed.
  for (let before: Plan | undefined; before !== shrinker.best;) {
    before = shrinker.best;
    await shrinker.tryParts(
      ({ steps }) => steps,
      (plan, steps) => ({ ...plan, steps }),
    );
    await shrinker.tryAny((plan) => simplerClusters(plan, sizes));
    await shrinker.tryParts(
      ({ cluster }) => cluster.flags ?? [],
      (plan, flags) =>
        flags.length > 0 ? { ...plan, cluster: { ...plan.cluster, flags } } : undefined,
    );
    for (const at of [...shrinker.best.steps.keys()].reverse()) {
      await shrinker.tryAny(({ cluster, steps }) =>
        (steps[at] ? simplerSteps(steps[at], keepsRequests) : []).map((step) => ({
          cluster,
          steps: steps.with(at, step),
        })),
      );
    }
  }
  return shrinker.best;
}

function keeping(isKept: (step: Step, isLast: boolean) => boolean, removedMin = 1): Edit<Plan> {
  return (plan) => {
    const steps = plan.steps.filter((step, i, { length }) => isKept(step, i === length - 1));
    return steps.length <= plan.steps.length - removedMin ? { ...plan, steps } : undefined;
  };
}

function changesState(step: Step): boolean {
  return !isRequest(step) || step.f === 'access' || step.f === 'alarmRaise';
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

/** Returns the plan on fewer members, and on a cluster without any option. */
function smallerClusters({ cluster, steps }: Plan, sizes: readonly number[]): readonly Plan[] {
  const smaller = sizes
    .filter((members) => members < cluster.members)
    .map((members) => ({
      cluster: { ...cluster, members },
      steps: steps.filter(({ f }) => members > 1 || !needsPeers.includes(f)),
    }));
  const isPlain = Object.keys(cluster).length === 1;
  return [...smaller, ...(isPlain ? [] : [{ cluster: { members: cluster.members }, steps }])];
}

function simplerClusters(plan: Plan, sizes: readonly number[]): readonly Plan[] {
  const { cluster, steps } = plan;
  const clusters = withoutOneOf(cluster, ['tls', 'keys', 'flags']);
  return [
    ...smallerClusters(plan, sizes),
    ...clusters.map((simpler) => ({ cluster: simpler, steps })),
  ];
}

function simplerSteps(step: Step, keepsRequests: boolean): readonly Step[] {
  const plainer = withoutOneOf(step, optionalFields);
  if (step.f === 'stop' || step.f === 'power') return [...plainer, { ...step, f: 'kill' }];
  if (keepsRequests || !isRequest(step)) return plainer;
  if (step.f === 'call')
    return [...plainer, ...simplerMessages(step.request).map((request) => ({ ...step, request }))];
  if (step.f === 'watch' || step.f === 'leaseTimeToLive') {
    const options = Object.keys(step.value).filter((name) => name !== 'lease');
    return [
      ...plainer,
      ...withoutOneOf(step.value, options).map((value) => ({ ...step, value }) as Step),
    ];
  }
  const delivery = Object.fromEntries(
    Object.entries(step).filter(([name]) => optionalFields.includes(name)),
  );
  return [...plainer, ...simplerRequests(step).map((request) => ({ ...request, ...delivery }))];
}

function withoutOneOf<T extends object>(object: T, fields: readonly string[]): readonly T[] {
  const entries = Object.entries(object);
  return fields
    .filter((field) => field in object)
    .map((field) => Object.fromEntries(entries.filter(([name]) => name !== field)) as T);
}
