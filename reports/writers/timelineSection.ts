/** Renders the timeline section of a run's page, and the data from which scripts draw it. */
import { bucketsOf } from '../buckets';
import { encodeColumns } from '../columns';
import type { RootCause } from '../diagnosis/diagnose';
import { faultWindows, type FaultWindow } from '../faultWindows';
import type { FaultKind, NamedHistory, RunReport, PropertyResult } from '../runReport';
import { anchorOf, linkTo } from './anchors';
import { html, type Markup } from './markup';
import { checksOf, placesOf, timelineHistories } from './timelinePlaces';

const COLOUR_DEFAULT = '#7a8790';

/** Returns the faults of a history, each with the label and colour of its kind. */
export function labelledFaults(
  { history }: NamedHistory,
  kinds: readonly FaultKind[],
): readonly (FaultWindow & Pick<FaultKind, 'label' | 'colour'>)[] {
  return faultWindows(history.faults).map((window) => {
    const kind = kinds.find(({ name }) => name === window.fault);
    return {
      ...window,
      label: kind?.label ?? window.fault,
      colour: kind?.colour ?? COLOUR_DEFAULT,
    };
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
      hasNoOperations: history.operations.length === 0,
      badIds: ownPlaces.flatMap(({ ids, offendingId }) => [
        ...new Set([...ids, offendingId ?? []].flat()),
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

/** Renders the target of each link to a place. It is shown while the timeline is at that place. */
function captions(
  { histories }: RunReport,
  check: PropertyResult,
  name: string,
  title: string,
): Markup[] {
  return placesOf(check, histories)
    .filter((place) => place !== undefined)
    .map(
      ({ anchor, history }) =>
        html`<p class="place" id="${anchor}">
          <a href="${linkTo(anchorOf(check))}">${name}</a>: ${title}
          <span class="muted">(${history})</span>
        </p>`,
    );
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
  const findingCaptions = causes.flatMap((cause, i) =>
    checksOf(cause).flatMap((check) => captions(report, check, `Finding ${i + 1}`, cause.title)),
  );
  return html`<section id="timeline">
    <div class="bar">
      <h2>Timeline</h2>
      ${tabs.length > 1 ? tabs : undefined}
    </div>
    ${findingCaptions}
    ${unconfirmed.flatMap((check) => captions(report, check, 'Inconclusive check', check.title))}
    <div class="bar">
      <span id="range" class="muted small"></span>
      <button class="right" data-zoom="in" title="Zoom in (+)" aria-label="Zoom in">+</button>
      <button data-zoom="out" title="Zoom out (-)" aria-label="Zoom out">−</button>
      <button data-zoom="reset" title="Show all (0)">Show all</button>
    </div>
    <div id="pictures"></div>
    <noscript><p>The timeline and the charts need JavaScript.</p></noscript>
  </section>`;
}
