/**
 * The features of a failing request sequence: what it needs beyond plain puts, reads, deletes and
 * restarts, such as `nested txn`. Features name a defect, so they leave out details that vary
 * between its minimal counterexamples.
 */
import { isSentByKubernetes } from '../../../models';
import type { Trigger } from '../../../models/check';
import type { SequenceFailure } from '../../searches/requests/difference';
import { isRead, type Sequence, type SequenceStep } from '../draw/sequences';
import { isUsual, traitsOf, type Traits } from './requestTraits';

function featuresOfStep(step: SequenceStep, traits: Traits): readonly string[] {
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

/** Whether the only unusual part of a failing sequence is a final read with no upper bound. */
export function isOpenRangeFailure({ sent, shows, crash }: SequenceFailure): boolean {
  const isOpen = traitsOf(sent).at(-1)?.has('range to the end') === true;
  return isOpen && !shows && !crash && featuresOf(sent).flat().length === 0;
}

/** The RPCs that need the root role when authentication is enabled. */
const ROOT_RPCS = /^(?:user|role|auth(?:En|Dis)able$|member(?!List$))/;
const ROOT_MAINTENANCE =
  /^(?:alarm|authStatus|defragment|downgrade|hash|hashKv|moveLeader|snapshot)$/;

/** Returns who or what can cause this step: a client, an administrator or a fault. */
export function triggerOfStep(step: SequenceStep): Trigger {
  if (step.f === 'restart') return 'fault';
  const needsRoot =
    step.f === 'call' && (ROOT_RPCS.test(step.rpc) || ROOT_MAINTENANCE.test(step.rpc));
  return needsRoot ? 'administrator' : 'client';
}

export function triggerOf(steps: Sequence): Trigger {
  const triggers = new Set(steps.map(triggerOfStep));
  return (['fault', 'administrator'] as const).find((trigger) => triggers.has(trigger)) ?? 'client';
}

/** Whether Kubernetes could send all of these steps. */
export function areSentByKubernetes(steps: Sequence): boolean {
  const isSent = (traits: Traits, i: number): boolean => {
    const step = steps[i]!;
    if (step.f === 'call') return false;
    // Accept plain writes before the last step: Kubernetes' transactions have the same effect.
    const isSetup = i < steps.length - 1 && isUsual(traits);
    if (isSetup || step.f === 'restart') return true;
    if ([...traits].some((trait) => trait.endsWith('an odd key'))) return false;
    return isSentByKubernetes(step.f, 'value' in step ? step.value : undefined);
  };
  return steps.length > 0 && traitsOf(steps).every(isSent);
}
