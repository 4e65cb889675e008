/**
 * Combines all runs of one situation (a short, targeted test) into check results.
 *
 * Invariant: a passing run hides nothing. Each distinct finding of any run gets a result, a
 * suspicious run makes the situation inconclusive, and other inconclusive runs are counted.
 */
import type { Finding } from '../../../models';
import type { Category } from '../../../models/check';
import {
  failed,
  inconclusive,
  passed,
  skipped,
  type CheckResult,
  withSteps,
} from '../../../reports';
import { firstResult, sum } from '../../../src/base/helpers/lists';
import {
  confirmationStateOf,
  proofs,
  type ConfirmationState,
} from '../../plans/triage/confirmation';
import type { ProvenFinding } from '../../stage';
import { checkOf, type Situation } from './situation';
import type { SituationRun } from './situationRun';

/** Fewer inconclusive runs than this are normal on a busy machine, and never override a pass. */
const INCONCLUSIVE_RUNS_MIN = 3;
/** Finding categories that a crash cannot explain: it may lose responses, but not alter them. */
const notCausedByCrashes: ReadonlySet<Category> = new Set(['data', 'reads', 'access']);

export function hasFailed({ failures, crashes }: SituationRun): boolean {
  return failures.length > 0 || crashes.length > 0;
}

export function hasPassed(run: SituationRun): boolean {
  return run.judgement.verdict === 'ok' && !hasFailed(run);
}

export function isSuspicious({ judgement }: SituationRun): boolean {
  return judgement.verdict === 'unknown' && judgement.isSuspicious === true;
}

export function isInconclusive(run: SituationRun): boolean {
  return run.judgement.verdict === 'unknown' && !hasFailed(run) && !run.isInterrupted;
}

/** Whether a run ended without a verdict, and without any sign of a defect. */
export function hasSeenNothing(run: SituationRun): boolean {
  return isInconclusive(run) && !isSuspicious(run) && !run.failedToStart;
}

export function situationResults(
  situation: Situation,
  runs: readonly SituationRun[],
): readonly CheckResult[] {
  const check = checkOf(situation);
  const doubt = firstResult(runs, ({ judgement }) =>
    'doubt' in judgement ? judgement.doubt : undefined,
  );
  const open = doubt && inconclusive({ ...check, id: `${check.id}-completed` }, {}, doubt);
  if (runs.some(hasFailed)) return [...failuresOf(situation, runs), ...(open ? [open] : [])];
  const unknowns = runs.filter(isInconclusive);
  const passes = runs.filter(hasPassed);
  const isPattern = unknowns.length >= INCONCLUSIVE_RUNS_MIN && unknowns.length > passes.length;
  const { judgement } =
    runs.find(isSuspicious) ?? (isPattern ? undefined : passes[0]) ?? unknowns[0] ?? runs[0]!;
  const counts = {
    ...(runs.length > 1 && tally(runs)),
    ...(judgement.verdict === 'ok' && judgement.counts),
  };
  const evidence = { seconds: secondsOf(runs), ...(Object.keys(counts).length > 0 && { counts }) };
  if (judgement.verdict === 'ok') {
    const { unproven, limits: reason = unproven && `no proof that ${unproven}` } = judgement;
    return [{ ...passed(check, evidence), ...(reason && { reason }) }];
  }
  const reason = 'reason' in judgement ? judgement.reason : '';
  if (judgement.verdict === 'skipped') return [skipped(check, reason)];
  const prefix = passes.length > 0 ? `in ${unknowns.length} of ${runs.length} runs: ` : '';
  return [inconclusive(check, evidence, `${prefix}${reason}`)];
}

function secondsOf(runs: readonly SituationRun[]): number {
  return sum(runs.map(({ seconds }) => seconds));
}

function tally(runs: readonly SituationRun[]): Readonly<Record<string, number>> {
  const unknowns = runs.filter(isInconclusive).length;
  return { played: runs.length, ...(unknowns > 0 && { inconclusive: unknowns }) };
}

interface Occurrence extends ProvenFinding {
  readonly run: SituationRun;
}

/**
 * The sections of a basic test share its signature, and only their titles tell them apart. Two
 * leaks may share one too, if one of them also keeps goroutines or files.
 */
function defectOf({ signature, traits = [], breaks, title, size = {} }: Finding): string {
  return [signature, ...traits, ...Object.keys(size).sort(), ...(breaks ? [title] : [])].join(' ');
}

function confirmationOf(finding: Finding, runs: readonly SituationRun[]): ConfirmationState {
  const hasIt = runs.map(({ failures }) =>
    failures.some((one) => defectOf(one.finding) === defectOf(finding)),
  );
  return confirmationStateOf(proofs.once, hasIt.slice(hasIt.indexOf(true) + 1));
}

/** Whether a basic failure needs another run, to show that it is the rule and no exception. */
export function awaitsRepeat(runs: readonly SituationRun[]): boolean {
  return runs
    .flatMap(({ failures }) => failures)
    .some(({ finding }) => finding.breaks && confirmationOf(finding, runs) === 'again');
}

/** A basic failure leads the report and explains others only once it has recurred. */
function asConfirmed(finding: Finding, runs: readonly SituationRun[]): Finding {
  const { breaks, ...ordinary } = finding;
  return breaks && confirmationOf(finding, runs) === 'confirmed' ? finding : ordinary;
}

/** Returns a crash from the same test run that may have caused this finding, if any. */
function causeOf({ finding, run }: Occurrence): Finding | undefined {
  const { crash, kind, category } = finding;
  const isOfOwnKind = kind === 'hang' || kind === 'leak';
  const isIndependent = crash !== undefined || isOfOwnKind || notCausedByCrashes.has(category);
  return isIndependent ? undefined : run.crashes[0]?.finding;
}

function failuresOf(situation: Situation, runs: readonly SituationRun[]): readonly CheckResult[] {
  const { id, title } = checkOf(situation);
  const occurrences = [
    ...runs.flatMap((run) => run.crashes.map((crash) => ({ ...crash, run }))),
    ...runs.flatMap((run) => run.failures.map((failure) => ({ ...failure, run }))),
  ];
  const defects = Map.groupBy(occurrences, ({ finding }) => defectOf(finding));
  const idAt = (i: number): string => (i === 0 ? id : `${id}-${i + 1}`);
  return [...defects.values()].map((group, i): CheckResult => {
    const example = group.find((candidate) => causeOf(candidate) === undefined) ?? group[0]!;
    const { finding, lines, script } = example;
    const counts = { ...tally(runs), failed: new Set(group.map(({ run }) => run)).size };
    const resultName = { id: idAt(i), title: i === 0 ? title : `${title} (${i + 1})` };
    const evidence = { seconds: secondsOf(runs), counts };
    const cause = causeOf(example);
    return {
      ...failed(resultName, evidence, asConfirmed(finding, runs), {
        title: finding.observed,
        ...withSteps(lines),
        script,
      }),
      ...(i > 0 && { promise: id }),
      ...(cause && { symptomOf: idAt([...defects.keys()].indexOf(defectOf(cause))) }),
    };
  });
}
