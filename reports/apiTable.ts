/**
 * A compatibility table that shows how a store responds to each call and option of the etcd API.
 */
import { COLUMNS_DEFAULT, hanging, wrap } from '../src/basics/wrap';
import { capitalized } from '../src/basics/words';
import type { BaselineComparison } from './runReport';
import { baselineHeadline, changeSections } from './changeText';
import { printable } from './terminal';
import { changeLines, changeMarkup } from './writers/changeLists';
import { pill, tag, tags, section } from './writers/markup';
import { table } from './writers/table';
import { plainPage } from './page/assets';
import { groupBy } from '../src/basics/lists';

/** How a response compares with etcd's. `other`: different or missing. `notAsked`: not sent. */
export type ApiOutcome = 'etcd' | 'refused' | 'other' | 'notAsked';

export interface ApiTableRow {
  readonly area: string;
  /** The stable id of the request that this row tests. */
  readonly what: string;
  readonly title: string;
  readonly answer: ApiOutcome;
  /** How the response differs, or why the request was rejected or not sent. */
  readonly how?: string;
}

export interface ApiTable {
  readonly target: string;
  /** The version that the store reports; empty if it reports none. */
  readonly version: string;
  readonly findings: readonly ApiTableRow[];
  /** Set by `--baseline`. */
  readonly baseline?: BaselineComparison;
}

/** The label of each outcome, and its CSS class, which reuses the verdict colours. */
const outcomes: Readonly<Record<ApiOutcome, { label: string; look: string }>> = {
  etcd: { label: 'same as etcd', look: 'ok' },
  refused: { label: 'rejected', look: 'unknown' },
  other: { label: 'different', look: 'fail' },
  notAsked: { label: 'not tested', look: 'skipped' },
};

/** Counts the outcomes: `kine 3.6.11: 40 of 75 same as etcd, 30 rejected, 5 different`. */
export function apiSummary({ findings, target, version }: ApiTable): string {
  const count = (answer: ApiOutcome): number =>
    findings.filter((row) => row.answer === answer).length;
  const tally = (['refused', 'other', 'notAsked'] as const).flatMap((answer) =>
    count(answer) === 0 ? [] : [`${count(answer)} ${outcomes[answer].label}`],
  );
  const name = version === '' ? target : `${target} ${version}`;
  return `${name}: ${[`${count('etcd')} of ${findings.length} same as etcd`, ...tally].join(', ')}`;
}

/** Renders the API compatibility table for a terminal or a text file. It ends with the summary. */
export function apiText(api: ApiTable, columns = COLUMNS_DEFAULT): string {
  const width = Math.max(...Object.values(outcomes).map(({ label }) => label.length));
  const lines = [...groupBy(api.findings, ({ area }) => area)].flatMap(([area, findings]) => [
    area,
    ...findings.flatMap(({ title, answer, how }) => [
      ...hanging(`  ${outcomes[answer].label.padEnd(width)}  `, title, columns),
      ...(how === undefined ? [] : hanging(' '.repeat(width + 6), printable(how), columns)),
    ]),
    '',
  ]);
  const changes = changeSections(api).flatMap((list) => [...changeLines(list, columns, true), '']);
  const closing = [apiSummary(api), capitalized(baselineHeadline(api) ?? '')].filter(Boolean);
  // With a baseline, the lists say all that is wrong, and the table would bury them.
  const body = api.baseline ? changes : lines;
  return `${[...body, ...closing.flatMap((line) => wrap(printable(line), columns))].join('\n')}\n`;
}

/** Renders the API compatibility table as a self-contained HTML page. */
export function apiPage(api: ApiTable): string {
  const columns = ['request', 'result', { title: 'note', look: 'muted' }];
  const rowOf = ({ title, answer, how }: ApiTableRow) => {
    return [title, pill(outcomes[answer].look, outcomes[answer].label), how];
  };
  const areas = [...groupBy(api.findings, ({ area }) => area)];
  const title = `The etcd API on ${api.target} ${api.version}`;
  return plainPage(
    `etcd API · ${api.target}`,
    tag('header', [
      tag('h1', title),
      tags('p', [baselineHeadline(api), apiSummary(api)].filter(Boolean)),
    ]),
    changeMarkup(changeSections(api)),
    areas.map(([area, rows]) => section(area, table(columns, rows.map(rowOf)))),
  );
}
