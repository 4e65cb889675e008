/** Renders a fleet's self-contained status page, whose size does not grow with the job count. */
import { pageStyle } from '../../../reports/write/html/assets';
import { groupDigits } from '../../../reports/result/runReport';
import {
  html,
  htmlDocument,
  verbatim,
  tag,
  section,
  tags,
  pill,
  type Markup,
} from '../../../reports/write/html/markup';
import { table, numeric } from '../../../reports/write/html/table';
import type { FailureGroup } from './failures';
import {
  deadWorkers,
  isRed,
  isSilent,
  type Canary,
  type Day,
  type Summary,
  type Trend,
  type WorkerState,
} from './summary';
import { counted } from '../../base/helpers/words';
import { sparkline } from '../../../reports/nights/nightCharts';

const FAILURES_MAX = 200;
const DAYS_MAX = 60;
const WORKERS_MAX = 200;
const YEAR_SECONDS = 365.25 * 86_400;

const STYLE = `
svg { width: 120px; height: 24px; vertical-align: middle; }
circle { fill: var(--accent); }
polyline { fill: none; stroke: var(--accent); stroke-width: 1.5; }
.share { display: block; height: 4px; min-width: 1px; background: var(--accent); }
code { overflow-wrap: anywhere; }
h1 { flex-wrap: wrap; }
h1 .pill { white-space: normal; }
/* On narrow screens a failure is a block, so its command is visible without scrolling. */
@media (max-width: 700px) {
  .failures thead { display: none; }
  .failures table, .failures tbody, .failures tr, .failures td { display: block; }
  .failures tr { padding: 12px 0; border-bottom: 1px solid var(--line); }
  .failures td { padding: 2px 0; border: 0; text-align: left; }
  .failures .number::before { content: 'times: '; }
  .failures .since::before { content: 'since build '; }
}
`;

/** Browser script that shows times as ages, so that a dead fleet's page looks stale. */
const SCRIPT = `
const now = Date.parse(Date());
for (const time of document.querySelectorAll('time')) {
  const minutes = Math.round((now - Date.parse(time.dateTime)) / 60000);
  const hours = Math.round(minutes / 60);
  time.title = time.textContent;
  time.textContent = minutes < 120 ? minutes + ' min ago'
    : hours < 48 ? hours + ' h ago' : Math.round(hours / 24) + ' days ago';
}
`;

export function fleetPage(summary: Summary): string {
  const { at, failures, days, trends, workers, undecided, problem } = summary;
  const head = html`<meta http-equiv="refresh" content="60" />
    <link rel="alternate" type="application/atom+xml" href="feed.xml" title="failures" />
    ${tag('style', verbatim(pageStyle() + STYLE))}`;
  const totals = html`${describeTotals(summary).join(' · ')} · written ${time(at)}`;
  const reasons = undecided.map(({ reason, count }) => [reason, groupDigits(count)]);
  const body = [
    html`<header>
      <h1>Fleet ${statePill(summary)}</h1>
      <p class="muted">${totals} · <a href="feed.xml">feed</a></p>
      ${problem && tag('p.pill.fail', problem)}
    </header>`,
    section(`Failures (${failures.length})`, failureTable(failures)),
    section('Days', dayTable(days.slice(-DAYS_MAX))),
    trends.length > 0 && section('Scenarios', trendTable(trends)),
    section(`Workers (${workers.length})`, workerTable(workers.slice(0, WORKERS_MAX), at)),
    reasons.length > 0 && section('Inconclusive', table(['reason', ...numeric('jobs')], reasons)),
    tag('script', verbatim(SCRIPT)),
  ];
  return htmlDocument('Fleet', head, body);
}

function statePill(summary: Summary): Markup {
  const newCount = summary.failures.filter(({ known }) => known === undefined).length;
  const deadCount = deadWorkers(summary);
  const parts = [
    ...(newCount === 0 ? [] : [`${newCount} to investigate`]),
    ...(deadCount === 0 ? [] : [`${counted(deadCount, 'worker')} silent`]),
    canaryLabels[summary.canary.state],
  ];
  return html`<span class="pill ${isRed(summary) ? 'fail' : 'ok'}">${parts.join(', ')}</span>`;
}

const canaryLabels: Readonly<Record<Canary['state'], string>> = {
  caught: 'canary caught',
  missed: 'SELF-TEST (CANARY) FAILED: failures may go undetected',
  late: 'SELF-TEST (CANARY) OVERDUE: failures may go undetected',
  none: 'no canary yet',
};

