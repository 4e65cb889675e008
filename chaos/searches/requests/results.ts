/** Converts the failures found by random request sequences into one check result per defect. */
import type { Check, Finding } from '../../../models';
import {
  comparisonLines,
  failed,
  inconclusive,
  needing,
  passed,
  skipped,
  requireEvidence,
  type CheckResult,
  type PropertyResult,
  offendingAt,
  withSteps,
} from '../../../reports';
import { withControls } from '../../plans/search/controls';
import {
  agreementCheck,
  noCrashCheck,
  numbered,
  responsesCheck,
  durabilityCheck,
} from '../../plans/run/checks';
import { sequenceFinding, furtherEvidence } from './findings';
import type { Discovery, RequestSearch } from './search';
import type { Trials } from './trials';

type Evidence = PropertyResult['evidence'];

const keyCountNames = ['keys read', 'keys after compactions', 'keys after restarts'];
const LINES_MAX = 40;
export const RANDOM_SEQUENCES = 'random sequences';

export interface CheckSearch {
  readonly check: Check;
  /** The outcome of this check's random requests; absent if no store was started. */
  readonly search?: RequestSearch | undefined;
  /** The error that ended the search early. */
  readonly problem?: string | undefined;
  /** The failure of a member that stopped responding during the search. */
  readonly hang?: Finding | undefined;
  /** Why the search was skipped. */
  readonly skippedBecause?: string | undefined;
}

interface ReportedDefect {
  /** The check's id and title, with a number appended for its second and later defects. */
  readonly named: Pick<Check, 'id' | 'title'>;
  readonly check: Check;
  readonly discovery: Discovery;
  readonly finding: Finding;
}

/** Returns the check results. `checksCrashes` adds a result for the "no crash" check. */
export function searchResults(
  searches: readonly CheckSearch[],
  checksCrashes = false,
): readonly CheckResult[] {
  const reported = distinctDefects(searches);
  const failuresOf = (check: Check, evidence: Evidence): readonly CheckResult[] =>
    reported.filter((entry) => entry.check === check).map((entry) => failure(entry, evidence));
  const results = searches.flatMap((entry) => {
    const evidence = evidenceOf(entry);
    const ownFailures = failuresOf(entry.check, evidence);
    const failures = [...ownFailures, ...hangOf(entry, evidence, ownFailures.length)];
    return failures.length > 0 ? failures : [summarize(entry, evidence, reported)];
  });
  if (!checksCrashes) return results;
  const trials = searches.flatMap(({ search }) => search?.trials ?? []);
  const sequences = trials.reduce((sum, entry) => sum + entry.sequences, 0);
  const operations = trials.reduce((sum, entry) => sum + entry.answered, 0);
  const evidence = { operations, counts: { sequences } };
  const crashes = failuresOf(noCrashCheck, evidence);
  if (crashes.length > 0) return [...results, ...crashes];
  const unfinished = searches.find(({ problem }) => problem !== undefined);
  const doubt = operations === 0 ? 'no request got a response' : unfinished?.problem;
  if (doubt !== undefined) return [...results, inconclusive(noCrashCheck, evidence, doubt)];
  return [...results, passed(noCrashCheck, evidence)];
}

function hangOf(
  { check, hang, search }: CheckSearch,
  evidence: Evidence,
  earlierCount: number,
): readonly CheckResult[] {
  if (hang === undefined) return [];
  const lines = [...lastLines(search?.trials.firstUnanswered?.lines ?? []), hang.observed];
  return [failed(numbered(check, earlierCount + 1), evidence, hang, { title: hang.title, lines })];
}

/** Whether a failure counts as a defect: any crash does, anything else must be reproducible. */
function isProven({ isUnrepeated, crash }: Discovery): boolean {
  return !isUnrepeated || crash !== undefined;
}

export function distinctDefects(searches: readonly CheckSearch[]): readonly ReportedDefect[] {
  const defects = searches
    .flatMap(({ check, search }) =>
      (search?.discoveries ?? []).map((discovery) => ({
        check: checkFor(discovery, check),
        discovery,
        finding: withControls(sequenceFinding(discovery), discovery.controls),
      })),
    )
    .sort((a, b) => Number(isProven(b.discovery)) - Number(isProven(a.discovery)));
  // A defect found with basic requests recurs with request options; report only the basic case.
  const signatures = new Set(
    defects.filter((entry) => isProven(entry.discovery)).map((entry) => entry.finding.signature),
  );
  const distinct = defects
    .filter(({ finding: { kind, signature } }) => signature === kind || !signatures.has(kind))
    .filter(({ finding }, i, entries) => {
      return entries.findIndex((entry) => entry.finding.signature === finding.signature) === i;
    });
  return distinct.map((entry) => {
    const number = distinct.filter(({ check }) => check === entry.check).indexOf(entry) + 1;
    return { ...entry, named: numbered(entry.check, number) };
  });
}

