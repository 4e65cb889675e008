/** Renders a matrix of checks by workload. Checks that only one workload has are listed below. */
import { splitCheckName, plainTitle, checkNameOf } from '../../result/checkNames';
import { evidencePhrases, type PropertyResult } from '../../result/runReport';
import { html, type Markup, tag } from './markup';
import { table } from './table';

export interface MatrixEntry {
  readonly property: PropertyResult;
  /** A CSS class of the page: `ok`, `broken`, `new`, `known`, `unknown` or `skipped`. */
  readonly state: string;
  /** The state in words, for the legend and the tooltip. */
  readonly label: string;
  /** Link to the details of the result, unless they are private. */
  readonly href: string | undefined;
}

const WHOLE_RUN = 'whole run';

interface Row {
  readonly title: string;
  readonly cells: Map<string, MatrixEntry>;
}

/** Row titles for checks whose own title differs by workload or is unclear without the docs. */
const commonTitles: ReadonlyMap<string, string> = new Map([
  ['linearizable', 'Operations take effect one at a time, in real-time order'],
  ['revisions-cluster', 'Revisions never decrease, whichever member responds'],
  ['available', 'Every member serves reads in time at the end of the run'],
  ['exercised', 'The workload did enough work to test the store'],
]);

function rowsOf(entries: readonly MatrixEntry[]): readonly Row[] {
  const rows = new Map<string, Row>();
  for (const entry of entries) {
    const { part = WHOLE_RUN, rule } = splitCheckName(checkNameOf(entry.property));
    const title = commonTitles.get(rule) ?? plainTitle(entry.property);
    const key = `${rule} ${title}`;
    if (!rows.has(key)) rows.set(key, { title, cells: new Map() });
    rows.get(key)!.cells.set(part, entry);
  }
  return [...rows.values()];
}

function dot(entry: MatrixEntry | undefined, column: string): Markup | undefined {
  if (entry === undefined) return undefined;
  const { property, state, label, href } = entry;
  // The page may be public, and the reason for a crash can quote its request.
  const reason = property.finding?.crash ? property.finding.title : property.reason;
  const reasonSuffix = state === 'ok' || reason === undefined ? '' : `: ${reason}`;
  const evidence = evidencePhrases(property.evidence).join(', ');
  const description = `${column}: ${plainTitle(property)}: ${label}${reasonSuffix}`.slice(0, 400);
  const tooltip = evidence === '' ? description : `${description} (${evidence})`;
  const image = { role: 'img', 'aria-label': label };
  return state === 'ok' || state === 'skipped' || href === undefined
    ? tag(`i.${state}`, '', { title: tooltip, ...image })
    : tag('a', tag(`i.${state}`, '', image), { href, title: tooltip });
}

/** Whether there is more than one workload, so that a matrix is shorter than a list. */
export function hasSeveralWorkloads(properties: readonly PropertyResult[]): boolean {
  return (
    new Set(properties.flatMap((result) => splitCheckName(checkNameOf(result)).part ?? [])).size > 1
  );
}

function columnsOf(rows: readonly Row[]): readonly string[] {
  return [...new Set(rows.flatMap(({ cells }) => [...cells.keys()]))];
}

export function checkMatrix(entries: readonly MatrixEntry[]): Markup {
  const rows = rowsOf(entries);
  const singleWorkloadRows = rows.filter(({ cells }) => cells.size === 1);
  const lists = columnsOf(singleWorkloadRows).map((part) => {
    const items = singleWorkloadRows
      .filter(({ cells }) => cells.has(part))
      .map(({ title, cells }) => html`<li><span>${dot(cells.get(part), part)}</span>${title}</li>`);
    return [tag('h3', part), tag('ul.promises', items)];
  });
  const legend = [...new Map(entries.map(({ state, label }) => [state, label]))].map(
    ([state, label]) => html`<span><i class="${state}"></i>${label}</span>`,
  );
  return html`<p class="legend dots">${legend}</p>
    ${sharedTable(rows.filter(({ cells }) => cells.size > 1))} ${lists}`;
}

function sharedTable(rows: readonly Row[]): Markup | undefined {
  if (rows.length === 0) return undefined;
  const parts = columnsOf(rows);
  return table(
    [{ isHeader: true }, ...parts.map((part) => ({ title: tag('span', part) }))],
    rows.map(({ title, cells }) => [title, ...parts.map((part) => dot(cells.get(part), part))]),
    { look: 'matrix' },
  );
}
