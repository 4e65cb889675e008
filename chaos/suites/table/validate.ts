/** Builds the conformance table of a store: one row for each documented behaviour of its API. */
import { join } from 'node:path';

import { answers, withSteps, type ApiTable, type ApiTableRow } from '../../../reports';
import type { Script } from '../../../reports/result/runReport';
import { isInternalError } from '../../../src/base/helpers/internalError';
import { KUBERNETES_VERSIONS } from '../../../src/etcd/kubernetes';
import type { ProfileName } from '../../stage/workloads/profile';
import {
  inParallel,
  runTest,
  type ClusterTest,
  type MakeCluster,
  type RunTestOptions,
} from '../../stage';
import { TargetError, type Cluster } from '../../cluster/targets/target';
import { scriptOfPlan } from './plans/script';
import { failureOfRow, unexplainedSetUp, type Validated } from './results';
import { TIMEOUT_MS, type WriteMode } from './rowContext';
import { rowsOf, type Row } from './profiles';
import { sourceOf } from './sources';
import { TableRun } from './tableRun';
import type { Outcome } from './validation';

export interface ValidateOptions extends Pick<RunTestOptions, 'signal' | 'directory' | 'onTarget'> {
  readonly cluster: Cluster;
  /** The same store with one member. If that works, it gets all rows but those of followers. */
  readonly alone?: Cluster;
  /** Default `etcd`. */
  readonly profile?: ProfileName;
  /** The ids of the rows to test. Default: all. */
  readonly only?: readonly string[] | undefined;
  /** Why the recent rows are not tested. Default: they are. */
  readonly whyNoRecentRows?: string | undefined;
  /** Whether each row lists its requests and responses. Default false. */
  readonly isTraced?: boolean;
  /** Whether the failed rows are shrunk to plans. Default true. */
  readonly shrinks?: boolean;
  /** Makes the new cluster that the script of a plan needs. Default: no plan gets a script. */
  readonly clusterForScript?: MakeCluster | undefined;
  readonly onProgress?: (done: number, total: number, what: string) => void;
}

/** The folder of the cluster with one member. */
const ALONE = 'alone';
const SCRIPTS_AT_ONCE = 3;
const tableOptions = { progressSeconds: 1 };

/** Returns the table of a cluster. @throws TargetError when the store cannot be reached. */
export async function validate(options: ValidateOptions): Promise<ApiTable> {
  return (await validateFully(options)).table;
}

/** Describes the clusters for the table of a store. */
export async function clustersOf(
  makeCluster: MakeCluster,
  directory: string,
): Promise<Pick<ValidateOptions, 'cluster' | 'alone'>> {
  const cluster = await makeCluster(directory, tableOptions);
  const { memberCount, target } = cluster.description;
  if (memberCount === 1 || target === 'endpoints') return { cluster };
  const single = { ...tableOptions, memberCount: 1, triesAlone: true };
  const alone = await makeCluster(join(directory, ALONE), single);
  return alone.description.memberCount === 1 ? { cluster, alone } : { cluster };
}

