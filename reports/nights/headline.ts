/** What the nightly report says first: its headline, missing results, and changed versions. */
import { counted, listed } from '../../src/basics/words';
import { splitCheckName } from '../checkNames';
import { missingReasonsIn } from './missing';
import { nightlyFindings } from './findings';
import {
  countOf,
  isConclusive,
  nightStateOf,
  wasConclusive,
  type Nights,
  type TargetNights,
  type Night,
} from './nights';
import { groupBy } from '../../src/basics/lists';

export interface NightHeadline {
  /** The verdict that determines the headline's colour. */
  readonly tone: 'fail' | 'unknown' | 'ok';
  readonly sentence: string;
  /** Further facts to show below the headline, one sentence each. */
  readonly details: readonly string[];
}

/** Returns a sentence for each result that is missing from the latest nightly run. */
export function missingResultLines({ nights, targets }: Nights): readonly string[] {
  const last = nights.length - 1;
  const missing = nights.at(-1)?.missing ?? [];
  const absentTargets = targets
    .filter((target) => nightStateOf(target, last) === undefined && wasConclusive(target, last - 1))
    .map(({ target }) => `${target} produced no result, unlike in the previous nightly run`);
  const inconclusive = targets
    .filter(({ target }) => !missing.some((run) => run.target === target))
    .flatMap((target) =>
      newlyInconclusiveTests(target, last).map(
        (part) => `${target.target}: all checks in ${part} were inconclusive`,
      ),
    );
  const runs = missing.map(({ name, target }) =>
    target === undefined ? `${name} produced no result` : `${target}: ${name} produced no result`,
  );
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

export function nightHeadline(nightly: Nights): NightHeadline {
  const last = nightly.nights.length - 1;
  const ranTargets = nightly.targets.filter((target) => nightStateOf(target, last) !== undefined);
  const total = (state: Parameters<typeof countOf>[2]): number =>
    ranTargets.reduce((sum, target) => sum + countOf(target, last, state), 0);
  const missing = missingResultLines(nightly);
  const newFindings = nightlyFindings(nightly, 'new');
  const ongoing = nightlyFindings(nightly, 'broken');
  const knownCount = total('known');
  const inconclusive = total('unknown');
  const passed = total('ok');
  const targetsOf = (findings: typeof newFindings): string =>
    listed([...new Set(findings.map(({ target }) => target))], 4);
  const fixedCount = ranTargets.flatMap(({ fixed }) => fixed).length;
  const fixedLines = fixedCount > 0 ? [`${counted(fixedCount, 'finding')} fixed`] : [];
  const otherLines = [
    ...missing,
    ...fixedLines,
    ...missingReasonsIn(nightly.nights.at(-1)?.runs ?? []).map((reason) => `Reason: ${reason}`),
    ...(inconclusive > 0 ? [counted(inconclusive, 'inconclusive check')] : []),
    ...(knownCount > 0 ? [`${counted(knownCount, 'known failure')}`] : []),
  ];
  const remainingLines =
    ongoing.length === 0
      ? []
      : [`${counted(ongoing.length, 'earlier finding')} on ${targetsOf(ongoing)}`];
  if (newFindings.length > 0) {
    return {
      tone: 'fail',
      sentence: `${counted(newFindings.length, 'new finding')} on ${targetsOf(newFindings)}.`,
      details: [...remainingLines, ...otherLines],
    };
  }
  if (missing.length > 0) {
    return {
      tone: 'unknown',
      sentence: `No new findings, but ${missing[0]!}.`,
      details: [...missing.slice(1), ...remainingLines, ...otherLines.slice(missing.length)],
    };
  }
  if (ongoing.length > 0) {
    const remaining = counted(ongoing.length, 'earlier finding remains', 'earlier findings remain');
    const sentence = `No new findings; ${remaining} on ${targetsOf(ongoing)}.`;
    return { tone: 'fail', sentence, details: otherLines };
  }
  if (inconclusive > 0 || passed === 0) {
    const sentence =
      passed === 0
        ? 'No check passed in the latest nightly run.'
        : `No findings, but ${counted(inconclusive, 'check was', 'checks were')} inconclusive.`;
    return {
      tone: 'unknown',
      sentence,
      details: [...fixedLines, ...(knownCount > 0 ? otherLines.slice(-1) : [])],
    };
  }
  const targetCount = counted(ranTargets.length, 'target');
  const sentence = `No new findings: ${counted(passed, 'check')} passed on ${targetCount}.`;
  return { tone: 'ok', sentence, details: otherLines };
}

/** Returns the store versions (by target) and machine properties (by name) of a nightly run. */
function environmentOf({ runs }: Night): ReadonlyMap<string, string> {
  const all = runs.flatMap(({ label, target, environment = {} }) => [
    ...(target.version === undefined ? [] : [[label, target.version] as const]),
    ...Object.entries(environment),
  ]);
  const textOf = (pairs: typeof all): string =>
    [...new Set(pairs.map(([, value]) => value))].sort().join(', ');
  return new Map([...groupBy(all, ([name]) => name)].map(([name, pairs]) => [name, textOf(pairs)]));
}

/** Lists differences between the last two nightly runs, such as `etcd 3.6: 3.6.16 → 3.6.17`. */
export function environmentChanges({ nights }: Nights): readonly string[] {
  const [previousNight, lastNight] = nights.slice(-2).map(environmentOf);
  return [...(lastNight ?? [])].flatMap(([name, value]) => {
    const oldValue = previousNight?.get(name) ?? value;
    return oldValue === value ? [] : [`${name}: ${oldValue} → ${value}`];
  });
}
