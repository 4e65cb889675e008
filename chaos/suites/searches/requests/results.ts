/** Converts what `requests` has found into check results, one for each distinct defect. */
import { findingKinds, type Finding } from '../../../../models';
import type { Check } from '../../../../models/check';
import {
  failed,
  inconclusive,
  needing,
  passed,
  requireEvidence,
  skipped,
  withSteps,
  type CheckResult,
  type Evidence,
} from '../../../../reports';
import { sum } from '../../../../src/base/helpers/lists';
import { kinds } from '../../../plans/format/kinds';
import { hasFault, isFault, isRequest } from '../../../plans/format/plan';
import { isUsual } from '../../../plans/format/requestTraits';
import { traitsOfStep } from '../../../plans/format/traits';
import type { Failure } from '../../../plans/execute/failure';
import {
  numbered,
  openWork,
  pendingResult,
  reportedFinding,
  storyOf,
} from '../../../plans/search/results';
import type { Search } from '../../../plans/search/search';
import type { Defect } from '../../../plans/triage/defects';
import { agreementCheck, durabilityCheck, noCrashCheck, responsesCheck } from './checks';
import { requestsFinding } from './findings';
import { RANDOM_SEQUENCES, type Part } from './part';

export interface Found {
  readonly parts: readonly Part[];
  readonly partOfCase: Map<number, Part>;
  readonly isLive: boolean;
}

interface Reported {
  readonly check: Check;
  readonly defect: Defect;
  readonly finding: Finding;
}

export function hangsWithoutFaults({ defects }: Search): boolean {
  const isHang = ({ kind }: Failure): boolean =>
    kind === findingKinds.hang || kind === kinds.broken;
  return defects.some(
    ({ failure, plan }) =>
      isHang(failure) &&
      plan.steps.every((step) => isRequest(step) && isUsual(new Set(traitsOfStep(step)))),
  );
}

/** Chooses the check to report a failure under, from the requests needed to reproduce it. */
function checkFor({ failure, plan, caseNumber }: Defect, { partOfCase }: Found): Check {
  const check = partOfCase.get(caseNumber)?.options.check ?? responsesCheck;
  if (failure.crash !== undefined) return noCrashCheck;
  if (check === agreementCheck) return failure.reply === undefined ? check : responsesCheck;
  const isLasting = plan.steps.some((step) => step.f === 'compact' || isFault(step));
  return check === durabilityCheck && !isLasting ? responsesCheck : check;
}

export function reportedAs(defect: Defect, search: Search, found: Found): Reported {
  const own = requestsFinding(defect, search.controls.get(defect.planFile));
  const finding = reportedFinding(own, defect, search);
  return { check: checkFor(defect, found), defect, finding };
}

/** `stopReason` says why the search was stopped, if it was. */
export function requestsResults(
  search: Search,
  found: Found,
  stopReason?: string,
): readonly CheckResult[] {
  const { parts, isLive } = found;
  const reported = search.defects.map((defect) => reportedAs(defect, search, found));
  const failuresOf = (check: Check, evidence: Evidence): readonly CheckResult[] =>
    reported.filter((one) => one.check === check).map((one, i) => failureOf(one, i + 1, evidence));
  const ofParts = parts.flatMap((part) => {
    const failures = failuresOf(part.options.check, evidenceOf(part));
    return failures.length > 0 ? failures : [summaryOf(part, search, reported, stopReason)];
  });
  const isUnfinished = parts.some(({ isOver }) => !isOver);
  const doubt = reported.length > 0 && isUnfinished ? stopReason : undefined;
  const results = [...ofParts, ...openWork('requests-completed', search, doubt)];
  if (isLive) return results;
  const operations = sum(parts.map(({ answered }) => answered));
  const evidence = {
    operations,
    counts: { sequences: sum(parts.map(({ counts }) => counts.sequences)) },
  };
  const crashes = failuresOf(noCrashCheck, evidence);
  if (crashes.length > 0) return [...results, ...crashes];
  const gap = operations === 0 ? 'no request got a response' : isUnfinished && stopReason;
  return [
    ...results,
    gap ? inconclusive(noCrashCheck, evidence, gap) : passed(noCrashCheck, evidence),
  ];
}

