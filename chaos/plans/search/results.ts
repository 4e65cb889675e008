/** Turns the defects and counts of a search into check results and notes. */
import { defineCheck, findingOf, type Finding, type FindingDetails } from '../../../models';
import type { Check, Trigger } from '../../../models/check';
import type { Controls } from '../../../models/controls';
import {
  comparisonLines,
  failed,
  groupDigits,
  inconclusive,
  needing,
  passed,
  offendingAt,
  withSteps,
  type TraceLine,
  type CheckResult,
  type Evidence,
} from '../../../reports';
import { counted, listed } from '../../../src/base/helpers/words';
import { crashFinding, crashSignature } from '../../stage/checks/crash';
import type { Scope } from '../draw/drawPlan';
import { featureNames } from '../draw/features';
import { hasFault, type Step, type StepOf } from '../format/plan';
import { planText, type Shown } from '../format/planFile';
import { isEtcdRequest } from '../format/requestShapes';
import { phraseOf } from '../format/symptoms';
import { causesOfServing, traitsOfCluster, traitsOfSteps } from '../format/traits';
import { titleOf } from '../execute/titles';
import { marksOf } from '../triage/conditions';
import { factsOfDefect, type Counterexample, type Defect } from '../triage/defects';
import { runControls, withControls, type ControlOptions } from './controls';
import { namingTraitsOf } from './namingTraits';
import type { Search } from './search';
import { crashContextOf, isShrunkSequence, sequenceNamesOf } from './sequenceNames';
import { featuresOfStep } from '../format/features';
import { describePlanned } from '../format/describe';

export const casesCheck = defineCheck({
  id: 'generated-cases',
  title: 'In generated tests with any requests and faults, the store behaves as etcd should',
  failureTitle: 'A generated test failed',
  category: 'other',
  evidence: { operations: 1, 'compared responses': 1 },
});

/** The verdict on the work of a search that has findings. */
export const workCheck = defineCheck({
  ...casesCheck,
  id: 'cases-completed',
  title: 'Enough generated tests ran to a verdict',
});

/** The RPCs that need the root role when authentication is enabled. */
const ROOT_RPCS = /^(?:user|role|auth(?:En|Dis)able$|member(?!List$))/;
const ROOT_MAINTENANCE =
  /^(?:alarm|authStatus|defragment|downgrade|hash|hashKv|moveLeader|snapshot)$/;

function needsRoot({ rpc }: StepOf<'call'>): boolean {
  return ROOT_RPCS.test(rpc) || ROOT_MAINTENANCE.test(rpc);
}

export function triggerOf(steps: readonly Step[]): Trigger {
  if (steps.some(hasFault)) return 'fault';
  const isOrdinary = (step: Step): boolean =>
    step.f === 'call'
      ? !needsRoot(step)
      : isEtcdRequest(step) ||
        /^(?:watch|scan|claimCompaction|wait|fill|progress|unwatch|compare|workload)$/.test(step.f);
  // Without a step, the failure comes from the cluster's settings.
  return steps.length > 0 && steps.every(isOrdinary) ? 'client' : 'administrator';
}

/** Returns the lines of a counterexample. The failure depends on each, so none is left out. */
export function storyOf(defect: Defect): readonly TraceLine[] {
  return [describeReplays(defect), ...unfinishedNote(defect), ...stepsOf(defect)];
}

function stepsOf({ lines, failure }: Counterexample): readonly TraceLine[] {
  const { proven, line = -1, actual, expected } = failure;
  return proven?.lines ?? [...offendingAt(lines, line), ...comparisonLines(actual, expected)];
}

function unfinishedNote({ plan, knownBy }: Defect): readonly string[] {
  if (knownBy === 'build') return ['To shrink this plan, replay it without --baseline.'];
  return plan.isUnfinished ? ['Its shrinking was cut short. A replay continues that.'] : [];
}

function describeReplays({ replays: { runs, failures }, knownBy }: Defect): string {
  if (knownBy === 'plan') return 'This is the plan of an accepted finding.';
  if (knownBy === 'build') return 'This plan failed on both builds.';
  if (runs > 0) return `This plan failed again in ${failures} of ${counted(runs, 'replay')}.`;
  if (knownBy === 'name') return 'This crash is accepted, so its plan was not shrunk.';
  return 'No replay of this plan finished, and it may not be fully shrunk.';
}

/** In an unshrunk plan, the options of other requests would suggest the wrong upstream issue. */
function traitsOf({ plan, used, replays, failure: { step, ignored } }: Defect): readonly string[] {
  const isNarrowed = replays.runs === 0 && ignored !== undefined && step !== undefined;
  const steps = isNarrowed ? causesOfServing(step, plan.steps) : plan.steps;
  const isNested = steps.flatMap(featuresOfStep).includes('nesting');
  const names = [...used].filter((name) => name !== 'nesting' || isNested);
  return [...names, ...traitsOfCluster(plan.cluster), ...traitsOfSteps(steps)];
}

