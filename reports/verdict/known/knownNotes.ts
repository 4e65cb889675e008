/** Tells the user which entries of known.yaml have expired, match nothing, or are not needed. */
import { listed } from '../../../src/base/helpers/words';
import type { PropertyResult } from '../../result/runReport';
import { unlistedAllocation } from './bounds';
import {
  describeExpiry,
  isCurrent,
  isFitting,
  isForTarget,
  targetNameIn,
  wideMatchIn,
  type KnownFailure,
  type MarkableReport,
  type Match,
} from './knownFailures';
import { whyUnmatchable } from './knownNames';

const LISTED_MAX = 5;

export function notesOn(
  report: MarkableReport,
  known: readonly KnownFailure[],
  matches: ReadonlyMap<PropertyResult, readonly Match[]>,
  today: string,
): readonly string[] {
  const used = [...matches.values()].flat().map(({ entry }) => entry);
  const targets = [
    report.target.name,
    ...report.properties.map((one) => targetNameIn(one, report)),
  ];
  const unused = known.filter(
    (entry) => !used.includes(entry) && targets.some((target) => isForTarget(entry, target)),
  );
  const unseen = unused.flatMap((entry) => (whyUnmatchable(entry) ? [] : (entry.finding ?? [])));
  return [
    ...[...matches].flatMap(([result, own]) =>
      relevantTo(result, own).flatMap((match) => noteOn(match, result, today) ?? []),
    ),
    ...wideNotes(matches, today),
    ...unmatchableNotes(unused),
    ...unused.flatMap(({ finding, promise }) =>
      promise && !finding ? `known failure ${promise} matches no check of this run` : [],
    ),
    ...(unseen[0] ? [`known failures not seen in this run: ${listed(unseen, LISTED_MAX)}`] : []),
  ];
}

/** An exceeded entry needs no note if another one accepts the result, or describes its leak. */
function relevantTo({ finding }: PropertyResult, matches: readonly Match[]): readonly Match[] {
  if (matches.some(isFitting)) return matches.filter(({ excess }) => excess === undefined);
  const ofThisLeak = matches.filter(
    ({ entry }) => unlistedAllocation(entry, finding) === undefined,
  );
  return ofThisLeak.length > 0 ? ofThisLeak : matches;
}

function noteOn(
  { entry, name, isRefuted, excess }: Match,
  result: PropertyResult,
  today: string,
): string | undefined {
  const { id, verdict, finding } = result;
  if (isRefuted && !entry.release)
    return (
      `the known failure ${name} accepts nothing, because its plans pass: ` +
      `delete it and its plans`
    );
  if (verdict === 'ok' && !name.includes('*'))
    return `${id} passed: remove its known failure entry, unless the failure depends on timing`;
  if (verdict !== 'fail') return undefined;
  if (!isCurrent(entry, today)) return describeExpiry(entry);
  if (excess !== undefined) return `the known failure ${name} no longer applies, because ${excess}`;
  if (!finding?.crash || !/^requests\b[^*]*$|-\d+$/.test(entry.promise ?? '')) return undefined;
  return (
    `the known failure ${name} matches crashes by the order in which they are found, so it ` +
    'can hide a new one: delete it, and run with --update-known'
  );
}

function wideNotes(
  matches: ReadonlyMap<PropertyResult, readonly Match[]>,
  today: string,
): readonly string[] {
  const accepted = [...matches].flatMap(([{ finding }, own]) => {
    const match = wideMatchIn(own, today);
    return match ? { name: match.name, title: finding!.title } : [];
  });
  return [...Map.groupBy(accepted, ({ name }) => name)].map(([name, own]) => {
    const titles = [...new Set(own.map(({ title }) => `"${title}"`))];
    return (
      `warning: the known failure ${name} would also accept worse defects; narrow it with ` +
      `--update-known. It has accepted ${listed(titles, Infinity)}`
    );
  });
}

export function unmatchableNotes(entries: readonly KnownFailure[]): readonly string[] {
  return entries.flatMap((entry) => {
    const reason = whyUnmatchable(entry);
    return reason ? `the known failure ${entry.finding} can match nothing: ${reason}` : [];
  });
}
