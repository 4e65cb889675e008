/**
 * The nightly page, designed for a quick morning review: a headline, a grid of targets by nights
 * and the new findings, followed by earlier findings, all checks by workload, and the runs.
 *
 * Only the copy buttons need a script, so the page opens anywhere and can be printed.
 */
import { counted } from '../../src/basics/words';
import { causeTitle } from '../diagnosis/findingText';
import { environmentChanges } from '../nights/changes';
import { nightHeadline } from '../nights/headline';
import {
  countOf,
  nightlyFindings,
  nightStateOf,
  nightStates,
  streakOf,
  type NightlyFinding,
  type NightState,
  type Nights,
  type TargetNights,
  type CheckTrack,
} from '../nights/nights';
import type { StoredRun } from '../nights/storedRuns';
import { pageFiles, pageStyle } from '../page/assets';
import { formatSeconds, groupDigits, headline, overallVerdict } from '../runReport';
import { anchorOf } from './anchors';
import { formatDay, formatWeekday, formatTime } from './dates';
import { findingMarkup } from './findingDetails';
import { truncate } from './fit';
import { collapsible, html, htmlDocument, verbatim, type Markup } from './markup';
import { checkMatrix, type MatrixEntry } from './matrix';
import { nightCharts } from './nightCharts';
import { table } from './table';

/** The legend label of each state. */
export const stateLabels: Readonly<Record<NightState, string>> = {
  new: 'newly failing',
  broken: 'still failing',
  unknown: 'inconclusive',
  known: 'known failure',
  ok: 'passed',
  skipped: 'skipped',
};

/** Longer reasons and observations are truncated; the run's own report has the full text. */
const REASON_LENGTH_MAX = 260;
const OBSERVATION_LENGTH_MAX = 600;

export interface NightsPageOptions {
  /** Relative path from the page to the folder of the runs. Default: the same folder. */
  readonly base?: string;
}

function hrefOf(base: string, run: StoredRun, anchor = ''): string {
  const path = [...(base === '' ? [] : base.split('/')), ...run.path.split('/'), 'index.html'];
  return `${path.map(encodeURIComponent).join('/')}${anchor && `#${encodeURIComponent(anchor)}`}`;
}

function detailsHref(base: string, { run, property }: CheckTrack): string {
  return hrefOf(base, run, anchorOf(property));
}

function cell(nightly: Nights, target: TargetNights, night: number, base: string): Markup {
  const state = nightStateOf(target, night);
  const day = formatDay(nightly.nights[night]!.startedAt);
  if (state === undefined) return html`<li class="none" title="${day}: did not run"></li>`;
  const counts = nightStates.flatMap((checkState) => {
    const count = countOf(target, night, checkState);
    return count === 0 ? [] : [`${count} ${stateLabels[checkState]}`];
  });
  const worst = target.tracks.find(({ states }) => states[night] === state)!;
  const failures = countOf(target, night, 'new') + countOf(target, night, 'broken');
  const title = `${target.target}, ${day}: ${counts.join(', ')}`;
  const number = failures === 0 ? '' : String(failures);
  const run = worstRun(nightly, target, night) ?? worst.run;
  return html`<li class="${state}">
    <a href="${hrefOf(base, run)}" title="${title}" aria-label="${title}">${number}</a>
  </li>`;
}

/** Returns the target's run with the most failures on one date; the newest wins a tie. */
function worstRun(
  { nights }: Nights,
  { target }: TargetNights,
  night: number,
): StoredRun | undefined {
  const failures = ({ properties }: StoredRun): number =>
    properties.filter(({ verdict, known }) => verdict === 'fail' && known === undefined).length;
  return nights[night]!.runs.filter(({ label, properties }) => {
    return label === target || properties.some((result) => result.target === target);
  }).reduce<StoredRun | undefined>(
    (worst, run) => (worst === undefined || failures(run) >= failures(worst) ? run : worst),
    undefined,
  );
}

