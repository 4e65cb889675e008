/** Renders the checks as a table, and provides helpers for all terminal output. */
import { escapeTerminal } from '../../src/base/helpers/escapes';
import { counted } from '../../src/base/helpers/words';
import { COLUMNS_DEFAULT, copyable, fitLines, hanging, wrap } from '../../src/base/helpers/wrap';
import { targetText } from '../result/checkNames';
import {
  evidencePhrases,
  formatSeconds,
  memberLines,
  overallVerdict,
  symptomsOf,
  verdictLabels,
  type RunReport,
  type Verdict,
} from '../result/runReport';

export interface TerminalOptions {
  /** Whether the stream is a terminal that shows colours. */
  readonly colours: boolean;
  /** Width of the terminal. Default 80. */
  readonly columns?: number;
}

const labels = { ...verdictLabels, fail: 'FAILED' };

/** The ANSI colour code of each verdict: green, red, yellow, dim. */
const ansiCodes: Readonly<Record<Verdict, number>> = { ok: 32, fail: 31, unknown: 33, skipped: 2 };

/** Minimum width of the title column, in characters; a narrower one would break single words. */
const TITLE_COLUMNS_MIN = 24;
const EVIDENCE_COLUMNS_MIN = 20;
/** The evidence column wraps beyond this share of the width, to leave space for the titles. */
const EVIDENCE_SHARE_MAX = 0.36;
/** Maximum number of counterexample lines to print; the report files have the rest. */
const COUNTEREXAMPLE_LINES_MAX = 20;

/** Joins lines, and escapes control characters so that a store cannot affect the terminal. */
export function printable(text: string): string {
  return escapeTerminal(text.replaceAll(/ *[\t-\r]+ */g, ' '));
}

/** Like `printable`, but preserves line breaks and indentation. */
export function printableLines(text: string): readonly string[] {
  return text.split(/\r\n|[\r\n]/).map((line) => printable(line.replaceAll('\t', '  ')));
}

export function colourize(verdict: Verdict, text: string, { colours }: TerminalOptions): string {
  return colours ? `\u001b[${ansiCodes[verdict]}m${text}\u001b[0m` : text;
}

export function noteLines({ target, notes }: RunReport): readonly string[] {
  return [
    ...memberLines(target).map((line) => `versions: ${printable(line)}`),
    ...notes.map((note) => `note: ${printable(note)}`),
  ];
}

/** Returns the result, followed by the store, the duration and the seed. */
export function closingLines(
  report: RunReport,
  verdict: string,
  options: TerminalOptions,
): readonly string[] {
  const { target, properties, seconds, seed } = report;
  const { columns = COLUMNS_DEFAULT } = options;
  const facts = printable(`(${targetText(target)}, ${formatSeconds(seconds)}, seed ${seed})`);
  const lines = wrap(verdict, columns).map((line) =>
    colourize(overallVerdict(properties), line, options),
  );
  const isOneLine = `${verdict} ${facts}`.length <= columns;
  return isOneLine ? [`${lines[0]} ${facts}`] : [...lines, ...wrap(facts, columns)];
}

/** Renders the table of checks, with shortened counterexamples. */
export function renderRows(report: RunReport, options: TerminalOptions): string {
  // Symptoms get no row of their own: they are listed under the failure that caused them.
  const properties = report.properties.filter(({ symptomOf }) => symptomOf === undefined);
  const paint = (verdict: Verdict, text: string): string => colourize(verdict, text, options);
  const evidences = properties.map(({ evidence }) => evidencePhrases(evidence).join(', '));
  const verdictWidth = Math.max(
    'verdict'.length,
    ...properties.map((p) => labels[p.verdict].length),
  );
  const columns = options.columns ?? COLUMNS_DEFAULT;
  const evidenceWidth = Math.min(
    Math.max('evidence'.length, ...evidences.map((text) => text.length)),
    Math.max(EVIDENCE_COLUMNS_MIN, Math.floor(columns * EVIDENCE_SHARE_MAX)),
  );
  const titleWidth = Math.max(TITLE_COLUMNS_MIN, columns - verdictWidth - evidenceWidth - 4);
  const row = (title: string, verdict: string, evidence: string): string =>
    `${title.padEnd(titleWidth)}  ${verdict}  ${evidence}`.trimEnd();
  const lines = [row('check', 'verdict'.padEnd(verdictWidth), 'evidence')];
  lines.push('-'.repeat(Math.min(columns, titleWidth + verdictWidth + evidenceWidth + 4)));
  properties.forEach((property, i) => {
    const { title, verdict, reason, counterexample } = property;
    const titles = wrap(printable(title), titleWidth);
    const evidenceLines = wrap(evidences[i]!, evidenceWidth);
    const word = property.known === undefined ? labels[verdict] : 'known';
    const verdictCell = paint(
      property.known === undefined ? verdict : 'skipped',
      word.padEnd(verdictWidth),
    );
    for (let at = 0; at < Math.max(1, titles.length, evidenceLines.length); at++) {
      const middle = at === 0 ? verdictCell : ' '.repeat(verdictWidth);
      lines.push(row(titles[at] ?? '', middle, evidenceLines[at] ?? ''));
    }
    if (property.known !== undefined) {
      lines.push(...hanging('  ', printable(property.known), columns));
      return;
    }
    if (reason !== undefined && verdict !== 'ok') {
      lines.push(...hanging('  ', printable(reason), columns));
    }
    if (counterexample) {
      const { replay } = counterexample;
      const exampleLines = counterexample.lines.flatMap(printableLines);
      if (counterexample.title !== reason) {
        const titleLines = hanging('  ', printable(counterexample.title), columns);
        lines.push(...titleLines.map((line) => paint(verdict, line)));
      }
      lines.push(
        ...exampleLines
          .slice(0, COUNTEREXAMPLE_LINES_MAX)
          .map((line) => fitLines(`    ${line}`, columns)),
      );
      const omitted = exampleLines.length - COUNTEREXAMPLE_LINES_MAX;
      if (omitted > 0) lines.push(`    ... and ${counted(omitted, 'more line')} in the report`);
      if (replay !== undefined)
        lines.push(...copyable('  reproduce: ', printable(replay), columns));
    }
    const symptoms = symptomsOf(property, report.properties);
    if (symptoms.length > 0) lines.push('  probably failed for the same reason:');
    lines.push(...symptoms.flatMap((symptom) => hanging('    - ', printable(symptom), columns)));
  });
  return `${lines.join('\n')}\n`;
}
