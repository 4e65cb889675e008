/** Shows the charts of one history at a time. Run data is inserted as text, never as markup. */
import { drawCharts, drawFaultStrip } from './charts.js';
import { readOperations, readRun, readTexts } from './data.js';
import { followFragments } from './navigation.js';
import { createTimeline } from './timeline.js';
import { byId, createView, darkTheme, element, formatTime } from './view.js';

const run = readRun();
/** Holds promises, so that a history is built once even if it is requested twice meanwhile. */
const builtViews = new Map();
let currentView;
let wantedName;

async function show(name) {
  wantedName = name;
  for (const button of document.querySelectorAll('[data-history]')) {
    button.setAttribute('aria-pressed', String(button.dataset.history === name));
  }
  const history = run.histories.find((entry) => entry.name === name);
  if (!builtViews.has(name)) builtViews.set(name, build(history));
  const built = await builtViews.get(name);
  if (name !== wantedName) return undefined;
  currentView = built;
  for (const root of byId('pictures').children) root.hidden = root !== built.root;
  built.redraw();
  return built;
}

function showRange({ min, max }) {
  const format = (time) => formatTime(time, (max - min) / 100);
  byId('range').textContent = `${format(min)} to ${format(max)}`;
}

async function build(history) {
  const view = createView(history.seconds);
  const operations = await readOperations(history.columns);
  const root = byId('pictures').appendChild(element('div'));
  root.append(byId('picture').content.cloneNode(true));
  const [strip, rows, legend, details, , charts] = root.children;
  if (history.badIds.length === 0) legend.lastElementChild.remove();
  // A search records its faults, but not the operations of its many clusters.
  if (operations.count === 0) for (const part of [legend, details]) part.remove();
  const laterTexts = readTexts(history.columns);
  const timeline = createTimeline(rows, details, { history, operations, view, laterTexts });
  const redraws = [
    () => showRange(view),
    drawFaultStrip(strip, history.faults, view),
    ...drawCharts(charts, history, view),
    timeline.redraw,
  ];
  view.follow(() => showRange(view));
  return { ...timeline, root, view, redraw: () => redraws.forEach((redrawPart) => redrawPart()) };
}

function showCaption(anchor) {
  for (const caption of document.querySelectorAll('.place')) {
    caption.classList.toggle('shown', caption.id === anchor);
  }
}

document.addEventListener('click', async (event) => {
  const { history, zoom } = event.target.closest('button')?.dataset ?? {};
  if (zoom) currentView?.view[zoom]();
  if (history === undefined || history === wantedName) return;
  showCaption(undefined);
  currentView?.leavePlace();
  await show(history);
});

/** Draws the timeline before the page scrolls, because it moves the sections below it. */
async function prepare(target) {
  const place = run.places.find(({ anchor }) => anchor === target?.id);
  if (place === undefined) {
    const firstName = run.places[0]?.history ?? run.histories[0]?.name;
    if (wantedName === undefined && firstName !== undefined) await show(firstName);
    return undefined;
  }
  showCaption(place.anchor);
  currentView?.leavePlace();
  const tag = (await show(place.history))?.jumpTo(place);
  // With many clients, the marked row can be below the window.
  return () => tag?.scrollIntoView({ block: 'nearest' });
}

const redraw = () => currentView?.redraw();
let resizeTimer;
addEventListener('resize', () => {
  clearTimeout(resizeTimer);
  resizeTimer = setTimeout(redraw, 80);
});
darkTheme.addEventListener('change', redraw);
void followFragments(prepare).then(() => document.documentElement.setAttribute('data-ready', ''));
