/** Renders a run's notes, the command that repeats it, and its long tables, which are collapsed. */
import { pastable } from '../../result/invocation';
import { formatSeconds, groupDigits, memberLines, type RunReport } from '../../result/runReport';
import { copyable } from './findingDetails';
import { summarizeHistory } from '../json';
import { collapsible, html, type Markup, tags, tag, section } from './markup';
import { table, numeric } from './table';
import { labelledFaults } from './timelineSection';
import { swatch } from './pictureControls';
import { countDuringFaults } from '../../result/faultWindows';

/** Notes beyond this number are collapsed. A merged report has those of all its runs. */
const NOTES_SHOWN_MAX = 3;

export function notesSection({ notes }: RunReport): Markup | undefined {
  const shown = tags('li', [...new Set(notes)]);
  const rest = shown.slice(NOTES_SHOWN_MAX);
  const more = rest[0] && collapsible(`More notes (${rest.length})`, tag('ul.remarks', rest));
  const list = tag('ul.remarks', shown.slice(0, NOTES_SHOWN_MAX));
  return shown[0] && section('Notes', [list, more], { id: 'notes' });
}

function faultTable({ histories, faults }: RunReport): Markup | undefined {
  const rows = histories.flatMap((named) =>
    labelledFaults(named, faults).map(({ label, colour, targets, start, end, failure }) => {
      const recoveryText = end === Infinity ? 'not healed' : formatSeconds((end - start) / 1e9);
      return [
        swatch(colour, label),
        targets.join(', '),
        named.name,
        `${(start / 1e9).toFixed(2)} s`,
        failure ?? recoveryText,
        groupDigits(countDuringFaults(named.history.operations, [{ start, end }])),
      ];
    }),
  );
  if (rows.length === 0) return undefined;
  const figures = numeric('at', 'time to recovery', 'overlapping operations');
  const columns = ['fault', 'members', { title: 'history', look: 'muted small' }, ...figures];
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
  const columns = [
    'history',
    ...numeric('operations', 'ok', 'failed', 'unknown', 'during a fault'),
  ];
  const content = html`<div class="figures">${table(columns, rows)}</div>`;
  return collapsible(`Histories (${histories.length})`, content);
}

export function runSection(report: RunReport): Markup {
  const { target, environment, command } = report;
  const facts = Object.entries({ target: target.how, ...environment });
  const versions = memberLines(target).map((line) => tag('p.small', `Versions: ${line}`));
  const content = [
    copyable(pastable(command), 'the command that repeats the run'),
    faultTable(report),
    operationCountTable(report),
    collapsible('Configuration', [table([{ look: 'muted' }], facts, { look: 'small' }), versions]),
  ];
  return section('Run', content, { id: 'run', class: 'folds' });
}
