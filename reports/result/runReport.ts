/**
 * The data type that all report writers read: a run, its checks and their verdicts.
 *
 * It holds plain data only, so that a later version can read a stored run and render it again.
 * Times are seconds since the start of the run unless a name says otherwise.
 */
import { counted, listed, plural } from '../../src/base/helpers/words';
import type { History } from '../../src/history';
import type { Finding, RequiredEvidence } from '../../models/check';
import type { ApiRows } from './apiRows';
import type { Reach, RecordSummary, Replay, ResponseChange, Trial } from './changes';
import type { BackupFile, DrillFigures } from './drills';
import type { Excuse } from './excuses';
import type { CliInvocation } from './invocation';
import { sum } from '../../src/base/helpers/lists';
import type { Shard } from '../../src/base/helpers/shard';

/** The outcome of a check. `skipped` never counts as a pass, and always comes with a reason. */
export type Verdict = 'ok' | 'fail' | 'unknown' | 'skipped';

/** The word for each verdict in text that people read. */
export const verdictLabels: Readonly<Record<Verdict, string>> = {
  ok: 'passed',
  fail: 'failed',
  unknown: 'inconclusive',
  skipped: 'skipped',
};

/** How much testing a verdict is based on; a pass after ten operations means little. */
export interface Evidence {
  readonly operations?: number;
  readonly faults?: number;
  readonly seconds?: number;
  /** Further counts, keyed by a plural noun such as `seeds` or `members`. */
  readonly counts?: Readonly<Record<string, number>>;
}

/** One operation in a linearizability counterexample. */
export interface ContradictingOperation {
  readonly id: number;
  /** The `culprit` conflicts with the `core` operations; `context` ones wrote the values read. */
  readonly role: 'culprit' | 'core' | 'context';
  /** The model's description of the operation. */
  readonly text: string;
  readonly process: number;
  readonly member?: string;
  /** Line number of the invocation in the history file. */
  readonly line?: number | undefined;
  /** The invocation time in seconds. `end` is `null` if the operation never completed. */
  readonly call: number;
  readonly end: number | null;
}

/** A few operations that cannot be linearized, regardless of all other operations. */
export interface Contradiction {
  /** The key that the operations access. */
  readonly key?: string;
  /** One sentence that says which operation cannot be linearized, and why. */
  readonly message: string;
  /** Whether no operation, except those with the role `context`, can be left out. */
  readonly isMinimal: boolean;
  /** The operations, sorted by invocation time. */
  readonly operations: readonly ContradictingOperation[];
  /** A valid linearization of all operations except the culprit, with the state after each. */
  readonly order: readonly { readonly text: string; readonly state: string }[];
}

/** One line of a counterexample. */
export interface CounterexampleStep {
  readonly text: string;
  /** A `comparison` gives the finding's actual or expected value. Default: an ordinary step. */
  readonly role?: 'offending' | 'comparison';
  /** The operation of the counterexample's history that the step describes. */
  readonly operationId?: number | undefined;
}

export interface ScriptRun {
  readonly outcome: 'reproduced' | 'not reproduced' | 'inconclusive';
  /** The end of what the script printed. */
  readonly output: string;
}

/** How to show a defect without this tool. It has either `text` or `whyNone`. */
export interface Script {
  /** The cluster that showed the defect, with the command of its first member. */
  readonly setup?: { readonly memberCount: number; readonly commandLine: string };
  /** A bash script. Its variable `PORTS` takes `portCount` free ports. */
  readonly text?: string;
  readonly portCount?: number;
  /** How many ports after each of those must be free too. Default 0. */
  readonly nextPortCount?: number;
  /** The names of the variables that the script needs in its environment. */
  readonly variables?: readonly string[];
  readonly whyNone?: string;
  /** What happened when the run executed the script. Missing if it did not. */
  readonly run?: ScriptRun;
  /** Its run on a store without the defect. Only a pass there makes it a reproduction. */
  readonly control?: ScriptRun & { readonly store: 'baseline' | 'reference' };
  readonly whyNoControl?: string;
  readonly client?: 'curl' | 'etcdctl';
}

/** Shows why a check failed. */
export interface Counterexample {
  /** A one-line description of the violation. */
  readonly title: string;
  /** The relevant operations or events, formatted one per line. */
  readonly lines: readonly string[];
  /** The same lines as data. Missing in results that older versions stored. */
  readonly steps?: readonly CounterexampleStep[];
  readonly script?: Script | undefined;
  /** The name of the history that `operationIds` refer to. */
  readonly history?: string;
  readonly operationIds?: readonly number[];
  /** For a linearizability violation: the contradicting operations of each key. */
  readonly contradictions?: readonly Contradiction[];
  /** Relative path of the HTML page that shows the linearization points. */
  readonly page?: string;
  /** A command that reproduces the counterexample. */
  readonly replay?: string;
}

