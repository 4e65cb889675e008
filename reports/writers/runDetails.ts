/** Renders a run's notes, the command that repeats it, and its long tables, which are collapsed. */
import { pastable } from '../invocation';
import { formatSeconds, groupDigits, memberLines, type RunReport } from '../runReport';
import { copyable } from './findingDetails';
import { summarizeHistory } from './json';
import { collapsible, html, type Markup } from './markup';
import { table } from './table';
import { labelledFaults } from './timelineSection';

/** Notes beyond this number are collapsed. A merged report has those of all its runs. */
const NOTES_SHOWN_MAX = 3;

export function notesSection({ notes }: RunReport): Markup | undefined {
  const items = [...new Set(notes)].map((note) => html`<li>${note}</li>`);
  if (items.length === 0) return undefined;
  const list = (entries: readonly Markup[]): Markup =>
    html`<ul class="remarks">
      ${entries}
    </ul>`;
  const rest = items.slice(NOTES_SHOWN_MAX);
  return html`<section id="notes">
    <h2>Notes</h2>
    ${list(items.slice(0, NOTES_SHOWN_MAX))}
    ${rest.length === 0 ? undefined : collapsible(`More notes (${rest.length})`, list(rest))}
  </section>`;
}

function faultTable({ histories, faults }: RunReport): Markup | undefined {
  const rows = histories.flatMap((named) =>
    labelledFaults(named, faults).map(({ label, colour, targets, start, end, failure }) => {
      const recoveryText = end === Infinity ? 'not healed' : formatSeconds((end - start) / 1e9);
      const overlapCount = named.history.operations.reduce(
        (sum, { call, return: ret }) => sum + (call <= end && ret >= start ? 1 : 0),
        0,
      );
      return [
        html`<span class="swatch" style="background:${colour}"></span>${label}`,
        targets.join(', '),
        named.name,
        `${(start / 1e9).toFixed(2)} s`,
        failure ?? recoveryText,
        groupDigits(overlapCount),
      ];
    }),
  );
  if (rows.length === 0) return undefined;
  const columns = [
    { title: 'fault' },
    { title: 'members' },
    { title: 'history', look: 'muted small' },
    { title: 'at', look: 'number' },
    { title: 'time to recovery', look: 'number' },
    { title: 'overlapping operations', look: 'number' },
  ];
  const content = html`<div class="figures">${table(columns, rows)}</div>`;
  return collapsible(`Injected faults (${groupDigits(rows.length)})`, content);
}

function operationCountTable({ histories }: RunReport): Markup | undefined {
  if (histories.length === 0) return undefined;
  const rows = histories.map((named) => {
    const { name, file, operations, ok, fail, info, racing } = summarizeHistory(named);
    const nameCell = file === undefined ? name : html`<a href="${file}">${name}</a>`;
    const counts = [operations, ok, fail, info, racing];
    return [nameCell, ...counts.map((count) => groupDigits(count))];
  });
  const titles = ['operations', 'ok', 'failed', 'unknown', 'during a fault'];
  const columns = [{ title: 'history' }, ...titles.map((title) => ({ title, look: 'number' }))];
  const content = html`<div class="figures">${table(columns, rows)}</div>`;
  return collapsible(`Histories (${histories.length})`, content);
}

function configuration({ target, environment }: RunReport): Markup {
  const facts = Object.entries({ target: target.how, ...environment });
  const versions = memberLines(target).map((line) => html`<p class="small">Versions: ${line}</p>`);
  return collapsible(
    'Configuration',
    html`${table([{ look: 'muted' }, {}], facts, { isSmall: true })} ${versions}`,
  );
}

export function runSection(report: RunReport): Markup {
  return html`<section id="run" class="folds">
    <h2>Run</h2>
    ${copyable(pastable(report.command), 'the command that repeats the run')} ${faultTable(report)}
    ${operationCountTable(report)} ${configuration(report)}
  </section>`;
}
