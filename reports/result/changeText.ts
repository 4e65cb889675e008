/** Says what changed, in the words that the terminal, the summary, the page and the chat share. */
import { partition, sum } from '../../src/base/helpers/lists';
import { counted } from '../../src/base/helpers/words';
import {
  CHANGED,
  type Reach,
  type RecordSummary,
  type ResponseChange,
  type Tally,
  type Trial,
} from './changes';
import { targetText } from './checkNames';
import { excuseReasons } from './excuses';
import { planCommand } from './reproduceCommand';
import { stateOf, type PropertyResult, type RunReport } from './runReport';

export type Changes = Pick<RunReport, 'baseline' | 'replays' | 'reach' | 'invocation'> &
  Partial<Pick<RunReport, 'properties'>> & {
    readonly target?: Pick<RunReport['target'], 'name' | 'version'>;
    readonly doubt?: string | undefined;
  };

export interface ChangeItem {
  readonly text: string;
  /** A request with its old and its new response, in the form of a diff. */
  readonly example?: readonly string[] | undefined;
  readonly isMalformed?: boolean | undefined;
  /** The facts that show a change, and the command that repeats them. */
  readonly lines?: readonly string[];
}

export interface ChangeSection {
  readonly kind: 'regressions' | 'upgrade' | 'changed' | 'unchanged' | 'coverage' | 'skipped';
  readonly title: string;
  readonly items: readonly ChangeItem[];
}

const HEADING = 'What changed';

/** Such lists may be long, so outputs with little room fold them or leave them out. */
export function isMinor({ kind }: Pick<ChangeSection, 'kind'>): boolean {
  return kind === 'unchanged' || kind === 'skipped';
}

function describeTally({ runs, failures }: Tally): string {
  return `${failures} of ${counted(runs, 'run')}`;
}

function describeCounts({ target, baseline, outcome, reason }: Trial): string {
  // The plan of a finding needs no further run on the build that showed it.
  if (outcome === 'both' && (target.runs === 0 || baseline.runs === 0))
    return 'seen on both builds';
  if (target.runs + baseline.runs === 0 && reason !== undefined) return reason;
  const [now, old] = [target, baseline].map(describeTally);
  const counts = `failed in ${now}, and in ${old} of the baseline`;
  return reason === undefined ? counts : `${counts}; ${reason}`;
}

/** Lists the failures that the triage has counted as the defect of these results. */
export function describeAbsorbed(results: readonly PropertyResult[]): string {
  const all = results.flatMap(({ finding }) => finding?.absorbed ?? []);
  return [...Map.groupBy(all, ({ title }) => title)]
    .map(([title, same]) => `${counted(sum(same.map(({ count }) => count)), 'failure')}: ${title}`)
    .join('; ');
}

export function describeTrial(trial: Trial): string {
  if (trial.outcome === 'both') return excuseReasons.baseline;
  const label = trial.outcome === 'regression' ? 'a regression' : 'not decided';
  return `${label}: ${describeCounts(trial)}`;
}

function responseItem(
  { title, example, lines, isMalformed, planFile }: ResponseChange,
  { invocation }: Changes,
): ChangeItem {
  const command = planFile && invocation && planCommand(invocation, planFile, ['--baseline']);
  const all = [...lines, ...(command ? [`npx ${command}`] : [])];
  return { text: title, example, lines: all, isMalformed };
}

function trialItem(trial: Trial, report: Changes): ChangeItem {
  const { findings, responses } = report.baseline!;
  const { signature, title, outcome, target, lines } = trial;
  const change = responses.find((one) => CHANGED + one.signature === signature);
  const effects = findings.filter(({ partOf }) => partOf === signature);
  // The runs of a change in the record say nothing more, unless it shows only in some.
  const isSteady =
    (change ?? lines) && outcome !== 'untried' && [0, target.runs].includes(target.failures);
  const notes = [
    !isSteady && describeCounts(trial),
    effects.length > 0 && `explains ${counted(effects.length, 'other failure')}`,
  ].filter(Boolean);
  const all = [
    ...((change ? responseItem(change, report).lines : lines) ?? []),
    ...new Set(effects.map((effect) => `also: ${effect.title}`)),
  ];
  return {
    ...(all.length > 0 && { lines: all }),
    example: (change ?? trial).example,
    isMalformed: change?.isMalformed,
    text: notes.length === 0 ? title : `${title} (${notes.join('; ')})`,
  };
}

