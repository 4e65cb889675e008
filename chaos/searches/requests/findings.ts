/**
 * Turns a failed request sequence into a finding. The finding's signature is the kind of defect
 * plus the request features that trigger it. If basic requests trigger it, the signature is only
 * the kind, so that it is merged with the same finding from a workload.
 */
import { findingKinds, findingOf } from '../../../models';
import type { Finding, FindingDetails, FindingKind } from '../../../models';
import { crashFinding } from '../../checks/crash';
import { responsesCheck, durabilityCheck } from '../../plans/run/checks';
import { isRecurring } from '../../plans/run/comparison';
import type { SequenceFailure } from './difference';
import {
  areSentByKubernetes,
  featuresOf,
  isOpenRangeFailure,
  triggerOf,
} from '../../plans/format/requestFeatures';
import {
  describeStep,
  hasRestart,
  type Sequence,
  type SequenceStep,
} from '../../plans/draw/sequences';
import { traitsOf } from '../../plans/format/requestTraits';

export const wronglyAccepted: FindingKind = {
  kind: 'wrongly-accepted',
  failureTitle: 'The store accepted a request that etcd rejects',
  category: 'api',
};
export const wronglyRejected: FindingKind = {
  kind: 'wrongly-rejected',
  failureTitle: 'The store rejected a request that etcd accepts',
  category: 'api',
};

/** Reads that every sequence makes to inspect the store, so they do not characterize a defect. */
const inspections: ReadonlySet<string> = new Set(['leaseTimeToLive', 'range with revision']);

/** Text added to a finding of these kinds: the evidence that follow-up requests gave. */
const evidenceTexts: Partial<Record<keyof typeof findingKinds, string>> = {
  lost: 'Every member still lacked this data after applying a later write',
  compactionIgnored: 'After a further compaction, the store still served an overwritten value',
};

/** A longer sequence has not been shrunk, so its features say nothing about the defect. */
const SHRUNK_STEPS_MAX = 12;

export function furtherEvidence({ shows }: SequenceFailure): readonly string[] {
  return [(shows && evidenceTexts[shows]) ?? []].flat();
}

export function sequenceFinding(failure: SequenceFailure): Finding {
  const details = detailsOf(failure);
  const { crash, sent, shows, actual, expected } = failure;
  if (crash !== undefined) return crashFinding(crash, `after-${nameOf(sent.at(-1))}`, details);
  const kind = shows === undefined ? responseKindOf(failure) : findingKinds[shows];
  const needs = triggersOf(failure);
  const names = needs.map((feature) => feature.replaceAll(/\W+/g, '-'));
  // All API findings get the same prefix: one mishandled option can show as any kind of them.
  const prefix = kind.category === 'api' ? responsesCheck.kind : kind.kind;
  const comparison = `${details.step?.text}: ${actual}; expected: ${expected}`;
  return findingOf(kind, {
    ...details,
    signature: needs.length === 0 ? kind.kind : `${prefix}:${names.join('+')}`,
    title: needs.length === 0 ? kind.failureTitle : `${kind.failureTitle} (${needs.join(', ')})`,
    observed: [comparison, ...furtherEvidence(failure)].join('. '),
  });
}

function nameOf(step: SequenceStep | undefined): string {
  return step?.f === 'call' ? step.rpc : (step?.f ?? 'request');
}

function detailsOf(failure: SequenceFailure): Omit<FindingDetails, 'observed'> {
  const { sent, wrong, actual, expected, member, isRejected } = failure;
  const last = sent.at(-1);
  const traits = new Set(traitsOf(sent).flatMap((set) => [...set]));
  if (isRecurring(wrong)) traits.add(wrong);
  const isSentByKubernetes = !isOpenRangeFailure(failure) && areSentByKubernetes(sent);
  return {
    actual,
    expected,
    traits: [...traits, ...(isRejected ? ['rejected'] : [])],
    trigger: triggerOf(sent),
    ...(failure.planFile !== undefined && { planFile: failure.planFile }),
    ...(failure.plan !== undefined && { plan: failure.plan }),
    counts: { steps: sent.length },
    ...(last && { step: { text: describeStep(last), ...(member !== undefined && { member }) } }),
    ...(hasRestart(sent) && { fault: { name: 'a restart of all members', isActive: false } }),
    ...(isSentByKubernetes && { isSentByKubernetes }),
  };
}

function responseKindOf({ sent, wrong, field, isRejected }: SequenceFailure): FindingKind {
  if (field === 'served') return wronglyAccepted;
  if (field === 'error' || isRecurring(wrong)) return responsesCheck;
  if (isRejected) return wronglyRejected;
  const { f } = sent.at(-1)!;
  if (hasRestart(sent)) return durabilityCheck;
  return f === 'range' && /^(?:kvs|key|value)\b/.test(wrong)
    ? { ...responsesCheck, category: 'reads' }
    : responsesCheck;
}

/** Returns the request features, sorted, that distinguish this defect from others of its kind. */
function triggersOf(failure: SequenceFailure): readonly string[] {
  const { sent, wrong, field, shows, isRejected } = failure;
  if (shows === 'compactionIgnored') return [];
  if (isRecurring(wrong)) return [wrong];
  const last = sent.at(-1)!;
  // The members diverged on a rejected request; why it was rejected does not matter.
  if (shows === 'diverged' && isRejected) return [`rejected ${nameOf(last)}`];
  const stepFeatures = featuresOf(sent);
  // If the failing request uses unusual features, blame those and ignore earlier requests.
  const isUnusual = stepFeatures.at(-1)!.some((feature) => !inspections.has(feature));
  const isLastOnly = isUnusual || sent.length > SHRUNK_STEPS_MAX;
  const features = [...new Set(isLastOnly ? stepFeatures.at(-1) : stepFeatures.flat())].sort();
  if (shows !== undefined || features.length > 0) return features;
  if (field === 'served') return [nameOf(last), ...rejectionOf(sent)];
  return [isRejected ? `rejected ${nameOf(last)}` : `${wrong} of ${nameOf(last)}`];
}

/** Returns the error with which etcd rejects the last step. */
function rejectionOf(sent: Sequence): readonly string[] {
  return [...traitsOf(sent).at(-1)!]
    .filter((trait) => trait.startsWith('refused: '))
    .map((trait) => trait.replace(/^.*: /, ''));
}