function failureOf(
  { check, defect, finding }: Reported,
  number: number,
  counted: Evidence,
): CheckResult {
  const named = numbered(check, number);
  const evidence = { ...counted, seconds: defect.seconds };
  // The first line of a story counts its replays.
  const counterexample = {
    title: finding.title,
    ...withSteps(storyOf(defect).slice(1)),
    script: defect.script,
  };
  return failed(named, evidence, finding, counterexample);
}

function evidenceOf({ answered, counts: all, options: { check } }: Part): Evidence {
  const { sequences, unsupported, [RANDOM_SEQUENCES]: drawn, ...keys } = all;
  const own = Object.entries(keys).filter(([name]) => name in Object(check.evidence));
  const counts = {
    sequences,
    [RANDOM_SEQUENCES]: drawn,
    ...(unsupported > 0 && { unsupported }),
    ...Object.fromEntries(own),
  };
  return { operations: answered, counts };
}

/** Returns the result of a check for which no defect was found. */
function summaryOf(
  part: Part,
  search: Search,
  reported: readonly Reported[],
  stopReason: string | undefined,
): CheckResult {
  const { check, skipReason, count } = part.options;
  const evidence = evidenceOf(part);
  if (skipReason !== undefined) return skipped(check, skipReason);
  if (part.counts.sequences === 0 && hangsWithoutFaults(search))
    return skipped(check, 'the store hangs even without a fault');
  const pending = pendingResult(check, search, evidence);
  if (pending !== undefined) return pending;
  const doubt =
    (!part.isOver && stopReason) ||
    silenceIn(part) ||
    (!part.isOver && search.unrepeated.size > 0 && search.doubts.at(-1)!.reason);
  if (doubt) return inconclusive(check, evidence, doubt);
  // Fixed sequences that were left out must prevent a pass, even if no random one is needed.
  const pass = passed(
    needing(check, { [RANDOM_SEQUENCES]: Math.max(count, Number(!part.isComplete)) }),
    evidence,
  );
  const { verdict, reason } = requireEvidence([pass])[0]!;
  if (verdict === 'ok') return pass;
  // Known defects end plans early, take steps from them, or end the whole search.
  const cause =
    reported.find(({ defect }) => defect.failure.symptom === part.lastFailure?.symptom) ??
    reported.find(({ defect }) => !part.isOver || defect.plan.steps.some(hasFault));
  if (cause === undefined) {
    const { firstUnsupported, counts } = part;
    if (firstUnsupported !== undefined && counts.unsupported === counts.sequences)
      return skipped(
        check,
        `the store lacks what each of its sequences needs (${firstUnsupported})`,
      );
    return inconclusive(
      check,
      evidence,
      firstUnsupported ? `${reason} (${firstUnsupported})` : reason!,
    );
  }
  // Mark the result as a symptom, so that listing its cause as known also clears the exit code.
  const number = reported.filter((one) => one.check === cause.check).indexOf(cause) + 1;
  const symptomOf = numbered(cause.check, number).id;
  const explanation = `${reason} (request sequences ended early because ${symptomOf} failed)`;
  return { ...inconclusive(check, evidence, explanation), symptomOf };
}

/** Explains why there were too few responses for a verdict; undefined if there were enough. */
function silenceIn({
  answered,
  counts,
  doubts,
  isSilent,
  firstUnsupported,
  lastFailure,
}: Part): string | undefined {
  if (answered === 0 && counts.sequences > 0 && lastFailure === undefined)
    return `no request got a response: ${firstUnsupported ?? doubts[0]}`;
  if (isSilent) return `a request got no response: ${doubts.at(-1)}`;
  if (doubts.length <= counts.sequences / 2) return undefined;
  return `${doubts.length} of ${counts.sequences} sequences had no verdict: ${doubts[0]}`;
}

/** Returns inconclusive results, for when no request could be sent. */
export function inconclusiveResults(reason: string): readonly CheckResult[] {
  return [responsesCheck, agreementCheck].map((check) => inconclusive(check, {}, reason));
}

/** Returns skipped results, for when no request may be sent. */
export function skippedResults(reason: string): readonly CheckResult[] {
  return [responsesCheck, agreementCheck].map((check) => skipped(check, reason));
}
