/** Shows the charts of one history at a time. Run data is inserted as text, never as markup. */
(() => {
  const crucible = (globalThis.crucible ??= {});
  const { document } = globalThis;
  const { byId, element } = crucible;

  const help =
    'Drag the timeline to move it. To zoom, double-click, pinch, use Ctrl + wheel, or drag over ' +
    'a chart. The arrow keys, +, − and 0 work too.';

  /** Renders the details of an operation into a tooltip or the panel below the timeline. */
  crucible.fillDetails = (box, { asked, answered, outcome, bad, facts }) => {
    const name = { ok: 'ok', failed: 'skipped', unknown: 'unknown' }[outcome];
    const first = element('div', 'mono');
    const pill = element('span', `pill ${bad ? 'fail' : name}`, bad ? 'counterexample' : outcome);
    first.append(pill, ` ${asked}`);
    const responseLine = answered === undefined ? '' : element('div', 'mono', `→ ${answered}`);
    box.replaceChildren(first, responseLine, element('div', 'muted small', facts.join(' · ')));
  };

  const run = crucible.readRun();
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
    const format = (time) => crucible.formatTime(time, (max - min) / 100);
    byId('range').textContent = `${format(min)} to ${format(max)}`;
  }

  async function build(history) {
    const view = crucible.createView(history.seconds);
    const operations = await crucible.readOperations(history.columns);
    const root = element('div');
    byId('pictures').append(root);
    const strip = element('div', 'plot');
    const charts = element('div');
    const timeline = element('div', 'timeline');
    const details = element('div', 'details muted', 'Click an operation to show its details here.');
    root.append(
      strip,
      timeline,
      legend(history),
      details,
      element('p', 'help muted small', help),
      charts,
    );
    // A search records its faults, but not the operations of its many clusters.
    if (history.hasNoOperations) for (const part of [timeline.nextSibling, details]) part.remove();
    const redraws = [() => showRange(view), crucible.drawFaultStrip(strip, history.faults, view)];
    redraws.push(crucible.drawCharts(charts, history, view));
    const fill = (operation) => {
      details.classList.remove('muted');
      crucible.fillDetails(details, operation);
    };
    const picture = crucible.createTimeline(timeline, history, operations, view, fill);
    void crucible.readTexts(history.columns).then(picture.setTexts);
    redraws.push(picture.redraw);
    view.follow(() => showRange(view));
    const redraw = () => {
      for (const redrawPart of redraws) redrawPart();
    };
    const jumpTo = (place) => {
      const { event } = place;
      if (event)
        fill({ asked: event.text, bad: true, facts: [`at ${event.seconds.toFixed(6)} s`] });
      return picture.jumpTo(place);
    };
    return { root, view, jumpTo, leavePlace: picture.leavePlace, redraw };
  }

  function legend({ badIds }) {
    const box = element('div', 'legend');
    const entries = [
      ['op-read', 'read'],
      ['op-write', 'write'],
      ['op-fail', 'failed, without effect'],
      ['op-info', 'unknown: it may or may not have happened'],
      ...(badIds.length === 0 ? [] : [['op-bad', 'part of a counterexample']]),
    ];
    for (const [colour, text] of entries) {
      const entry = element('span');
      const swatch = element('span', 'swatch');
      swatch.style.background = `var(--${colour})`;
      entry.append(swatch, text);
      box.append(entry);
    }
    return box;
  }

  const actions = {
    in: () => currentView?.view.zoom(0.5),
    out: () => currentView?.view.zoom(2),
    reset: () => currentView?.view.reset(),
  };

  function showCaption(anchor) {
    for (const caption of document.querySelectorAll('.place')) {
      caption.classList.toggle('shown', caption.id === anchor);
    }
  }

  document.addEventListener('click', async (event) => {
    const { history, zoom } = event.target.closest('button')?.dataset ?? {};
    if (zoom) actions[zoom]();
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
  globalThis.addEventListener('resize', () => {
    globalThis.clearTimeout(resizeTimer);
    resizeTimer = globalThis.setTimeout(redraw, 80);
  });
  crucible.onTheme(redraw);
  void crucible
    .followFragments(prepare)
    .then(() => document.documentElement.setAttribute('data-ready', ''));
})();
