/**
 * Writes junit.xml, with one test case per check, so that any CI system can show failures.
 *
 * A failed check is a failure with its counterexample. An inconclusive check is an error, because
 * the run must not look like a pass. A skipped check is skipped with its reason.
 */
import { changeSections, describeTrial } from '../result/changeText';
import { diagnose } from '../verdict/diagnose';
import { plainTitle, checkNameOf, slugOf, targetLabel } from '../result/checkNames';
import {
  evidencePhrases,
  overallVerdict,
  reportHeadline,
  type PropertyResult,
  type RunReport,
  type Verdict,
} from '../result/runReport';
import { redactResults, verdictSummary } from './findingText';
import { escapeHtml } from './html/markup';

const NOT_XML = /[^\t\n\r\u{20}-\u{d7ff}\u{e000}-\u{fffd}\u{10000}-\u{10ffff}]/gu;

/** Escapes text for XML 1.0, and replaces characters that XML cannot represent. */
export function escapeXml(text: string): string {
  // Lone surrogates and most control characters are not allowed, not even as references.
  const valid = text.replaceAll(NOT_XML, '\ufffd');
  return valid
    .replaceAll(/[&<>"]/g, escapeHtml)
    .replaceAll(/[\t\n\r]/g, (space) => `&#${space.charCodeAt(0)};`);
}

function element(name: string, attributes: Readonly<Record<string, string>>, body = ''): string {
  const list = Object.entries(attributes).map(([key, value]) => ` ${key}="${escapeXml(value)}"`);
  return body === '' ? `<${name}${list.join('')}/>` : `<${name}${list.join('')}>${body}</${name}>`;
}

function outcome({ verdict, known, trial, reason = '', counterexample }: PropertyResult): string {
  if (known !== undefined) return element('skipped', { message: `known failure: ${known}` });
  const { title = reason, lines = [], replay } = counterexample ?? {};
  const details = [
    trial ? describeTrial(trial) : '',
    reason,
    ...lines,
    ...(replay === undefined ? [] : [`replay: ${replay}`]),
  ];
  const body = escapeXml(details.filter((line) => line !== '').join('\n'));
  switch (verdict) {
    case 'ok':
      return '';
    case 'fail':
      return element(
        'failure',
        { message: `${trial ? 'Regression: ' : ''}${title || 'the check failed'}`, type: 'fail' },
        body,
      );
    case 'unknown':
      return element('error', { message: reason || 'inconclusive', type: 'unknown' }, body);
    case 'skipped':
      return element('skipped', { message: reason || 'not checked' });
  }
}

/** Returns the verdict to report to CI, where a known failure must not fail the job. */
function countedAs({ verdict, known }: PropertyResult): Verdict {
  return known === undefined ? verdict : 'skipped';
}

/** A run that checked nothing has no verdict, but CI would show its skipped cases as green. */
function withVerdictCase(report: RunReport): RunReport {
  const { properties } = report;
  const hasError = properties.some((result) => countedAs(result) === 'unknown');
  if (hasError || overallVerdict(properties) !== 'unknown') return report;
  const check = { id: 'verdict', title: 'At least one check passes', evidence: {} };
  const reason = reportHeadline(report);
  return { ...report, properties: [...properties, { ...check, verdict: 'unknown', reason }] };
}

export function writeJunit(run: RunReport): string {
  const report = withVerdictCase(run);
  const { properties, title, startedAt, seconds, environment, target, seed, command } = report;
  const count = (verdict: Verdict): string =>
    String(properties.filter((result) => countedAs(result) === verdict).length);
  const counts = {
    tests: String(properties.length),
    failures: count('fail'),
    errors: count('unknown'),
    skipped: count('skipped'),
  };
  const runInfo = { target: `${target.name} (${target.how})`, seed, command, ...environment };
  const tags = Object.entries(runInfo).map(([name, value]) => element('property', { name, value }));
  const causes = diagnose(report);
  const hasChanges = report.baseline !== undefined || report.replays !== undefined;
  const isNew = (one: PropertyResult): number => Number(hasChanges && countedAs(one) === 'fail');
  const results = redactResults(report, causes).toSorted((a, b) => isNew(b) - isNew(a));
  const changes = changeSections(report).flatMap(({ title, items }) =>
    items.map(({ text }) => `${title}: ${text}`),
  );
  const summary = hasChanges ? [verdictSummary(run, causes), ...changes] : [reportHeadline(run)];
  const cases = results.map((property) => {
    const time = (property.evidence.seconds ?? 0).toFixed(3);
    const name = `${checkNameOf(property)}: ${plainTitle(property)}`;
    const evidence = evidencePhrases(property.evidence).join(', ');
    const systemOut = evidence === '' ? '' : element('system-out', {}, escapeXml(evidence));
    // JUnit readers treat dots as package separators, and merge cases with identical names.
    const label = property.target ?? targetLabel(target);
    const classname = `crucible.${slugOf(label).replaceAll('.', '-')}`;
    return element('testcase', { classname, name, time }, outcome(property) + systemOut);
  });
  const suite = { name: title, timestamp: startedAt.replace(/\.\d+Z$|Z$/, '') };
  const time = seconds.toFixed(3);
  const children = [
    `<properties>${tags.join('')}</properties>`,
    ...cases,
    element('system-out', {}, escapeXml(summary.join('\n'))),
  ];
  const body = `\n    ${children.join('\n    ')}\n  `;
  const inner = element('testsuite', { ...suite, ...counts, time }, body);
  const outer = element('testsuites', { name: 'raft-crucible', ...counts, time }, `\n  ${inner}\n`);
  return `<?xml version="1.0" encoding="UTF-8"?>\n${outer}\n`;
}
