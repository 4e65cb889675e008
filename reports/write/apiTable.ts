/** The conformance table of a store, for a terminal, a README and a page. */
import { rankOf } from '../../models/check';
import { escapeMarkdown } from '../../src/base/helpers/escapes';
import { capitalized, counted, listed, plural } from '../../src/base/helpers/words';
import { COLUMNS_DEFAULT, fitLines, hanging, wrap } from '../../src/base/helpers/wrap';
import {
  isFailedRow,
  unacceptedCount,
  type ApiResult,
  type ApiRows,
  type ApiTableRow,
} from '../result/apiRows';
import {
  baselineHeadline,
  changeSections,
  changesHeading,
  describeRecord,
  type Changes,
} from '../result/changeText';
import { plainPage } from './html/assets';
import type { BaselineComparison } from '../result/runReport';
import { printable } from './terminal';
import { changeLines, changeMarkdown, changeMarkup } from './changeLists';
import { collapsible, pill, section, tag, tags, type Markup } from './html/markup';
import { table } from './html/table';

export interface ApiTable extends ApiRows {
  /** Set by `--baseline`. */
  readonly baseline?: BaselineComparison;
  /** Set by `--known`, if that has a stored record. */
  readonly sinceRecord?: BaselineComparison;
  /** Why a comparison is incomplete, if it is. */
  readonly doubt?: string;
}

/** The label of each result, its CSS class, which reuses the verdict colours, and its mark. */
const looks: Readonly<Record<ApiResult, { label: string; look: string; mark: string }>> = {
  works: { label: 'works', look: 'ok', mark: '✅' },
  differs: { label: 'differs from etcd', look: 'unknown', mark: '🔸' },
  unsupported: { label: 'unsupported', look: 'unknown', mark: '➖' },
  wrong: { label: 'wrong', look: 'fail', mark: '❌' },
  noResponse: { label: 'no response', look: 'fail', mark: '❌' },
  notTested: { label: 'not tested', look: 'skipped', mark: '❔' },
};
const apiNames = { etcd: 'the etcd API', kubernetes: "Kubernetes' part of the etcd API" };
/** The overview names this many rows that are wrong. The table has all of them. */
const NAMED_MAX = 5;

/** Counts the results: `40 of 75 rows work, 30 unsupported, 5 wrong`. */
function tally(results: readonly ApiResult[]): string {
  const count = (wanted: string): number => results.filter((one) => one === wanted).length;
  const others = Object.entries(looks).flatMap(([result, { label }]) =>
    result === 'works' || count(result) === 0
      ? []
      : `${count(result)} ${result === 'differs' ? 'different from etcd' : label}`,
  );
  const rows = results.length === 1 ? '1 row works' : `${results.length} rows work`;
  return [`${count('works')} of ${rows}`, ...others].join(', ');
}

function storeOf({ target, version }: ApiTable): string {
  return `${target} ${version}`.trim();
}

function titleOf(api: ApiTable): string {
  return `${capitalized(apiNames[api.profile])} on ${storeOf(api)}`;
}

function coverageOf({ kubernetesVersions: versions }: ApiTable): string | undefined {
  return versions && `The rows cover Kubernetes ${listed(versions)}`;
}

function changesOf(api: ApiTable): Changes {
  const { baseline, sinceRecord = baseline, doubt, target: name, version } = api;
  return sinceRecord ? { baseline: sinceRecord, target: { name, version }, doubt } : {};
}

/** Returns the counts, those of the baseline, and the failures that belong to no row. */
function summaryOf(api: ApiTable): readonly string[] {
  const { findings, incidents, stopReason } = api;
  const knownCount = findings.filter(({ known }) => known !== undefined).length;
  const { record } = changesOf(api).baseline ?? {};
  const newCount = unacceptedCount(api);
  const headline = baselineHeadline(changesOf(api), api.sinceRecord && 'the stored record') ?? '';
  const before = findings.flatMap((row) => row.before ?? []);
  return [
    ...incidents.map(
      ({ observed, known }) =>
        `No single row causes this: ${observed}${known ? `; known: ${known}` : ''}`,
    ),
    coverageOf(api),
    stopReason && `Not all rows were tested: ${stopReason}`,
    knownCount > 0 && `Accepted as known: ${counted(knownCount, 'failed row')}`,
    before.length > 0 && `The baseline: ${tally(before)}`,
    findings.length > 0 && `${storeOf(api)}: ${tally(findings.map(({ result }) => result))}`,
    record && describeRecord(record),
    api.sinceRecord && newCount > 0
      ? `Not accepted: ${counted(newCount, 'failure')} in the table. Beside that: ${headline}`
      : capitalized(headline),
  ].filter((line): line is string => Boolean(line));
}

function labelOf({ result, before = result }: ApiTableRow): string {
  return looks[result].label + (before === result ? '' : ` (was: ${looks[before].label})`);
}

function noteOf({ how, defect, sameAs, dependents, known }: ApiTableRow): string {
  const reliance =
    dependents &&
    (dependents.length === 0
      ? "neither etcd's client nor Kubernetes is known to depend on this"
      : `${listed(dependents)} ${plural(dependents.length, 'depends', 'depend')} on this`);
  const cause = defect && `${defect}${sameAs ? ', as in an earlier row' : ''}`;
  return [cause, how, reliance, known && `known: ${known}`].filter(Boolean).join('; ');
}

function worstFirst({ findings }: ApiTable): readonly ApiTableRow[] {
  return findings.toSorted((a, b) => rankOf(a.category ?? 'api') - rankOf(b.category ?? 'api'));
}

function areasOf({ findings }: ApiTable): readonly (readonly [string, readonly ApiTableRow[]])[] {
  return [...Map.groupBy(findings, ({ area }) => area)];
}

