/** Merges the results of one or more chaos runs into one report. */
import { readFileSync } from 'node:fs';
import { arch, cpus, release, totalmem, type } from 'node:os';
import { join } from 'node:path';

import {
  packageDirectory,
  type PropertyResult,
  type RunReport,
  type TargetReport,
} from '../../reports';
import { checkNameOf } from '../../reports/result/checkNames';
import { foldRuns, type NamedRun } from '../../reports/verdict/foldRuns';
import type { ChaosResult } from '../stage/options';

export interface ReportOptions {
  readonly title: string;
  /** The command that reproduces the run. */
  readonly command: string;
  /** Whether to put the history in a subdirectory even if there is only one. Default false. */
  readonly isNested?: boolean;
}

/** Describes the software and hardware that a report's measurements depend on. */
export function describeEnvironment(): Readonly<Record<string, string>> {
  const manifest = readFileSync(join(packageDirectory(), 'package.json'), 'utf8');
  const { name, version } = JSON.parse(manifest) as { name: string; version: string };
  const processors = cpus();
  const model = processors[0]?.model.trim() ?? 'unknown';
  return {
    [name]: version,
    node: process.version,
    system: `${type()} ${release()} ${arch()}`,
    processors: `${processors.length} × ${model}`,
    memory: `${(totalmem() / 2 ** 30).toFixed(1)} GiB`,
  };
}

/** Makes the path of a counterexample page relative to the report's directory. */
export function relocated<Result extends PropertyResult>(result: Result, folder: string): Result {
  const { counterexample } = result;
  if (counterexample?.page === undefined) return result;
  const page = `${folder}/${counterexample.page}`;
  return { ...result, counterexample: { ...counterexample, page } };
}

/** With several runs, prefixes each check with its run's name, unless all runs share the check. */
function labelled({ name, properties }: ChaosResult, isOnly: boolean): readonly PropertyResult[] {
  const shared = properties.flatMap(({ id, promise }) => (promise === id ? id : []));
  const sharedIds = new Set(
    properties.flatMap(({ id, promise = '' }) => (shared.includes(promise) ? id : [])),
  );
  const idOf = (id: string): string => (sharedIds.has(id) ? id : `${name}/${id}`);
  return properties.map((property) => {
    const { id, title, verdict, reason, symptomOf } = property;
    const promise = idOf(checkNameOf(property));
    if (isOnly) return { ...property, promise };
    return {
      ...property,
      id: idOf(id),
      promise,
      ...(!sharedIds.has(id) && { title: `${name}: ${title}`, plainTitle: title }),
      ...(sharedIds.has(id) && verdict === 'fail' && { reason: `${name}: ${reason}` }),
      ...(symptomOf !== undefined && { symptomOf: idOf(symptomOf) }),
    };
  });
}

function runOf(result: ChaosResult, isOnly: boolean, isNested = false): NamedRun {
  const { name, history } = result;
  const properties = labelled(result, isOnly);
  if (isOnly && !isNested) return { ...result, properties, histories: [history] };
  const { file } = history;
  return {
    ...result,
    properties: properties.map((property) => relocated(property, name)),
    histories: [file === undefined ? history : { ...history, file: `${name}/${file}` }],
  };
}

/** Returns the first run's target, with the members of all runs. */
function targetOfAll(results: readonly ChaosResult[]): TargetReport {
  const members = results.flatMap(({ name, target }) =>
    (target.members ?? []).map((member) => ({ history: name, ...member })),
  );
  const { target } = results[0]!;
  return members.length === 0 ? target : { ...target, members };
}

/**
 * Builds one report from all runs. With several runs, each history must be in a subdirectory named
 * after its run. @throws Error without results, as an empty report could look like a pass.
 */
export function reportOf(results: readonly ChaosResult[], options: ReportOptions): RunReport {
  const [first] = results;
  if (!first) throw new Error('there is no result to report');
  const isOnly = results.length === 1;
  const { title, command, isNested } = options;
  const runs = results.map((result) => runOf(result, isOnly, isNested));
  return {
    title,
    command,
    startedAt: first.startedAt,
    environment: describeEnvironment(),
    target: isOnly ? first.target : targetOfAll(results),
    seed: first.seed,
    ...foldRuns(runs, 'workloads'),
  };
}

/** Builds an inconclusive report for a run without results; `how` gives the reason. */
export function emptyReport(
  { title, command }: ReportOptions,
  target: string,
  how: string,
): RunReport {
  return {
    title,
    command,
    startedAt: '',
    seconds: 0,
    seed: '',
    environment: describeEnvironment(),
    target: { name: target, how, memberCount: 0 },
    properties: [],
    faults: [],
    series: [],
    histories: [],
    notes: [],
  };
}
