/** Draws throughput, latency and other time series with uPlot, over shaded fault windows. */
import {
  axisOf,
  element,
  fitCanvas,
  formatTime,
  gutterRight,
  shadeFaults,
  textFont,
  themeColour,
  tickSpace,
} from './view.js';

const rowHeight = 17;
const rowsMax = 4;

/** Labels each fault at the start of its window, using as few rows as possible. */
export function drawFaultStrip(container, faults, view) {
  const canvas = container.appendChild(element('canvas'));
  const draw = () => {
    const area = axisOf(container, view);
    const { left, right, place } = area;
    const measure = Object.assign(canvas.getContext('2d'), { font: textFont });
    const rowEnds = new Array(rowsMax).fill(0);
    const labels = faults.flatMap((fault) => {
      const from = Math.max(left, place(fault.start));
      const row = rowEnds.findIndex((end) => end <= from);
      if (row < 0 || (fault.end ?? Infinity) < view.min || fault.start > view.max) return [];
      const text = `${fault.label} · ${fault.targets.join(' ')}`;
      rowEnds[row] = from + measure.measureText(text).width + 18;
      return { fault, from, text, row, to: rowEnds[row] };
    });
    const height = Math.max(1, rowEnds.filter(Boolean).length) * rowHeight + 6;
    const context = fitCanvas(canvas, container.clientWidth, height);
    shadeFaults(context, faults, area, [0, height]);
    labels.forEach(({ fault, from, text, row, to }) => {
      const y = row * rowHeight + rowHeight / 2 + 2;
      context.fillStyle = fault.colour;
      context.fillRect(from, y - 6, 3, 12);
      if (to > right + 12) return;
      context.fillStyle = themeColour(fault.failure ? 'fail' : 'text');
      context.fillText(text, from + 7, y);
    });
    if (faults.length === 0) {
      context.fillStyle = themeColour('muted');
      context.fillText('no faults', left, height / 2);
    }
  };
  draw();
  view.follow(draw);
  return draw;
}

function bandsPlugin(faults) {
  const drawClear = (plot) => {
    const { left, top, width, height } = plot.bbox;
    const place = (seconds) => plot.valToPos(seconds, 'x', true);
    shadeFaults(plot.ctx, faults, { left, right: left + width, place }, [top, top + height]);
  };
  return { hooks: { drawClear } };
}

/** Keeps the chart in sync with the shared time range, and sets that range on a drag. */
function viewPlugin(view) {
  let isFollowing = false;
  const ready = (plot) => {
    view.follow(() => {
      isFollowing = true;
      plot.setScale('x', { min: view.min, max: view.max });
      isFollowing = false;
    });
    plot.over.addEventListener('dblclick', () => view.reset());
  };
  const setSelect = (plot) => {
    if (isFollowing || plot.select.width < 4) return;
    const from = plot.posToVal(plot.select.left, 'x');
    const to = plot.posToVal(plot.select.left + plot.select.width, 'x');
    plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
    view.set(from, to);
  };
  return { hooks: { ready, setSelect } };
}

function axis(extra) {
  const grid = { stroke: () => themeColour('line'), width: 1 };
  return { stroke: () => themeColour('muted'), grid, ticks: grid, font: textFont, ...extra };
}

const dash = [5, 4];

/** Draws one chart. `lines` are { label, values, colour, fill?, dashed? }. */
function drawChart(container, chart, faults, view) {
  const { title, unit, seconds, lines, logarithmic } = chart;
  const box = element('div', 'plot');
  container.append(element('h3', '', `${title} (${unit})`), box);
  const format = (value) =>
    value === null || value === undefined
      ? '–'
      : `${value >= 100 ? Math.round(value) : Number(value.toPrecision(3))}`;
  const y = logarithmic
    ? { distr: 3, range: (_, min, max) => logarithmicRange(min, max) }
    : { range: (_, min, max) => [0, max > 0 ? max * 1.12 : 1] };
  const options = {
    width: container.clientWidth,
    height: 190,
    padding: [8, gutterRight, 0, 0],
    cursor: { drag: { x: true, y: false, setScale: false }, sync: { key: 'run' } },
    scales: { x: { time: false, min: view.min, max: view.max }, y },
    axes: [
      axis({
        space: () => tickSpace(container),
        values: (_, splits, __, ___, step) => splits.map((seconds) => formatTime(seconds, step)),
      }),
      axis({
        size: view.gutterLeft,
        values: (_, splits) => splits.map((value) => (value === null ? '' : format(value))),
      }),
    ],
    series: [
      { label: 'time', value: (_, value) => (value === null ? '–' : `${value.toFixed(2)} s`) },
      ...lines.map(({ label, colour, fill, dashed }) => ({
        label,
        stroke: () => lineColour(colour),
        ...(fill ? { fill: () => `${lineColour(colour)}2e` } : {}),
        ...(dashed ? { dash } : {}),
        width: 1.6,
        points: { show: false },
        value: (_, value) => format(value),
      })),
    ],
    plugins: [bandsPlugin(faults), viewPlugin(view)],
  };
  const plot = new uPlot(options, [seconds, ...lines.map(({ values }) => values)], box);
  return () => {
    plot.setSize({ width: container.clientWidth, height: options.height });
    plot.redraw();
  };
}

/** Resolves a theme colour name; a hex colour is returned unchanged. */
function lineColour(name) {
  return name.startsWith('#') ? name : themeColour(name);
}

function logarithmicRange(min, max) {
  const low = 10 ** Math.floor(Math.log10(Math.max(0.01, min ?? 0.1)));
  const high = 10 ** Math.ceil(Math.log10(Math.max(low * 10, (max ?? 1) * 1.05)));
  return [low, high];
}

const palette = ['#3b82b8', '#c9822b', '#5a9e6f', '#a05fb0', '#c9556b', '#5b8f99', '#8a7f3c'];

/** Draws all charts of a history, and returns for each a function that redraws it. */
export function drawCharts(container, history, view) {
  const { buckets, series, faults } = history;
  const clamp = (values) => values.map((value) => (value === null ? null : Math.max(0.01, value)));
  const charts = [
    {
      title: 'Throughput',
      unit: `operations per second, in buckets of ${buckets.bucketSeconds} s`,
      seconds: buckets.seconds,
      lines: [
        { label: 'ok', values: buckets.ok, colour: 'op-write', fill: true },
        { label: 'failed', values: buckets.fail, colour: 'op-fail' },
        { label: 'unknown', values: buckets.info, colour: 'op-info' },
      ],
    },
    {
      title: 'Latency of successful operations',
      unit: 'ms, logarithmic',
      seconds: buckets.seconds,
      logarithmic: true,
      lines: [
        { label: 'median', values: clamp(buckets.p50), colour: 'op-write' },
        { label: 'p95', values: clamp(buckets.p95), colour: '#8a63d2' },
        { label: 'p99', values: clamp(buckets.p99), colour: '#c9556b' },
        { label: 'slowest', values: clamp(buckets.max), colour: 'op-fail', dashed: true },
      ],
    },
    ...series.map((chart) => ({
      ...chart,
      lines: chart.lines.map((line, i) => ({ ...line, colour: palette[i % palette.length] })),
    })),
  ];
  return charts
    .filter(({ lines }) => lines.some(({ values }) => values.some(Boolean)))
    .map((chart) => drawChart(container, chart, faults, view));
}
