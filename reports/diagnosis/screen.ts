/**
 * Renders a run for a terminal: what works, then its findings, and its result last.
 *
 * Invariants: a headline is wrapped and never shortened. A line that is meant for copying is
 * neither wrapped nor shortened. Every reason for an inconclusive check is shown.
 */
import { counted, plural } from '../../src/basics/words';
import { COLUMNS_DEFAULT, copyable, fitLines, hanging, wrap } from '../../src/basics/wrap';
import { apiOverview } from '../apiTable';
import { changeSections } from '../changeText';
import { pastable } from '../invocation';
import { groupDigits, overallVerdict, type RunReport, faultCountOf } from '../runReport';
import {
  closingLines,
  colourize,
  noteLines,
  printable,
  printableLines,
  type TerminalOptions,
} from '../terminal';
import { changeLines } from '../writers/changeLists';
import { diagnose, type RootCause } from './diagnose';
import { causeTitle, findingDetails, upgradeLines, verdictSummary, scripted } from './findingText';
import { operationsOf, reasonsOf } from './overview';

export interface ScreenOptions extends TerminalOptions {
  /** Whether to show every finding in full, and to list the known ones. Default false. */
  readonly isFull?: boolean;
  /** The command that prints whatever this output omits. */
  readonly rowsCommand?: string;
}

export interface CauseTextOptions {
  /** Width of the text. Default 100. */
  readonly columns?: number;
  /** How many lines of the counterexample are shown. Default none. */
  readonly exampleLines?: number;
}

const TEST_MESSAGE_COLUMNS = 100;
const LABEL_WIDTH = 14;
const LISTED_FINDINGS_MAX = 30;
/** With more findings than this, only the most severe one is shown in detail. */
const DETAILED_FINDINGS_MAX = 3;
/** A detail can quote a store's whole response, so only the report files have all of it. */
const DETAIL_LINES_MAX = 6;
/** Longer counterexamples appear only in the report files. */
const EXAMPLE_LINES_MAX = 8;
const SINGLE_STEP_LINES = 3;

function labelled(
  label: string,
  text: string,
  columns: number,
  linesMax = Infinity,
): readonly string[] {
  const lines = hanging(label.padEnd(LABEL_WIDTH), printable(text), columns);
  if (lines.length <= linesMax + 1) return lines;
  return [...lines.slice(0, linesMax), `${' '.repeat(LABEL_WIDTH)}... (continued in the report)`];
}

function detailLines(
  cause: RootCause,
  columns: number,
  exampleLines: number,
  linesMax: number,
): readonly string[] {
  const { witness, again, knownYaml } = cause;
  const all =
    exampleLines === 0 ? [] : (witness.counterexample?.lines ?? []).flatMap(printableLines);
  const omissionNote =
    all.length > exampleLines ? [`... and ${counted(all.length - exampleLines, 'more line')}`] : [];
  const toCopy = (label: string, text: string): readonly string[] =>
    copyable(`   ${label}`.padEnd(LABEL_WIDTH), printable(text), columns);
  return [
    ...findingDetails(cause).flatMap(([label, text]) =>
      labelled(`   ${label}`, text, columns, linesMax),
    ),
    ...(all.length === 0 ? [] : ['   counterexample']),
    ...[...all.slice(0, exampleLines), ...omissionNote].map((line) =>
      fitLines(`     ${line}`, columns),
    ),
    ...(again === undefined ? [] : toCopy('reproduce', pastable(again))),
    ...knownYaml.flatMap((entry) => toCopy('known.yaml', entry)),
  ];
}

/** Renders one finding in full and without colours, for the message of a failed test. */
export function causeLines(
  cause: RootCause,
  { columns = TEST_MESSAGE_COLUMNS, exampleLines = 0 }: CauseTextOptions = {},
): readonly string[] {
  return [printable(causeTitle(cause)), ...detailLines(cause, columns, exampleLines, Infinity)];
}

type Screen = ScreenOptions & { readonly columns: number };

function headlineLines(cause: RootCause, index: number, screen: Screen): readonly string[] {
  const isKnown = cause.known !== undefined;
  const label = `${String(index + 1).padEnd(2)} ${isKnown ? 'known' : cause.harm.toUpperCase()} `;
  return labelled(label, causeTitle(cause), screen.columns).map((line) =>
    colourize(isKnown ? 'skipped' : 'fail', line, screen),
  );
}

function findingLines(cause: RootCause, index: number, screen: Screen): readonly string[] {
  const { lines = [] } = cause.witness.counterexample ?? {};
  // Skip the counterexample of a single request: the "observed" line already shows all of it.
  const isSingleStep = cause.finding.actual !== undefined && lines.length <= SINGLE_STEP_LINES;
  const hasExample = index === 0 && lines.length <= EXAMPLE_LINES_MAX && !isSingleStep;
  const linesMax = screen.isFull === true ? Infinity : DETAIL_LINES_MAX;
  return [
    ...headlineLines(cause, index, screen),
    ...detailLines(cause, screen.columns, hasExample ? EXAMPLE_LINES_MAX : 0, linesMax),
  ];
}

