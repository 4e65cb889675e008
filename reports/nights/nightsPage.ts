/**
 * The nightly page, designed for a quick morning review: a headline, a grid of targets by nights
 * and the new findings, followed by earlier findings, all checks by workload, and the runs.
 *
 * Only the copy buttons need a script, so the page opens anywhere and can be printed.
 */
import { sum } from '../../src/base/helpers/lists';
import { counted, truncate } from '../../src/base/helpers/words';
import { causeTitle, redactCause } from '../write/findingText';
import { environmentChanges, nightHeadline } from './headline';
import { excuseReasons } from '../result/excuses';
import { ownDataLines } from './ownData';
import { excuseOf, isOfBuild, nightlyFindings, streakOf, type NightlyFinding } from './findings';
import {
  countOf,
  nightStateOf,
  nightStates,
  type NightState,
  type Nights,
  type TargetNights,
  type CheckTrack,
  type Night,
} from './nights';
import type { StoredRun } from '../result/storedRuns';
import { pageFiles, pageStyle } from '../write/html/assets';
import {
  formatSeconds,
  groupDigits,
  headline,
  overallVerdict,
  stateOf,
  faultCountOf,
} from '../result/runReport';
import { anchorOf } from '../write/html/anchors';
import { formatDay, formatWeekday, formatTime } from '../write/dates';
import { findingMarkup } from '../write/html/findingDetails';
import {
  collapsible,
  html,
  htmlDocument,
  verbatim,
  tag,
  tags,
  section,
  type Markup,
  type Content,
} from '../write/html/markup';
import { checkMatrix, type MatrixEntry } from '../write/html/matrix';
import { nightCharts } from './nightCharts';
import { table, numeric } from '../write/html/table';

/** The legend label of each state. */
export const stateLabels: Readonly<Record<NightState, string>> = {
  new: 'newly failing',
  broken: 'still failing',
  unknown: 'inconclusive',
  known: 'known to fail',
  ok: 'passed',
  skipped: 'skipped',
};

/** Longer reasons and observations are truncated; the run's own report has the full text. */
const REASON_LENGTH_MAX = 260;
const OBSERVATION_LENGTH_MAX = 600;

/** The relative path from the page to the folder of the runs; undefined if it must not link. */
type Base = string | undefined;

function hrefOf(base: Base, run: StoredRun, anchor = ''): string | undefined {
  if (base === undefined) return undefined;
  const path = [...(base === '' ? [] : base.split('/')), ...run.path.split('/'), 'index.html'];
  return `${path.map(encodeURIComponent).join('/')}${anchor && `#${encodeURIComponent(anchor)}`}`;
}

function detailsHref(base: Base, { run, property }: CheckTrack): string | undefined {
  return hrefOf(base, run, anchorOf(property));
}

/** Counts a target's checks in one nightly run: `1 newly failing, 70 passed`. */
export function countsText(target: TargetNights, night: number): string {
  const counts = nightStates.map((state) => [countOf(target, night, state), stateLabels[state]]);
  return counts.flatMap(([count, label]) => (count === 0 ? [] : `${count} ${label}`)).join(', ');
}

function cell(nightly: Nights, target: TargetNights, night: number, base: Base): Markup {
  const state = nightStateOf(target, night);
  const day = formatDay(nightly.nights[night]!.startedAt);
  if (state === undefined) return html`<li class="none" title="${day}: did not run"></li>`;
  const worst = target.tracks.find(({ states }) => states[night] === state)!;
  // The number is that of the headline. Only the last night has its failures grouped into findings.
  const isLast = night === nightly.nights.length - 1;
  const findings = isLast ? nightlyFindings(nightly, state === 'new' ? state : 'broken') : [];
  const failures = findings.filter((finding) => finding.target === target.target).length;
  const title = `Checks of ${target.target}, ${day}: ${countsText(target, night)}`;
  const href = hrefOf(base, worstRun(nightly.nights[night]!, target.target) ?? worst.run);
  return tag(`li.${state}`, tag('a', failures || '', { href, title, 'aria-label': title }));
}