/** Says what works and in which areas. */
export function apiOverview(api: ApiTable): readonly string[] {
  const counts = `In ${apiNames[api.profile]}, ${tally(api.findings.map(({ result }) => result))}`;
  const coverage = api.kubernetesVersions ? ` ${coverageOf(api)}.` : '';
  const areas = areasOf(api).map(([area, rows]) => {
    return `${area} ${rows.filter(({ result }) => result === 'works').length} of ${rows.length}`;
  });
  const failures = (['wrong', 'noResponse'] as const).flatMap((wanted) => {
    const titles = worstFirst(api).flatMap(({ result, area, title }) =>
      result === wanted ? `"${area}: ${title}"` : [],
    );
    return titles.length === 0
      ? []
      : `${capitalized(looks[wanted].label)}: ${listed(titles, NAMED_MAX)}.`;
  });
  return [`${counts} (${areas.join('; ')}).${coverage}`, ...failures];
}

/** Renders the table for a terminal or a text file, with the failed rows and the summary last. */
export function apiText(api: ApiTable, columns = COLUMNS_DEFAULT): string {
  const width = Math.max(...api.findings.map(({ result }) => looks[result].label.length));
  const titleLines = ({ result, sameAs }: ApiTableRow, title: string): readonly string[] =>
    hanging(`  ${(sameAs ? 'same' : looks[result].label).padEnd(width)}  `, title, columns);
  const noteLines = (row: ApiTableRow): readonly string[] =>
    row.how === undefined
      ? []
      : hanging(' '.repeat(width + 6), `${printable(noteOf(row))} [${row.source.name}]`, columns);
  const failed = worstFirst(api).filter((row) => isFailedRow(row, api.profile) && !row.known);
  const lines = areasOf(api).flatMap(([area, rows]) => [
    area,
    ...rows.flatMap((row) => [
      ...titleLines(row, row.title),
      ...(failed.includes(row) ? [] : noteLines(row)),
      ...(row.trace ?? []).map((line) => `    ${printable(line)}`),
    ]),
    '',
  ]);
  const byDefect = Map.groupBy(failed, ({ what, sameAs = what }) => sameAs);
  const failures = [...byDefect.values()]
    .flatMap((rows) => rows.toSorted((a, b) => Number('sameAs' in a) - Number('sameAs' in b)))
    .flatMap((row) => [
      ...titleLines(row, `${row.area}: ${row.title}`),
      ...(row.sameAs && failed.some(({ what }) => what === row.sameAs) ? [] : noteLines(row)),
    ]);
  if (failed.length > 0) lines.push(`${counted(failed.length, 'row')} failed`, ...failures, '');
  const changes = changeSections(changesOf(api))
    .filter(({ kind }) => kind !== 'skipped')
    .flatMap((list) => [...changeLines(list, columns, false), '']);
  const traces = api.incidents.flatMap((incident) => [
    ...incident.lines.map((line) => fitLines(printable(line), columns)),
    '',
  ]);
  // With a baseline, the lists say all that is wrong, and the table would bury them.
  const body = api.baseline
    ? [printable(changesHeading(changesOf(api))), '', ...changes]
    : [...lines, ...changes];
  const summary = summaryOf(api).flatMap((line) => wrap(printable(line), columns));
  return `${[...body, ...traces, ...summary].join('\n')}\n`;
}

/** Renders the table for a README. It has no date, so it changes only when the store does. */
export function apiMarkdown({ sinceRecord: _, ...api }: ApiTable): string {
  const rowOf = (row: ApiTableRow): string => {
    const { title, result, source } = row;
    const cells = [title, `${looks[result].mark} ${labelOf(row)}`, noteOf(row)].map(escapeMarkdown);
    return `| ${cells.join(' | ')} | [${escapeMarkdown(source.name)}](${source.url}) |`;
  };
  const head = ['| Behaviour | Result | Note | Source |', '| --- | --- | --- | --- |'];
  return [
    `## ${escapeMarkdown(titleOf(api))}`,
    ...summaryOf(api).flatMap((line) => ['', `${escapeMarkdown(line)}.`]),
    ...changeSections(changesOf(api)).flatMap(changeMarkdown),
    ...areasOf(api).flatMap(([area, rows]) => [
      '',
      `### ${capitalized(area)}`,
      '',
      ...head,
      ...rows.map(rowOf),
    ]),
    '',
  ].join('\n');
}

function tableOf(rows: readonly ApiTableRow[]): Markup {
  const columns = ['behaviour', 'result', { title: 'note', look: 'muted' }, 'source'];
  const cellsOf = (row: ApiTableRow) => {
    const { title, result, source } = row;
    return [
      title,
      pill(looks[result].look, labelOf(row)),
      noteOf(row),
      tag('a', source.name, { href: source.url }),
    ];
  };
  return table(columns, rows.map(cellsOf));
}

/** Renders the table as a section of a run's page. */
export function apiSection(api: ApiTable): Markup {
  const tables = areasOf(api).map(([area, rows]) => [tag('h3', capitalized(area)), tableOf(rows)]);
  const content = [tags('p', apiOverview(api)), collapsible('The conformance table', tables)];
  return section('What works', content, { id: 'conformance' });
}

/** Renders the table as a self-contained HTML page. */
export function apiPage(api: ApiTable): string {
  return plainPage(
    `etcd API · ${api.target}`,
    tag('header', [tag('h1', titleOf(api)), tags('p', summaryOf(api))]),
    changeMarkup(changesOf(api)),
    areasOf(api).map(([area, rows]) => section(area, tableOf(rows))),
  );
}
