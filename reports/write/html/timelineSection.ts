/** Renders the timeline section of a run's page, and the data from which scripts draw it. */
import { bucketsOf } from './buckets';
import { encodeColumns } from './columns';
import type { RootCause } from '../../verdict/diagnose';
import { faultWindows, type FaultWindow } from '../../result/faultWindows';
import type { FaultKind, NamedHistory, RunReport, PropertyResult } from '../../result/runReport';
import { anchorOf, linkTo } from './anchors';
import { html, type Markup, type Content, tag } from './markup';
import { checksOf, placesOf, timelineHistories } from './timelinePlaces';
import { zoomButtons, barLegend } from './pictureControls';

const COLOUR_DEFAULT = '#7a8790';

/** Returns the faults of a history, each with the label and colour of its kind. */
export function labelledFaults(
  { history }: NamedHistory,
  kinds: readonly FaultKind[],
): readonly (FaultWindow & Pick<FaultKind, 'label' | 'colour'>)[] {
  return faultWindows(history.faults).map((window) => {
    const kind = kinds.find(({ name }) => name === window.fault);
    const { label = window.fault, colour = COLOUR_DEFAULT } = kind ?? {};
    return { ...window, label, colour };
  });
}

/** Returns the duration of a history in seconds, up to its last event. */
function historySeconds({ history }: NamedHistory): number {
  let last = 0;
  for (const { call, return: end } of history.operations) {
    last = Math.max(last, end === Infinity ? call : end);
  }
  for (const { time } of history.faults) last = Math.max(last, time);
  return Math.max(last / 1e9, 0.001);
}

/** Returns the data that the page's scripts read, with times in seconds. */
export function timelineData(report: RunReport, checks: readonly PropertyResult[]): unknown {
  const places = checks
    .flatMap((check) => placesOf(check, report.histories))
    .filter((place) => place !== undefined);
  const histories = timelineHistories(report.histories).map((named) => {
    const { name, history } = named;
    const ownPlaces = places.filter((place) => place.history === name);
    // A watch response can arrive after the last operation has ended.
    const eventTimes = ownPlaces.map(({ event }) => event?.seconds ?? 0);
    const seconds = Math.max(historySeconds(named), ...eventTimes);
    return {
      name,
      seconds,
      badIds: ownPlaces.flatMap(({ ids, offendingId }) => [
        ...new Set(ids.concat(offendingId ?? [])),
      ]),
      faults: labelledFaults(named, report.faults).map((fault) => {
        const { label, colour, targets, start, end, failure } = fault;
        // JSON has no Infinity, so a fault that was never healed ends at null.
        const endSeconds = end === Infinity ? null : end / 1e9;
        return { label, colour, targets, start: start / 1e9, end: endSeconds, failure };
      }),
      buckets: bucketsOf(history.operations, seconds),
      series: report.series.filter((series) => series.history === name),
      columns: encodeColumns(history.operations),
    };
  });
  return { histories, places };
}

export function timelineSection(
  report: RunReport,
  causes: readonly RootCause[],
  unconfirmed: readonly PropertyResult[],
): Markup | undefined {
  const histories = timelineHistories(report.histories);
  if (histories.length === 0) return undefined;
  const tabs = histories.map(
    ({ name }) => html`<button data-history="${name}" aria-pressed="false">${name}</button>`,
  );
  // The target of each link to a place. It is shown while the timeline is at that place.
  const captions = (check: PropertyResult, name: string, title: string): Content => {
    const text = html`<a href="${linkTo(anchorOf(check))}">${name}</a>: ${title} `;
    return placesOf(check, histories).map(
      (at) => at && tag('p.place', [text, tag('span.muted', `(${at.history})`)], { id: at.anchor }),
    );
  };
  const findingCaptions = causes.flatMap((cause, i) =>
    checksOf(cause).map((check) => captions(check, `Finding ${i + 1}`, cause.title)),
  );
  return html`<section id="timeline">
    <div class="bar">
      <h2>Timeline</h2>
      ${tabs.length > 1 ? tabs : undefined}
    </div>
    ${findingCaptions}
    ${unconfirmed.map((check) => captions(check, 'Inconclusive check', check.title))}
    <div class="bar">
      <span id="range" class="muted small"></span>
      <span class="right"></span>${zoomButtons}
    </div>
    <div id="pictures"></div>
    <template id="picture">
      <div class="plot"></div>
      <div class="timeline"></div>
      ${barLegend}
      <div class="details muted">Click an operation to show its details here.</div>
      <p class="help muted small">
        Drag the timeline to move it. To zoom, double-click, pinch, use Ctrl + wheel, or drag over a
        chart. The arrow keys, +, − and 0 work too.
      </p>
      <div></div>
    </template>
    <noscript><p>The timeline and the charts need JavaScript.</p></noscript>
  </section>`;
}
