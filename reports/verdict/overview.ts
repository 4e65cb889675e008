/** Summarizes a run: verdict counts per workload, and why checks were inconclusive or skipped. */
import { splitCheckName, checkNameOf } from '../result/checkNames';
import { groupDigits, verdictLabels, type PropertyResult, type Verdict } from '../result/runReport';
import { legacySummary } from './legacy/upgrade';

const verdicts = ['ok', 'fail', 'unknown', 'skipped'] as const;

function partOf(property: PropertyResult): string {
  const { part, rule } = splitCheckName(checkNameOf(property));
  if (part !== undefined) return part;
  if (rule.startsWith('watch-')) return 'watches';
  return /^(?:requests|simulation)\b/.exec(rule)?.[0] ?? 'whole run';
}

export function hasTargets(properties: readonly PropertyResult[]): boolean {
  return new Set(properties.flatMap(({ target }) => target ?? [])).size > 1;
}

/** Sums the operations of all workloads, once each: a workload's checks all see the same ones. */
export function operationsOf(properties: readonly PropertyResult[]): number {
  return [...Map.groupBy(properties, (result) => `${result.target} ${partOf(result)}`).values()]
    .map((part) => part.reduce((max, { evidence }) => Math.max(max, evidence.operations ?? 0), 0))
    .reduce((sum, count) => sum + count, 0);
}

/**
 * Returns the verdict counts as a table: one row per workload, or per target if there are several.
 * If that exceeds `rowsMax`, the rows with the fewest problems are merged into the last.
 */
export function partTable(
  properties: readonly PropertyResult[],
  rowsMax = Infinity,
): readonly (readonly string[])[] {
  const isByTarget = hasTargets(properties);
  const parts = [
    ...Map.groupBy(properties, (other) => (isByTarget && other.target) || partOf(other)),
  ];
  const count = (part: readonly PropertyResult[], wantedVerdict: Verdict): number =>
    part.filter(({ verdict }) => verdict === wantedVerdict).length;
  if (parts.length > rowsMax) {
    parts.sort(
      ([, a], [, b]) =>
        count(b, 'fail') - count(a, 'fail') || count(b, 'unknown') - count(a, 'unknown'),
    );
    const overflow = parts.splice(rowsMax - 1);
    parts.push([`${overflow.length} others`, overflow.flatMap(([, part]) => part)]);
  }
  const rows = parts.map(([name, part]) => {
    const counts = [...verdicts.map((verdict) => count(part, verdict)), operationsOf(part)];
    return [name, ...counts.map((n) => (n === 0 ? '-' : groupDigits(n)))];
  });
  return [['', ...verdicts.map((verdict) => verdictLabels[verdict]), 'operations'], ...rows];
}

function shortReason(property: PropertyResult): string {
  return property.summary ?? legacySummary(property);
}

/** Lists why checks were inconclusive or skipped, commonest first, merging similar reasons. */
export function reasonsOf(
  properties: readonly PropertyResult[],
  wantedVerdict: 'unknown' | 'skipped',
): readonly string[] {
  // List the check for rejected requests first, since they often cause the other reasons.
  const isRejection = ([first]: readonly PropertyResult[]): number =>
    Number(splitCheckName(checkNameOf(first!)).rule === 'refused');
  const matchingResults = properties.filter(({ verdict }) => verdict === wantedVerdict);
  const patternOf = (result: PropertyResult) =>
    shortReason(result).replaceAll(/\d[\d.,\u00a0]*/g, '#');
  return [...Map.groupBy(matchingResults, patternOf).values()]
    .sort((a, b) => isRejection(b) - isRejection(a) || b.length - a.length)
    .map(([first, ...others]) => {
      const reason = shortReason(first!);
      if (wantedVerdict === 'skipped') return `${reason} (${others.length + 1})`;
      const similarNote = others.length === 0 ? '' : ` (and ${others.length} similar)`;
      return `${first!.id}: ${reason}${similarNote}`;
    });
}
