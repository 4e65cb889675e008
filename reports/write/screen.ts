/**
 * Renders a run for a terminal, on one screen: its findings, what did not run, and its result.
 *
 * Invariants: a headline is wrapped and never shortened. A line that is meant for copying is
 * neither wrapped nor shortened. Whatever the screen leaves out is counted.
 */
import { counted, plural } from '../../src/base/helpers/words';
import { COLUMNS_DEFAULT, copyable, fitLines, hanging, wrap } from '../../src/base/helpers/wrap';
import { apiOverview } from './apiTable';
import { changeSections } from '../result/changeText';
import { pastable } from '../result/invocation';
import { groupDigits, overallVerdict, type RunReport, faultCountOf } from '../result/runReport';
import {
  closingLines,
  colourize,
  noteLines,
  printable,
  printableLines,
  type TerminalOptions,
} from './terminal';
import { changeLines } from './changeLists';
import { diagnose, type RootCause } from '../verdict/diagnose';
import {
  causeTitle,
  explanationDetails,
  findingDetails,
  upgradeLines,
  verdictSummary,
  scripted,
} from './findingText';
import { operationsOf, reasonsOf } from '../verdict/overview';

export interface ScreenOptions extends TerminalOptions {
  /** Whether to show every finding in full, and to list the known ones. Default false. */
  readonly isFull?: boolean;
  /** The lists get shorter until the text has this many lines. Default: no limit. */
  readonly linesMax?: number;
}

export interface CauseTextOptions {
  /** Width of the text. Default 100. */
  readonly columns?: number;
  /** How many lines of the counterexample are shown. Default none. */
  readonly exampleLines?: number;
}

const TEST_MESSAGE_COLUMNS = 100;
const LABEL_WIDTH = 14;
const LISTED_FINDINGS_MAX = 12;
/** The limit for each of the other lists, such as the reasons of inconclusive checks. */
const LISTED_ITEMS_MAX = 4;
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
  const all =
    exampleLines === 0 ? [] : (cause.witness.counterexample?.lines ?? []).flatMap(printableLines);
  return [
    ...findingDetails(cause).flatMap(([label, text]) =>
      labelled(`   ${label}`, text, columns, linesMax),
    ),
    ...(all.length === 0 ? [] : ['   counterexample']),
    ...[...all.slice(0, exampleLines), ...more(all.length - exampleLines, 'line')].map((line) =>
      fitLines(`     ${line}`, columns),
    ),
  ];
}

function more(count: number, noun: string): readonly string[] {
  return count > 0 ? [`... and ${counted(count, `more ${noun}`)}`] : [];
}

function linesToCopy({ again, knownYaml }: RootCause, columns: number): readonly string[] {
  const toCopy = (label: string, text: string): readonly string[] =>
    copyable(`   ${label}`.padEnd(LABEL_WIDTH), printable(text), columns);
  return [
    ...(again === undefined ? [] : toCopy('reproduce', pastable(again))),
    ...knownYaml.flatMap((entry) => toCopy('known.yaml', entry)),
  ];
}

/** Renders one finding in full and without colours, for the message of a failed test. */
export function causeLines(
  cause: RootCause,
  { columns = TEST_MESSAGE_COLUMNS, exampleLines = 0 }: CauseTextOptions = {},
): readonly string[] {
  const details = detailLines(cause, columns, exampleLines, Infinity);
  return [printable(causeTitle(cause)), ...details, ...linesToCopy(cause, columns)];
}

interface Screen extends ScreenOptions {
  readonly columns: number;
  /** The most items of any list. It is lowered to make the text fit. */
  readonly listMax: number;
}

function isRegression({ witness }: RootCause): boolean {
  return witness.trial?.outcome === 'regression';
}

function headlineLines(cause: RootCause, index: number, screen: Screen): readonly string[] {
  const isKnown = cause.known !== undefined;
  const label = `${String(index + 1).padEnd(2)} ${isKnown ? 'known' : cause.harm.toUpperCase()} `;
  const title = `${isRegression(cause) ? 'Regression: ' : ''}${causeTitle(cause)}`;
  return labelled(label, title, screen.columns).map((line) =>
    colourize(isKnown ? 'skipped' : 'fail', line, screen),
  );
}

function findingLines(cause: RootCause, index: number, screen: Screen): readonly string[] {
  const { columns, listMax, isFull = false } = screen;
  const { lines = [] } = cause.witness.counterexample ?? {};
  // Skip the counterexample of a single request: the "observed" line already shows all of it.
  const isSingleStep = cause.finding.actual !== undefined && lines.length <= SINGLE_STEP_LINES;
  // In full, the table of checks has printed the steps.
  const fits = lines.length <= Math.min(EXAMPLE_LINES_MAX, listMax);
  const hasExample = !isFull && fits && !isSingleStep;
  const linesMax = isFull ? Infinity : Math.min(DETAIL_LINES_MAX, listMax);
  return [
    ...headlineLines(cause, index, screen),
    ...detailLines(cause, columns, hasExample ? EXAMPLE_LINES_MAX : 0, linesMax),
    ...(isFull ? linesToCopy(cause, columns) : []),
  ];
}