/** Renders a grid with one row per target and one column per nightly run. */
function nightGrid(nightly: Nights, base: string): Markup {
  const { nights, targets } = nightly;
  const last = nights.length - 1;
  const rows = targets.map(
    (target) =>
      html`<div class="target">
        <h3>${target.target}</h3>
        <ol class="nights">
          ${nights.map((_, night) => cell(nightly, target, night, base))}
        </ol>
      </div>`,
  );
  // Show a date label once a week, counting back from the latest nightly run.
  const dates = nights.map(({ startedAt }, i) =>
    (last - i) % 7 === 0 ? html`<li><span>${formatDay(startedAt)}</span></li>` : html`<li></li>`,
  );
  const usedStates = nightStates.filter((state) =>
    targets.some((target) => nights.some((_, night) => nightStateOf(target, night) === state)),
  );
  return html`<section class="picture">
    ${rows}
    <div class="target dates" aria-hidden="true">
      <h3></h3>
      <ol class="nights">
        ${dates}
      </ol>
    </div>
    <p class="key">
      ${usedStates.map((state) => html`<span><i class="${state}"></i>${stateLabels[state]}</span>`)}
    </p>
  </section>`;
}

/** Summarizes a finding's nightly results: `since 12 Dec, in 9 of 14 nights`. */
function describeFrequency({ nights }: Nights, { states, state }: NightlyFinding): string {
  if (state === 'unknown') {
    const ranStates = states.filter((entry) => entry !== undefined && entry !== 'skipped');
    const inconclusive = ranStates.filter((entry) => entry === 'unknown');
    return `inconclusive in ${inconclusive.length} of ${counted(ranStates.length, 'nightly run')}`;
  }
  const { since, broken, checked } = streakOf(states);
  if (checked <= 1) return 'checked for the first time';
  const failedNights = `${broken} of ${checked} nights`;
  if (since === nights.length - 1) {
    return broken === 1
      ? `passed in ${counted(checked - 1, 'earlier night')}`
      : `failed in ${failedNights}`;
  }
  return `since ${formatDay(nights[since]!.startedAt)}, in ${failedNights}`;
}

/** Renders one small bar per nightly run, so that an intermittent finding is easy to spot. */
function nightBars({ states }: NightlyFinding): Markup {
  const bars = states.map((state) => html`<i class="${state ?? 'none'}"></i>`);
  return html`<div class="strip" aria-hidden="true">${bars}</div>`;
}

function findingCard(nightly: Nights, finding: NightlyFinding, base: string): Markup {
  const { target, title, parts, tracks, symptoms, state, cause } = finding;
  const { reason = '' } = tracks[0]!.property;
  const symptomList =
    symptoms.length === 0
      ? undefined
      : html`<details>
          <summary>${counted(symptoms.length, 'more check')} probably failed as a result</summary>
          <ul>
            ${symptoms.map(({ property }) => html`<li>${property.title}</li>`)}
          </ul>
        </details>`;
  const links = tracks.map((track) => {
    const text = tracks.length > 1 ? track.promise : 'details';
    return html`<a href="${detailsHref(base, track)}">${text}</a> `;
  });
  const [part = ''] = parts.length === 1 ? parts : [];
  const subtitle = [target, part, describeFrequency(nightly, finding)].filter(Boolean).join(' · ');
  const line = reason.replaceAll(/\s+/g, ' ').trim();
  const details =
    cause === undefined
      ? html`<p class="reason">${truncate(line, REASON_LENGTH_MAX)}</p>`
      : findingMarkup({ ...cause, seen: truncate(cause.seen, OBSERVATION_LENGTH_MAX) });
  // Collapse the details of findings from previous nightly runs: the reader has seen them.
  return html`<li>
    <div>
      <h3>${cause === undefined ? title : causeTitle(cause)}</h3>
      <p class="facts">${subtitle} <span class="why">${links}</span></p>
      ${state === 'broken' ? collapsible('Details and next steps', details) : details}
      ${symptomList}
    </div>
    ${nightBars(finding)}
  </li>`;
}