/** Returns the target's run with the most failures on one date; the newest wins a tie. */
function worstRun({ runs }: Night, target: string): StoredRun | undefined {
  const failures = ({ properties }: StoredRun): number =>
    properties.filter((result) => stateOf(result) === 'fail').length;
  return runs
    .filter((run) => run.label === target || run.properties.some((one) => one.target === target))
    .sort((a, b) => failures(a) - failures(b))
    .at(-1);
}

/** Renders a grid with one row per target and one column per nightly run. */
function nightGrid(nightly: Nights, base: Base): Markup {
  const { nights, targets } = nightly;
  const last = nights.length - 1;
  const row = (name: string, cellOf: (night: number) => Markup): Content => {
    const cells = nights.map((_, night) => cellOf(night));
    return [tag('h3', name), tag('ol.nights', cells)];
  };
  const rows = targets.map((one) => row(one.target, (night) => cell(nightly, one, night, base)));
  // Show a date label once a week, counting back from the latest nightly run.
  const dates = row('', (i) =>
    tag('li', (last - i) % 7 === 0 && tag('span', formatDay(nights[i]!.startedAt))),
  );
  const usedStates = nightStates.filter((state) =>
    targets.some((target) => nights.some((_, night) => nightStateOf(target, night) === state)),
  );
  const legend = usedStates.map((state) => [tag(`i.${state}`, ''), stateLabels[state]]);
  return tag('section.picture', [
    tags('div.target', rows),
    tag('div.target.dates', dates, { 'aria-hidden': 'true' }),
    tag('p.key', tags('span', legend)),
  ]);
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
      ? `not seen in ${counted(checked - 1, 'earlier night')}`
      : `failed in ${failedNights}`;
  }
  return `since ${formatDay(nights[since]!.startedAt)}, in ${failedNights}`;
}

/** Renders one small bar per nightly run, so that an intermittent finding is easy to spot. */
function nightBars({ states }: NightlyFinding): Markup {
  const bars = states.map((state) => html`<i class="${state ?? 'none'}"></i>`);
  return html`<div class="strip" aria-hidden="true">${bars}</div>`;
}

function findingCard(
  nightly: Nights,
  finding: NightlyFinding,
  base: Base,
  isOnlyNew: boolean,
): Markup {
  const { target, title, parts, tracks, symptoms, state } = finding;
  const cause = finding.cause && redactCause(finding.cause);
  const { reason = '' } = tracks[0]!.property;
  const titles = symptoms.map(({ property }) => tag('li', property.title));
  const aftermath = `${counted(titles.length, 'more check')} probably failed as a result`;
  const links = tracks.map((track) => {
    const text = tracks.length > 1 ? track.promise : 'details';
    const href = detailsHref(base, track);
    return href && html`<a href="${href}">${text}</a> `;
  });
  const [part = ''] = parts.length === 1 ? parts : [];
  const excuse = excuseOf(finding, isOnlyNew);
  const facts = [
    target,
    part,
    describeFrequency(nightly, finding),
    excuse && excuseReasons[excuse],
  ];
  const subtitle = facts.filter(Boolean).join(' · ');
  const line = reason.replaceAll(/\s+/g, ' ').trim();
  // What is said of a live cluster ends with its remedies.
  const lengthMax = isOfBuild(finding) ? OBSERVATION_LENGTH_MAX : Infinity;
  const details =
    cause === undefined
      ? html`<p class="reason">${truncate(line, REASON_LENGTH_MAX)}</p>`
      : findingMarkup({ ...cause, seen: truncate(cause.seen, lengthMax) });
  // Collapse the details of findings from previous nightly runs: the reader has seen them.
  return html`<li>
    <div>
      <h3>${cause === undefined ? title : causeTitle(cause)}</h3>
      <p class="facts">${subtitle} <span class="why">${links}</span></p>
      ${state === 'broken' ? collapsible('Details and next steps', details) : details}
      ${titles.length > 0 && collapsible(aftermath, tag('ul', titles))}
    </div>
    ${nightBars(finding)}
  </li>`;
}

