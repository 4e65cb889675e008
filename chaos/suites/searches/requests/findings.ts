/** Describes a defect that `requests` has found. */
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
import { kinds } from '../../../plans/format/kinds';
import { isFault, isRequest, requestOf } from '../../../plans/format/plan';
import { unusualTraitsOf } from '../../../plans/format/unusualTraits';
import { isUsual, traitsOf, type Traits } from '../../../plans/format/requestTraits';
import { phraseOf } from '../../../plans/format/symptoms';
import { titleOf } from '../../../plans/execute/titles';
import { triggerOf } from '../../../plans/search/results';
import {
  crashContextOf,
  nameOf,
  namesOfSymptoms,
  rejectionOf,
  sentIn,
  sequenceNamesOf,
} from '../../../plans/search/sequenceNames';
import type { Counterexample, Defect } from '../../../plans/triage/defects';
import type { Sequence } from '../../../plans/format/sequence';
import { describePlanned } from '../../../plans/format/describe';

/** Whether the only unusual part of a failing plan is a final read with no upper bound. */
export function isOpenRangeFailure(defect: Counterexample): boolean {
  const sent = sentIn(defect);
  const isOpen = traitsOf(sent).at(-1)?.has('range to the end') === true;
  return (
    isOpen &&
    defect.failure.kind === kinds.wrongResponse &&
    unusualTraitsOf(sent).flat().length === 0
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
  traits: readonly string[],
): string {
  if (kind === findingKinds.compactionIgnored) return kind.failureTitle;
  const { symptom } = failure;
  const stated = [namesOfSymptoms[symptom], phraseOf(symptom)];
  if (kind === kinds.rejected) stated.push(`rejected ${nameOf(sent.at(-1))}`);
  const restart = kind === kinds.changedByRestart && kind !== failure.kind ? ['restart'] : [];
  return titleOf(failure, [...restart, ...traits.filter((trait) => !stated.includes(trait))]);
}

export function requestsFinding(defect: Defect, controls: Controls = {}): Finding {
  const { crash, actual, expected } = defect.failure;
  const sent = sentIn(defect);
  const details = detailsOf(defect, sent);
  if (crash !== undefined) {
    const { afterRestart } = controls.outage ?? {};
    return crashFinding(
      { ...crash, ...(afterRestart && { afterRestart }) },
      crashContextOf(defect),
      details,
    );
  }
  const { kind, traits, ...names } = sequenceNamesOf(defect);
  return findingOf(kind, {
    ...details,
    ...names,
    title: titleFor(defect, kind, sent, traits),
    observed: `${details.step ? `${details.step.text}: ` : ''}${actual}; expected: ${expected}`,
  });
}
