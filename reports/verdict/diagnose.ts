/**
 * Groups the failed checks of a run by root cause, most severe first. Reports show each root cause
 * as one finding. The grouping reads only the fields of findings, never their text.
 *
 * Invariants: each failed check belongs to exactly one root cause, and a new failure is never
 * grouped under a known failure. So a run fails exactly when it has a root cause that is not known.
 */
import type { Finding } from '../../models/check';
import { bySeverity, findingKinds } from '../../models/findingKinds';
import { reasonFor, expiryDateFrom, joinedEntries, storedSignature } from './known/knownLines';
import { placeOf, checkIdOf, isFailedRestore, targetNameOf } from '../result/checkNames';
import { stateOf, type PropertyResult } from '../result/runReport';
import { failuresOf, type DiagnosisInput, type CheckFailure } from './failures';
import { describeCrashed, describeEffect, describeTrigger } from './measuredText';
import { hasTargets } from './overview';
import { reproduceCommand } from '../result/reproduceCommand';
import { joinedCauses } from './joinedCauses';
import type { RootCause } from './rootCause';
import { isRefuted, namedDefectOf } from '../defects/listedDefects';
import { issueWithId, type Upstream } from '../defects/upstream';
import { publicTitle, vulnerabilityOf } from './vulnerability';
import { shortened } from '../../src/base/helpers/words';

export type { RootCause };

/** Describes when the failing operation began, and which fault preceded it. */
function describeTiming({ step, fault }: Finding): string | undefined {
  const faultText = fault && `${fault.isActive ? 'during' : 'after'} ${fault.name}`;
  if (step?.seconds === undefined) return faultText;
  return `at ${step.seconds.toFixed(1)} s, ${faultText ?? 'before any fault'}`;
}

/** Returns the known upstream issue that matches the failure, unless the match is uncertain. */
function certainIssueOf({ upstream }: CheckFailure): Upstream | undefined {
  return upstream?.condition === undefined ? upstream : undefined;
}

/** Returns a grouping key. Only failures with the same target and known status can be grouped. */
function scopeOf({ target, known }: PropertyResult): string {
  return `${target} ${known === undefined}`;
}

/** Maps each failure to the failure at the end of its `symptomOf` chain. */
function rootsOf(failures: readonly CheckFailure[]): ReadonlyMap<CheckFailure, CheckFailure> {
  const byId = new Map(failures.map((one) => [`${scopeOf(one.property)} ${one.property.id}`, one]));
  const rootOf = (failure: CheckFailure, path: readonly CheckFailure[]): CheckFailure => {
    // Stored `symptomOf` links may form a cycle; all failures in a cycle get the same root.
    if (path.includes(failure))
      return failures.find((other) => path.includes(other, path.indexOf(failure)))!;
    const { property, explainedBy } = failure;
    const parent =
      byId.get(`${scopeOf(property)} ${property.symptomOf}`) ??
      failures.find((failure) => failure.property === explainedBy);
    return parent === undefined ? failure : rootOf(parent, [...path, failure]);
  };
  return new Map(failures.map((failure) => [failure, rootOf(failure, [])]));
}

const FATAL_MESSAGE_MAX = 80;
const REQUEST_LENGTH_MAX = 100;
const sharedKinds = Object.keys(findingKinds);

/** Whether a failure's plan was run again, and never failed. */
function hasNeverRecurred({ finding: { counts } }: CheckFailure): number {
  return Number(Boolean(counts?.['replays']) && counts!['reproduced'] === 0);
}