export function detailsOf(defect: Defect): FindingDetails {
  const { plan, failure, replays, planFile, lost = [] } = defect;
  const { symptom, sent, crash, actual, expected } = failure;
  const text = sent && describePlanned(sent);
  // A plan that could not be shrunk has traits that have nothing to do with its failure. If it only
  // lacked the time, they still suggest an upstream issue, which is then marked as uncertain.
  const hasTraits = replays.failures > 0 || replays.runs === 0;
  return {
    observed: crash
      ? actual
      : `${text === undefined ? '' : `${text}: `}${actual}; expected: ${expected}`,
    actual,
    expected,
    traits: [
      ...new Set([
        phraseOf(symptom),
        // A streamed read is served like any other, and has the same upstream issues.
        phraseOf(symptom).replace(/ rangeStream$/, ' range'),
        ...(failure.traits ?? []),
        ...[...lost].map((label) => `lost ${label}`),
        ...(hasTraits ? traitsOf(defect) : []),
      ]),
    ],
    trigger: triggerOf(plan.steps),
    counts: {
      steps: plan.steps.length,
      clusterSize: plan.cluster.members,
      replays: replays.runs,
      reproduced: replays.failures,
    },
    planFile,
    ...(text !== undefined && { step: { text } }),
  };
}

/** Returns what a run of the defect's plan looks for. */
function shownBy(defect: Defect, { signature, title }: Finding): Shown {
  return { signature, title, ...factsOfDefect(defect) };
}

export function controlsOf(
  defect: Defect,
  finding: Finding,
  options: ControlOptions,
): Promise<Controls> {
  const { plan, failure } = defect;
  return runControls(
    { plan, shows: shownBy(defect, finding), isTimeout: failure.isTimeout },
    options,
  );
}

/** Adds the names that the triage has given a defect, and the plan that later runs replay. */
export function withPlan(finding: Finding, defect: Defect): Finding {
  const { plan, failure, names, knownBy, storedText, builds } = defect;
  const marks = !failure.crash && { marks: marksOf(failure) };
  const faults = plan.steps
    .filter(hasFault)
    .map((step) => (('fault' in step && step.fault) || step).f);
  const shrinking = plan.isUnfinished
    ? ({ isUnfinished: true } as const)
    : defect.replays.failures > 0 && { neededFaults: [...new Set(faults)] };
  const named = { ...finding, ...names, ...marks, ...shrinking, ...(builds && { builds }) };
  if (knownBy === 'name') return named;
  const text = storedText ?? planText(plan, shownBy(defect, named));
  if (!defect.isPossiblyNew) return { ...named, plan: text };
  return { ...named, plan: text, isPossiblyNew: true, title: `Possibly new: ${named.title}` };
}

/** Completes a finding with its plan, its control runs and the failures that it has absorbed. */
export function reportedFinding(finding: Finding, defect: Defect, search: Search): Finding {
  const byTitle = Map.groupBy(search.triage.register.sightingsOf(defect), (title) => title);
  const absorbed = [...byTitle].map(([title, { length }]) => ({ title, count: length }));
  const isWorthListing = absorbed.length > (defect.knownBy === undefined ? 1 : 0);
  return {
    ...withControls(withPlan(finding, defect), search.controls.get(defect.planFile)),
    ...(isWorthListing && { absorbed }),
  };
}

export function findingOfDefect(defect: Defect): Finding {
  const { failure, replays, knownBy } = defect;
  const { kind, symptom, crash, proven } = failure;
  if (proven !== undefined) {
    const { finding } = proven;
    const repeats = replays.runs > 0 && { replays: replays.runs, reproduced: replays.failures };
    return { ...finding, planFile: defect.planFile, counts: { ...finding.counts, ...repeats } };
  }
  const details = detailsOf(defect);
  // The faults of a plan that was not shrunk may be irrelevant. Only lost data is blamed on them.
  const { trigger, ...untriggered } = details;
  // Without a trigger, a crash counts as a vulnerability and stays out of the summaries.
  const isUnshrunk = knownBy === 'name' || knownBy === 'build';
  const isSequence = isShrunkSequence(defect);
  if (crash !== undefined) {
    const finding = crashFinding(crash, 'explore', isUnshrunk ? untriggered : details);
    const signature = isSequence
      ? crashSignature(crash, crashContextOf(defect))
      : finding.signature;
    return signature === finding.signature
      ? finding
      : { ...finding, signature, formerSignature: finding.signature };
  }
  const traits = replays.failures === 0 ? [] : namingTraitsOf(defect);
  const isUnproven = replays.failures === 0 && trigger === 'fault' && kind.category !== 'data';
  const own = ['explore', phraseOf(symptom), traits.join('+')]
    .filter(Boolean)
    .join(':')
    .replaceAll(/:? /g, '-');
  return findingOf(kind, {
    ...(isUnproven ? untriggered : details),
    ...(isSequence
      ? { signature: sequenceNamesOf(defect).signature, formerSignature: own }
      : { signature: own }),
    title: titleOf(failure, defect.plan.isUnfinished ? [] : traits),
  });
}

