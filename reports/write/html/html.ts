/**
 * Writes index.html: the whole run in one file that needs no network access. The page starts with
 * the result and the findings; long tables come last and are collapsed.
 *
 * Everything is plain markup and readable without scripts, except for the timeline and the charts,
 * which the scripts in `reports/write/page` draw from compact data (`columns.ts`).
 */
import { apiSection } from '../apiTable';
import { diagnose } from '../../verdict/diagnose';
import { pageFiles, pageStyle, uPlotFile, pageScript } from './assets';
import type { RunReport } from '../../result/runReport';
import { changeMarkup } from '../changeLists';
import { checksSection, reasonsSection } from './checksSection';
import { findingsSection } from './findingCards';
import { htmlDocument, tag, verbatim, withScript } from './markup';
import { notesSection, runSection } from './runDetails';
import { runHeader, runHeadline } from './runHeader';
import { checksOf } from './timelinePlaces';
import { timelineData, timelineSection } from './timelineSection';
import { capitalized } from '../../../src/base/helpers/words';

export function writeHtml(report: RunReport): string {
  const { properties, histories } = report;
  const causes = diagnose(report);
  const unconfirmed = properties.filter(
    ({ verdict, counterexample }) => verdict !== 'fail' && counterexample !== undefined,
  );
  // By element id. A section is undefined if the run has nothing to show in it.
  const sections = {
    findings: findingsSection(causes, histories),
    changes: changeMarkup(report),
    conformance: report.api && apiSection(report.api),
    reasons: reasonsSection(properties),
    notes: notesSection(report),
    timeline: timelineSection(report, causes, unconfirmed),
    checks: checksSection(report, causes),
    run: runSection(report),
  };
  const links = Object.entries(sections).map(
    ([id, content]) => content && tag('a', capitalized(id), { href: `#${id}` }),
  );
  const data = timelineData(report, [...causes.flatMap(checksOf), ...unconfirmed]);
  const body = [
    runHeader(report, causes),
    tag('nav', links, { 'aria-label': 'Sections' }),
    Object.values(sections),
    withScript(data, pageScript('page.js', 'copy.js')),
    // This script runs first, because the browser defers modules.
    tag('script', verbatim(uPlotFile('uPlot.iife.min.js'))),
  ];
  const style = [uPlotFile('uPlot.min.css'), pageStyle(), pageFiles('steps.css', 'run.css')];
  return htmlDocument(`${runHeadline(report, causes)} · ${report.title}`, style.join('\n'), body);
}