export async function validateFully(options: ValidateOptions): Promise<Validated> {
  const { cluster, alone, profile = 'etcd', only, directory, signal } = options;
  const { memberCount, target } = cluster.description;
  const all = rowsOf(profile).filter(({ needsFollowers }) => !needsFollowers || memberCount > 1);
  const rows = all.filter(({ what }) => only?.includes(what) ?? true);
  const { whyNoRecentRows: how } = options;
  const skipped = rows.filter(({ isRecent }) => isRecent && how !== undefined);
  const kept = (own: readonly Row[]) => own.filter((row) => !skipped.includes(row));
  const run = new TableRun({ ...options, profile, all: kept(all), rows: kept(rows) });
  if (alone !== undefined && rows.some(({ needsFollowers }) => !needsFollowers)) {
    const place = { ...options, directory: directory && join(directory, ALONE) };
    await onCluster(alone, place, (stage) => run.testAlone(stage)).catch((error: Error) => {
      if (!(error instanceof TargetError) || signal?.aborted) throw error;
    });
  }
  if (run.hasRowsLeft)
    await onCluster(cluster, options, (stage) => run.testRest(stage)).catch((error: Error) => {
      if (run.entries.length === 0 || !(error instanceof TargetError || signal?.aborted))
        throw error;
      run.stopReason = error.message.split('\n', 1)[0];
    });

  const outcomes = new Map(run.selected);
  for (const row of skipped) outcomes.set(row, { result: 'notTested', how: how! });
  await addScripts(outcomes, run.writeMode, options);
  const { incidents, version } = run;
  const stopReason =
    outcomes.size < rows.length
      ? (run.stopReason ?? run.busyReason ?? '')
      : unexplainedSetUp([...outcomes]);
  const table = {
    target,
    version,
    profile,
    ...(profile === 'kubernetes' && { kubernetesVersions: KUBERNETES_VERSIONS }),
    findings: rows.map((row) =>
      tableRowOf(row, outcomes.get(row) ?? { result: 'notTested', how: stopReason! }, profile),
    ),
    incidents: incidents.map(({ finding: { kind, observed }, lines }) => ({
      kind,
      observed,
      lines: withSteps(lines).lines,
    })),
    ...(stopReason !== undefined && { stopReason }),
  };
  return { table, outcomes, incidents };
}

async function addScripts(
  outcomes: Map<Row, Outcome>,
  writeMode: WriteMode,
  { clusterForScript, directory, ...options }: ValidateOptions,
): Promise<void> {
  if (clusterForScript === undefined || directory === undefined) return;
  const due = [...outcomes].filter(([, { shrunk, sameAs }]) => shrunk && !sameAs);
  await inParallel(due.length, SCRIPTS_AT_ONCE, async (i) => {
    const [row, outcome] = due[i]!;
    const plan = outcome.shrunk!;
    const place = join(directory, `plan-${i + 1}`);
    const size = { memberCount: plan.memberCount, triesAlone: plan.memberCount === 1 };
    let script: Script | undefined;
    try {
      const cluster = await clusterForScript(place, { ...size, partitions: false });
      await onCluster(cluster, { ...options, directory: place }, async (stage) => {
        script = await scriptOfPlan(stage, plan, writeMode);
      });
    } catch (error) {
      if (isInternalError(error)) throw error;
      script = { whyNone: 'a new cluster for it did not start' };
    }
    outcomes.set(row, { ...outcome, ...(script && { script }) });
  });
}

async function onCluster(
  cluster: Cluster,
  options: ValidateOptions,
  run: ClusterTest<void>['run'],
): Promise<void> {
  const test: ClusterTest<void> = {
    name: 'validate',
    promise: 'Every documented behaviour of the API works as in etcd',
    needs: [],
    seconds: 20,
    tags: ['kubernetes'],
    run,
  };
  const { signal, directory, onTarget } = options;
  const { stop } = await runTest(test, {
    makeCluster: () => Promise.resolve(cluster),
    seed: '',
    signal,
    directory,
    onTarget,
    timeoutMs: TIMEOUT_MS,
  });
  if (stop !== undefined) throw stop.error;
}

function tableRowOf(row: Row, outcome: Outcome, profile: ProfileName): ApiTableRow {
  const { result, how, dependents, trace, shrunk, sameAs } = outcome;
  const category = failureOfRow(row, outcome, profile)?.finding.category;
  const { area, what, title, isOptional, source } = row;
  return {
    area,
    what,
    title,
    result,
    answer: answers[result],
    ...(how !== undefined && { how }),
    ...(category && { category }),
    ...(dependents && { dependents }),
    ...(isOptional && { isOptional }),
    ...(trace && { trace }),
    ...(shrunk && { defect: shrunk.title }),
    ...(sameAs && { sameAs: sameAs.what }),
    source: sourceOf(source),
  };
}
