/**
 * Names a defect that `requests` has found. The finding's signature is the kind of defect plus the
 * request features that trigger it, and its symptom. If basic requests trigger it, the signature is
 * only the kind, so that it is merged with the same finding from a workload.
 */
import {
  findingKinds,
  findingOf,
  isSentByKubernetes,
  type Finding,
  type FindingDetails,
  type FindingKind,
} from '../../../../models';
import type { Controls } from '../../../../models/controls';
import { crashFinding } from '../../../stage/checks/crash';
import type { Sequence } from '../../../plans/draw/sequences';
import { kinds } from '../../../plans/format/kinds';
import { isFault, isRequest, requestOf, type Step } from '../../../plans/format/plan';
import { featuresOf } from '../../../plans/format/requestFeatures';
import { isUsual, traitsOf, type Traits } from '../../../plans/format/requestTraits';
import { phraseOf, selfExplaining, type Symptom } from '../../../plans/format/symptoms';
import { describePlanned } from '../../../plans/format/traits';
import { titleOf } from '../../../plans/execute/titles';
import { triggerOf } from '../../../plans/search/results';
import type { Counterexample, Defect } from '../../../plans/triage/defects';

/** Reads that every plan makes to inspect the store, so they do not characterize a defect. */
const inspections: ReadonlySet<string> = new Set(['leaseTimeToLive', 'range with revision']);
/** A longer plan has not been shrunk, so its features say nothing about the defect. */
const SHRUNK_STEPS_MAX = 12;
/** These differences would show in many kinds of request, so they name their defects. */
const namesOfSymptoms: Partial<Record<Symptom, string>> = {
  'keys-only-lease:range': 'lease of a keys-only range',
  'keys-only-lease:txn': 'lease of a keys-only range',
  'wrong-response:leaseGrant': 'id of a granted lease',
  ...selfExplaining,
};
const responseKinds: readonly FindingKind[] = [
  kinds.wrongResponse,
  kinds.accepted,
  kinds.rejected,
  kinds.denied,
];

/** Returns the steps up to the failing request, which may be one of the final reads. */
function sentIn({ plan, failure: { step } }: Counterexample): Sequence {
  const steps = plan.steps.filter(({ f }) => f !== 'recover');
  return step === undefined || plan.steps.includes(step) ? steps : [...steps, step];
}

function nameOf(step: Step | undefined): string {
  return step?.f === 'call' ? step.rpc : (step?.f ?? 'request');
}

/** Returns the error with which etcd rejects the last step, if it does. */
function rejectionOf(sent: Sequence): readonly string[] {
  return [...(traitsOf(sent).at(-1) ?? [])]
    .filter((trait) => trait.startsWith('refused: '))
    .map((trait) => trait.replace(/^.*: /, ''));
}

/** Whether the only unusual part of a failing plan is a final read with no upper bound. */
export function isOpenRangeFailure(defect: Counterexample): boolean {
  const sent = sentIn(defect);
  const isOpen = traitsOf(sent).at(-1)?.has('range to the end') === true;
  return (
    isOpen && defect.failure.kind === kinds.wrongResponse && featuresOf(sent).flat().length === 0
  );
}

/** Whether Kubernetes could send all of these steps. */
function areSentByKubernetes(steps: Sequence): boolean {
  const isSent = (traits: Traits, i: number): boolean => {
    const step = steps[i]!;
    if (step.f === 'call') return false;
    // Accept plain writes before the last step: Kubernetes' transactions have the same effect.
    const isSetup = i < steps.length - 1 && isUsual(traits);
    if (isSetup || isFault(step)) return true;
    if ([...traits].some((trait) => trait.endsWith('an odd key'))) return false;
    return isSentByKubernetes(step.f, 'value' in step ? step.value : undefined);
  };
  return steps.length > 0 && traitsOf(steps).every(isSent);
}

function kindOf({ failure: { kind, symptom } }: Defect, sent: Sequence): FindingKind {
  if (symptom === 'ignored-validity:range' && sent.some(({ f }) => f === 'compact')) {
    // Without its compaction, this plan would be served rightly.
    const uncompacted = sent.filter(({ f }) => f !== 'compact');
    if (rejectionOf(uncompacted).length === 0) return findingKinds.compactionIgnored;
  }
  if (kind !== kinds.wrongResponse || symptom in namesOfSymptoms) return kind;
  if (sent.some(isFault) && symptom !== 'wrong-error:range') return kinds.changedByRestart;
  return /^wrong-(?:kvs|key|value):range$/.test(symptom) ? { ...kind, category: 'reads' } : kind;
}