function folded(title: string, count: Content, content: Content, look = 'open'): Markup {
  return collapsible([title, ' ', tag('span.muted', count)], content, { class: look });
}

function findingList(
  cards: readonly Markup[],
  state: NightState,
  title: string,
  count: Content,
): Content {
  if (cards.length === 0) return undefined;
  const list = tag(`ul.findings.${state}`, cards);
  const isOpen = state === 'new' || state === 'broken';
  return isOpen ? section(title, list, { class: 'open' }) : folded(title, count, list);
}

/** Renders the checks of the latest nightly run by workload, with one table per target. */
function tablesOf({ nights, targets }: Nights, base: Base): Markup {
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
    return folded(
      target,
      `${passed} of ${counted(current.length, 'check')} passed`,
      checkMatrix(entries),
    );
  });
  return section('All checks of the last night', tables, { class: 'open' });
}

export function writeNightsPage(
  all: Nights,
  runs: readonly StoredRun[],
  base: Base,
  isOnlyNew = false,
): string {
  const style = `${pageStyle()}\n${pageFiles('nights.css')}`;
  const newest = all.nights.at(-1);
  if (newest === undefined) {
    const header = tag('header', [tag('h1', 'Runs'), tag('p.muted', 'No run has finished yet.')]);
    return htmlDocument('Runs', style, header);
  }
  const { sentence, details, tone } = nightHeadline(all, isOnlyNew);
  const changes = tags('p', environmentChanges(all));
  const ownLines = ownDataLines(all);
  const fixed = all.targets.flatMap((one) =>
    one.fixed.map(({ title }) => `${title} (${one.target})`),
  );
  const listOf = (state: NightState, title: string): Content => {
    const cards = nightlyFindings(all, state).map((one) => findingCard(all, one, base, isOnlyNew));
    // The headline counts inconclusive checks, of which one card may have several.
    const checkCount = sum(all.targets.map((one) => countOf(one, all.nights.length - 1, state)));
    return findingList(cards, state, title, state === 'unknown' ? checkCount : cards.length);
  };
  const body = [
    tag(`header.morning.${tone}`, [
      tag('p.date', formatWeekday(newest.startedAt)),
      tag('h1', sentence),
      details.length > 0 && tag('p.rest', details.join(' · ')),
    ]),
    nightGrid(all, base),
    changes.length > 0 && section('Changed since the night before', changes, { class: 'open' }),
    listOf('new', 'New'),
    ownLines.length > 0 && section('Your data', tags('p', ownLines), { class: 'open' }),
    fixed.length > 0 && section('Fixed', tags('p', fixed), { class: 'open' }),
    listOf('broken', 'Still failing'),
    listOf('unknown', 'Inconclusive'),
    listOf('known', 'Known failures'),
    nightCharts(all),
    tablesOf(all, base),
    folded('All runs', runs.length, runTable(runs, base), 'open figures'),
    tag('script', verbatim(pageFiles('copy.js'))),
  ];
  return htmlDocument(`${sentence} ${formatDay(newest.startedAt)}`, style, body);
}

/** The table of stored runs, newest first. */
function runTable(runs: readonly StoredRun[], base: Base): Markup {
  const rows = runs.map((run) => [
    tag(base === undefined ? 'span' : 'a', formatTime(run.startedAt), { href: hrefOf(base, run) }),
    html`<span class="pill ${overallVerdict(run.properties)}">${headline(run.properties)}</span>`,
    run.title,
    run.label,
    groupDigits(run.operations),
    faultCountOf(run),
    formatSeconds(run.seconds),
    run.seed,
  ]);
  const figures = [...numeric('operations', 'faults', 'duration'), { title: 'seed', look: 'mono' }];
  return table(['started', 'verdict', 'run', 'target', ...figures], rows);
}