function findingList(nightly: Nights, state: NightState, title: string, base: string): Markup {
  const findings = nightlyFindings(nightly, state);
  if (findings.length === 0) return html``;
  const cards = html`<ul class="findings ${state}">
    ${findings.map((finding) => findingCard(nightly, finding, base))}
  </ul>`;
  if (state === 'new' || state === 'broken') {
    return html`<section class="open">
      <h2>${title}</h2>
      ${cards}
    </section>`;
  }
  return html`<details class="open">
    <summary>${title} <span class="muted">${findings.length}</span></summary>
    ${cards}
  </details>`;
}

function changeList(nightly: Nights): Markup | undefined {
  const changes = environmentChanges(nightly);
  if (changes.length === 0) return undefined;
  return html`<section class="open">
    <h2>Changed since the night before</h2>
    ${changes.map((change) => html`<p>${change}</p>`)}
  </section>`;
}

/** Renders the checks of the latest nightly run by workload, with one table per target. */
function tablesOf({ nights, targets }: Nights, base: string): Markup {
  const last = nights.length - 1;
  const tables = targets.flatMap(({ target, tracks }) => {
    const current = tracks.filter(({ states }) => states[last] !== undefined);
    if (current.length === 0) return [];
    const entries = current.map((track): MatrixEntry => ({
      property: track.property,
      state: track.states[last]!,
      label: stateLabels[track.states[last]!],
      href: detailsHref(base, track),
    }));
    const passed = current.filter(({ states }) => states[last] === 'ok').length;
    return html`<details class="open">
      <summary>${target} <span class="muted">${passed} of ${current.length} passed</span></summary>
      ${checkMatrix(entries)}
    </details>`;
  });
  return html`<section class="open">
    <h2>All checks of the last night</h2>
    ${tables}
  </section>`;
}

export function writeNightsPage(
  all: Nights,
  runs: readonly StoredRun[],
  { base = '' }: NightsPageOptions = {},
): string {
  const style = `${pageStyle()}\n${pageFiles('nights.css')}`;
  const newest = all.nights.at(-1);
  if (newest === undefined) {
    const emptyBody = html`<header>
      <h1>Runs</h1>
      <p class="muted">No run has finished yet.</p>
    </header>`;
    return htmlDocument('Runs', style, emptyBody);
  }
  const { sentence, details, tone } = nightHeadline(all);
  const body = html`<header class="morning ${tone}">
      <p class="date">${formatWeekday(newest.startedAt)}</p>
      <h1>${sentence}</h1>
      ${details.length === 0 ? undefined : html`<p class="rest">${details.join(' · ')}</p>`}
    </header>
    ${nightGrid(all, base)} ${changeList(all)} ${findingList(all, 'new', 'New', base)}
    ${findingList(all, 'broken', 'Still failing', base)}
    ${findingList(all, 'unknown', 'Inconclusive', base)}
    ${findingList(all, 'known', 'Known failures', base)} ${nightCharts(all)} ${tablesOf(all, base)}
    <details class="open figures">
      <summary>All runs <span class="muted">${runs.length}</span></summary>
      ${runTable(runs, (run) => hrefOf(base, run))}
    </details>
    <script>
      ${verbatim(pageFiles('copy.js'))};
    </script>`;
  return htmlDocument(`${sentence} ${formatDay(newest.startedAt)}`, style, body);
}

const columns = [
  { title: 'started' },
  { title: 'verdict' },
  { title: 'run' },
  { title: 'target' },
  { title: 'operations', look: 'number' },
  { title: 'faults', look: 'number' },
  { title: 'duration', look: 'number' },
  { title: 'seed', look: 'mono' },
];

/** The table of stored runs, newest first. */
function runTable(runs: readonly StoredRun[], hrefOf: (run: StoredRun) => string): Markup {
  const rows = runs.map((run) => [
    html`<a href="${hrefOf(run)}">${formatTime(run.startedAt)}</a>`,
    html`<span class="pill ${overallVerdict(run.properties)}">${headline(run.properties)}</span>`,
    run.title,
    run.label,
    groupDigits(run.operations),
    run.faults,
    formatSeconds(run.seconds),
    run.seed,
  ]);
  return table(columns, rows);
}
