/**
 * Runs the same load on two stores in turn, each time on a new cluster, and reports how much more
 * the second store uses. The order alternates, so that drift on the machine favours neither.
 */
import { join } from 'node:path';

import { requireEvidence, type CheckResult, type Series } from '../../../reports';
import { sum } from '../../../src/base/helpers/lists';
import type { ChaosResult } from '../../stage/options';
import {
  runTest,
  stoppedResult,
  type ClusterTest,
  type MakeCluster,
  type Stage,
} from '../../stage';
import { cpuTimeMs } from '../../stage/gauges/cpuTime';
import { compareFigures, storeMetricsOf, type StoreMetrics } from './figures';
import type { ComparisonLoad } from './loads';
import { describeParts, memoryPartsOf, scrapeMembers, type PartSizes } from './memoryParts';

export interface CompareOptions {
  readonly stores: readonly [before: MakeCluster, after: MakeCluster];
  readonly load: ComparisonLoad;
  readonly rounds: number;
  readonly memberCount: number;
  /** Fraction of the full workload to run. Default 1. */
  readonly share?: number;
  /** Allowed increase in each metric from the first store to the second, in percent. */
  readonly tolerance: number;
  readonly seed: string;
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly onProgress: (text: string) => void;
}

export interface StoreComparison {
  readonly names: readonly [before: string, after: string];
  readonly properties: readonly CheckResult[];
  /** One line per metric, describing what each store used. */
  readonly differences: readonly string[];
  /** Memory use over time of both stores, from the last repetition of the load. */
  readonly series: readonly Series[];
}

interface RoundResult {
  readonly figures: StoreMetrics;
  readonly parts: PartSizes | undefined;
  readonly result: ChaosResult;
}

export async function compareStores(options: CompareOptions): Promise<StoreComparison> {
  const { stores, rounds, tolerance, signal, onProgress } = options;
  const pairs: (readonly [RoundResult, RoundResult])[] = [];
  const results: ChaosResult[] = [];
  for (let round = 1; round <= rounds && !signal.aborted; round++) {
    const pair: RoundResult[] = [];
    for (const store of round % 2 === 1 ? [0, 1] : [1, 0]) {
      onProgress(`round ${round} of ${rounds}: the ${store === 0 ? 'first' : 'second'} store`);
      pair[store] = await runRound(options, stores[store]!, `${round}-${store + 1}`);
      results.push(pair[store].result);
      if (signal.aborted) break;
    }
    if (!signal.aborted) pairs.push([pair[0]!, pair[1]!]);
  }
  const lastResults = pairs.at(-1)?.map(({ result }) => result) ?? [];
  const names = namesOf(lastResults);
  const figures = pairs.map(([before, after]) => [before.figures, after.figures] as const);
  const parts = pairs.map(([before, after]) => [before.parts, after.parts] as const);
  const differences = compareFigures({ names, pairs: figures, tolerance });
  const checks = requireEvidence(differences.map(({ property }) => property));
  const lines = [...differences.map(({ words }) => words), describeParts(parts)];
  return {
    names,
    properties: [...checks, ...problemsIn(results)],
    differences: lines.filter((line) => line !== undefined),
    series: memorySeriesOf(names, lastResults),
  };
}

/** Returns the display names of the two stores, with their versions. */
function namesOf(results: readonly ChaosResult[]): readonly [string, string] {
  const [first = 'the first', second = 'the second'] = results.map(({ target }) => {
    return target.version === undefined ? target.name : `${target.name} ${target.version}`;
  });
  return first === second ? [`${first} (first)`, `${second} (second)`] : [first, second];
}

async function runRound(
  options: CompareOptions,
  makeCluster: MakeCluster,
  name: string,
): Promise<RoundResult> {
  const { load, memberCount, share = 1 } = options;
  const test: ClusterTest<Costs> = {
    name,
    promise: `The store handles the ${load.name} load`,
    needs: [],
    clusterOptions: { memberCount },
    seconds: 60 * share,
    run: (stage) => costsOf(stage, () => load.run(stage, share)),
  };
  const directory = join(options.directory, name);
  const run = await runTest(test, { ...options, makeCluster, directory });
  const { stage, stop } = run;
  if (stage === undefined) throw stop!.error;
  const { parts, processor, recovery }: Partial<Costs> = stop === undefined ? run.result : {};
  const unfinished = stop === undefined ? [] : [stoppedResult(stop, 'The load completes')];
  const result = stage.result([...unfinished, ...stage.scriptProperties()]);
  return { result, parts, figures: storeMetricsOf({ ...result, processor, recovery }) };
}

/** Costs that neither the history nor the memory samples show. Times are in milliseconds. */
interface Costs {
  readonly parts: PartSizes | undefined;
  readonly processor: number | undefined;
  readonly recovery: number | undefined;
}

async function costsOf(stage: Stage, runLoad: () => Promise<void>): Promise<Costs> {
  const { cluster } = stage;
  const totalCpuMs = (): number => sum(cluster.members().map(({ pid }) => cpuTimeMs(pid) ?? NaN));
  const scrapesBefore = await scrapeMembers(cluster);
  const beforeMs = totalCpuMs();
  await runLoad();
  const cpuMs = totalCpuMs() - beforeMs;
  const parts = memoryPartsOf(scrapesBefore, await scrapeMembers(cluster));
  const processor = Number.isNaN(cpuMs) ? undefined : cpuMs;
  return { parts, processor, recovery: await recoveryMs(stage) };
}

/** Kills the leader and measures the time until another member acknowledges a write. */
async function recoveryMs(stage: Stage): Promise<number | undefined> {
  const { cluster } = stage;
  const leader = cluster.capabilities.has('leader') ? await cluster.leader() : undefined;
  const others = stage.names.filter((name) => name !== leader);
  if (leader === undefined || others.length < 2 || !cluster.capabilities.has('kill')) {
    return undefined;
  }
  await cluster.kill(leader);
  const killedAt = performance.now();
  await stage.write({ count: 1, valueBytes: 100, concurrency: 1, members: others });
  return performance.now() - killedAt;
}

/** Returns the failed and inconclusive checks of all runs, which matter more than the metrics. */
function problemsIn(results: readonly ChaosResult[]): readonly CheckResult[] {
  return results.flatMap(({ name, properties }) =>
    properties
      .filter(({ verdict }) => verdict === 'fail' || verdict === 'unknown')
      .map((item) => ({ ...item, id: `${name}/${item.id}`, title: `${name}: ${item.title}` }))
      .map((item) => (item.symptomOf ? { ...item, symptomOf: `${name}/${item.symptomOf}` } : item)),
  );
}

function memorySeriesOf(names: readonly string[], results: readonly ChaosResult[]): Series[] {
  const [first, second] = results.map(({ series }) => series.find(({ unit }) => unit === 'MiB'));
  if (first === undefined || second === undefined) return [];
  const { seconds } = first.seconds.length > second.seconds.length ? first : second;
  const highestAt = ({ lines }: Series, i: number): number | null => {
    const values = lines.map((line) => line.values[i] ?? null).filter((item) => item !== null);
    return values.length === 0 ? null : Math.max(...values);
  };
  const lines = [first, second].map((item, i) => ({
    label: names[i]!,
    values: seconds.map((_, at) => highestAt(item, at)),
  }));
  return [{ title: 'Memory of the largest member in the last round', unit: 'MiB', seconds, lines }];
}