/** Lists the findings. Below a loss or an outage, the deviations from the API share one line. */
function findingList(causes: readonly RootCause[], screen: Screen): readonly string[] {
  const hasWorse = causes.some(({ harm }) => harm === 'data' || harm === 'outage');
  const small = causes.filter((cause) => hasWorse && cause.harm === 'api' && !isRegression(cause));
  const listed = small.length > 1 ? causes.filter((cause) => !small.includes(cause)) : causes;
  const shared = `${small.length} smaller deviations from the documented API`;
  const explanationLines = (cause: RootCause): readonly string[] =>
    Object.entries(explanationDetails(cause)).flatMap(([label, text]) =>
      labelled(`   ${label}`, text, screen.columns),
    );
  // If the screen is too small, links are dropped before any finding is.
  const hasLinks = screen.listMax === LISTED_FINDINGS_MAX;
  return [
    ...listed
      .slice(0, screen.listMax)
      .flatMap((cause) => [
        ...headlineLines(cause, causes.indexOf(cause), screen),
        ...(hasLinks ? explanationLines(cause) : []),
      ]),
    ...more(listed.length - screen.listMax, 'finding'),
    ...(small.length > 1 ? labelled('   API', shared, screen.columns) : []),
  ];
}

/** A single finding leaves room for its details, except on the most crowded screen. */
function findingSections(causes: readonly RootCause[], screen: Screen): (readonly string[])[] {
  const isList = causes.length > 1 || (causes.length === 1 && screen.listMax === 1);
  if (screen.isFull !== true && isList) return [findingList(causes, screen)];
  return causes.map((cause, i) => findingLines(cause, i, screen));
}

/** The findings name the regressions, and the result counts what is unchanged. */
function changeLists(
  report: RunReport,
  { columns, isFull = false }: Screen,
): (readonly string[])[] {
  const itemsMax = isFull ? Infinity : LISTED_ITEMS_MAX;
  return changeSections(report)
    .filter(({ kind }) => isFull || ['upgrade', 'changed', 'coverage'].includes(kind))
    .map(({ items, ...list }) => [
      ...changeLines({ ...list, items: items.slice(0, itemsMax) }, columns, isFull),
      ...more(items.length - itemsMax, 'item'),
    ]);
}

/** Lists why checks were inconclusive, and then the notes. */
function remarkLines(report: RunReport, screen: Screen): readonly string[] {
  const { columns, listMax, isFull = false } = screen;
  const { properties, workNotes = [] } = report;
  // If nothing was checked, the reasons for the skips are all that explains the result.
  const isAllSkipped = properties.every(({ verdict }) => verdict === 'skipped');
  const label = isAllSkipped ? 'skipped' : 'inconclusive';
  const reasons = reasonsOf(properties, isAllSkipped ? 'skipped' : 'unknown');
  const itemsMax = isFull
    ? Infinity
    : Math.ceil((LISTED_ITEMS_MAX * listMax) / LISTED_FINDINGS_MAX);
  const linesMax = Math.min(DETAIL_LINES_MAX, listMax);
  // Any other note may tell the user about data that the run left in the store.
  const hasFailed = properties.some(({ verdict }) => verdict === 'fail');
  const hasRoom = isFull || (!hasFailed && listMax === LISTED_FINDINGS_MAX);
  const notes = report.notes.filter((note) => hasRoom || !workNotes.includes(note));
  return [
    ...reasons.slice(0, itemsMax).flatMap((reason) => labelled(label, reason, columns, linesMax)),
    ...more(reasons.length - itemsMax, 'reason'),
    ...[...new Set(noteLines({ ...report, notes }))].map((line) => fitLines(line, columns)),
  ];
}

function scriptLines(causes: readonly RootCause[], { columns }: Screen): readonly string[] {
  const scripts = causes.flatMap((cause) => scripted(cause).counterexample?.script ?? []);
  const failing = scripts.filter(({ text, run }) => text && run?.outcome === 'reproduced');
  const controlled = failing.filter(({ control }) => control);
  const text =
    `Scripts that need only the store failed for ${failing.length} of ` +
    `${counted(causes.length, 'finding')}, and ${controlled.length} ` +
    'of them passed a control. They are in findings/, with the bug reports.';
  return failing.length === 0 ? [] : wrap(text, columns);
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

export function renderDiagnosis(report: RunReport, options: ScreenOptions): string {
  const { columns = COLUMNS_DEFAULT, linesMax = Infinity } = options;
  const causes = diagnose(report);
  for (let listMax = LISTED_FINDINGS_MAX; ; listMax--) {
    const text = screenText(report, causes, { ...options, columns, listMax });
    if (listMax === 1 || text.trimEnd().split('\n').length <= linesMax) return text;
  }
}

function screenText(report: RunReport, causes: readonly RootCause[], screen: Screen): string {
  const { columns, isFull = false } = screen;
  const shown = causes.filter(({ known }) => known === undefined || isFull);
  // With a baseline, the question is what changed, and not which release is better.
  const upgrades = report.baseline ? [] : upgradeLines(causes, report.target);
  const skipped = report.properties.filter(({ verdict }) => verdict === 'skipped').length;
  const works = report.api && isFull ? apiOverview(report.api) : [];
  const ending = [
    ...[...works, ...upgrades].flatMap((line) => wrap(printable(line), columns)),
    ...(isFull ? scriptLines(shown, screen) : []),
    ...evidenceLines(report),
    ...remarkLines(report, screen),
    ...(skipped === 0 ? [] : [`Skipped ${counted(skipped, 'check')}.`]),
    ...closingLines(report, verdictSummary(report, causes), screen),
  ];
  const sections = [...findingSections(shown, screen), ...changeLists(report, screen), ending];
  return `${sections.map((lines) => lines.join('\n')).join('\n\n')}\n`;
}
