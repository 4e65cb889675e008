/** Renders the top of a run's page: the store and the result, then the main facts of the run. */
import { counted, plural } from '../../../src/base/helpers/words';
import { regressionCount } from '../../result/changeText';
import { targetText } from '../../result/checkNames';
import type { RootCause } from '../../verdict/diagnose';
import { upgradeLines, verdictSummary } from '../findingText';
import {
  formatSeconds,
  groupDigits,
  overallVerdict,
  reportHeadline,
  faultCountOf,
  type RunReport,
  type Verdict,
} from '../../result/runReport';
import { formatTime } from '../dates';
import { summarizeHistory } from '../json';
import { html, type Markup } from './markup';

/** A merged report of more targets than this counts them in the headline, and names them below. */
const TARGETS_NAMED_MAX = 2;

interface RunResult {
  /** Selects the colour. An interrupted run is never shown as passed. */
  readonly verdict: Verdict;
  readonly text: string;
}

function resultOf(report: RunReport, causes: readonly RootCause[]): RunResult {
  const { properties, isInterrupted } = report;
  const verdict = overallVerdict(properties);
  // A run that fails without a regression was asked to fail on any changed response.
  const isRegressed = causes.some(({ known, witness }) => known === undefined && witness.trial);
  const regressions = regressionCount(report);
  if (regressions && !isInterrupted && (verdict === 'ok' || isRegressed))
    return { verdict, text: regressions };
  const knownCount = causes.filter(({ known }) => known !== undefined).length;
  if (verdict === 'fail') {
    const parts = [
      counted(causes.length - knownCount, knownCount === 0 ? 'finding' : 'new finding'),
      knownCount > 0 && `${knownCount} known`,
      isInterrupted && 'interrupted',
    ];
    return { verdict, text: parts.filter(Boolean).join(', ') };
  }
  const known = knownCount === 0 ? '' : `, ${counted(knownCount, 'known finding')}`;
  if (isInterrupted) return { verdict: 'unknown', text: `interrupted${known}` };
  if (verdict !== 'ok') return { verdict, text: `inconclusive${known}` };
  return { verdict, text: knownCount === 0 ? 'passed' : `no new findings, ${knownCount} known` };
}

function subjectOf({ target, properties }: RunReport): string {
  const count = new Set(properties.flatMap((result) => result.target ?? [])).size;
  return count > TARGETS_NAMED_MAX ? counted(count, 'target') : targetText(target);
}

/** Returns the store, its version and the result: `etcd 3.4.23: 16 findings`. */
export function runHeadline(report: RunReport, causes: readonly RootCause[]): string {
  return `${subjectOf(report)}: ${resultOf(report, causes).text}`;
}

function countFact(count: number, noun: string): Markup | undefined {
  if (count === 0) return undefined;
  return html`<span><b>${groupDigits(count)}</b> ${plural(count, noun)}</span>`;
}

export function runHeader(report: RunReport, causes: readonly RootCause[]): Markup {
  const { title, target, seed, seconds, startedAt, histories } = report;
  const operations = histories.reduce((sum, one) => sum + summarizeHistory(one).operations, 0);
  const { verdict, text } = resultOf(report, causes);
  const subject = subjectOf(report);
  // Without a history, the run had only searches and scripts, whose clusters have many sizes.
  const memberCount = operations === 0 ? 0 : target.memberCount;
  const upgrades = upgradeLines(causes, target).map((line) => html` <b>${line}</b>`);
  const summary = report.baseline ? verdictSummary(report, causes) : reportHeadline(report, false);
  return html`<header class="run">
    <h1>${subject}: <span class="result ${verdict}">${text}</span></h1>
    <p>${summary}.${upgrades}</p>
    <div class="facts">
      <span><b>${subject === targetText(target) ? title : targetText(target)}</b></span>
      ${countFact(memberCount, 'member')} ${countFact(operations, 'operation')}
      ${countFact(faultCountOf(report), 'fault')}
      <span><b>${formatSeconds(seconds)}</b></span>
      <span>seed <b class="mono">${seed}</b></span>
      <span>${formatTime(startedAt)} UTC</span>
    </div>
  </header>`;
}
