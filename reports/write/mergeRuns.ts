/**
 * Merges stored runs, such as the shards of a nightly job, into one report.
 *
 * Invariants: an id consists only of the target and the check name, so it does not depend on what
 * else was merged; each result keeps its own history and counterexample; a run without a result is
 * reported as inconclusive, never omitted.
 */
import { cpSync, existsSync, mkdirSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';

import { counted } from '../../src/base/helpers/words';
import { hasTargets as hasSeveralTargets } from '../verdict/overview';
import { foldRuns, type NamedRun } from '../verdict/foldRuns';
import {
  placeOf,
  plainTitle,
  checkNameOf,
  slugOf,
  targetLabels,
  targetNameOf,
} from '../result/checkNames';
import {
  hasNoVerdict,
  type MissingRun,
  type PropertyResult,
  type RunReport,
  type TargetReport,
} from '../result/runReport';
import { missingShards, missingRun } from '../result/shards';
import { readRun } from './writeReports';

interface ReadRun {
  /** The name of the run's directory, made unique among the merged runs. */
  readonly name: string;
  readonly directory: string;
  readonly report: RunReport;
}

interface MergeInput extends ReadRun {
  readonly label: string;
  /** Maps the run's history names to their names in the merged report. */
  readonly renamed: ReadonlyMap<string, string>;
}

type UnreadableRun = Omit<ReadRun, 'report'> & { readonly error: Error };

function joinUnique(values: readonly string[]): string {
  return [...new Set(values)].join(', ');
}

function inconclusiveResult(id: string, title: string, reason: string): PropertyResult {
  return { id, title, verdict: 'unknown', evidence: {}, reason };
}

/** Labels the runs. With several targets, history names are prefixed with the target. */
function mergeInputsOf(runs: readonly ReadRun[]): readonly MergeInput[] {
  const labels = targetLabels(runs.map(({ report }) => report));
  const hasTargets = new Set(labels).size > 1;
  const usedNames = new Set<string>();
  return runs.map((run, i) => {
    const label = labels[i]!;
    const renamed = new Map<string, string>();
    for (const { name } of run.report.histories) {
      const base = hasTargets ? `${label}: ${name}` : name;
      const uniqueName = usedNames.has(base) ? `${base} (${run.name})` : base;
      usedNames.add(uniqueName);
      renamed.set(name, uniqueName);
    }
    return { ...run, label, renamed };
  });
}

/** Copies a file of a run into a subdirectory named after the run, and returns the new path. */
function copyIntoMerged({ name, directory }: MergeInput, path: string, out: string): string {
  const file = join(name, path);
  const from = join(directory, path);
  mkdirSync(dirname(join(out, file)), { recursive: true });
  if (existsSync(from)) cpSync(from, join(out, file));
  return file;
}

function resultsOf(input: MergeInput, hasTargets: boolean, out: string): readonly PropertyResult[] {
  const { report, renamed, label } = input;
  const idOf = (property: PropertyResult): string =>
    property.target === undefined ? `${slugOf(label)}/${checkNameOf(property)}` : property.id;
  const ids = new Map(report.properties.map((result) => [result.id, idOf(result)]));
  // If this input is itself a merge of several targets, its titles already name their target.
  const keepsTitle = !hasTargets || hasSeveralTargets(report.properties);
  const { command, invocation } = report;
  return report.properties.map((property) => {
    const { counterexample, symptomOf, title, target = label } = property;
    const { page, history } = counterexample ?? {};
    const place = placeOf(property);
    const origin = {
      target: report.target,
      command,
      ...(invocation && { invocation }),
      ...(place && { place }),
    };
    return {
      ...(property.verdict === 'fail' && { origin }),
      ...property,
      id: idOf(property),
      promise: checkNameOf(property),
      target,
      targetName: targetNameOf(property) ?? report.target.name,
      ...(!keepsTitle && { title: `${target}: ${title}`, plainTitle: plainTitle(property) }),
      ...(symptomOf === undefined ? {} : { symptomOf: ids.get(symptomOf) ?? symptomOf }),
      ...(counterexample && {
        counterexample: {
          ...counterexample,
          ...(page === undefined ? {} : { page: copyIntoMerged(input, page, out) }),
          ...(history === undefined ? {} : { history: renamed.get(history) ?? history }),
        },
      }),
    };
  });
}

function mergedTarget(inputs: readonly MergeInput[]): TargetReport {
  const [first] = inputs;
  const labels = joinUnique(inputs.map(({ label }) => label));
  const members = inputs.flatMap(({ report, renamed }) =>
    (report.target.members ?? []).map((member) => {
      const { history = '' } = member;
      return { ...member, history: renamed.get(history) ?? history };
    }),
  );
  const { target } = first!.report;
  const isSingleTarget = labels === first!.label;
  const started = inputs.find(({ report }) => report.target.version)?.report.target;
  const { version, clusterId } = started ?? {};
  const [{ clusterName }, { isInContainers }] = [target, started ?? target];
  return {
    name: isSingleTarget ? target.name : labels,
    how: joinUnique(inputs.map(({ report }) => report.target.how)),
    ...(isSingleTarget && version !== undefined ? { version } : {}),
    ...(isSingleTarget && clusterName !== undefined ? { clusterName } : {}),
    ...(isSingleTarget && clusterId !== undefined ? { clusterId } : {}),
    ...(isSingleTarget && isInContainers !== undefined ? { isInContainers } : {}),
    memberCount: Math.max(...inputs.map(({ report }) => report.target.memberCount)),
    ...(members.length === 0 ? {} : { members }),
  };
}

/** Lists the runs without a verdict, both as inconclusive results and as `MissingRun` records. */
function missingRunsOf(
  unreadable: readonly UnreadableRun[],
  inputs: readonly MergeInput[],
): { readonly properties: readonly PropertyResult[]; readonly missing: readonly MissingRun[] } {
  const shards = missingShards(inputs.map(({ label, report }) => ({ label, shard: report.shard })));
  const withoutVerdict = inputs.filter(({ report }) => hasNoVerdict(report.properties));
  const runResults = unreadable.map(({ name, directory, error }) => {
    const exists = existsSync(directory);
    const reason = exists ? `it produced no result: ${error.message}` : 'its directory is missing';
    return inconclusiveResult(`runs/${slugOf(name)}`, `The run ${name} has a result`, reason);
  });
  // A directory without a result is probably a missing shard, so do not report it twice.
  const unreportedShards = shards.length > unreadable.length ? shards : [];
  const shardResults = unreportedShards.map(({ name, target }) =>
    inconclusiveResult(
      `${slugOf(target)}/${slugOf(name)}`,
      `${target}: ${name} has a result`,
      'this shard is not among the merged runs',
    ),
  );
  return {
    properties: [...runResults, ...shardResults],
    missing: [
      ...shards,
      // An unreadable directory is probably a missing shard, so list them only if there are more.
      ...(unreadable.length > shards.length ? unreadable.map(({ name }) => ({ name })) : []),
      ...inputs.flatMap(({ report }) => report.missing ?? []),
      ...withoutVerdict.map(({ name, label, report }) => missingRun({ ...report, label }, name)),
    ],
  };
}

/**
 * Reads the runs, copies their histories into `directory` and returns the merged report. A run
 * without a result is inconclusive; a run whose history cannot be read keeps its verdicts.
 * @throws Error if none of the paths is a stored run.
 */
export async function mergeRuns(runs: readonly string[], directory: string): Promise<RunReport> {
  const read: ReadRun[] = [];
  const unreadable: UnreadableRun[] = [];
  for (const [i, name] of uniqueNames(runs).entries()) {
    const place = { name, directory: runs[i]! };
    await readRun(place.directory, { skipsBadHistories: true }).then(
      (report) => read.push({ ...place, report }),
      (error: Error) => unreadable.push({ ...place, error }),
    );
  }
  if (read.length === 0) throw unreadable.at(-1)?.error ?? new Error('there is no run to merge');
  mkdirSync(directory, { recursive: true });
  const inputs = mergeInputsOf(read);
  const reports = inputs.map(({ report }) => report);
  const { properties, missing } = missingRunsOf(unreadable, inputs);
  const hasTargets = new Set(inputs.map(({ label }) => label)).size > 1;
  const caveats = joinUnique(reports.flatMap(({ caveat }) => caveat ?? []));
  const combined = foldRuns(
    inputs.map((input) => runOf(input, hasTargets, directory)),
    'jobs',
  );
  return {
    ...combined,
    title: joinUnique(reports.map(({ title }) => title)),
    startedAt: reports.map(({ startedAt }) => startedAt).sort()[0]!,
    environment: reports[0]!.environment,
    command: reports.map(({ command }) => command).join('\n'),
    target: mergedTarget(inputs),
    seed: joinUnique(reports.map(({ seed }) => seed)),
    properties: [...properties, ...combined.properties],
    notes: [
      `merged from ${counted(reports.length, 'run')}: ${inputs.map(({ name }) => name).join(', ')}`,
      ...combined.notes,
    ],
    ...mergedChanges(inputs),
    ...(missing.length === 0 ? {} : { missing }),
    ...(caveats === '' ? {} : { caveat: caveats }),
    ...(reports.some(({ isInterrupted }) => isInterrupted) && { isInterrupted: true }),
  };
}

/** Combines the changes of several runs. Shards compare the same responses, which count once. */
function mergedChanges(inputs: readonly MergeInput[]): Pick<RunReport, 'replays' | 'baseline'> {
  const replays = inputs.flatMap(({ report, label }) =>
    (report.replays ?? []).map((replay) => ({ target: label, ...replay })),
  );
  const compared = inputs.flatMap(({ report }) => report.baseline ?? []);
  const findings = compared.flatMap((one) => one.findings);
  const onlyOnBaseline = [...new Set(compared.flatMap((one) => one.onlyOnBaseline ?? []))];
  const bySignature = new Map(
    compared.flatMap((one) => one.responses).map((one) => [one.signature, one]),
  );
  return {
    ...(replays.length > 0 && { replays }),
    ...(compared[0] && {
      baseline: { ...compared[0], findings, responses: [...bySignature.values()], onlyOnBaseline },
    }),
  };
}

function runOf(input: MergeInput, hasTargets: boolean, directory: string): NamedRun {
  const { name, report, renamed } = input;
  return {
    ...report,
    name,
    properties: resultsOf(input, hasTargets, directory),
    series: report.series.map((series) => {
      const history = series.history && renamed.get(series.history);
      return history === undefined ? series : { ...series, history };
    }),
    histories: report.histories.map((history) => ({
      ...history,
      name: renamed.get(history.name)!,
      ...(history.file && { file: copyIntoMerged(input, history.file, directory) }),
    })),
  };
}

/** Returns the directory names, with a number appended to duplicates. */
function uniqueNames(runs: readonly string[]): readonly string[] {
  const names = runs.map((run) => basename(resolve(run)));
  return names.map((name, i) => (names.indexOf(name) === i ? name : `${name}-${i + 1}`));
}