export interface PropertyResult {
  /** The stable, machine-readable id: `linearizable`. */
  readonly id: string;
  /** What the check verifies: `Every read returns the newest acknowledged write`. */
  readonly title: string;
  /** The title without its target or workload prefix; set only if `title` has a prefix. */
  readonly plainTitle?: string;
  readonly verdict: Verdict;
  readonly evidence: Evidence;
  /** Why the verdict is not `ok`. */
  readonly reason?: string;
  /** A short form of the reason, for a result that is inconclusive or skipped. */
  readonly summary?: string;
  /** The tests that this result stands for because they never ran, such as `93 situations`. */
  readonly notRun?: readonly { readonly what: string; readonly reason: string }[];
  /** The evidence that a pass required. */
  readonly required?: RequiredEvidence;
  /** The defect that this failure shows. Missing in results that older versions stored. */
  readonly finding?: Finding;
  readonly counterexample?: Counterexample;
  /** Deprecated copy of `finding.kind`, kept for programs that already read it from result.json. */
  readonly shows?: 'doubled' | 'missing' | 'unordered';
  /** The id of the failed check that caused this failure. */
  readonly symptomOf?: string;
  /** Why this failure does not fail the run. Missing in results that older versions stored. */
  readonly excuse?: Excuse;
  /** That reason for people, or why a comparison has not decided the failure. */
  readonly known?: string;
  /** For a failure whose entry in known.yaml no longer applies: says when that expired. */
  readonly expiry?: string;
  /** For a failure in a run with a baseline: how it was tried on both builds. */
  readonly trial?: Trial;
  /** The check's name that is stable across runs, e.g. `kill/linearizable`. Default: the id. */
  readonly promise?: string;
  /** In a merged report: the target of this result, e.g. `etcd 3.6 in containers`. */
  readonly target?: string;
  /** The name of the target without its version, e.g. `etcd`. */
  readonly targetName?: string;
  /** For a failure in a merged report: the run that found it. */
  readonly origin?: Origin;
}

export interface Origin extends Pick<RunReport, 'target' | 'command' | 'invocation'> {
  /** Where the check failed: the name of the workload, scenario or `verify` phase. */
  readonly place?: string;
}

/** A run or shard that produced no verdict, so the outcome of its checks is unknown. */
export interface MissingRun {
  /** The name of the run's directory, or `part 2 of 4`. */
  readonly name: string;
  /** The run's target, e.g. `etcd 3.6 in containers`; undefined if the run produced no files. */
  readonly target?: string;
}

/** A kind of fault that the run used, with its label and colour. */
export interface FaultKind {
  readonly name: string;
  readonly label: string;
  /** A CSS colour. */
  readonly colour: string;
  /** How often the fault was injected. */
  readonly count: number;
}

/** A time series, e.g. the memory of each member. */
export interface Series {
  readonly title: string;
  /** Unit of the values, e.g. `MiB`. */
  readonly unit: string;
  /** The name of the history whose clock the `seconds` field uses. */
  readonly history?: string;
  readonly seconds: readonly number[];
  /** The lines of the chart. A value is `null` if it is missing, e.g. while a member was down. */
  readonly lines: readonly {
    readonly label: string;
    readonly values: readonly (number | null)[];
  }[];
}

/** Operation counts of one history. */
export interface HistoryCounts {
  readonly operations: number;
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
  /** Operations that overlapped a fault. */
  readonly racing: number;
}

export interface NamedHistory {
  readonly name: string;
  /** Path of the history file relative to the report, if the history was stored. */
  readonly file?: string;
  readonly history: History;
  /** The stored counts; set only if the history file is unreadable, and `history` is empty. */
  readonly counts?: HistoryCounts;
}

export interface TargetReport {
  readonly name: string;
  readonly how: string;
  readonly version?: string;
  readonly memberCount: number;
  /** Whether the run started the members in containers. Older versions did not store it. */
  readonly isInContainers?: boolean;
  /** Set if the store does not have etcd's API. */
  readonly hasOwnApi?: boolean;
  /** The operator's name for the cluster (`--name`). */
  readonly clusterName?: string;
  /** The cluster id in hex; only for live clusters, since test clusters always get a new id. */
  readonly clusterId?: string;
  /** The versions that each member ran, if the store was upgraded. */
  readonly members?: readonly MemberReport[];
}

export interface MemberReport {
  /** The name of the history in which this member took part, in a report of several runs. */
  readonly history?: string;
  readonly name: string;
  /** The versions that the member ran, in chronological order. */
  readonly versions: readonly string[];
}

