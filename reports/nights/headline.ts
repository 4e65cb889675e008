/** What the nightly report says first: its headline, missing results, and changed versions. */
import { counted, listed, shortened } from '../../src/base/helpers/words';
import { placeOf, splitCheckName } from '../result/checkNames';
import { hasNoVerdict, stateOf } from '../result/runReport';
import { quotaForecasts } from './backupTrend';
import { isGap, isSameJob } from './builds';
import { excuseOf, nightlyFindings } from './findings';
import {
  countOf,
  isConclusive,
  nightStateOf,
  resultsWithTarget,
  wasConclusive,
  type Nights,
  type TargetNights,
  type Night,
  type NightState,
} from './nights';
import { ownDataSentences } from './ownData';
import { sum } from '../../src/base/helpers/lists';

export interface NightHeadline {
  /** The verdict, which gives the headline its colour. */
  readonly tone: 'fail' | 'unknown' | 'ok';
  /** What did not run, what became of the operator's own data, and then the findings. */
  readonly sentence: string;
  /** Further facts to show below the headline, one sentence each. */
  readonly details: readonly string[];
}

/** The start of a reason names the cause; the logs of all members may follow it. */
const REASON_LINES_MAX = 3;
const REASON_LENGTH_MAX = 400;
const REASONS_MAX = 3;

/** Says why checks of the last night were inconclusive, with the most frequent reason first. */
function reasonLines({ nights }: Nights): readonly string[] {
  const results = (nights.at(-1)?.runs ?? []).flatMap(resultsWithTarget);
  const open = results.filter((result) => stateOf(result) === 'unknown');
  const byReason = Map.groupBy(open, ({ title, reason = title }) =>
    shortened(reason.split('\n', REASON_LINES_MAX).join(' '), REASON_LENGTH_MAX),
  );
  const lines = [...byReason]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([reason, same]) => {
      const tests = [...new Set(same.flatMap((result) => placeOf(result) ?? []))];
      return `Reason: ${reason}${tests.length > 0 ? ` (in ${listed(tests, 4)})` : ''}`;
    });
  const { length } = lines.splice(REASONS_MAX);
  return length === 0 ? lines : [...lines, `The report has ${counted(length, 'more reason')}`];
}

/** Returns a sentence for each result that is missing from the latest nightly run. */
function missingResultLines({ nights, targets, isPartial }: Nights): readonly string[] {
  const last = nights.length - 1;
  const { missing = [], runs: lastRuns = [] } = nights.at(-1) ?? {};
  const previous = nights.slice(0, last).findLastIndex(({ isAttempt }) => !isAttempt);
  const absentTargets = (isPartial ? [] : targets)
    .filter((target) => nightStateOf(target, last) === undefined && wasConclusive(target, previous))
    // After an upgrade, the same job has another target.
    .filter(({ tracks }) => !tracks.some(({ run }) => lastRuns.some((one) => isSameJob(one, run))))
    .map(({ target }) => `${target} produced no result, unlike in the previous nightly run`);
  const inconclusive = targets
    .filter(({ target }) => !missing.some((run) => run.target === target))
    .flatMap((target) =>
      newlyInconclusiveTests(target, last).map(
        (part) => `${target.target}: all checks in ${part} were inconclusive`,
      ),
    );
  // The headline begins with the steps that the night did not complete.
  const runs = missing
    .filter(({ target }) => !lastRuns.some((run) => isGap(run) && run.label === target))
    .map(({ name, target }) => `${target === undefined ? '' : `${target}: `}${name}`)
    .map((name) => `${name} produced no result`);
  return [...new Set([...absentTargets, ...runs, ...inconclusive])];
}

/**
 * Returns the workloads and scenarios that became entirely inconclusive in the latest nightly run.
 * This may be a new defect, such as a store that no longer starts.
 */
function newlyInconclusiveTests({ tracks }: TargetNights, last: number): readonly string[] {
  const names = new Set(tracks.flatMap(({ promise }) => splitCheckName(promise).part ?? []));
  return [...names].filter((name) => {
    const checkTracks = tracks.filter(({ promise }) => splitCheckName(promise).part === name);
    const statesIn = (night: number) => checkTracks.flatMap(({ states }) => states[night] ?? []);
    const isInconclusive = (night: number): boolean =>
      statesIn(night).includes('unknown') && !statesIn(night).some(isConclusive);
    if (!isInconclusive(last)) return false;
    const earlierNights = Array.from({ length: last }, (_, night) => night);
    const previousNight = earlierNights.findLast((night) => statesIn(night).length > 0);
    return previousNight === undefined || !isInconclusive(previousNight);
  });
}

/** The one verdict on the latest night, for the exit code, the page and the message. */
export function nightVerdict(nightly: Nights, isOnlyNew: boolean): NightHeadline['tone'] {
  const last = nightly.nights.length - 1;
  const has = (state: NightState): boolean =>
    nightlyFindings(nightly, state).some((finding) => !excuseOf(finding, isOnlyNew));
  if (has('new') || has('broken')) return 'fail';
  // Stored plans fail again even in a night whose tests could not do their work.
  const hasWorked = nightly.targets.some((target) => wasConclusive(target, last));
  const isComplete = !incompletenessOf(nightly) && missingResultLines(nightly).length === 0;
  return hasWorked && isComplete && !has('unknown') ? 'ok' : 'unknown';
}