/** Sorts basic failures first, then the others by their harm, and those that may wait last. */
function byRank(a: CheckFailure, b: CheckFailure): number {
  const lostWrites = ({ finding }: CheckFailure): number => finding.counts?.['lost'] ?? 0;
  const isIntended = (one: CheckFailure): number =>
    Number(certainIssueOf(one)?.isIntended ?? false);
  const persists = ({ finding }: CheckFailure): number =>
    Number((finding.crash?.afterRestart ?? 'serves') !== 'serves');
  const isRegression = ({ property }: CheckFailure): number =>
    Number(property.trial?.outcome === 'regression');
  return (
    Number(a.property.known !== undefined) - Number(b.property.known !== undefined) ||
    isIntended(a) - isIntended(b) ||
    hasNeverRecurred(a) - hasNeverRecurred(b) ||
    Number('breaks' in b.finding) - Number('breaks' in a.finding) ||
    bySeverity(a.finding, b.finding) ||
    isRegression(b) - isRegression(a) ||
    lostWrites(b) - lostWrites(a) ||
    persists(b) - persists(a)
  );
}

/** Returns the key of a defect. The prefix `property` stays for compatibility of result.json. */
function keyOf({ property, finding: { kind } }: CheckFailure): string {
  return kind === checkIdOf(property) && !sharedKinds.includes(kind) ? `property ${kind}` : kind;
}

/** Adds the fatal message to the title of a crash that has no location to tell it from others. */
function headlineOf({ title, crash }: CheckFailure['finding']): string {
  const { function: name, line, isPanic, reason } = crash ?? {};
  const isUnlocated = name === undefined && line === undefined && isPanic === true;
  return isUnlocated && reason ? `${title}: ${shortened(reason, FATAL_MESSAGE_MAX)}` : title;
}

/** Titles a crash by its request. Its location tells apart two crashes with similar requests. */
function crashTitleOf({ controls, crash }: Finding): string | undefined {
  if (controls?.crashRequest === undefined || crash?.hasSurvived) return undefined;
  const { crashRequest, outage } = controls;
  const victims = outage === undefined ? 'a member' : describeCrashed(outage);
  const location = crash?.function ?? crash?.line;
  const title = `${shortened(crashRequest, REQUEST_LENGTH_MAX)} crashed ${victims}`;
  return location === undefined ? title : `${title}, in ${location}`;
}

function causeOf(
  roots: readonly CheckFailure[],
  effects: readonly CheckFailure[],
  run: DiagnosisInput,
): RootCause {
  const mainFailure = roots[0]!;
  const { finding, property: witness } = mainFailure;
  const { upstream } = roots.find(certainIssueOf) ?? mainFailure;
  const issue = roots.map(certainIssueOf).find(Boolean);
  const properties = roots.map(({ property }) => property);
  const symptoms = effects.map(({ property }) => property);
  // Look for a vulnerability only among the failures that no upstream issue explains.
  const unexplainedFailures = [...(issue === undefined ? roots : []), ...effects];
  const store = witness.origin?.target ?? run.target;
  const vulnerability = vulnerabilityOf(unexplainedFailures, store);
  const isAbsent = (id: string): boolean => isRefuted(id, run, witness.target);
  // Several tests may show one defect, and not all of them have control runs.
  const measured = roots.map((one) => one.finding).find(({ controls }) => controls) ?? finding;
  const title = vulnerability ? publicTitle(witness) : finding.title;
  const signature = issue?.id ?? finding.signature;
  // An entry covers the symptoms of a failure, but it must name each crash.
  const crashes = effects.map((one) => one.finding).filter(({ crash }) => crash !== undefined);
  const entry = {
    finding: storedSignature(signature),
    reason: (finding.crash ? undefined : issue?.title) ?? reasonFor({ ...finding, title }),
    until: expiryDateFrom(run.startedAt),
    target: targetNameOf(witness),
    also: crashes.map((crash) => storedSignature(crash.signature)),
    facts: roots.flatMap((one) => one.finding.facts ?? []),
  };
  const bounded = [
    ...roots.map(({ finding: { size, leak } }) => ({
      ...entry,
      size,
      allocations: leak?.allocations,
    })),
    ...effects.map(({ finding: { size } }) => ({ ...entry, size })),
  ];
  const needsEntry = stateOf(witness) !== 'known' && !witness.expiry && !isFailedRestore(witness);
  return {
    // Scripts compare the keys of runs, so a key stays when the id of its issue is corrected.
    key: issueWithId(issue?.id)?.formerId ?? issue?.id ?? keyOf(mainFailure),
    signature,
    harm: finding.category,
    finding,
    // The title of a leak has its measured size, which that of an issue lacks.
    title: issue && finding.kind !== findingKinds.leak.kind ? issue.title : headlineOf(finding),
    seen: finding.observed,
    when: describeTiming(finding),
    effect: describeEffect(measured),
    upstream,
    knownDefect: store && !issue ? namedDefectOf(finding, store, isAbsent) : undefined,
    trigger: measured.trigger ?? 'unknown',
    triggerText: describeTrigger(measured, run.target?.hasOwnApi),
    crashTitle: issue === undefined ? crashTitleOf(measured) : undefined,
    isSentByKubernetes: measured.isSentByKubernetes === true || undefined,
    vulnerability,
    again: reproduceCommand(witness, witness.origin ?? run),
    ...joinedEntries(needsEntry && entry.until ? bounded : []),
    known: witness.known,
    places: [...new Set(properties.flatMap((result) => placeOf(result) ?? []))],
    witness,
    properties,
    symptoms,
  };
}