export interface BaselineComparison {
  readonly target: TargetReport;
  /** Set if it is the accepted build of a nightly job: how the tested build differs from it. */
  readonly sinceAccepted?: readonly string[] | undefined;
  readonly findings: readonly Trial[];
  readonly responses: readonly ResponseChange[];
  readonly record?: RecordSummary | undefined;
  /** The tests that the target could not run, although the baseline can. */
  readonly onlyOnBaseline?: readonly string[] | undefined;
}

export interface RunReport {
  /** A short description of the run, e.g. `chaos register`. */
  readonly title: string;
  /** When the run started, in ISO 8601 and UTC. */
  readonly startedAt: string;
  readonly seconds: number;
  /** The environment that measurements depend on: versions, CPUs, memory. */
  readonly environment: Readonly<Record<string, string>>;
  /** The command that repeats the run. */
  readonly command: string;
  /** The command as structured data. Missing in merged reports and runs of older versions. */
  readonly invocation?: CliInvocation;
  readonly target: TargetReport;
  readonly seed: string;
  readonly properties: readonly PropertyResult[];
  readonly faults: readonly FaultKind[];
  readonly series: readonly Series[];
  readonly histories: readonly NamedHistory[];
  /** Remarks for the reader, e.g. that the run was aborted. */
  readonly notes: readonly string[];
  /** Those of the notes that only describe the work, which a short list of findings leaves out. */
  readonly workNotes?: readonly string[];
  /** The conformance table, if the run made one. */
  readonly api?: ApiRows;
  /** What became of the stored plans that the run replayed; in a merged report, by target. */
  readonly replays?: readonly (Replay & Pick<PropertyResult, 'target'>)[];
  /** Set by `--baseline`. */
  readonly baseline?: BaselineComparison;
  readonly reach?: Reach;
  /** Set by a recovery drill whose backup was restored. */
  readonly drill?: DrillFigures;
  /** Set by a recovery drill that found a backup, even a damaged one. */
  readonly backup?: BackupFile;
  /** Set if the run was one shard of a job. */
  readonly shard?: Shard;
  /** In a merged report: the runs that produced no verdict. */
  readonly missing?: readonly MissingRun[];
  /** A limitation that weakens the verdict, e.g. `processes in place of containers`. */
  readonly caveat?: string;
  /** Set if a signal such as Ctrl-C ended the run early. Older versions did not store it. */
  readonly isInterrupted?: true;
}

/** How a result is shown and counted, the worst first. A known failure is no failure. */
export const checkStates = ['fail', 'unknown', 'known', 'ok', 'skipped'] as const;
export type CheckState = (typeof checkStates)[number];

type Decided = Pick<PropertyResult, 'verdict' | 'known' | 'excuse' | 'trial'>;

export function stateOf({ verdict, known, excuse, trial }: Decided): CheckState {
  if (known === undefined) return verdict;
  return excuse === undefined && trial?.outcome === 'untried' ? 'unknown' : 'known';
}

export function faultCountOf({ faults }: Pick<RunReport, 'faults'>): number {
  return sum(faults.map(({ count }) => count));
}

/** Returns the peak memory of any member; 0 if it was not measured. */
export function peakMemoryMiB(series: readonly Series[]): number {
  const lines = series.flatMap((chart) => (chart.unit === 'MiB' ? chart.lines : []));
  return lines.flatMap(({ values }) => values).reduce<number>((a, b) => Math.max(a, b ?? 0), 0);
}

/**
 * Returns `fail` if any check failed, else `unknown` if any is inconclusive. A run without a pass
 * is `ok` only if it has known failures, and those kept no check from its verdict.
 */
export function overallVerdict(properties: readonly Decided[]): Verdict {
  const states = properties.map(stateOf);
  const worst = (['fail', 'unknown', 'ok'] as const).find((one) => states.includes(one));
  const isComplete = properties.every(({ verdict }) => verdict !== 'unknown');
  return worst ?? (isComplete && states.includes('known') ? 'ok' : 'unknown');
}

export function hasVerdict({ verdict }: Pick<PropertyResult, 'verdict'>): boolean {
  return verdict === 'ok' || verdict === 'fail';
}

/** Whether a run has inconclusive checks and none that passed or failed. */
export function hasNoVerdict(properties: readonly Decided[]): boolean {
  const isConclusive = properties.some(hasVerdict);
  return !isConclusive && properties.some(({ verdict }) => verdict === 'unknown');
}

/** Returns a short description of each failure that is a symptom of this result. */
export function symptomsOf(
  { id }: PropertyResult,
  properties: readonly PropertyResult[],
): readonly string[] {
  return properties
    .filter(({ symptomOf }) => symptomOf === id)
    .map(({ title, reason }) => (reason === undefined ? title : `${title}: ${reason}`));
}

