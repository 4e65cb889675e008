/** Draws sparklines by night: of the drills, and of the test volume, which reveals a weak pass. */
import { bytesText } from '../../src/etcd/advice';
import { isDrill, isOfOwnData, timedSteps } from '../result/drills';
import type { Nights } from './nights';
import type { StoredRun } from '../result/storedRuns';
import { formatSeconds, groupDigits, faultCountOf } from '../result/runReport';
import { html, type Markup, type Content, tag, section } from '../write/html/markup';
import { sum } from '../../src/base/helpers/lists';
import { table } from '../write/html/table';

interface Measure {
  readonly title: string;
  readonly compute: (runs: readonly StoredRun[]) => number | undefined;
  readonly format: (value: number) => string;
}

const volume: readonly Measure[] = [
  {
    title: 'operations',
    compute: (runs) => sum(runs.map((r) => r.operations)),
    format: groupDigits,
  },
  { title: 'faults', compute: (runs) => sum(runs.map(faultCountOf)), format: groupDigits },
  {
    title: 'minutes',
    compute: (runs) => sum(runs.map(({ seconds }) => seconds / 60)),
    format: (value) => (value < 10 ? value.toFixed(1) : String(Math.round(value))),
  },
  {
    title: 'peak member memory',
    compute: (runs) => Math.max(...runs.map(({ memoryMiB }) => memoryMiB)) || undefined,
    format: (value) => `${groupDigits(Math.round(value))} MiB`,
  },
];

const backupSizes: readonly Measure[] = [
  { title: 'keys', compute: ([run]) => run!.drill?.keys, format: groupDigits },
  { title: 'revision', compute: ([run]) => run!.drill?.revision, format: groupDigits },
  { title: 'database', compute: ([run]) => run!.drill?.databaseBytes, format: bytesText },
  { title: 'peak member memory', compute: ([run]) => run!.drill?.memoryBytes, format: bytesText },
];

const recoveryTimes = timedSteps.map((title): Measure => ({
  title,
  compute: ([run]) => run!.drill?.seconds[title],
  format: formatSeconds,
}));

const WIDTH = 160;
const HEIGHT = 32;
const MARGIN = 3;

/** Draws a line with a dot at its end. A missing value leaves a gap. */
export function sparkline(values: readonly (number | undefined)[]): Markup {
  const peak = Math.max(...values.map((value) => value ?? 0), 1e-9);
  const step = (WIDTH - 2 * MARGIN) / Math.max(1, values.length - 1);
  const pointOf = (value: number, i: number): string => {
    const y = HEIGHT - MARGIN - (value / peak) * (HEIGHT - 2 * MARGIN);
    return `${(MARGIN + i * step).toFixed(1)},${y.toFixed(1)}`;
  };
  const segments: string[][] = [[]];
  values.forEach((value, i) => {
    if (value === undefined) segments.push([]);
    else segments.at(-1)!.push(pointOf(value, i));
  });
  const lines = segments.flatMap((points) =>
    points.length < 2 ? [] : html`<polyline points="${points.join(' ')}"></polyline>`,
  );
  const lastIndex = values.findLastIndex((value) => value !== undefined);
  const [x, y] = pointOf(values[lastIndex] ?? 0, Math.max(0, lastIndex)).split(',');
  return html`<svg viewBox="0 0 ${WIDTH} ${HEIGHT}" aria-hidden="true">
    ${lines}
    <circle cx="${x}" cy="${y}" r="2.4"></circle>
  </svg>`;
}

export function nightCharts(all: Nights): Content {
  return [
    chartSection(all, 'Backups', backupSizes, isDrill),
    chartSection(all, 'Recovery times on this machine', recoveryTimes.slice(0, 3), isDrill),
    chartSection(all, 'Maintenance times on this machine', recoveryTimes.slice(3), isDrill),
    chartSection(
      all,
      'Test volume',
      volume,
      (run) => !isOfOwnData(run) && run.invocation?.name !== 'nightly',
    ),
  ];
}

function chartSection(
  { nights, targets }: Nights,
  heading: string,
  measures: readonly Measure[],
  isShown: (run: StoredRun) => boolean,
): Content {
  const rows = targets.flatMap(({ target }) => {
    const runsByNight = nights.map(({ runs }) =>
      runs.filter((run) => run.label === target && isShown(run)),
    );
    const cells = measures.map(({ compute, format }) => {
      const values = runsByNight.map((runs) => (runs.length === 0 ? undefined : compute(runs)));
      const last = values.at(-1);
      if (values.every((value) => value === undefined)) return undefined;
      return [sparkline(values), tag('b', last === undefined ? '–' : format(last))];
    });
    return cells.some(Boolean) ? [[target, ...cells]] : [];
  });
  const columns = measures.map(({ title }) => ({ title, label: title }));
  const charts = table([{ isHeader: true }, ...columns], rows, { look: 'sparklines' });
  return rows.length > 0 && section(heading, charts, { class: 'open figures' });
}