/** Formats the totals for the page and the terminal. */
export function describeTotals({
  jobs,
  seeds,
  simulatedSeconds,
  builds,
}: Summary): readonly string[] {
  const { passed, failed, unknown } = jobs;
  return [
    `jobs: ${groupDigits(passed + failed + unknown)}, ${failed} failed, ${unknown} inconclusive`,
    `seeds: ${groupDigits(seeds)}`,
    `simulated: ${duration(simulatedSeconds)}`,
    `build: ${builds.at(-1) ?? 'none'}`,
  ];
}

function failureTable(failures: readonly FailureGroup[]): Markup {
  if (failures.length === 0) return html`<p class="muted">None so far.</p>`;
  const build = { title: 'since build', look: 'since' };
  const columns = ['first seen', 'failed check', ...numeric('times'), build, 'reproduce'];
  const rows = failures.slice(0, FAILURES_MAX).map((row) => {
    const { signatures, promise, target, known, times, repeated, since, run } = row;
    const name = html`<b>${signatures?.[0] ?? promise}</b> on ${target} `;
    const notes = tags('div.muted.small', [row.title, describeConditions(row)]);
    const href = `${run}/${target === 'simulator' ? 'failure.html' : 'index.html'}`;
    const files = run && html`<div><a href="${href}">plan, log and history</a></div>`;
    return [
      time(row.firstAt),
      [name, known && pill('skipped', known), notes],
      [groupDigits(times), repeated > 0 && tag('div.muted.small', `+ ${repeated} when repeated`)],
      row.isSearched ? since : tag('span.muted', `${since} or before`),
      [tag('code', `npx ${row.repeat}`), files],
    ];
  });
  const omittedCount = failures.length - rows.length;
  return html`<div class="failures">${table(columns, rows)}</div>
    ${omittedCount > 0 ? html`<p class="muted">and ${omittedCount} newer ones</p>` : undefined}`;
}

/** Describes the faults and operations of a failure, and on how many machines it occurred. */
function describeConditions({ target, traits, hosts }: FailureGroup): string {
  const seenText = `seen on ${counted(hosts.length, 'machine')}`;
  if (traits.length === 0) return seenText;
  return `${target === 'simulator' ? 'needs' : 'in a run with'} ${traits.join(', ')}; ${seenText}`;
}

function dayTable(days: readonly Day[]): Markup {
  const max = Math.max(1, ...days.map(({ simulatedSeconds }) => simulatedSeconds));
  const rows = days
    .toReversed()
    .map(({ day, jobs, seeds, simulatedSeconds }) => [
      day,
      groupDigits(jobs.passed + jobs.failed + jobs.unknown),
      jobs.failed,
      jobs.unknown,
      groupDigits(seeds),
      html`${duration(simulatedSeconds)}
        <span class="share" style="width:${Math.round((simulatedSeconds / max) * 100)}%"></span>`,
    ]);
  return table(['day', ...numeric('jobs', 'failed', 'inconclusive', 'seeds'), 'simulated'], rows);
}

function trendTable(trends: readonly Trend[]): Markup {
  const titles = ['memory, MiB', 'longest pause, s', 'operations/s'];
  const rows = trends.map(({ scenario, target, runs, failed, measures }) => {
    const charts = (['memoryMiB', 'pauseSeconds', 'operationsPerSecond'] as const).map((name) => {
      const values = measures.flatMap((sample) => sample[name] ?? []);
      return values.length > 0 && html`${values.at(-1)} ${sparkline(values)}`;
    });
    return [scenario, target, groupDigits(runs), failed, ...charts];
  });
  return table(['test', 'target', ...numeric('runs', 'failed'), ...titles], rows);
}

function workerTable(workers: readonly WorkerState[], now: string): Markup {
  if (workers.length === 0) return html`<p class="muted">No worker is running.</p>`;
  const rows = workers.map((state) => [
    state.worker,
    [isSilent(state, now) && [pill('fail', 'silent'), ' '], time(state.at)],
    state.job ?? 'waiting for a job',
    state.build,
  ]);
  return table(['worker', 'last heard', 'current job', 'build'], rows);
}

function duration(seconds: number): string {
  const years = seconds / YEAR_SECONDS;
  if (years >= 10) return `${groupDigits(Math.round(years))} years`;
  if (years >= 1) return `${years.toFixed(1)} years`;
  const hours = seconds / 3_600;
  return hours >= 48 ? `${Math.round(hours / 24)} days` : `${hours.toFixed(1)} hours`;
}

function time(at: string): Markup {
  return html`<time datetime="${at}">${at.replace('T', ' ').slice(0, 16)}</time>`;
}