/** Returns the overall verdict as a sentence. */
export function headline(properties: readonly PropertyResult[], showsCauseCount = true): string {
  const known = properties.filter((result) => result.known !== undefined).length;
  const verdict = describeChecks(properties, showsCauseCount);
  return known === 0 ? verdict : `${verdict}; ${counted(known, 'known failure')}`;
}

function describeChecks(all: readonly PropertyResult[], showsCauseCount: boolean): string {
  const properties = all.filter(({ known }) => known === undefined);
  const count = (verdict: Verdict): number =>
    properties.filter((property) => property.verdict === verdict).length;
  const checked = properties.length - count('skipped');
  const checks = (n: number): string => counted(n, 'check');
  if (checked === 0) return overallVerdict(all) === 'ok' ? 'No new failure' : 'Nothing was checked';
  const failed = count('fail');
  const inconclusive = count('unknown');
  const verb = plural(inconclusive, 'was', 'were');
  if (failed > 0) {
    const causes = properties.filter((one) => one.verdict === 'fail' && !one.symptomOf).length;
    const suffix =
      causes === failed || !showsCauseCount ? '' : `, for ${counted(causes, 'reason')}`;
    const open = inconclusive === 0 ? '' : `, and ${inconclusive} ${verb} inconclusive`;
    return `${failed} of ${checks(checked)} failed${suffix}${open}`;
  }
  if (inconclusive > 0) return `${inconclusive} of ${checks(checked)} ${verb} inconclusive`;
  return checked === 1 ? 'The check passed' : `All ${checks(checked)} passed`;
}

/** Returns a sentence for each reason why tests never ran. */
export function notRunSentences(properties: readonly PropertyResult[]): readonly string[] {
  const all = properties.flatMap(({ notRun = [] }) => notRun);
  return [...Map.groupBy(all, ({ reason }) => reason)].map(([reason, tests]) => {
    return `Did not run ${listed([...new Set(tests.map(({ what }) => what))], 6)}: ${reason}`;
  });
}

/** Returns the verdict of a run as a sentence, followed by any caveat and by what did not run. */
export function reportHeadline(
  { properties, caveat }: Pick<RunReport, 'properties' | 'caveat'>,
  showsCauseCount = true,
): string {
  const verdict = headline(properties, showsCauseCount);
  return [
    caveat === undefined ? verdict : `${verdict}, ${caveat}`,
    ...notRunSentences(properties),
  ].join('. ');
}

/** Labels for the counts whose names in result.json would be unclear to a reader. */
const countLabels = new Map([
  ['played', 'runs'],
  ['cases', 'generated tests'],
  ['inconclusive cases', 'inconclusive tests'],
  ['failed cases', 'failed tests'],
  ['first failed case', 'run until the first failure'],
  ['broken promises', 'failed checks'],
]);

/** Formats the evidence as short phrases: `12,345 operations`, `6 faults`, `30.2 s`. */
export function evidencePhrases(evidence: Evidence): readonly string[] {
  const { operations, faults, seconds, counts } = evidence;
  const phrases = Object.entries({ operations, faults })
    .concat(Object.entries(counts ?? {}))
    .map(([name, count]) => [countLabels.get(name) ?? name, count] as const)
    .flatMap(([name, count]) =>
      count === undefined ? [] : `${groupDigits(count)} ${plural(count, singular(name), name)}`,
    );
  return seconds === undefined ? phrases : [...phrases, formatSeconds(seconds)];
}

/** Returns the singular of a count's name, such as `keys read`, `renewed leases` or `watches`. */
function singular(name: string): string {
  return name.replace(/(?<=ch|sh|ss)es\b|ies\b|(?<=[a-z]{2}[^su\W])s\b/, (end) =>
    end === 'ies' ? 'y' : '',
  );
}

/** Adds thousands separators, independent of the locale: `12,345`. */
export function groupDigits(value: number): string {
  return String(value).replace(/\B(?=(\d{3})+$)/g, ',');
}

/** Formats seconds with a readable precision: `0.042 s`, `3.1 s`, `125 s`. */
export function formatSeconds(seconds: number): string {
  if (seconds >= 100) return `${Math.round(seconds)} s`;
  return seconds >= 1 ? `${seconds.toFixed(1)} s` : `${seconds.toFixed(3)} s`;
}

/** Lists the versions of upgraded members, one line per history: `kv: m1 3.5.36 > 3.6.17`. */
export function memberLines({ members = [] }: TargetReport): readonly string[] {
  return [...Map.groupBy(members, ({ history = '' }) => history)].map(([run, group]) => {
    const texts = group.map(({ name, versions }) => `${name} ${versions.join(' > ')}`);
    return `${run && `${run}: `}${texts.join(', ')}`;
  });
}