function omissionsIn(record: RecordSummary | undefined): readonly ChangeItem[] {
  if (record?.omitted === undefined) return [];
  const { parts, advice } = record.omitted;
  const total = record.parts + parts.length;
  return [{ text: `${parts.length} of the record's ${total} parts; ${advice}`, lines: parts }];
}

function rollsIn({ rolls }: Partial<RecordSummary> = {}): readonly ChangeItem[] {
  if (rolls === undefined) return [];
  const { upgrade, rollback, reason } = rolls;
  const words = { passed: 'passed', failed: 'failed', untested: 'was not tested' };
  const ofRollback = upgrade === 'passed' ? `, and the rollback ${words[rollback]}` : '';
  return [{ text: `The upgrade ${words[upgrade]}${ofRollback}${reason ? `: ${reason}` : ''}` }];
}

/** Returns `What changed from etcd 3.6.8 to etcd 3.6.9`, or less if that would say nothing. */
export function changesHeading({ baseline, target }: Changes): string {
  const [from, to] = [baseline?.target, target].map(
    (one) => one?.version && `${one.name} ${one.version}`,
  );
  return from && to && from !== to ? `${HEADING} from ${from} to ${to}` : HEADING;
}

export function describeRecord({ facts, varying, skipped, cachedParts }: RecordSummary): string {
  const skippedCount = sum(skipped.map(({ count }) => count));
  const observations = counted(facts, 'observation');
  const compared = `Compared ${observations}, of which ${varying} varied within a build`;
  const source = cachedParts ? "; the baseline's record was cached" : '';
  return `${compared}, and left out ${skippedCount}${source}`;
}

/** Returns `3-5, 9` for these ascending numbers. */
function describeLines(lines: readonly number[]): string {
  const starts = lines.filter((line, i) => lines[i - 1] !== line - 1);
  const ends = lines.filter((line, i) => lines[i + 1] !== line + 1);
  return starts.map((start, i) => (start === ends[i] ? start : `${start}-${ends[i]}`)).join(', ');
}

function describeReach({ profile, lineCount, lostCount = 0, files }: Reach): readonly string[] {
  if (profile === undefined)
    return [
      'No coverage was read. That needs Linux processes, built with -cover and not stripped.',
    ];
  const all = counted(lineCount, 'changed line');
  const reachedCount = lineCount - sum(files.map(({ lines = [] }) => lines.length));
  const isInDoubt = lostCount > 0 && reachedCount < lineCount;
  const label = isInDoubt ? 'Not measured' : 'Not reached';
  const lost = `${counted(lostCount, 'crashed or stopped member')} lost the last counters`;
  return [
    `The tests reached ${reachedCount} of ${all} with code (${profile}).`,
    ...(isInDoubt ? [`The others were not seen to run, but ${lost}.`] : []),
    ...files.map(({ file, lines }) =>
      lines ? `${label}: ${file}:${describeLines(lines)}` : `No counters in this build: ${file}`,
    ),
  ];
}

