/**
 * Draws operations as bars in one row per client, for a run's timeline and for a linearization.
 * It also handles selecting, panning and zooming. The plain mouse wheel still scrolls the page.
 *
 * The canvas covers only the viewport. Hidden rows and bars that fall into an already drawn pixel
 * are skipped, so a redraw costs about the same for 10 and for 100,000 operations.
 */
import {
  axisOf,
  darkTheme,
  element,
  fitCanvas,
  formatTime,
  onceAFrame,
  shadeFaults,
  themeColour,
  ticksOf,
  tickSpace,
} from './view.js';

const outcomes = [
  ['ok', 'ok'],
  ['failed', 'skipped'],
  ['unknown', 'unknown'],
];
/** The kinds of bars, in the order in which they are painted. */
const barKinds = ['read', 'write', 'fail', 'info', 'bad'];
const readFunctions = /^(read|r|range|get|contains|leaseTimeToLive|memberList)$/;
/** A click selects the nearest operation within this many pixels. */
const reach = 6;

/** Counts the leading items that match, by binary search. */
export function countWhile(items, matches) {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (matches(items[middle])) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Renders the details of an operation into a tooltip or the panel below the timeline. */
export function fillDetails(box, { outcome = 0, isBad, role, title, line, facts }) {
  const [word, look] = outcomes[outcome];
  const heading = element('div', 'mono');
  heading.append(element('span', `pill ${isBad ? 'fail' : look}`, role || word), ` ${title}`);
  const footer = element('div', 'muted small', facts.filter(Boolean).join(' · '));
  box.classList.remove('muted');
  box.replaceChildren(heading, line ? element('div', 'mono', line) : '', footer);
}

function clipped(context, rectangle, draw) {
  context.save();
  context.beginPath();
  context.rect(...rectangle);
  context.clip();
  draw();
  context.restore();
}

function textColourOn(kind) {
  if (kind === 'read' || kind === 'fail') return themeColour('text');
  return kind === 'info' || darkTheme.matches ? '#10202b' : '#ffffff';
}

/**
 * Creates the picture. `page` has what differs between the pages: the sizes, the `details` panel,
 * further `keys`, the hooks `drawOver` and `drawBelow`, and functions of an operation's index.
 * `roleOf` returns `bad`, `context`, `dim` or nothing.
 */
export function createPicture(container, operations, view, page) {
  const { start, end, lanes, outcome } = operations;
  const { laneHeight, barHeight, axisHeight, heightMax = Infinity, roleOf } = page;
  const rowsHeight = Math.min(lanes.length * laneHeight, heightMax - axisHeight);
  const canvas = container.appendChild(element('canvas'));
  const spacer = container.appendChild(element('div'));
  spacer.style.height = `${lanes.length * laneHeight - rowsHeight}px`;
  container.tabIndex = 0;
  const redraw = onceAFrame(draw);
  const isRead = operations.functions.map((name) => readFunctions.test(name));
  const startedBefore = (indexes, time) => countWhile(indexes, (i) => start[i] < time);
  const describe = (i) => ({
    outcome: outcome[i],
    isBad: roleOf(i) === 'bad',
    ...page.describe(i),
  });

  function kindOf(i) {
    if (roleOf(i) === 'bad') return 'bad';
    if (outcome[i] !== 0) return outcome[i] === 1 ? 'fail' : 'info';
    return isRead[operations.kind[i]] ? 'read' : 'write';
  }

  /** Returns where a bar ends. An indeterminate operation ends at its client's next call. */
  function shownEnd(indexes, k) {
    return end[indexes[k]] === Infinity ? (start[indexes[k + 1]] ?? view.seconds) : end[indexes[k]];
  }

  /** Draws the background and the name of a row, and returns its visible bars. */
  function drawRow(context, { left, right, place }, row, top) {
    const indexes = lanes[row];
    const first = Math.max(0, startedBefore(indexes, view.min) - 1);
    const after = countWhile(indexes, (i) => start[i] <= view.max);
    context.fillStyle = themeColour('lane');
    if (row % 2 === 0) context.fillRect(left, top, right - left, laneHeight);
    Object.assign(context, { fillStyle: themeColour('muted'), textAlign: 'right' });
    const name = page.rowName(indexes[first], indexes[Math.max(first, after - 1)]);
    context.fillText(name, left - 8, top + laneHeight / 2 + 0.5);
    const bars = [];
    const drawnUpTo = {};
    for (let k = first; k < after; k += 1) {
      const i = indexes[k];
      const kind = kindOf(i);
      const x = Math.max(left, place(start[i]));
      const to = Math.min(right, place(shownEnd(indexes, k)));
      const isOutlined = i === picture.selected || roleOf(i) === 'context';
      if (to < left || (to <= drawnUpTo[kind] && !isOutlined)) continue;
      const width = Math.max(1.2, to - x - (to - x > 4 ? 1 : 0));
      drawnUpTo[kind] = Math.ceil(x + width);
      bars.push({ i, kind, x, y: top + (laneHeight - barHeight) / 2, width, isOutlined });
    }
    return bars;
  }

  function drawBar(context, { i, kind, x, y, width }) {
    context.globalAlpha = roleOf(i) === 'dim' ? 0.28 : kind === 'info' ? 0.75 : 1;
    // Counterexample operations must be visible even when they are shorter than a pixel.
    const grow = kind === 'bad' ? 3 : 0;
    context.fillRect(x, y - grow, Math.max(width, grow), barHeight + 2 * grow);
    if (roleOf(i) !== 'dim') context.globalAlpha = 1;
    if (width <= 40) return;
    clipped(context, [x, y, width - 3, barHeight], () => {
      context.fillStyle = textColourOn(kind);
      context.fillText(page.barText(i) ?? '', x + 4, y + barHeight / 2 + 0.5);
    });
  }

  function drawBars(context, bars) {
    Object.assign(context, { font: '11px ui-monospace, Menlo, monospace', textAlign: 'left' });
    for (const kind of barKinds) {
      context.fillStyle = themeColour(`op-${kind}`);
      for (const bar of bars) if (bar.kind === kind) drawBar(context, bar);
    }
    Object.assign(context, { globalAlpha: 1, lineWidth: 1.5 });
    for (const { i, x, y, width } of bars.filter(({ isOutlined }) => isOutlined)) {
      context.strokeStyle = themeColour(i === picture.selected ? 'text' : 'accent');
      context.setLineDash(i === picture.selected ? [] : [4, 3]);
      context.strokeRect(x - 1, y - 1, width + 2, barHeight + 2);
    }
  }

  function drawTicks(context, { left, right, place }) {
    const { step, ticks } = ticksOf(view, right - left, tickSpace(container));
    for (const tick of ticks) {
      const x = Math.round(place(tick)) + 0.5;
      context.fillStyle = themeColour('line');
      context.fillRect(x, 0, 1, rowsHeight + 4);
      Object.assign(context, { fillStyle: themeColour('muted'), textAlign: 'center' });
      context.fillText((page.tickText ?? formatTime)(tick, step), x, rowsHeight + axisHeight - 11);
    }
  }

  function draw() {
    const { clientWidth, scrollTop } = container;
    const context = fitCanvas(canvas, clientWidth, rowsHeight + axisHeight);
    const area = axisOf(container, view);
    const bars = lanes.flatMap((_, row) => {
      const top = row * laneHeight - scrollTop;
      return top > -laneHeight && top < rowsHeight ? drawRow(context, area, row, top) : [];
    });
    context.clearRect(0, rowsHeight, clientWidth, axisHeight);
    drawTicks(context, area);
    shadeFaults(context, page.faults, area, [0, rowsHeight]);
    clipped(context, [0, 0, clientWidth, rowsHeight], () => drawBars(context, bars));
    const plot = [area.left, 0, area.right - area.left, rowsHeight];
    clipped(context, plot, () => page.drawOver(context, area));
    page.drawBelow?.(context, area);
  }

  /** The operation under a point, or the nearest within reach; -1 when there is none. */
  function operationAt(x, y) {
    const indexes = lanes[Math.floor((y + container.scrollTop) / laneHeight)];
    if (!indexes || y > rowsHeight) return -1;
    const { place, timeAt } = axisOf(container, view);
    const next = startedBefore(indexes, timeAt(x));
    const gapTo = (k) => Math.max(0, place(start[indexes[k]]) - x, x - place(shownEnd(indexes, k)));
    const near = [next - 1, next].filter((k) => k in indexes && gapTo(k) < reach);
    return indexes[near.sort((a, b) => gapTo(a) - gapTo(b))[0]] ?? -1;
  }

  function select(i) {
    picture.selected = i;
    if (i >= 0) fillDetails(page.details, describe(i));
    redraw();
  }

  /** Zooms so that these operations fill the middle of the view. */
  function zoomTo(indexes, marginMin) {
    const times = indexes.flatMap((i) => [start[i], end[i]]).filter(Number.isFinite);
    const [from, to] = [times.sort((a, b) => a - b)[0], times.at(-1)];
    const margin = Math.max((to - from) * 0.4, marginMin);
    view.set(from - margin, to + margin);
  }

  const picture = { selected: -1, rowsHeight, draw, redraw, select, zoomTo };
  listenToDrag(container, { view, operationAt, describe, select });
  listenToZoom(container, view, page.keys);
  container.addEventListener('scroll', redraw);
  view.follow(redraw);
  return picture;
}

function positionIn(container, event) {
  const box = container.getBoundingClientRect();
  return [event.clientX - box.left, event.clientY - box.top];
}

function listenToDrag(container, { view, operationAt, describe, select }) {
  const tip = element('div', 'tip');
  tip.hidden = true;
  container.append(tip);
  /** Shows the tooltip next to the pointer, on the side where it fits. */
  const showTip = (event) => {
    const [x, y] = positionIn(container, event);
    const i = operationAt(x, y);
    tip.hidden = i < 0;
    if (i < 0) return;
    fillDetails(tip, describe(i));
    const overflowsRight = x + 14 + tip.offsetWidth > container.clientWidth;
    tip.style.left = `${Math.max(0, overflowsRight ? x - tip.offsetWidth - 10 : x + 14)}px`;
    tip.style.top = `${y + container.scrollTop + 14}px`;
  };
  let drag;
  container.addEventListener('pointerdown', (event) => {
    drag = { x: event.clientX, min: view.min, max: view.max, moved: false };
    container.setPointerCapture(event.pointerId);
  });
  container.addEventListener('pointermove', (event) => {
    if (!drag) {
      showTip(event);
      return;
    }
    const delta = event.clientX - drag.x;
    if (Math.abs(delta) > 3) drag.moved = true;
    if (!drag.moved) return;
    tip.hidden = true;
    container.classList.add('dragging');
    const { left, right } = axisOf(container, view);
    const shift = (-delta / (right - left)) * (drag.max - drag.min);
    view.set(drag.min + shift, drag.max + shift);
  });
  const release = (event) => {
    if (drag && !drag.moved && event.type === 'pointerup') {
      select(operationAt(...positionIn(container, event)));
    }
    drag = undefined;
    container.classList.remove('dragging');
  };
  container.addEventListener('pointerup', release);
  container.addEventListener('pointercancel', release);
  container.addEventListener('pointerleave', () => {
    tip.hidden = true;
  });
}

/** Registers the wheel and keyboard handlers; `extraKeys` adds the shortcuts of a page. */
function listenToZoom(container, view, extraKeys) {
  const timeOf = (event) => axisOf(container, view).timeAt(positionIn(container, event)[0]);
  container.addEventListener('dblclick', (event) => view.zoom(0.25, timeOf(event)));
  const onWheel = (event) => {
    const sideways = event.shiftKey ? event.deltaY || event.deltaX : event.deltaX;
    const isSideways = event.shiftKey || Math.abs(sideways) > Math.abs(event.deltaY);
    if (event.ctrlKey || event.metaKey) {
      const delta = Math.max(-60, Math.min(60, event.deltaY)) * 0.012;
      view.zoom(Math.exp(delta), timeOf(event));
    } else if (sideways !== 0 && isSideways) {
      view.pan(sideways / 900);
    } else {
      return;
    }
    event.preventDefault();
  };
  container.addEventListener('wheel', onWheel, { passive: false });
  const actions = {
    ...extraKeys,
    ArrowLeft: () => view.pan(-0.15),
    ArrowRight: () => view.pan(0.15),
    '+': view.in,
    '-': view.out,
    0: view.reset,
  };
  container.addEventListener('keydown', (event) => {
    const action = event.ctrlKey || event.metaKey ? undefined : actions[event.key];
    if (!action) return;
    action();
    event.preventDefault();
  });
}
