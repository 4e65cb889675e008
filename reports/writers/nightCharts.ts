/** Draws sparklines of the test volume per night, which reveal a pass with little testing. */
import type { Nights } from '../nights/nights';
import type { StoredRun } from '../nights/storedRuns';
import { groupDigits, faultCountOf } from '../runReport';
import { html, type Markup, type Content, tag, section } from './markup';
import { sum } from '../../src/basics/lists';
import { table } from './table';

interface Measure {
  readonly title: string;
  readonly compute: (runs: readonly StoredRun[]) => number | undefined;
  readonly format: (value: number) => string;
}

const measures: readonly Measure[] = [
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

export function nightCharts({ nights, targets }: Nights): Content {
  const rows = targets.flatMap(({ target }) => {
    const runsByNight = nights.map(({ runs }) => runs.filter(({ label }) => label === target));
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
  return rows.length > 0 && section('Test volume', charts, { class: 'open figures' });
}
