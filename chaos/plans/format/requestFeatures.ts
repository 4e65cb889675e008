/**
 * The features of a failing request sequence: what it needs beyond plain puts, reads, deletes and
 * restarts, such as `nested txn`. Features name a defect, so they leave out details that vary
 * between its minimal counterexamples.
 */
import type { Step, StepOf } from './plan';
import { isUsual, traitsOf, type Traits } from './requestTraits';
import { isRead, type Sequence } from './sequence';

function featuresOfStep(step: Step, traits: Traits): readonly string[] {
  if (step.f === 'call') return [step.rpc];
  // For these transactions the inner operations do not matter, so they are not features.
  if (traits.has('txn: nested')) return ['nested txn'];
  if (traits.has('txn: compare many')) return ['txn: compare many'];
  const unusualTraits = [...traits].filter(
    (trait) =>
      !isUsual(new Set([trait])) && !/^refused: | to the end$|^txn: range of many$/.test(trait),
  );
  const compares = unusualTraits.filter((trait) => trait.startsWith('txn: compare '));
  const txnTraits = unusualTraits.filter((trait) => trait.startsWith('txn: '));
  const options = txnTraits.filter((trait) => !/^txn: (?:put|range|delete)$/.test(trait));
  if (step.f !== 'txn') return unusualTraits;
  return [compares, options].find((list) => list.length > 0) ?? ['txn'];
}

/** Returns the features of each step, such as options. A read has features only if it is last. */
export function featuresOf(steps: Sequence): readonly (readonly string[])[] {
  return traitsOf(steps).map((traits, i) => {
    const step = steps[i]!;
    return isRead(step) && i < steps.length - 1 ? [] : featuresOfStep(step, traits);
  });
}

/** The RPCs that need the root role when authentication is enabled. */
const ROOT_RPCS = /^(?:user|role|auth(?:En|Dis)able$|member(?!List$))/;
const ROOT_MAINTENANCE =
  /^(?:alarm|authStatus|defragment|downgrade|hash|hashKv|moveLeader|snapshot)$/;

export function needsRoot({ rpc }: StepOf<'call'>): boolean {
  return ROOT_RPCS.test(rpc) || ROOT_MAINTENANCE.test(rpc);
}
