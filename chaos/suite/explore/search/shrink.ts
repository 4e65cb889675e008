/**
 * Shrinks a failing plan: its cluster, its faults and its requests. Each attempt needs a new
 * cluster, so the candidates that remove the most come first. fast-check's own shrinker reaches the
 * same lengths in up to three times as many attempts.
 */
import { simplerMessages } from '../../requests/calls/text';
import { shrinkList, simplerRequests } from '../../requests/shrinkList';
import { featuresOfStep } from '../plan/traits';
import { deliveryFields, isFault, isRequest, type Plan, type Step } from '../plan/plan';

/** Returns the plan if it still fails in the same way, without the steps after the failure. */
export type Attempt = (plan: Plan) => Promise<Plan | undefined>;

const optionalFields = [...deliveryFields, 'isUnderLoad', 'bySnapshot', 'atFollower'];
const needsPeers: readonly Step['f'][] = [
  'partition',
  'lead',
  'remove',
  'addVoter',
  'addLearner',
  'promote',
  'update',
];

export interface ShrinkLimits {
  /** The numbers of members that the target allows. */
  readonly sizes: readonly number[];
  /** Whether the store need not serve any simpler form of a request. Default false. */
  readonly keepsRequests?: boolean;
}

export async function shrinkPlan(
  failing: Plan,
  attempt: Attempt,
  { sizes, keepsRequests = false }: ShrinkLimits,
): Promise<Plan> {
  let best = failing;
  const rejected = new Set<string>();
  const tryPlan = async (candidate: Plan): Promise<boolean> => {
    const key = JSON.stringify(candidate, (_, value: unknown) =>
      typeof value === 'bigint' ? String(value) : value,
    );
    const shorter = rejected.has(key) ? undefined : await attempt(candidate);
    if (shorter === undefined) rejected.add(key);
    else best = shorter;
    return shorter !== undefined;
  };
  const tryAny = async (candidatesOf: () => readonly Plan[]): Promise<void> => {
    for (let isShrunk = true; isShrunk;) {
      isShrunk = false;
      for (const candidate of candidatesOf()) if ((isShrunk = await tryPlan(candidate))) break;
    }
  };
  const trySteps = (steps: readonly Step[]): Promise<boolean> => tryPlan({ ...best, steps });
  if (best.steps.length > 1) await trySteps(best.steps.slice(-1));
  await tryAny(() => smallerClusters(best, sizes));
  // Most failures need only their last step, and the steps that put the cluster into some state.
  const setup = best.steps.filter((step, i, { length }) => i === length - 1 || changesState(step));
  if (setup.length < best.steps.length) await trySteps(setup);
  for (const kind of kindsOf(best.steps)) {
    const steps = best.steps.filter((step) => kindOf(step) !== kind);
    if (steps.length < best.steps.length - 1) await trySteps(steps);
  }
  // One simplification can make another possible, as when a user is no longer needed.
  for (let before: Plan | undefined; before !== best;) {
    before = best;
    await shrinkList(
      best.steps,
      async (steps) => steps.length < best.steps.length && trySteps(steps),
    );
    await tryAny(() => simplerClusters(best, sizes));
    await shrinkList(
      best.cluster.flags ?? [],
      async (flags) =>
        flags.length > 0 && tryPlan({ ...best, cluster: { ...best.cluster, flags } }),
    );
    for (let at = best.steps.length - 1; at >= 0; at--) {
      const { length } = best.steps;
      await tryAny(() =>
        best.steps.length === length
          ? simplerSteps(best.steps[at]!, keepsRequests).map((step) => ({
              ...best,
              steps: best.steps.with(at, step),
            }))
          : [],
      );
      at = Math.min(at, best.steps.length);
    }
  }
  return best;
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
  if (isFault(step))
    return [
      ...plainer,
      ...(step.f === 'stop' || step.f === 'power' ? [{ ...step, f: 'kill' } as const] : []),
    ];
  if (keepsRequests) return plainer;
  if (step.f === 'call')
    return [...plainer, ...simplerMessages(step.request).map((request) => ({ ...step, request }))];
  if (step.f === 'watch' || step.f === 'leaseTimeToLive') {
    const options = Object.keys(step.value).filter((name) => name !== 'lease');
    return [
      ...plainer,
      ...withoutOneOf(step.value, options).map((value) => ({ ...step, value }) as Step),
    ];
  }
  if (!isRequest(step)) return plainer;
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
