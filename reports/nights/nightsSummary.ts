/** Renders the latest nightly run as Markdown: headline, one row per target, and findings. */
import { escapeMarkdown } from '../../src/base/helpers/escapes';
import { redactCause, causeTitle } from '../write/findingText';
import { nightlyFindings, streakOf, type NightlyFinding } from './findings';
import { nightStateOf, type Nights } from './nights';
import { environmentChanges, nightHeadline } from './headline';
import { formatDay } from '../write/dates';
import { fitToSize, type Piece } from '../write/fit';
import { causeMarkdown, omissionNotice } from '../write/markdown';
import { countsText } from './nightsPage';
import { ownDataLines } from './ownData';

const stateIcons = { new: '🟥', broken: '🟧', unknown: '🟨', known: '⬜', ok: '🟩', skipped: '▫️' };
/** The sections below the table, most severe first. */
const states = ['new', 'broken'] as const;
const ranks = {
  new: { rank: 0, names: ['new finding', 'new findings'] },
  broken: { rank: 1, names: ['earlier finding', 'earlier findings'] },
} as const;
/** The number of nights that fit into one line of a CI job page. */
const NIGHTS_SHOWN = 14;

export function writeNightsSummary(nightly: Nights): string {
  const { nights, targets } = nightly;
  const last = nights.length - 1;
  const { sentence, details } = nightHeadline(nightly);
  const changes = environmentChanges(nightly).join('; ');
  const firstNight = Math.max(0, nights.length - NIGHTS_SHOWN);
  const rows = targets.map((row) => {
    const icons = nights.slice(firstNight).map((_, i) => {
      const state = nightStateOf(row, firstNight + i);
      return state === undefined ? '·' : stateIcons[state];
    });
    const counts = countsText(row, last) || 'did not run';
    return `| ${escapeMarkdown(row.target)} | ${icons.join('')} | ${counts} |`;
  });
  const findings = states.map((state) =>
    nightlyFindings(nightly, state).map((finding) => findingLine(nightly, finding)),
  );
  const { has, leftOut } = fitToSize(findings.flat());
  const [fresh, earlier] = findings.map((pieces) => pieces.filter(has).map(({ text }) => text));
  const fixed = targets.flatMap(({ target, fixed }) =>
    fixed.map(({ title }) => `- ${escapeMarkdown(`${title} (${target})`)}`),
  );
  const sections = Object.entries({ New: fresh!, Fixed: fixed, 'Still failing': earlier! }).flatMap(
    ([title, lines]) => (lines.length === 0 ? [] : ['', `## ${title}`, '', ...lines]),
  );
  return [
    `# ${escapeMarkdown(sentence)}`,
    ...(details.length === 0 ? [] : ['', escapeMarkdown(details.join('; '))]),
    ...ownDataLines(nightly).flatMap((line) => ['', escapeMarkdown(line)]),
    ...(changes === '' ? [] : ['', `Changed since the night before: ${escapeMarkdown(changes)}`]),
    ...omissionNotice(leftOut),
    '',
    `| target | nightly runs to ${formatDay(nights[last]!.startedAt)} | checks of the last night |`,
    '| --- | --- | --- |',
    ...rows,
    ...sections,
    '',
  ].join('\n');
}

function findingLine({ nights }: Nights, finding: NightlyFinding): Piece {
  const { target, title, parts, states: history, state } = finding;
  const cause = finding.cause && redactCause(finding.cause);
  const { since } = streakOf(history);
  const place = [target, parts.join(', ')].filter(Boolean).join(', ');
  const isNew = state === 'new';
  const details = isNew && cause !== undefined ? causeMarkdown(cause).join('\n') : '';
  const detailsBlock = details && `\n${details}`.replaceAll('\n', '\n  ');
  const heading = cause === undefined ? title : causeTitle(cause);
  const age = isNew ? '' : `, since ${formatDay(nights[since]!.startedAt)}`;
  return {
    ...ranks[isNew ? 'new' : 'broken'],
    text: `- **${escapeMarkdown(heading)}** (${escapeMarkdown(place)}${age})${detailsBlock}`,
  };
}