function evidenceOf(search: Search, scope: Scope): Evidence {
  const { totals, doubts } = search;
  const coveredCount = (isOrdered: boolean): number => {
    const { count, missing } = search.coverage.pairs(scope, isOrdered);
    return count - missing.length;
  };
  const pairs = { 'pairs of features': coveredCount(false), 'ordered pairs': coveredCount(true) };
  const counts = {
    cases: totals.cases,
    'compared responses': totals.compared,
    ...(pairs['ordered pairs'] > 0 && pairs),
    ...(doubts.length > 0 && { 'inconclusive cases': doubts.length }),
  };
  return { operations: totals.answered, counts };
}

/** Shows the first pending failure. The steps of a crash stay out, as it may be a vulnerability. */
export function pendingResult(
  check: Check,
  search: Search,
  evidence: Evidence,
): CheckResult | undefined {
  const [pending] = search.triage.register.pending;
  if (pending === undefined) return undefined;
  const { reason, failure } = pending;
  const counterexample = { title: titleOf(failure), ...withSteps(stepsOf(pending)) };
  return { ...inconclusive(check, evidence, reason), ...(!failure.crash && { counterexample }) };
}

/** Passes if enough cases had a verdict, and no failure is pending. */
export function workResult(
  check: Check,
  search: Search,
  scope: Scope,
  casesMin: number,
  stopReason?: string,
): CheckResult {
  const { totals, doubts } = search;
  const evidence = evidenceOf(search, scope);
  const pending = pendingResult(check, search, evidence);
  if (pending !== undefined) return pending;
  if (totals.cases >= casesMin) return passed(needing(check, { cases: casesMin }), evidence);
  const reason = `only ${totals.cases} of the ${casesMin} required generated tests had a verdict`;
  const reasons = [reason, stopReason ?? doubts[0]?.reason].filter(Boolean);
  return inconclusive(check, evidence, reasons.join('; '));
}

/** Returns a result if a search must not pass even when all its findings are accepted. */
export function openWork(id: string, search: Search, doubt?: string): readonly CheckResult[] {
  const check = { ...workCheck, id };
  const pending = pendingResult(check, search, {});
  if (pending !== undefined) return [pending];
  return doubt === undefined ? [] : [inconclusive(check, {}, doubt)];
}

/** Returns one result for each defect or, without any, the verdict on the whole search. */
export function resultsOf(
  search: Search,
  scope: Scope,
  casesMin: number,
  stopReason?: string,
): readonly CheckResult[] {
  const { defects, triage } = search;
  if (defects.length === 0) return [workResult(casesCheck, search, scope, casesMin, stopReason)];
  const evidence = evidenceOf(search, scope);
  return defects.map((defect, i) => {
    const { seconds, caseNumber } = defect;
    const finding = {
      ...reportedFinding(findingOfDefect(defect), defect, search),
      ...(scope.isKubernetes && { isSentByKubernetes: true }),
    };
    const failedCases = triage.register.sightingsOf(defect).length;
    const counts = {
      ...evidence.counts,
      ...(failedCases > 0 && { 'first failed case': caseNumber, 'failed cases': failedCases }),
    };
    return failed(
      numbered(defect.failure.proven?.check ?? casesCheck, i + 1),
      { ...evidence, seconds, counts },
      finding,
      {
        title: finding.title,
        ...withSteps(storyOf(defect)),
        script: defect.script,
      },
    );
  });
}

/** Says which pairs of features and faults were covered, and which features the target lacks. */
export function notesOf({ coverage, doubts, totals }: Search, scope: Scope): readonly string[] {
  const { count, missing } = coverage.pairs(scope, true);
  const possible = new Set([...scope.features.values()].flat());
  const absent = featureNames.filter((name) => !possible.has(name));
  const pairs = `${groupDigits(count)} ordered pairs of ${possible.size} features and faults`;
  const covered = `${groupDigits(count - missing.length)} of the ${pairs}`;
  const rest = missing.length === 0 ? '' : `; more --minutes would add ${listed(missing, 3)}`;
  return [
    `explore: ${groupDigits(totals.cases)} generated tests covered ${covered}${rest}`,
    `explore: ${describeShare(totals)}`,
    ...(absent.length > 0 ? [`explore: not drawn on this target: ${listed(absent)}`] : []),
    ...(doubts.length > 0
      ? [`explore: ${counted(doubts.length, 'test')} had no verdict; see explore/inconclusive.txt`]
      : []),
  ];
}

function describeShare({ answered, compared }: Search['totals']): string {
  const percent = answered === 0 ? 0 : Math.floor((100 * compared) / answered);
  const share = `${percent}% of ${groupDigits(answered)} responses were compared with the model`;
  return compared < answered ? `${share}; for the others, it lacked the state or a rule` : share;
}

/** Returns the steps of each case that had no verdict, and the reason. */
export function doubtsText({ doubts }: Search): string {
  return doubts
    .map(({ reason, lines }) => [...lines, `no verdict: ${reason}`, ''].join('\n'))
    .join('\n');
}

/** Names the result for a defect of a check. The second and later ones get a number. */
export function numbered({ id, title }: Check, number: number): Pick<Check, 'id' | 'title'> {
  return number === 1 ? { id, title } : { id: `${id}-${number}`, title: `${title} (${number})` };
}