/** Chooses the check to report a failure under, from the requests needed to reproduce it. */
function checkFor({ crash, sent }: Discovery, searchedFor: Check): Check {
  if (crash !== undefined) return noCrashCheck;
  if (searchedFor !== durabilityCheck) return searchedFor;
  return sent.some(({ f }) => f === 'compact' || f === 'restart')
    ? durabilityCheck
    : responsesCheck;
}

function failure({ named, discovery, finding }: ReportedDefect, counted: Evidence): CheckResult {
  const { lines, actual, expected, seconds, script } = discovery;
  const evidence = { ...counted, seconds };
  const counterexample = {
    title: finding.title,
    ...withSteps([
      ...offendingAt(lines, lines.length - 1),
      ...comparisonLines(actual, expected),
      ...furtherEvidence(discovery),
    ]),
    script,
  };
  if (isProven(discovery)) return failed(named, evidence, finding, counterexample);
  const reason = `observed once, but not reproduced in an empty store: ${finding.observed}`;
  return { ...inconclusive(named, evidence, reason), counterexample };
}

function evidenceOf({ search, check }: CheckSearch): Evidence {
  if (search === undefined) return {};
  const { answered, sequences, unsupported, seen } = search.trials;
  const counts: Record<string, number> = { sequences, [RANDOM_SEQUENCES]: search.compared.count };
  if (unsupported.length > 0) counts['unsupported'] = unsupported.length;
  for (const name of keyCountNames)
    if (name in Object(check.evidence)) counts[name] = seen[name] ?? 0;
  return { operations: answered, counts };
}

/** Returns the result of a check for which the random requests found no failure. */
function summarize(
  searched: CheckSearch,
  evidence: Evidence,
  reported: readonly ReportedDefect[],
): CheckResult {
  const { check, search, problem, skippedBecause } = searched;
  if (skippedBecause !== undefined) return skipped(check, skippedBecause);
  if (problem !== undefined) return inconclusive(check, evidence, problem);
  if (search === undefined) return skipped(check, 'this search was not requested');
  const { trials } = search;
  const noResponseReason = explainNoResponses(trials);
  if (noResponseReason !== undefined) return inconclusive(check, evidence, noResponseReason);
  const pass = passed(needing(check, { [RANDOM_SEQUENCES]: search.compared.min }), evidence);
  const { verdict, reason } = requireEvidence([pass])[0]!;
  if (verdict === 'ok') return pass;
  const blockingFinding = trials.blockedBy && sequenceFinding(trials.blockedBy);
  const cause =
    reported.find(({ finding }) => finding.signature === blockingFinding?.signature) ??
    reported.find(({ finding }) => finding.signature === blockingFinding?.kind) ??
    // A search also ends early when the same crashes keep recurring.
    reported.find(({ discovery }) => trials.crashes.has(discovery.wrong));
  if (cause === undefined) {
    const [unsupported] = trials.unsupported;
    return inconclusive(check, evidence, unsupported ? `${reason} (${unsupported})` : reason!);
  }
  // Mark the result as a symptom, so that listing its cause as known also clears the exit code.
  const symptomOf = cause.named.id;
  const explanation = `${reason} (request sequences ended early because ${symptomOf} failed)`;
  return { ...inconclusive(check, evidence, explanation), symptomOf };
}

/** Explains why there were too few responses for a verdict; undefined if there were enough. */
function explainNoResponses(trials: Trials): string | undefined {
  const { answered, sequences, unsupported, firstUnanswered, isUnanswered, unanswered } = trials;
  if (answered === 0 && trials.blockedBy === undefined) {
    const explanation = unsupported[0] ?? firstUnanswered?.message ?? 'no request was sent';
    return `no request got a response: ${explanation}`;
  }
  if (isUnanswered) return `a request got no response: ${firstUnanswered?.message}`;
  if (unanswered <= sequences / 2) return undefined;
  return `${unanswered} of ${sequences} sequences had a request without a response`;
}

function lastLines(lines: readonly string[]): readonly string[] {
  return lines.length > LINES_MAX ? ['...', ...lines.slice(-LINES_MAX)] : lines;
}

/** Returns inconclusive results, for when no request could be sent. */
export function inconclusiveResults(reason: string): readonly CheckResult[] {
  return [responsesCheck, agreementCheck].map((check) => inconclusive(check, {}, reason));
}

/** Returns skipped results, for when no request may be sent. */
export function skippedResults(reason: string): readonly CheckResult[] {
  return [responsesCheck, agreementCheck].map((check) => skipped(check, reason));
}
