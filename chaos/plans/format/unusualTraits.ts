/**
 * The unusual traits of a failing request sequence: what it does beyond plain puts, reads, deletes
 * and restarts, such as `nested txn`. They name a defect, so they leave out details that vary
 * between its minimal counterexamples.
 */
import type { Step } from './plan';
import { isUsual, traitsOf, type Traits } from './requestTraits';
import { isRead, type Sequence } from './sequence';

function unusualTraitsOfStep(step: Step, traits: Traits): readonly string[] {
  if (step.f === 'call') return [step.rpc];
  // For these transactions the inner operations do not matter, so they are left out.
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

/** Returns the unusual traits of each step, such as options. A read has them only if it is last. */
export function unusualTraitsOf(steps: Sequence): readonly (readonly string[])[] {
  return traitsOf(steps).map((traits, i) => {
    const step = steps[i]!;
    return isRead(step) && i < steps.length - 1 ? [] : unusualTraitsOfStep(step, traits);
  });
}