/** Returns the lists that are not empty, the most urgent first. */
export function changeSections(report: Changes): readonly ChangeSection[] {
  const { baseline, reach, replays = [], properties = [] } = report;
  const { findings = [], responses = [], record } = baseline ?? {};
  const listOf = ({ signature, outcome, known }: Trial): string => {
    const own = properties.filter(({ trial }) => trial?.signature === signature);
    const isAccepted = known ?? (own.length > 0 && own.every((one) => one.known));
    return outcome === 'regression' && isAccepted ? 'accepted' : outcome;
  };
  // A link is only a guess, so it must not hide a regression under an accepted one.
  const isListedWithCause = (trial: Trial): boolean =>
    findings.some((cause) => cause.signature === trial.partOf && listOf(cause) === listOf(trial));
  const tried = (...lists: readonly string[]): readonly ChangeItem[] =>
    findings
      .filter((trial) => lists.includes(listOf(trial)) && !isListedWithCause(trial))
      .map((trial) => trialItem(trial, report));
  const replayed = (wanted: string): readonly ChangeItem[] =>
    replays
      .filter(({ outcome }) => outcome === wanted)
      .map(({ names, signature, title, tally, reason }) => {
        const counts = tally.runs === 0 ? [] : [`its plan failed in ${describeTally(tally)}`];
        const absorbed = describeAbsorbed(
          properties.filter(({ finding }) => finding?.aliases?.includes(signature)),
        );
        const facts = [names[0], ...counts, reason, absorbed && `absorbed ${absorbed}`];
        return { text: `${title} (${facts.filter(Boolean).join('; ')})` };
      });
  const others = responses
    .filter(({ signature }) => !findings.some((trial) => trial.signature === CHANGED + signature))
    .filter(({ isVersion }) => !isVersion || changesHeading(report) === HEADING)
    .map((change) => responseItem(change, report));
  const isOrdinary = ({ isMalformed }: ChangeItem): boolean => !isMalformed;
  const [regressions, ofMalformed] = partition(tried('regression'), isOrdinary);
  const [ordinary, malformed] = partition(others, isOrdinary);
  const skipped = (record?.skipped ?? []).map(({ reason, count }) => ({
    text: `${reason} (${count})`,
  }));
  const coverage = reach ? describeReach(reach).map((text) => ({ text })) : [];
  const unrun = (baseline?.onlyOnBaseline ?? []).map((text) => ({ text }));
  const sections: readonly ChangeSection[] = [
    { kind: 'regressions', title: 'Regressions', items: regressions },
    { kind: 'upgrade', title: 'Rolling upgrade', items: rollsIn(record) },
    { kind: 'changed', title: 'Accepted, but new since the baseline', items: tried('accepted') },
    { kind: 'changed', title: 'Fixed', items: [...tried('fixed'), ...replayed('fixed')] },
    {
      kind: 'changed',
      title: 'Not decided',
      items: [...tried('untried', 'undecided'), ...replayed('undecided')],
    },
    { kind: 'changed', title: 'Other changes', items: ordinary },
    { kind: 'regressions', title: 'Regressions in malformed requests', items: ofMalformed },
    { kind: 'changed', title: 'Changes in malformed requests', items: malformed },
    { kind: 'changed', title: 'Could run only on the baseline', items: unrun },
    { kind: 'changed', title: 'Not compared', items: omissionsIn(record) },
    { kind: 'coverage', title: 'Coverage of the change', items: coverage },
    { kind: 'unchanged', title: 'In both builds', items: tried('both') },
    { kind: 'unchanged', title: 'Still there', items: replayed('present') },
    { kind: 'skipped', title: 'Left out of the record', items: skipped },
  ];
  return sections.filter(({ items }) => items.length > 0);
}

/** Counts the lists other than the regressions: `fixed: 2`, `in both builds: 7`. */
export function changeCounts(report: Changes): readonly string[] {
  return changeSections(report)
    .filter(({ kind }) => kind === 'changed' || kind === 'unchanged')
    .map(({ title, items }) => `${title.toLowerCase()}: ${items.length}`);
}

/** Returns `2 regressions`; undefined if the run had no other build as its baseline. */
export function regressionCount(report: Changes): string | undefined {
  if (report.baseline === undefined || report.baseline.sinceAccepted?.length === 0)
    return undefined;
  const lists = changeSections(report).filter(({ kind }) => kind === 'regressions');
  const count = sum(lists.map(({ items }) => items.length));
  if (count > 0) return counted(count, 'regression');
  const isOpen =
    report.doubt !== undefined ||
    report.baseline.findings.some(({ outcome }) => outcome === 'untried') ||
    report.properties?.some((result) => stateOf(result) === 'unknown');
  if (report.baseline.findings.some(({ outcome }) => outcome === 'regression') && !isOpen)
    return 'only accepted regressions';
  return isOpen ? 'no proven regression' : 'no regression';
}

/** Returns `1 regression against the baseline, etcd 3.6.17; fixed: 2; in both builds: 7`. */
export function baselineHeadline(report: Changes, other?: string): string | undefined {
  const count = regressionCount(report);
  if (count === undefined) return undefined;
  other ??= `the baseline, ${targetText(report.baseline!.target)}`;
  return [`${count} against ${other}`, ...changeCounts(report)].join('; ');
}
