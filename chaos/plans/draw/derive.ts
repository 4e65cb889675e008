/** Derives cases from stored plans, which reach states that drawn steps seldom do. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { fittedOrReason } from './fit';
import { areExclusive, respelled } from '../format/flags';
import { workOf } from '../format/limits';
import { isRequest, LONG_TTL_SECONDS, SHORT_LEASE, type Plan, type Step } from '../format/plan';
import { readPlan, SAVED_FOLDER } from '../format/planFile';
import { without } from '../format/shapes';
import { plans, withClosing, type Scope } from './drawPlan';

/** A larger plan would cost as much as several cases. */
const workMax = { requests: 150, 'initial keys': 2_000, 'ms of waiting': 2_000 } as const;
/** These steps need a tool or a second version. */
const unusualSteps: readonly Step['f'][] = ['force', 'restore', 'upgrade', 'lock', 'campaign'];
/** These steps expect a state that the drawn ones may change. */
const expectations: readonly Step['f'][] = ['section', 'check', 'compare', 'until'];

/** The model lets only one lease expire. Streams with ids need expectations that it lacks. */
function isBeyondModel(step: Step): boolean {
  if (step.f === 'leaseGrant')
    return step.value.ttlSeconds < LONG_TTL_SECONDS !== (step.value.lease === SHORT_LEASE);
  if (step.f === 'watch') return step.value.id !== undefined || step.expect !== undefined;
  return unusualSteps.includes(step.f) || (isRequest(step) && step.expect === 'either');
}

/** Among drawn faults, a request may well wait until its deadline. */
function isCostly(step: Step): boolean {
  return isRequest(step) && ('clients' in step || (step.cancelMs ?? 0) > workMax['ms of waiting']);
}

function isUsable(plan: Plan): boolean {
  const work = workOf(plan);
  const isSmall = Object.entries(workMax).every(
    ([name, max]) => work[name as keyof typeof workMax]! <= max,
  );
  const isUnfit = (step: Step): boolean => isCostly(step) || isBeyondModel(step);
  return isSmall && plan.cluster.ledger === undefined && !plan.steps.some(isUnfit);
}

/** Mixes the steps of a saved plan, or of one of these, with those of a drawn one. */
export function derivedPlans(
  accepted: readonly Plan[],
  scope: Scope,
): fc.Arbitrary<Plan> | undefined {
  if (scope.isLive) return undefined;
  // The saved plans use more of the API than Kubernetes does.
  const files = scope.isKubernetes
    ? []
    : readdirSync(SAVED_FOLDER).filter((name) => name.endsWith('.json'));
  // A flag that no search draws may give up a guarantee that the drawn steps test.
  const isDrawable = ({ cluster: { flags = [] } }: Plan): boolean =>
    flags.every((flag) => respelled(flag, scope.flags));
  const sources = [files.sort().map((name) => readPlan(join(SAVED_FOLDER, name))), accepted]
    .map((all) => all.filter(isUsable).filter(isDrawable))
    .map((all) => all.map((plan) => fittedOrReason(plan, scope)))
    .map((all) => all.filter((plan) => typeof plan !== 'string'))
    .map((all) => all.filter(({ cluster }) => scope.features.has(cluster.members)))
    .filter((all) => all.length > 0)
    .map((all) => fc.constantFrom(...all));
  if (sources.length === 0) return undefined;
  const mixed = fc.oneof(...sources).chain((base) => mixedWith(base, scope));
  return fc.noBias(withClosing(mixed, scope));
}

function mixedWith(base: Plan, scope: Scope): fc.Arbitrary<Plan> {
  const { members, flags: own = [] } = base.cluster;
  // Raw calls and other clients would pause the model before the stored steps are through.
  const names = scope.features
    .get(members)!
    .filter((name) => name !== 'calls' && name !== 'contention');
  const kept = base.steps
    .filter(({ f }) => !expectations.includes(f))
    .map((step) => without(step, 'expect'));
  return plans({ ...scope, features: new Map([[members, names]]) }, false).map(
    ({ cluster, steps }) => {
      const placed = [kept, steps].flatMap((all) =>
        all.map((step, i) => ({ step, place: i / all.length })),
      );
      const added = (cluster.flags ?? []).filter(
        (flag) => !own.some((one) => areExclusive(flag, one, scope.exclusiveFlags)),
      );
      const flags = [...own, ...added];
      return {
        cluster: { ...cluster, ...base.cluster, ...(flags.length > 0 && { flags }) },
        steps: placed.sort((a, b) => a.place - b.place).map(({ step }) => step),
      };
    },
  );
}