/** Returns the list of findings, and then the details of some or all of them. */
function findingSections(causes: readonly RootCause[], screen: Screen): (readonly string[])[] {
  const { isFull = false } = screen;
  const listed = isFull ? causes : causes.slice(0, LISTED_FINDINGS_MAX);
  const detailed = isFull || causes.length <= DETAILED_FINDINGS_MAX ? causes : causes.slice(0, 1);
  const list = listed.flatMap((cause, i) => {
    // The trigger decides whether a finding matters to the user, so it is never left out.
    const trigger = `trigger: ${cause.triggerText}`;
    const triggerLines = i < detailed.length ? [] : labelled('', trigger, screen.columns);
    return [...headlineLines(cause, i, screen), ...triggerLines];
  });
  if (listed.length < causes.length) list.push(`   and ${causes.length - listed.length} more`);
  const details = detailed.map((cause, i) => findingLines(cause, i, screen));
  return causes.length > 1 ? [list, ...details] : details;
}

/** Lists why checks were inconclusive, and then any notes. */
function remarkLines(report: RunReport, { columns }: Screen): readonly string[] {
  const { properties } = report;
  // If nothing was checked, the reasons for the skips are all that explains the result.
  const isAllSkipped = properties.every(({ verdict }) => verdict === 'skipped');
  const label = isAllSkipped ? 'skipped' : 'inconclusive';
  return [
    ...reasonsOf(properties, isAllSkipped ? 'skipped' : 'unknown').flatMap((reason) =>
      labelled(label, reason, columns, DETAIL_LINES_MAX),
    ),
    // Never omit notes: one may tell the user about data that the run left in the store.
    ...[...new Set(noteLines(report))].map((line) => fitLines(line, columns)),
  ];
}

function scriptLines(causes: readonly RootCause[], { columns }: Screen): readonly string[] {
  const runs = causes.flatMap((cause) => scripted(cause).counterexample?.script?.run ?? []);
  const count = runs.filter(({ outcome }) => outcome === 'reproduced').length;
  const text =
    `Scripts that need only the store reproduced ${count} of ` +
    `${counted(causes.length, 'finding')}. They are in findings/, with the bug reports.`;
  return runs.length === 0 ? [] : wrap(text, columns);
}

/** Says how much work a passing result rests on. */
function evidenceLines({ properties, faults }: RunReport): readonly string[] {
  const operations = operationsOf(properties);
  if (overallVerdict(properties) !== 'ok' || operations === 0) return [];
  const faultCount = faultCountOf({ faults });
  const work = `${groupDigits(operations)} ${plural(operations, 'operation')}`;
  const faultText = faultCount === 0 ? 'without faults' : `under ${counted(faultCount, 'fault')}`;
  return [`Checked ${work} ${faultText}.`];
}

/** Counts what the output omits, and gives the command that shows it. */
function omissionLines(
  { properties }: RunReport,
  causes: readonly RootCause[],
  { isFull = false, rowsCommand, columns }: Screen,
): readonly string[] {
  const skipped = properties.filter(({ verdict }) => verdict === 'skipped').length;
  const known = causes.filter((cause) => cause.known !== undefined).length;
  const count = skipped === 0 ? [] : [`Skipped ${counted(skipped, 'check')}.`];
  const omitted = [
    skipped > 0 && skipped < properties.length && `the ${plural(skipped, 'reason')}`,
    causes.length - known > DETAILED_FINDINGS_MAX
      ? 'every finding in full'
      : known > 0 && `the known ${plural(known, 'finding')}`,
  ].filter(Boolean);
  if (isFull || rowsCommand === undefined || omitted.length === 0) return count;
  const sentence = [...count, `To see ${omitted.join(' and ')}:`].join(' ');
  return [...wrap(sentence, columns), `  ${printable(rowsCommand)}`];
}

export function renderDiagnosis(report: RunReport, options: ScreenOptions): string {
  const screen = { columns: COLUMNS_DEFAULT, ...options };
  const causes = diagnose(report);
  const shown = causes.filter(({ known }) => known === undefined || screen.isFull === true);
  // With a baseline, the question is what changed, and not which release is better.
  const upgrades = report.baseline ? [] : upgradeLines(causes, report.target);
  const ending = [
    ...upgrades.flatMap((line) => wrap(printable(line), screen.columns)),
    ...scriptLines(shown, screen),
    ...evidenceLines(report),
    ...remarkLines(report, screen),
    ...omissionLines(report, causes, screen),
    ...closingLines(report, verdictSummary(report, causes), screen),
  ];
  const { columns, isFull = false } = screen;
  const changes = changeSections(report).filter(({ kind }) => kind !== 'unchanged' || isFull);
  const [first, rest] = [true, false].map((leads) =>
    changes
      .filter(({ kind }) => (kind === 'regressions') === leads)
      .map((one) => changeLines(one, columns, isFull)),
  );
  const works = report.api ? [apiOverview(report.api).flatMap((line) => wrap(line, columns))] : [];
  const sections = [...first!, ...works, ...findingSections(shown, screen), ...rest!, ending];
  return `${sections.map((lines) => lines.join('\n')).join('\n\n')}\n`;
}
