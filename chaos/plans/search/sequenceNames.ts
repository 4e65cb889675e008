/**
 * Names a defect that a sequence of requests shows, whichever search has found it. Its signature is
 * the kind of defect, the request traits that trigger it, and its symptom. If basic requests
 * trigger it, the signature is only the kind, so that it is merged with the finding of a workload.
 */
import { findingKinds, type Finding, type FindingKind } from '../../../models';
import { kinds } from '../format/kinds';
import { isFault, isRequest, type Step } from '../format/plan';
import { unusualTraitsOf } from '../format/unusualTraits';
import { traitsOf } from '../format/requestTraits';
import { phraseOf, selfExplaining, type Symptom } from '../format/symptoms';
import type { Counterexample, Defect } from '../triage/defects';
import type { Sequence } from '../format/sequence';

export interface SequenceNames extends Pick<Finding, 'signature' | 'formerSignature'> {
  readonly kind: FindingKind;
  readonly traits: readonly string[];
}

/** Reads that every plan makes to inspect the store, so they do not characterize a defect. */
const inspections: ReadonlySet<string> = new Set(['leaseTimeToLive', 'range with revision']);
/** A longer plan has not been shrunk, so its traits say nothing about the defect. */
const SHRUNK_STEPS_MAX = 12;
/** These differences would show in many kinds of request, so they name their defects. */
export const namesOfSymptoms: Partial<Record<Symptom, string>> = {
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
export function sentIn({ plan, failure: { step } }: Counterexample): Sequence {
  const steps = plan.steps.filter(({ f }) => f !== 'recover');
  return step === undefined || plan.steps.includes(step) ? steps : [...steps, step];
}

export function nameOf(step: Step | undefined): string {
  return step?.f === 'call' ? step.rpc : (step?.f ?? 'request');
}

/** Returns the error with which etcd rejects the last step, if it does. */
export function rejectionOf(sent: Sequence): readonly string[] {
  return [...(traitsOf(sent).at(-1) ?? [])]
    .filter((trait) => trait.startsWith('refused: '))
    .map((trait) => trait.replace(/^.*: /, ''));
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

/** Returns the request traits, sorted, that distinguish this defect from others of its kind. */
function distinguishingTraitsOf({ failure }: Defect, sent: Sequence): readonly string[] {
  const { symptom, kind, reply } = failure;
  const last = sent.at(-1);
  if (symptom in namesOfSymptoms) return [namesOfSymptoms[symptom]!];
  // The members diverged on a rejected request; why it was rejected does not matter.
  if (kind === findingKinds.diverged && rejectionOf(sent).length > 0)
    return [`rejected ${nameOf(last)}`];
  const traitsByStep = unusualTraitsOf(sent);
  // If the failing request uses unusual traits, blame those and ignore earlier requests.
  const isUnusual = traitsByStep.at(-1)?.some((trait) => !inspections.has(trait));
  const isLastOnly = isUnusual || sent.length > SHRUNK_STEPS_MAX;
  const traits = [...new Set(isLastOnly ? traitsByStep.at(-1) : traitsByStep.flat())].sort();
  if (!responseKinds.includes(kind) || traits.length > 0) return traits;
  if (kind === kinds.accepted) return [nameOf(last), ...rejectionOf(sent)];
  const isRejected = reply?.type !== 'served' && kind !== kinds.wrongResponse;
  return [isRejected ? `rejected ${nameOf(last)}` : phraseOf(symptom)];
}

/** Whether a plan has shrunk to what the random requests could have sent as well. */
export function isShrunkSequence({ plan, failure, replays }: Defect): boolean {
  const hasSettings = Object.keys(plan.cluster).some((name) => name !== 'members');
  const isPlain = (step: Step): boolean => {
    if (isFault(step)) return /^(?:kill|stop)$/.test(step.f) && step.member === 'all';
    return isRequest(step)
      ? !step.fault && !step.user && step.afterMs === undefined
      : step.f === 'recover';
  };
  const isShrunk = !plan.isUnfinished && replays.failures > 0;
  const isOfResponse = !failure.isTimeout && !failure.symptom.startsWith('rule:');
  return isShrunk && isOfResponse && !hasSettings && plan.steps.every(isPlain);
}

/** An exit without a panic is named after the request that it has followed. */
export function crashContextOf(defect: Defect): string {
  return `after-${nameOf(sentIn(defect).at(-1))}`;
}

export function sequenceNamesOf(defect: Defect): SequenceNames {
  const sent = sentIn(defect);
  const kind = kindOf(defect, sent);
  const traits =
    kind === findingKinds.compactionIgnored ? [] : distinguishingTraitsOf(defect, sent);
  const names = traits.map((trait) => trait.replaceAll(/\W+/g, '-'));
  // All API findings get the same prefix: one mishandled option can show as any kind of them.
  const prefix = kind.category === 'api' ? kinds.wrongResponse.kind : kind.kind;
  const ofTraits = traits.length === 0 ? kind.kind : `${prefix}:${names.join('+')}`;
  const { symptom } = defect.failure;
  const phrase = phraseOf(symptom);
  // One option can make several fields wrong, which only the symptom tells apart. That of a
  // transaction depends on what its branches happen to hold, so it would change with the seed.
  const isTelling =
    kind === kinds.wrongResponse && traits.length > 0 && !sent.some(({ f }) => f === 'txn');
  const isNamed = !isTelling || symptom in namesOfSymptoms || traits.includes(phrase);
  if (isNamed) return { kind, traits, signature: ofTraits };
  const signature = `${ofTraits}:${phrase.replaceAll(/\W+/g, '-')}`;
  return { kind, traits, signature, formerSignature: ofTraits };
}
