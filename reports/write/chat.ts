/** Formats the summary of a run as a chat message. */
import { escapeChat } from '../../src/base/helpers/escapes';
import { changeSections } from '../result/changeText';
import { diagnose } from '../verdict/diagnose';
import {
  redactCause,
  causeTitle,
  expiryLines,
  findingDetails,
  verdictSummary,
  upgradeLines,
} from './findingText';
import { targetText } from '../result/checkNames';
import type { RunReport } from '../result/runReport';

/** Maximum number of findings in the message; the report lists all. */
const CAUSES_MAX = 5;

export function chatMessageOf(report: RunReport): string {
  const causes = diagnose(report)
    .filter(({ known }) => known === undefined)
    .map(redactCause);
  const lines = causes.slice(0, CAUSES_MAX).flatMap((cause, i) => {
    const facts = findingDetails(cause).filter(
      ([label]) => i === 0 && (label === 'effect' || label === 'upstream'),
    );
    return [
      `• ${escapeChat(causeTitle(cause))}`,
      ...facts.map(([, text]) => `   ${escapeChat(text)}`),
    ];
  });
  const more = [
    ...(causes.length > CAUSES_MAX ? [`• and ${causes.length - CAUSES_MAX} more`] : []),
    ...expiryLines(report.properties).map(escapeChat),
  ];
  const summaryLine =
    `${report.title} on ${targetText(report.target)}: ` + `${verdictSummary(report, causes)}`;
  if (report.baseline !== undefined || report.replays !== undefined) {
    const changes = changeSections(report)
      .filter(({ kind }) => kind === 'changed')
      .flatMap(({ title, items }) => items.map(({ text }) => `• ${title}: ${text}`));
    const shown = changes.slice(0, CAUSES_MAX).map(escapeChat);
    return [escapeChat(summaryLine), ...lines, ...more, ...shown].join('\n');
  }
  const closing = [...upgradeLines(causes, report.target), summaryLine].map(escapeChat);
  return [...lines, ...more, ...closing].join('\n');
}
