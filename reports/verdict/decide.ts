/**
 * Decides which failures are excused, for every command. `overallVerdict` then only counts them.
 *
 * Invariant: only an entry of known.yaml, or evidence, excuses a failure. The links that group a
 * report, such as `explainedBy` and `partOf`, are guesses, and nothing here reads them.
 */
import { isApiDeviation } from '../../models/check';
import type { Trial } from '../result/changes';
import { describeTrial } from '../result/changeText';
import { isFailedRestore } from '../result/checkNames';
import { excuseReasons, type Excuse } from '../result/excuses';
import type { PropertyResult, RunReport } from '../result/runReport';
import {
  describeExpiry,
  describeKnownFailure,
  isCurrent,
  isFitting,
  matchesIn,
  withoutKnownMarks,
  type KnownFailure,
  type MarkableReport,
  type Match,
} from './known/knownFailures';
import { notesOn } from './known/knownNotes';

type Marks = Pick<PropertyResult, 'excuse' | 'known' | 'expiry'>;

/** Gives each excused failure its reason, in place of any earlier one. Adds notes on entries. */
export function decide<T extends MarkableReport>(
  given: T,
  known: readonly KnownFailure[],
  today: string,
): T {
  const report = withoutKnownMarks(given);
  const matches = matchesIn(report, known);
  const decided = (result: PropertyResult, ...effects: PropertyResult[]): PropertyResult => {
    // A crash is a defect of its own, whatever led to it. The links of a stored run may be cyclic.
    const source = report.properties.find(
      (one) => one.id === result.symptomOf && !result.finding?.crash && !effects.includes(one),
    );
    const cause = source && decided(source, result, ...effects);
    const { trial = cause?.trial } = result;
    const marks = byCause(cause) ?? {
      // The accepted build of a night excuses nothing, since each of its defects is reported once.
      ...(!report.baseline?.sinceAccepted && byBaseline(trial)),
      ...byEntry(result, matches.get(result)!, today),
    };
    return { ...result, ...(trial && { trial }), ...marks };
  };
  return {
    ...report,
    properties: report.properties.map((result) => decided(result)),
    notes: [...new Set([...report.notes, ...notesOn(report, known, matches, today)])],
  };
}

function byEntry(result: PropertyResult, matches: readonly Match[], today: string): Marks {
  // Each drill has another backup, so an entry for a damaged one would accept all later ones.
  if (result.verdict !== 'fail' || isFailedRestore(result)) return {};
  // What the baseline is proven to lack is no defect of its release.
  const isNew = result.trial?.outcome === 'regression';
  const fitting = matches.filter((match) => isFitting(match) && !(isNew && match.entry.release));
  const match = fitting.find(({ entry }) => isCurrent(entry, today));
  if (match === undefined) return fitting[0] ? { expiry: describeExpiry(fitting[0].entry) } : {};
  const { entry, name, reason } = match;
  return {
    excuse: { reason, name, file: entry.file, line: entry.line },
    known: describeKnownFailure(entry) + (reason === 'entry' ? '' : `; ${excuseReasons[reason]}`),
  };
}

function byCause(cause: PropertyResult | undefined): Marks | undefined {
  if (cause?.excuse === undefined) return undefined;
  const { id: name, known } = cause;
  return { excuse: { reason: 'consequence', name }, known: `${known}; it follows from ${name}` };
}

/** A failure that is not decided has no excuse. It makes its run inconclusive, but not fail. */
function byBaseline(trial: Trial | undefined): Marks {
  if (trial?.outcome === 'untried') return { known: describeTrial(trial) };
  if (trial?.outcome !== 'both') return {};
  const reason = trial.baseline.runs > 0 && trial.baseline.failures === 0 ? 'rare' : 'baseline';
  return { excuse: { reason }, known: excuseReasons[reason] };
}

/** Returns why a nightly job passes in spite of a finding that `decide` has not excused. */
export function excuseOfNight(
  failures: readonly { run: Pick<RunReport, 'baseline'>; property: PropertyResult }[],
  wasReported: boolean,
): Excuse['reason'] | undefined {
  if (wasReported) return 'earlierNight';
  const isMild = failures.every(
    ({ run, property: { finding, trial } }) =>
      run.baseline?.sinceAccepted &&
      finding &&
      isApiDeviation(finding) &&
      trial?.outcome !== 'regression',
  );
  return isMild ? 'apiDeviation' : undefined;
}
