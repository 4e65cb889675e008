/** What a night says about the operator's own backup and live cluster, before anything else. */
import { counted } from '../../src/base/helpers/words';
import { durationText } from '../../src/etcd/advice/text';
import { checkIdOf, isFailedRestore } from '../result/checkNames';
import { backupLine, drillLines, drillWarnings, isDrill, isOfOwnData } from '../result/drills';
import { overallVerdict } from '../result/runReport';
import type { StoredRun } from '../result/storedRuns';
import { formatDay } from '../write/dates';
import type { Nights } from './nights';

/** Clocks that differ by less than this are not worth a warning. */
export const CLOCK_SKEW_SECONDS_MAX = 3_600;
const DAY_SECONDS = 86_400;
const YEAR_SECONDS = 365 * DAY_SECONDS;

/** Returns the drills of the last night, and then its runs of `advise`. */
function ownRunsOf({ nights }: Nights): readonly StoredRun[] {
  const runs = nights.at(-1)?.runs.filter(isOfOwnData) ?? [];
  return runs.sort((a, b) => Number(isDrill(b)) - Number(isDrill(a)));
}

function originOf({ backup }: StoredRun): string {
  if (backup === undefined) return '';
  const { modifiedAt: time, ageSeconds } = backup;
  if (ageSeconds < DAY_SECONDS) return ` from ${time.slice(11, 16)} UTC`;
  return ` from ${formatDay(time)}${ageSeconds < YEAR_SECONDS / 2 ? '' : ` ${time.slice(0, 4)}`}`;
}

function drillSentence(run: StoredRun): string {
  const { target, drill, properties } = run;
  const owner = target.clusterName === undefined ? '' : ` of ${target.clusterName}`;
  const subject = `The backup${owner}${originOf(run)}`;
  if (properties.some(isFailedRestore)) return `${subject} does not restore.`;
  const seconds = drill?.seconds.restore;
  if (seconds === undefined) return `${subject} could not be tested.`;
  const verdict = overallVerdict(properties);
  const doubt = verdict === 'unknown' ? ', but its drill was inconclusive' : '';
  const problem = verdict === 'fail' ? ', but fails its drill' : doubt;
  return `${subject} restores in ${seconds.toFixed(seconds < 10 ? 1 : 0)} s${problem}.`;
}

function adviceSentence({ target: { clusterName }, properties, notes }: StoredRun): string {
  const subject = `The live cluster${clusterName ? ` ${clusterName}` : ''}`;
  const verdict = overallVerdict(properties);
  if (verdict === 'fail') return `${subject} needs attention.`;
  if (verdict === 'unknown') return `${subject} could not be checked completely.`;
  const state = notes.length === 0 ? 'no new problem' : counted(notes.length, 'warning');
  return `${subject} has ${state}.`;
}

export function ownDataSentences(all: Nights): readonly string[] {
  return ownRunsOf(all).map((run) => (isDrill(run) ? drillSentence(run) : adviceSentence(run)));
}

/** The drill takes the age of a file from the future as 0, and so passes `backup-age`. */
function warningsOfDrill(run: StoredRun): readonly string[] {
  const { drill, backup, startedAt, seconds, properties } = run;
  // A forecast that has failed its check is already in the message, as a finding.
  const isLogFinding = properties.some(
    (one) => one.verdict === 'fail' && checkIdOf(one) === 'drill-log-memory',
  );
  const figures = drill && isLogFinding ? { ...drill, rewritten: undefined } : drill;
  const warnings = figures ? drillWarnings(figures) : [];
  if (backup?.ageSeconds !== 0) return warnings;
  const aheadSeconds = (Date.parse(backup.modifiedAt) - Date.parse(startedAt)) / 1_000 - seconds;
  if (aheadSeconds < CLOCK_SKEW_SECONDS_MAX) return warnings;
  const ahead = `the backup is dated ${durationText(aheadSeconds)} after this machine's clock`;
  return [...warnings, `Warning: ${ahead}, so its age is unknown.`];
}

/** Returns the warnings, which fail no night, and then the figures of each backup. */
export function ownDataLines(all: Nights): readonly string[] {
  const runs = ownRunsOf(all);
  return [
    ...runs.flatMap((run) => (isDrill(run) ? warningsOfDrill(run) : run.notes)),
    ...runs.flatMap(({ backup, drill }) => [
      ...(backup ? [backupLine(backup)] : []),
      ...(drill ? drillLines(drill) : []),
    ]),
  ];
}
