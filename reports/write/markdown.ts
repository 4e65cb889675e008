/** summary.md: the verdict for a pull request or a CI job page. */
import { codeBlock, escapeMarkdown, withoutMentions } from '../../src/base/helpers/escapes';
import { counted, truncate } from '../../src/base/helpers/words';
import { diagnose, type RootCause } from '../verdict/diagnose';
import { partTable, reasonsOf } from '../verdict/overview';
import { upstreamDetails } from '../defects/upstream';
import {
  redactCause,
  redactResults,
  causeTitle,
  findingDetails,
  reportTitle,
  verdictSummary,
  upgradeLines,
  type Detail,
} from './findingText';
import { apiOverview } from './apiTable';
import { changeSections } from '../result/changeText';
import { targetText } from '../result/checkNames';
import { pastable } from '../result/invocation';
import {
  evidencePhrases,
  formatSeconds,
  memberLines,
  overallVerdict,
  stateOf,
  type NamedHistory,
  type PropertyResult,
  type RunReport,
  type Verdict,
} from '../result/runReport';
import { changeMarkdown } from './changeLists';
import { firstLines, fitToSize, type Piece } from './fit';
import { summarizeHistory } from './json';
import { escapeHtml } from './html/markup';

const verdictMarks: Readonly<Record<Verdict, string>> = {
  ok: '✅ passed',
  fail: '❌ failed',
  unknown: '❔ inconclusive',
  skipped: '➖ skipped',
};

/** Longer reasons are truncated; index.html and result.json have the full text. */
const REASON_LENGTH_MAX = 1_000;
const PARTS_MAX = 40;

/** The priority of each kind of content. If the summary is too long, high ranks are cut first. */
const ranks = {
  cause: { rank: 0, names: ['finding', 'findings'] },
  fail: { rank: 1, names: ['failure', 'failures'] },
  unknown: { rank: 2, names: ['inconclusive check', 'inconclusive checks'] },
  known: { rank: 3, names: ['known failure', 'known failures'] },
  note: { rank: 4, names: ['note', 'notes'] },
  history: { rank: 5, names: ['history', 'histories'] },
  ok: { rank: 6, names: ['passed check', 'passed checks'] },
  skipped: { rank: 7, names: ['skipped check', 'skipped checks'] },
} as const satisfies Record<string, Omit<Piece, 'text'>>;

function checkRow(property: PropertyResult): Piece {
  const { title, verdict, evidence, known, reason = known } = property;
  const reasonNote =
    reason === undefined || verdict === 'ok'
      ? ''
      : `<br>${escapeMarkdown(truncate(reason, REASON_LENGTH_MAX))}`;
  const phrases = escapeMarkdown(evidencePhrases(evidence).join(', '));
  const mark = known === undefined ? verdictMarks[verdict] : `🔕 known: ${escapeMarkdown(known)}`;
  const text = `| ${escapeMarkdown(title)}${reasonNote} | ${mark} | ${phrases} |`;
  return { ...ranks[stateOf(property)], text };
}

export function detailLine({ upstream }: RootCause, [label, text]: Detail): string {
  return label === 'upstream' && upstream?.url !== undefined
    ? `- **${label}**: [${upstream.id}](${upstream.url}), ${upstreamDetails(upstream)}`
    : `- **${label}**: ${escapeMarkdown(truncate(text, REASON_LENGTH_MAX))}`;
}

/** Renders the details of a finding as a list, and the next steps as code blocks. */
export function causeMarkdown(
  cause: RootCause,
  example: readonly string[] = [],
): readonly string[] {
  const { again, knownYaml } = cause;
  return [
    ...findingDetails(cause).map((detail) => detailLine(cause, detail)),
    ...example,
    ...(again === undefined ? [] : ['', 'Reproduce:', '', codeBlock([pastable(again)])]),
    ...(knownYaml.length === 0 ? [] : ['', 'For `known.yaml`:', '', codeBlock(knownYaml)]),
  ];
}

function causeSection(cause: RootCause, i: number): Piece {
  const { lines = [], page, replay } = cause.witness.counterexample ?? {};
  const example = [
    ...(lines.length === 0 ? [] : ['', codeBlock(firstLines(lines))]),
    ...(page === undefined ? [] : ['', `Linearization timeline: [${page}](${page})`]),
    ...(replay === undefined
      ? []
      : ['', 'Replay the recording:', '', codeBlock([pastable(replay)])]),
  ];
  const label = cause.known === undefined ? cause.harm : 'known';
  const escaped = escapeHtml(withoutMentions(causeTitle(cause)));
  const title = `${i + 1}. <b>${label}</b>: ${escaped}`;
  const text = details(title, causeMarkdown(cause, example), i === 0 && cause.known === undefined);
  return { ...ranks.cause, text };
}

