/** Turns a run and its verdicts into terminal output and report files. */

export { readRun, writeReports } from './write/writeReports';
export { renderRows } from './write/terminal';
export { createRunDirectory } from './result/runs';
export {
  formatSeconds,
  groupDigits,
  headline,
  overallVerdict,
  reportHeadline,
} from './result/runReport';
export type {
  Counterexample,
  Evidence,
  FaultKind,
  NamedHistory,
  PropertyResult,
  RunReport,
  Series,
  TargetReport,
  Verdict,
} from './result/runReport';

// The exports below are internal: only other folders of this package use them.
export {
  comparisonLines,
  offendingAt,
  withSteps,
  type TraceLine,
  failed,
  inconclusive,
  asInconclusive,
  passed,
  skipped,
} from './result/checkResults';
export { verdictLabels } from './result/runReport';
export type { CheckResult } from './result/checkResults';
export { needing, requireEvidence } from './result/evidence';
export { responseEvidence, hasResponse } from './result/unresponsiveTime';
export { countDuringFaults, faultBefore, faultWindows } from './result/faultWindows';
export { contradictionLines, contradictionOf } from './result/contradictions';
export { describeCompletion, describeInvocation } from './result/describe';
// Scripts that load this module know the decision as `withKnown`.
export { decide, decide as withKnown } from './verdict/decide';
export { parseKnownFailures } from './verdict/known/knownFailures';
export type { KnownFailure, MarkableReport } from './verdict/known/knownFailures';
export { updateKnown } from './verdict/known/knownUpdate';
export { adviceMessage, advicePage, adviceText } from './write/advice';
export { adviceVerdict, quotaFullSeconds } from './verdict/adviceVerdict';
export type { AdviceVerdict } from './verdict/adviceVerdict';
export { UPSTREAM_CHECKED_ON } from './defects/upstreamIssue';
export { knownDefects } from './defects/versionDefects';
export { targetText } from './result/checkNames';
export { apiMarkdown, apiPage, apiText, type ApiTable } from './write/apiTable';
export { answers, type ApiResult, type ApiSource, type ApiTableRow } from './result/apiRows';
export { packageDirectory } from '../src/base/runtime/packageDirectory';
export { mergeRuns } from './write/mergeRuns';
export { writeAmongRuns } from './nights/writeAmongRuns';
export { writeNights } from './nights/writeNights';
export { diagnose } from './verdict/diagnose';
export { commandLineOf, withOptions } from './result/invocation';
export type { CommandOption, CliInvocation } from './result/invocation';
export { upgradeAdviceFor } from './verdict/upstreamUpgrades';
export { causeLines, renderDiagnosis } from './write/screen';
export { causeRecord, redactCause, reportTitle } from './write/findingText';
export { chatMessageOf } from './write/chat';