/** Returns a function that names a failure's defect: by upstream issue, or else by signature. */
function defectNames(failures: readonly CheckFailure[]): (failure: CheckFailure) => string {
  const nameOf = ({ property, finding }: CheckFailure): string =>
    `${scopeOf(property)} ${finding.signature}`;
  const issues = new Map<string, string>();
  for (const failure of failures) {
    const issue = certainIssueOf(failure);
    if (issue !== undefined && !issues.has(nameOf(failure))) issues.set(nameOf(failure), issue.id);
  }
  return (failure) => {
    const issue = certainIssueOf(failure)?.id ?? issues.get(nameOf(failure));
    return issue === undefined ? nameOf(failure) : `${scopeOf(failure.property)} ${issue}`;
  };
}

/** What can tell two findings of one title apart, from the most to the least helpful. */
const distinctions: readonly ((cause: RootCause) => string | undefined)[] = [
  ({ finding }) => finding.crash?.line,
  ({ finding }) => finding.fault && `after ${finding.fault.name}`,
  ({ signature }) => signature,
];

function withOwnTitle(cause: RootCause, _: number, all: readonly RootCause[]): RootCause {
  const nameOf = ({ title, witness }: RootCause): string => `${scopeOf(witness)} ${title}`;
  const twins = all.filter((other) => other !== cause && nameOf(other) === nameOf(cause));
  const textOf = distinctions.find(
    (of) => of(cause) && twins.every((one) => of(one) !== of(cause)),
  );
  return twins.length > 0 && textOf
    ? { ...cause, title: `${cause.title} (${textOf(cause)})` }
    : cause;
}

/** Returns the root causes as known.yaml matches them, where a guess must not hide a failure. */
export function separateCauses(run: DiagnosisInput): readonly RootCause[] {
  const failures = failuresOf(run).toSorted(byRank);
  const roots = rootsOf(failures);
  const isRoot = (failure: CheckFailure): boolean => roots.get(failure) === failure;
  const defectOf = defectNames(failures.filter(isRoot));
  const groups = Map.groupBy(failures.filter(isRoot), defectOf);
  const symptoms = Map.groupBy(
    failures.filter((failure) => !isRoot(failure)),
    (failure) => defectOf(roots.get(failure)!),
  );
  return [...groups].map(([key, group]) => causeOf(group, symptoms.get(key) ?? [], run));
}

/** Returns the root causes of all failed checks: most severe first, known failures last. */
export function diagnose(run: DiagnosisInput): readonly RootCause[] {
  const causes = joinedCauses(separateCauses(run)).map(withOwnTitle);
  if (!hasTargets(run.properties)) return causes;
  return causes.map((cause) => ({ ...cause, target: cause.witness.target }));
}