/** Returns the request features, sorted, that distinguish this defect from others of its kind. */
function triggersOf({ failure }: Defect, sent: Sequence): readonly string[] {
  const { symptom, kind, reply } = failure;
  const last = sent.at(-1);
  if (symptom in namesOfSymptoms) return [namesOfSymptoms[symptom]!];
  // The members diverged on a rejected request; why it was rejected does not matter.
  if (kind === findingKinds.diverged && rejectionOf(sent).length > 0)
    return [`rejected ${nameOf(last)}`];
  const stepFeatures = featuresOf(sent);
  // If the failing request uses unusual features, blame those and ignore earlier requests.
  const isUnusual = stepFeatures.at(-1)?.some((feature) => !inspections.has(feature));
  const isLastOnly = isUnusual || sent.length > SHRUNK_STEPS_MAX;
  const features = [...new Set(isLastOnly ? stepFeatures.at(-1) : stepFeatures.flat())].sort();
  if (!responseKinds.includes(kind) || features.length > 0) return features;
  if (kind === kinds.accepted) return [nameOf(last), ...rejectionOf(sent)];
  const isRejected = reply?.type !== 'served' && kind !== kinds.wrongResponse;
  return [isRejected ? `rejected ${nameOf(last)}` : phraseOf(symptom)];
}

function detailsOf(defect: Defect, sent: Sequence): Omit<FindingDetails, 'observed'> {
  const { plan, failure, planFile } = defect;
  const { actual, expected, symptom, kind, member } = failure;
  const last = sent.at(-1);
  const request = failure.sent ?? (last && isRequest(last) ? requestOf(last) : undefined);
  const isRejected =
    kind === kinds.rejected || (kind === findingKinds.diverged && rejectionOf(sent).length > 0);
  const traits = [
    ...traitsOf(sent).flatMap((set) => [...set]),
    namesOfSymptoms[symptom],
    isRejected && 'rejected',
  ];
  const isSent = !isOpenRangeFailure(defect) && areSentByKubernetes(sent);
  return {
    actual,
    expected,
    traits: [...new Set(traits)].filter((trait) => typeof trait === 'string'),
    trigger: triggerOf(sent),
    planFile,
    counts: { steps: sent.length, clusterSize: plan.cluster.members },
    ...(request && {
      step: { text: describePlanned(request), ...(member && { member: member.name }) },
    }),
    ...(sent.some(isFault) && { fault: { name: 'a restart of all members', isActive: false } }),
    ...(isSent && { isSentByKubernetes: true }),
  };
}

function titleFor(
  { failure }: Defect,
  kind: FindingKind,
  sent: Sequence,
  needs: readonly string[],
): string {
  if (kind === findingKinds.compactionIgnored) return kind.failureTitle;
  const { symptom } = failure;
  const stated = [namesOfSymptoms[symptom], phraseOf(symptom)];
  if (kind === kinds.rejected) stated.push(`rejected ${nameOf(sent.at(-1))}`);
  const restart = kind === kinds.changedByRestart && kind !== failure.kind ? ['restart'] : [];
  return titleOf(failure, [...restart, ...needs.filter((need) => !stated.includes(need))]);
}

export function requestsFinding(defect: Defect, controls: Controls = {}): Finding {
  const { crash, actual, expected } = defect.failure;
  const sent = sentIn(defect);
  const details = detailsOf(defect, sent);
  if (crash !== undefined) {
    const { afterRestart } = controls.outage ?? {};
    return crashFinding(
      { ...crash, ...(afterRestart && { afterRestart }) },
      `after-${nameOf(sent.at(-1))}`,
      details,
    );
  }
  const kind = kindOf(defect, sent);
  const needs = kind === findingKinds.compactionIgnored ? [] : triggersOf(defect, sent);
  const names = needs.map((feature) => feature.replaceAll(/\W+/g, '-'));
  // All API findings get the same prefix: one mishandled option can show as any kind of them.
  const prefix = kind.category === 'api' ? kinds.wrongResponse.kind : kind.kind;
  const ofNeeds = needs.length === 0 ? kind.kind : `${prefix}:${names.join('+')}`;
  const { symptom } = defect.failure;
  const phrase = phraseOf(symptom);
  // One option can make several fields wrong, which only the symptom tells apart. That of a
  // transaction depends on what its branches happen to hold, so it would change with the seed.
  const isTelling =
    kind === kinds.wrongResponse && needs.length > 0 && !sent.some(({ f }) => f === 'txn');
  const isNamed = !isTelling || symptom in namesOfSymptoms || needs.includes(phrase);
  return findingOf(kind, {
    ...details,
    signature: isNamed ? ofNeeds : `${ofNeeds}:${phrase.replaceAll(/\W+/g, '-')}`,
    ...(!isNamed && { formerSignature: ofNeeds }),
    title: titleFor(defect, kind, sent, needs),
    observed: `${details.step ? `${details.step.text}: ` : ''}${actual}; expected: ${expected}`,
  });
}
