/**
 * Stable names of checks and targets, and the rule for choosing among several results of a check.
 *
 * A check's name starts with its workload or scenario (`kill/linearizable`). Its id in a report may
 * differ: a single-scenario report omits that prefix, and a merged report prepends the target.
 */
import { optionValue, type CliInvocation } from './invocation';
import {
  targetOptionsIn,
  describesContainers,
  nameOfLabel,
  withoutPrefixes,
  workloadOfHistory,
} from './legacyLabels';
import { type PropertyResult, type TargetReport, checkStates, stateOf } from './runReport';

/** Returns the name of the check, which is stable across runs. */
export function checkNameOf({ promise, id }: Pick<PropertyResult, 'promise' | 'id'>): string {
  return promise ?? id;
}

export interface CheckNameParts {
  /** The workload or scenario; undefined for a check of the whole run. */
  readonly part?: string;
  /** The check's id without the workload or scenario prefix, e.g. `linearizable`. */
  readonly rule: string;
}

export function splitCheckName(checkName: string): CheckNameParts {
  const [, part, rule] = /^([\w.-]+)\/(.+)$/s.exec(checkName) ?? [];
  return part === undefined || rule === undefined ? { rule: checkName } : { part, rule };
}

/** Returns the bare id of a check, without a workload prefix or a suffix such as `-2` or `-m1`. */
export function checkIdOf(property: PropertyResult): string {
  return splitCheckName(checkNameOf(property)).rule.replace(/-m?\d+$/, '');
}

/** Whether a drill has found that its backup does not restore. */
export function isFailedRestore(result: PropertyResult): boolean {
  return result.verdict === 'fail' && checkIdOf(result) === 'drill-restore';
}

/** Returns where a check ran: its workload, its scenario, or a phase of `verify`. */
export function placeOf(property: PropertyResult): string | undefined {
  const { part, rule } = splitCheckName(checkNameOf(property));
  const { origin, counterexample } = property;
  const history = counterexample?.history && workloadOfHistory(counterexample.history);
  return origin?.place ?? part ?? /^(?:requests|simulation)\b/.exec(rule)?.[0] ?? history;
}

/** Returns the title without any target or workload prefix. */
export function plainTitle(property: PropertyResult): string {
  const { title, target } = property;
  return (
    property.plainTitle ??
    withoutPrefixes(title, [target, splitCheckName(checkNameOf(property)).part])
  );
}

/** Returns the worst of several results for one check; the first wins a tie. */
export function worstOf(results: readonly PropertyResult[]): PropertyResult {
  const rankOf = (result: PropertyResult): number => checkStates.indexOf(stateOf(result));
  return results.reduce((worst, result) => (rankOf(result) < rankOf(worst) ? result : worst));
}

/** Returns the minor version, because all of its patch releases count as one target. */
function minorOf(version: string): string {
  return /^v?(\d+\.\d+)/.exec(version)?.[1] ?? version;
}

/** Describes a target: `etcd 3.6.17`, or `prod (endpoints 3.6.17, cluster cdf818194e3a8c32)`. */
export function targetText(target: TargetReport): string {
  const { name, version, clusterName, clusterId } = target;
  // The reference reports only the etcd version that it imitates.
  const store = name === 'reference' ? name : [name, version].filter(Boolean).join(' ');
  const description = clusterId === undefined ? store : `${store}, cluster ${clusterId}`;
  return clusterName === undefined ? description : `${clusterName} (${description})`;
}

/** Returns a short label that distinguishes the target: `etcd 3.6 in containers [prod]`. */
export function targetLabel(target: TargetReport): string {
  const { name, how, version, clusterName, members = [] } = target;
  const all = members.flatMap(({ versions }) => versions);
  const minorVersions = [...new Set((all.length > 0 ? all : [version ?? '']).map(minorOf))].sort();
  const suffix = (target.isInContainers ?? describesContainers(how)) ? ' in containers' : '';
  const cluster = clusterName === undefined ? '' : ` [${clusterName}]`;
  return `${[name, minorVersions.join(' to ')].filter(Boolean).join(' ')}${suffix}${cluster}`;
}

/** Returns the name of a result's target, such as `etcd`. Only merged reports record it. */
export function targetNameOf({ target, targetName }: PropertyResult): string | undefined {
  return targetName ?? (target && nameOfLabel(target));
}

interface LabelledRun {
  readonly command: string;
  readonly invocation?: CliInvocation | undefined;
  readonly target: TargetReport;
}

/** Returns a key that is equal for all runs with the same target options. */
function targetKey({ command, invocation, target }: LabelledRun): string {
  const [targetOption, runtime = 'process'] =
    invocation === undefined
      ? targetOptionsIn(command)
      : ['--target', '--runtime'].map((flag) => optionValue(invocation, flag));
  return JSON.stringify([target.name, target.clusterName, targetOption, runtime]);
}

/** Labels each run with its target. A run that lacks a version copies another run's label. */
export function targetLabels(runs: readonly LabelledRun[]): readonly string[] {
  const started = runs.filter(({ target }) => target.version !== undefined);
  const byTarget = Map.groupBy(started, targetKey);
  return runs.map((run) => {
    const twin = run.target.version === undefined ? byTarget.get(targetKey(run))?.[0] : undefined;
    return targetLabel((twin ?? run).target);
  });
}

/** Converts a label for use in an id: `etcd-3.6-in-containers`. */
export function slugOf(label: string): string {
  return label.replaceAll(/[^\w.-]+/g, '-').replaceAll(/^-+|-+$/g, '');
}
