/** Adapts a stored plan to a target, or says why that target cannot run it. */
import { isSentByKubernetes } from '../../../models';
import { counted } from '../../../src/base/helpers/words';
import { Unsupported } from '../../stage';
import { harmless, suits, type Scope } from './drawPlan';
import { featureNames, features as allFeatures } from './features';
import { respelled, settable } from '../format/flags';
import { excessIn } from '../format/limits';
import { implicitLeases, isOpaque, isRequest, type Plan, type Step } from '../format/plan';
import { leasesIn, featuresOfCluster, featuresOfStep, type FeatureName } from '../format/features';

/** Whether a step that no search draws could reach the leases or watches of other clients. */
function mayAffectOthers(step: Step): boolean {
  if (step.f === 'watch') return step.value.offset !== undefined;
  const leases = isRequest(step) ? leasesIn(step) : [];
  return isOpaque(step) || leases.some((id) => !implicitLeases.includes(id));
}

/** Kubernetes makes every write in such a transaction, so its profile needs no feature for it. */
function isGuardedWrite(step: Step): boolean {
  return step.f === 'txn' && isSentByKubernetes(step.f, step.value);
}

/** Spells a plan's flags as this store does. @throws Unsupported if the target cannot run it. */
export function fitted(plan: Plan, scope: Scope): Plan {
  const { features, isLive, isKubernetes, flags: offered } = scope;
  const { cluster, steps } = plan;
  const excess = excessIn({ 'initial keys': cluster.keys ?? 0 });
  if (excess !== undefined) throw new Unsupported(excess);
  const sizes = [...features.keys()];
  if (sizes.length === 1 && !features.has(cluster.members))
    throw new Unsupported(
      `the plan needs ${counted(cluster.members, 'member')}, and the target has ${sizes[0]}`,
    );
  const possible = features.get(cluster.members) ?? features.get(3)!;
  // A silence that was shrunk to one member may keep a chore that does nothing without peers.
  const isIdle = (step: Step, name: FeatureName): boolean =>
    step.f === 'silence' && features.get(3)?.includes(name) === true;
  const requiredFeaturesOf = (step: Step): readonly FeatureName[] =>
    featuresOfStep(step)
      .filter((name) => !(name === 'transactions' && isKubernetes && isGuardedWrite(step)))
      .filter((name) => !isIdle(step, name));
  const needed = [...featuresOfCluster(cluster), ...steps.flatMap(requiredFeaturesOf)];
  const missing = needed.find((name) => !possible.includes(name));
  const reason = isLive ? 'is not safe on a live cluster' : 'this target or profile lacks';
  if (missing !== undefined) throw new Unsupported(`the plan uses ${missing}, which ${reason}`);
  const unsafe = isLive && steps.find(mayAffectOthers);
  if (unsafe) throw new Unsupported(`the plan has a ${unsafe.f} step that ${reason}`);
  const flags = (cluster.flags ?? []).map((flag) => {
    const spelled = respelled(flag, offered) ?? settable(flag, scope.helpTexts ?? []);
    if (spelled === undefined) throw new Unsupported(`plans cannot set ${flag} on this target`);
    return spelled;
  });
  return {
    ...plan,
    cluster: { ...cluster, ...(cluster.flags && { flags }) },
    steps: isLive ? steps.flatMap(harmless) : steps,
  };
}

/** Like `fitted`, but returns the reason if the target cannot run the plan. */
export function fittedOrReason(plan: Plan, scope: Scope): Plan | string {
  try {
    return fitted(plan, scope);
  } catch (error) {
    if (error instanceof Unsupported) return error.message;
    throw error;
  }
}

/**
 * Adds the features whose sample request the store has rejected. It may serve other requests of
 * such a feature, as `requests` and the runner's own checks find out, and those plans must replay.
 */
export function withRejectedFeatures(scope: Scope): Scope {
  const rejected = featureNames.filter((name) => {
    const { sample, needs } = allFeatures[name];
    return sample !== undefined && !sample.via && needs === undefined && suits(name, scope);
  });
  const bySize = [...scope.features].map(
    ([size, names]) => [size, [...names, ...rejected]] as const,
  );
  return { ...scope, features: new Map(bySize) };
}