function details(title: string, lines: readonly string[], isOpen = false): string {
  const start = `<details${isOpen ? ' open' : ''}><summary>${title}</summary>`;
  return ['', start, '', ...lines, '', '</details>'].join('\n');
}

function overviewLines(properties: readonly PropertyResult[]): readonly string[] {
  const [head = [], ...rows] = partTable(properties, PARTS_MAX).map((row) =>
    row.map(escapeMarkdown),
  );
  const table = [head, head.map((_, i) => (i === 0 ? '---' : '--:')), ...rows];
  const reasons = (['unknown', 'skipped'] as const).flatMap((verdict) => {
    const text = truncate(reasonsOf(properties, verdict).join('; '), REASON_LENGTH_MAX);
    return text === '' ? [] : ['', `${verdictMarks[verdict]}: ${escapeMarkdown(text)}`];
  });
  return [...table.map((row) => `| ${row.join(' | ')} |`), ...reasons];
}

function historyLine(named: NamedHistory): Piece {
  const { name, operations, racing, ok, fail, info } = summarizeHistory(named);
  const text =
    `- ${escapeMarkdown(name)}: ${counted(operations, 'operation')}, ${racing} of them ` +
    `during a fault (${ok} ok, ${fail} fail, ${info} unknown)`;
  return { ...ranks.history, text };
}

export function writeMarkdown(report: RunReport): string {
  const { properties, target, seed, seconds, startedAt, faults, histories, notes } = report;
  const injected = faults.flatMap(({ name, count }) => (count > 0 ? `${name} ×${count}` : []));
  const causes = diagnose(report).map(redactCause);
  const rows = redactResults(report, causes)
    .map(checkRow)
    .sort((a, b) => a.rank - b.rank);
  const examples = causes.map(causeSection);
  const verdict = overallVerdict(properties);
  const historyPieces = histories.map(historyLine);
  const notePieces = notes.map((note) => ({ ...ranks.note, text: `- ${escapeMarkdown(note)}` }));
  const { has, leftOut } = fitToSize([...rows, ...examples, ...historyPieces, ...notePieces]);
  const includedText = (pieces: readonly Piece[]) => pieces.filter(has).map(({ text }) => text);
  const lines = [
    `# ${verdictMarks[verdict].split(' ')[0]} ${escapeMarkdown(reportTitle(report, causes))}`,
    ...(verdict === 'fail' ? ['', `**${escapeMarkdown(verdictSummary(report, causes))}**`] : []),
    ...upgradeLines(causes, target).flatMap((line) => ['', escapeMarkdown(line)]),
    '',
    `${escapeMarkdown(report.title)} on ${escapeMarkdown(targetText(target))} ` +
      `(${counted(target.memberCount, 'member')}), ${formatSeconds(seconds)}, ` +
      `seed \`${seed}\`, ${startedAt}`,
    ...memberLines(target).flatMap((line) => ['', `Versions: ${escapeMarkdown(line)}`]),
    ...(report.api ? apiOverview(report.api) : []).flatMap((line) => ['', escapeMarkdown(line)]),
    ...omissionNotice(leftOut),
    ...changeSections(report).flatMap(changeMarkdown),
    ...(changeSections(report).length > 0 && causes.length > 0 ? ['', '## Findings'] : []),
    ...includedText(examples),
    '',
    ...overviewLines(properties),
    details('All checks', [
      '| check | verdict | evidence |',
      '| --- | --- | --- |',
      ...includedText(rows),
    ]),
    '',
    '## Run details',
    '',
    ...includedText(historyPieces),
    injected.length === 0 ? '- no faults' : `- faults: ${escapeMarkdown(injected.join(', '))}`,
    ...includedText(notePieces),
    '',
    '## Reproduce',
    '',
    codeBlock(firstLines(pastable(report.command).split('\n'))),
    '',
    ...Object.entries(report.environment).map(
      ([name, value]) => `- ${escapeMarkdown(name)}: ${escapeMarkdown(value)}`,
    ),
    '',
  ];
  return lines.join('\n');
}

/** Returns the notice about omitted content, which goes at the top so that readers see it. */
export function omissionNotice(leftOut: string): readonly string[] {
  if (leftOut === '') return [];
  return ['', `Omitted: ${leftOut}. See index.html next to this summary.`];
}
