/**
 * Draws the linearization of one key (or other independent partition) as a line through the
 * linearization points of its operations.
 */
import { countWhile, createPicture } from './picture.js';
import { formatTime, themeColour } from './view.js';

const laneHeight = 30;
const pointsMax = 4000;

/**
 * Places each linearization point midway between the earliest and the latest time that preserves
 * the order. Both bounds are monotonic along the order, so the midpoints are too.
 */
function pointsOf(order, { start, end }, seconds) {
  const points = new Float64Array(order.length);
  let earliest = 0;
  order.forEach((index, at) => {
    earliest = Math.max(earliest, start[index]);
    points[at] = earliest;
  });
  let latest = seconds;
  for (let at = order.length - 1; at >= 0; at -= 1) {
    latest = Math.min(latest, end[order[at]]);
    points[at] = (points[at] + Math.max(points[at], latest)) / 2;
  }
  return points;
}

export function createLinearization(container, details, { data, operations, view, texts }) {
  const { start, end, lane, process } = operations;
  const { faults } = data;
  const hasClock = data.unit === 's';
  /** The shown partition, with the time and the position of each operation in its order. */
  let part, points, position;
  /** The operations of its counterexample: `bad` or `context`, by index. */
  let roles;
  const keys = { n: () => walk(1), p: () => walk(-1), e: jumpToError };
  const picture = createPicture(container, operations, view, {
    laneHeight,
    barHeight: 20,
    // The labels of faults need a line above the ticks.
    axisHeight: faults.length > 0 ? 44 : 26,
    heightMax: 640,
    details,
    faults,
    keys,
    describe,
    roleOf: (i) => roles.get(i) ?? (position[i] < 0 && part.hasOthers && 'dim'),
    // The visible process numbers of a row change after unknown outcomes.
    rowName: (a, b) =>
      process[a] === process[b] ? `process ${process[a]}` : `${process[a]} … ${process[b]}`,
    barText: (i) => texts[i],
    // Without a clock, times are integer event indexes, so fractional ticks get no label.
    tickText: hasClock ? formatTime : (tick) => (Number.isInteger(tick) ? tick : ''),
    drawOver: drawOrder,
    drawBelow: drawFaultLabels,
  });

  /** Draws each label at the visible start of its window. */
  function drawFaultLabels(context, { left, place }) {
    Object.assign(context, { font: '11px system-ui, sans-serif', textAlign: 'left' });
    for (const { name, colour, start: from, end: to } of faults) {
      if (from > view.max || (to ?? Infinity) < view.min) continue;
      context.fillStyle = colour;
      context.fillText(name, Math.max(left, place(from)) + 2, picture.rowsHeight + 10);
    }
  }

  /** Draws a line through the visible linearization points, unless there are too many. */
  function drawOrder(context, { place }) {
    const { order } = part;
    const first = countWhile(points, (time) => time < view.min);
    const last = countWhile(points, (time) => time <= view.max);
    if (last - first > pointsMax) return;
    const { scrollTop } = container;
    const at = (step) => [place(points[step]), (lane[order[step]] + 0.5) * laneHeight - scrollTop];
    context.strokeStyle = themeColour('accent');
    Object.assign(context, { lineWidth: 1.2, globalAlpha: 0.7 });
    context.beginPath();
    for (let step = Math.max(0, first - 1); step < Math.min(order.length, last + 1); step += 1) {
      context.lineTo(...at(step));
    }
    context.stroke();
    context.strokeStyle = themeColour('text');
    Object.assign(context, { lineWidth: 1.5, globalAlpha: 1, fillStyle: themeColour('card') });
    for (let step = first; step < last; step += 1) {
      context.beginPath();
      context.arc(...at(step), last - first > 400 ? 2 : 4, 0, 2 * Math.PI);
      context.fill();
      context.stroke();
    }
  }

  function describe(i) {
    const at = position[i];
    const time = (value) => (hasClock ? `${value.toFixed(6)} s` : `event ${Math.round(value)}`);
    const [state, before = state] = [part.states[at], part.states[at - 1]];
    const role = roles.get(i) === 'bad' ? 'contradicts' : roles.get(i);
    return {
      title: texts[i],
      role: i === part.culprit ? 'cannot be linearized' : role,
      line: state !== undefined && `state: ${before === state ? state : `${before}  →  ${state}`}`,
      facts: [
        at >= 0 ? `step ${at + 1} of ${part.order.length} in the order` : 'not in the order',
        `process ${process[i]}`,
        `operation ${operations.id[i]}`,
        operations.members[operations.member[i]],
        `called at ${time(start[i])}`,
        end[i] === Infinity ? 'never returned' : `returned at ${time(end[i])}`,
      ],
    };
  }

  /** Selects an operation, and scrolls to its row. */
  function reveal(i) {
    const y = lane[i] * laneHeight;
    const { scrollTop } = container;
    if (y < scrollTop || y + laneHeight > scrollTop + picture.rowsHeight) {
      container.scrollTop = Math.max(0, y - picture.rowsHeight / 2);
    }
    picture.select(i);
  }

  /** Selects the next or previous operation in the linearization. */
  function walk(offset) {
    if (part.order.length === 0) return;
    const at = position[picture.selected] >= 0 ? position[picture.selected] + offset : 0;
    const step = Math.max(0, Math.min(part.order.length - 1, at));
    const span = view.max - view.min;
    if (points[step] < view.min || points[step] > view.max) {
      view.set(points[step] - span / 2, points[step] + span / 2);
    }
    reveal(part.order[step]);
  }

  function jumpToError() {
    if (part.culprit === undefined) return;
    picture.zoomTo([...roles.keys()], view.seconds / 5e4);
    reveal(part.culprit);
  }

  function show(partition) {
    part = partition;
    const { order, core = [], context = [] } = part;
    points = pointsOf(order, operations, view.seconds);
    position = new Int32Array(operations.count).fill(-1);
    order.forEach((index, at) => (position[index] = at));
    roles = new Map([...context.map((i) => [i, 'context']), ...core.map((i) => [i, 'bad'])]);
    picture.redraw();
  }

  container.setAttribute('role', 'application');
  container.setAttribute('aria-label', 'Operations of each process over time, with their order');
  return { show, keys, jumpToError, redraw: picture.redraw };
}
