/**
 * Writes index.html: the whole run in one file that needs no network access. The page starts with
 * the result and the findings; long tables come last and are collapsed.
 *
 * Everything is plain markup and readable without scripts, except for the timeline and the charts,
 * which the scripts in `reports/page` draw from compact data (`columns.ts`).
 */
import { diagnose } from '../diagnosis/diagnose';
import { pageFiles, pageStyle, uPlotFiles } from '../page/assets';
import type { RunReport } from '../runReport';
import { checksSection, reasonsSection } from './checksSection';
import { findingsSection } from './findingCards';
import { html, htmlDocument, withScripts, type Markup } from './markup';
import { notesSection, runSection } from './runDetails';
import { runHeader, runHeadline } from './runHeader';
import { checksOf } from './timelinePlaces';
import { timelineData, timelineSection } from './timelineSection';

const scripts = [
  'data.js',
  'view.js',
  'picture.js',
  'charts.js',
  'marker.js',
  'timeline.js',
  'navigation.js',
  'page.js',
  'copy.js',
];

interface Section {
  readonly id: string;
  /** The text of the section's link in the navigation bar. */
  readonly link: string;
  /** Undefined if the run has nothing to show in this section. */
  readonly content: Markup | undefined;
}

function navigation(sections: readonly Section[]): Markup {
  const links = sections.flatMap(({ id, link, content }) =>
    content === undefined ? [] : html`<a href="#${id}">${link}</a>`,
  );
  return html`<nav aria-label="Sections">${links}</nav>`;
}

export function writeHtml(report: RunReport): string {
  const { properties, histories } = report;
  const causes = diagnose(report);
  const unconfirmed = properties.filter(
    ({ verdict, counterexample }) => verdict !== 'fail' && counterexample !== undefined,
  );
  const sections: readonly Section[] = [
    { id: 'reasons', link: 'Reasons', content: reasonsSection(properties) },
    { id: 'findings', link: 'Findings', content: findingsSection(causes, histories) },
    { id: 'notes', link: 'Notes', content: notesSection(report) },
    { id: 'timeline', link: 'Timeline', content: timelineSection(report, causes, unconfirmed) },
    { id: 'checks', link: 'Checks', content: checksSection(report, causes, unconfirmed) },
    { id: 'run', link: 'Run', content: runSection(report) },
  ];
  const uPlot = uPlotFiles();
  const data = timelineData(report, [...causes.flatMap(checksOf), ...unconfirmed]);
  const body = html`${runHeader(report, causes)} ${navigation(sections)}
  ${sections.flatMap(({ content }) => content ?? [])}
  ${withScripts(data, uPlot.script, pageFiles(...scripts))}`;
  const style = [uPlot.style, pageStyle(), pageFiles('steps.css', 'run.css')].join('\n');
  return htmlDocument(`${runHeadline(report, causes)} · ${report.title}`, style, body);
}
