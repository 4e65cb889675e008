/** The conformance table of a store, for a terminal, a README and a page. */
import { escapeMarkdown } from '../src/basics/escapes';
import { groupBy } from '../src/basics/lists';
import { capitalized, counted, listed } from '../src/basics/words';
import { COLUMNS_DEFAULT, fitLines, hanging, wrap } from '../src/basics/wrap';
import type { ApiResult, ApiRows, ApiTableRow } from './apiRows';
import { baselineHeadline, changeSections } from './changeText';
import { plainPage } from './page/assets';
import type { BaselineComparison } from './runReport';
import { printable } from './terminal';
import { changeLines, changeMarkdown, changeMarkup } from './writers/changeLists';
import { collapsible, pill, section, tag, tags, type Markup } from './writers/markup';
import { table } from './writers/table';

export interface ApiTable extends ApiRows {
  /** Set by `--baseline`. */
  readonly baseline?: BaselineComparison;
}

/** The label of each result, its CSS class, which reuses the verdict colours, and its mark. */
const looks: Readonly<Record<ApiResult, { label: string; look: string; mark: string }>> = {
  works: { label: 'works', look: 'ok', mark: '✅' },
  unsupported: { label: 'unsupported', look: 'unknown', mark: '➖' },
  wrong: { label: 'wrong', look: 'fail', mark: '❌' },
  noResponse: { label: 'no response', look: 'fail', mark: '❌' },
  notTested: { label: 'not tested', look: 'skipped', mark: '❔' },
};
const apiNames = { etcd: 'the etcd API', kubernetes: "Kubernetes' part of the etcd API" };
/** The first lines of a run name this many rows that are wrong. Its page has all of them. */
const NAMED_MAX = 5;

/** Counts the results: `40 of 75 behaviours work, 30 unsupported, 5 wrong`. */
function tally(results: readonly ApiResult[]): string {
  const count = (wanted: string): number => results.filter((one) => one === wanted).length;
  const others = Object.entries(looks).flatMap(([result, { label }]) =>
    result === 'works' || count(result) === 0 ? [] : `${count(result)} ${label}`,
  );
  return [`${count('works')} of ${counted(results.length, 'behaviour')} work`, ...others].join(
    ', ',
  );
}

function storeOf({ target, version }: ApiTable): string {
  return `${target} ${version}`.trim();
}

function titleOf(api: ApiTable): string {
  return `${capitalized(apiNames[api.profile])} on ${storeOf(api)}`;
}

/** Returns the counts, those of the baseline, and the failures that belong to no row. */
function summaryOf(api: ApiTable): readonly string[] {
  const { findings, incidents, stopReason } = api;
  const before = findings.flatMap((row) => row.before ?? []);
  return [
    ...incidents.map(({ observed }) => `No single row causes this: ${observed}`),
    stopReason && `Not all rows were tested: ${stopReason}`,
    before.length > 0 && `The baseline: ${tally(before)}`,
    `${storeOf(api)}: ${tally(findings.map(({ result }) => result))}`,
    capitalized(baselineHeadline(api) ?? ''),
  ].filter((line): line is string => Boolean(line));
}

function labelOf({ result, before = result }: ApiTableRow): string {
  return looks[result].label + (before === result ? '' : ` (was: ${looks[before].label})`);
}

function areasOf({ findings }: ApiTable): readonly (readonly [string, readonly ApiTableRow[]])[] {
  return [...groupBy(findings, ({ area }) => area)];
}

/** Says what works, for the first lines of a run's report. */
export function apiOverview(api: ApiTable): readonly string[] {
  const areas = areasOf(api).map(([area, rows]) => {
    return `${area} ${rows.filter(({ result }) => result === 'works').length} of ${rows.length}`;
  });
  const failures = (['wrong', 'noResponse'] as const).flatMap((wanted) => {
    const titles = api.findings.flatMap(({ result, area, title }) =>
      result === wanted ? `"${area}: ${title}"` : [],
    );
    return titles.length === 0
      ? []
      : `${capitalized(looks[wanted].label)}: ${listed(titles, NAMED_MAX)}.`;
  });
  const counts = tally(api.findings.map(({ result }) => result));
  return [`In ${apiNames[api.profile]}, ${counts} (${areas.join('; ')}).`, ...failures];
}

/** Renders the table for a terminal or a text file, with the summary last. */
export function apiText(api: ApiTable, columns = COLUMNS_DEFAULT): string {
  const width = Math.max(...Object.values(looks).map(({ label }) => label.length));
  const rowLines = ({ title, result, how, source }: ApiTableRow): readonly string[] => [
    ...hanging(`  ${looks[result].label.padEnd(width)}  `, title, columns),
    ...(how === undefined
      ? []
      : hanging(' '.repeat(width + 6), `${printable(how)} [${source.name}]`, columns)),
  ];
  const lines = areasOf(api).flatMap(([area, rows]) => [area, ...rows.flatMap(rowLines), '']);
  const changes = changeSections(api).flatMap((list) => [...changeLines(list, columns, true), '']);
  const traces = api.incidents.flatMap((incident) => [
    ...incident.lines.map((line) => fitLines(printable(line), columns)),
    '',
  ]);
  // With a baseline, the lists say all that is wrong, and the table would bury them.
  const body = api.baseline ? changes : lines;
  const summary = summaryOf(api).flatMap((line) => wrap(printable(line), columns));
  return `${[...body, ...traces, ...summary].join('\n')}\n`;
}

/** Renders the table for a README. It has no date, so it changes only when the store does. */
export function apiMarkdown(api: ApiTable): string {
  const rowOf = (row: ApiTableRow): string => {
    const { title, result, how = '', source } = row;
    const cells = [title, `${looks[result].mark} ${labelOf(row)}`, how].map(escapeMarkdown);
    return `| ${cells.join(' | ')} | [${escapeMarkdown(source.name)}](${source.url}) |`;
  };
  const head = ['| Behaviour | Result | Note | Source |', '| --- | --- | --- | --- |'];
  return [
    `## ${escapeMarkdown(titleOf(api))}`,
    ...summaryOf(api).flatMap((line) => ['', `${escapeMarkdown(line)}.`]),
    ...changeSections(api).flatMap(changeMarkdown),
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
    const { title, result, how, source } = row;
    return [
      title,
      pill(looks[result].look, labelOf(row)),
      how,
      tag('a', source.name, { href: source.url }),
    ];
  };
  return table(columns, rows.map(cellsOf));
}

/** Renders the table as the first section of a run's page. */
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
    changeMarkup(changeSections(api)),
    areasOf(api).map(([area, rows]) => section(area, tableOf(rows))),
  );
}