/** Says that the last night lacks some or all of its results. Nothing else may come before that. */
export function incompletenessOf({ nights }: Nights): string | undefined {
  const { runs: all = [] } = nights.at(-1) ?? {};
  // The other runs of the last night are the failures of an earlier attempt.
  const runs = all.some(({ isTonight }) => isTonight) ? all.filter((run) => run.isTonight) : all;
  const gap = runs.find(isGap);
  const name = runs[0]?.target.clusterName;
  const subject = `the night${name === undefined ? '' : ` of ${name}`}`;
  if (runs.length > 0 && runs.every(({ properties }) => hasNoVerdict(properties)))
    return `Did not run: ${subject} has no result.`;
  return gap && `Did not finish: ${subject} could not complete ${gap.title}.`;
}

export function nightHeadline(nightly: Nights, isOnlyNew = false): NightHeadline {
  const last = nightly.nights.length - 1;
  const ranTargets = nightly.targets.filter((target) => nightStateOf(target, last) !== undefined);
  const total = (state: NightState): number =>
    sum(ranTargets.map((target) => countOf(target, last, state)));
  const countLine = (count: number, name: string): readonly string[] =>
    count > 0 ? [counted(count, name)] : [];
  const [missing, ...moreMissing] = missingResultLines(nightly);
  const newFindings = nightlyFindings(nightly, 'new');
  const ongoing = nightlyFindings(nightly, 'broken');
  const targetsOf = (findings: typeof newFindings): string =>
    listed([...new Set(findings.map(({ target }) => target))], 4);
  const fixedCount = ranTargets.flatMap(({ fixed }) => fixed).length;
  const inconclusive = total('unknown');
  const remaining =
    ongoing.length === 0
      ? []
      : [`${counted(ongoing.length, 'earlier finding')} on ${targetsOf(ongoing)}`];
  const otherLines = (inconclusiveCount: number): readonly string[] => [
    ...countLine(inconclusiveCount, 'inconclusive check'),
    ...reasonLines(nightly),
    ...(fixedCount > 0 ? [`${counted(fixedCount, 'finding')} fixed`] : []),
    ...countLine(nightlyFindings(nightly, 'known').length, 'known failure'),
    ...quotaForecasts(nightly.nights),
  ];
  const incompleteness = incompletenessOf(nightly);
  const headline = (sentence: string, ...details: readonly string[]): NightHeadline => ({
    tone: nightVerdict(nightly, isOnlyNew),
    sentence: [incompleteness, ...ownDataSentences(nightly), sentence].filter(Boolean).join(' '),
    details: [...details, ...(nightly.remarks ?? [])],
  });
  const others = otherLines(inconclusive);
  if (newFindings.length > 0) {
    const sentence = `${counted(newFindings.length, 'new finding')} on ${targetsOf(newFindings)}.`;
    return headline(sentence, ...remaining, ...missingResultLines(nightly), ...others);
  }
  if (incompleteness !== undefined)
    return headline('', ...missingResultLines(nightly), ...remaining, ...otherLines(0));
  if (missing !== undefined)
    return headline(`Inconclusive: ${missing}.`, ...moreMissing, ...remaining, ...others);
  if (nightVerdict(nightly, true) === 'unknown') {
    const checks = counted(inconclusive, 'check was', 'checks were');
    const sentence =
      total('ok') === 0 ? 'No check passed in the latest nightly run.' : `${checks} inconclusive.`;
    return headline(sentence, ...remaining, ...otherLines(0));
  }
  if (ongoing.length > 0) {
    const count = counted(ongoing.length, 'earlier finding remains', 'earlier findings remain');
    return headline(`No new findings; ${count} on ${targetsOf(ongoing)}.`, ...others);
  }
  const [checks, targets] = [counted(total('ok'), 'check'), counted(ranTargets.length, 'target')];
  return headline(`No new findings: ${checks} passed on ${targets}.`, ...others);
}

/** Returns the store versions (by target) and machine properties (by name) of a nightly run. */
function environmentOf({ runs }: Night): ReadonlyMap<string, string> {
  const all = runs.flatMap(({ label, target, environment = {} }) => [
    ...(target.version === undefined ? [] : [[label, target.version] as const]),
    ...Object.entries(environment),
  ]);
  const textOf = (pairs: typeof all): string =>
    [...new Set(pairs.map(([, value]) => value))].sort().join(', ');
  return new Map(
    [...Map.groupBy(all, ([name]) => name)].map(([name, pairs]) => [name, textOf(pairs)]),
  );
}

/** Lists differences between the last two nightly runs, such as `etcd 3.6: 3.6.16 → 3.6.17`. */
export function environmentChanges({ nights }: Nights): readonly string[] {
  const [previousNight, lastNight] = nights.slice(-2).map(environmentOf);
  return [...(lastNight ?? [])].flatMap(([name, value]) => {
    const oldValue = previousNight?.get(name) ?? value;
    return oldValue === value ? [] : [`${name}: ${oldValue} → ${value}`];
  });
}
