/** Runs the tests of one scenario in turn, each on its own cluster. */
import { join } from 'node:path';

import { inconclusive, requireEvidence, type CheckResult } from '../../../reports';
import type { EarlierDefects } from '../../plans/triage/earlier';
import type { ChaosResult } from '../../stage/options';
import {
  hasTag,
  notRunResult,
  runTest,
  stoppedResult,
  stopReasonOf,
  type RunTestOptions,
  type Stage,
} from '../../stage';
import { memoryCap, REFERENCE_BYTES_MAX } from '../../stage/memory';
import { TargetError, type Cluster } from '../../cluster/targets/target';
import type { LongTest, Scenario } from './scenario';
import { MIB } from '../../../src/base/helpers/sizes';

export interface ScenarioOptions extends RunTestOptions<EarlierDefects> {
  readonly directory: string;
}

export interface ScenarioRun {
  readonly runs: readonly ChaosResult[];
  /** What kept a cluster from starting, unless the run was stopped. */
  readonly startError?: TargetError;
}

export async function runScenario(
  scenario: Scenario,
  options: ScenarioOptions,
): Promise<ScenarioRun> {
  const { seed, signal, isShort } = options;
  const results: ChaosResult[] = [];
  for (const [i, test] of scenario.tests.entries()) {
    if (i > 0 && signal?.aborted) {
      const check = { id: 'played', title: test.promise };
      const result = inconclusive(check, {}, stopReasonOf(signal));
      results.push(notRunResult({ name: test.name, seed }, undefined, result));
      continue;
    }
    const freeBytes = process.availableMemory();
    const onNotice = (text: string) => options.onNotice?.(`${test.name}: ${text}`);
    options.onProgress?.(`${test.name}: starting`);
    const run = await runTest(test, {
      ...options,
      directory: join(options.directory, test.name),
      onNotice,
    });
    const { stop, stage, target } = run;
    const { name, promise: title } = i === 0 ? scenario : test;
    const properties = stop === undefined ? run.result : [stoppedResult(stop, title)];
    // Keep the measurements even if the scenario stopped early.
    const result = stage
      ? resultOf(test, stage, properties)
      : notRunResult({ name, seed }, target, properties[0]!);
    const isHeavy = i === 0 && !isShort && target !== undefined && stop?.verdict !== 'skipped';
    const warning = isHeavy ? lowMemoryWarning(scenario, target.description, freeBytes) : undefined;
    const stopped = stop && stage && signal?.aborted ? `${test.name} was stopped early` : undefined;
    results.push({
      ...result,
      notes: [...result.notes, stopped, warning].filter((note) => note !== undefined),
    });
    if (stage !== undefined) continue;
    const error = signal?.aborted ? undefined : stop?.error;
    return { runs: results, ...(error instanceof TargetError && { startError: error }) };
  }
  return { runs: results };
}

/** Builds a test's result, adding the common checks and a memory check for the reference store. */
function resultOf(test: LongTest, stage: Stage, checks: readonly CheckResult[]): ChaosResult {
  // A search judges its own clusters, and only looks at the first one.
  if (hasTag(test, 'search')) return stage.result(requireEvidence(checks));
  const result = stage.result([...checks, ...stage.scriptProperties()]);
  const memoryChecks = stage.isReference ? [memoryCap(result.series, REFERENCE_BYTES_MAX)] : [];
  return {
    ...result,
    properties: requireEvidence([...result.properties, ...memoryChecks], result.history.history),
  };
}

/** Returns a warning if local members may need more memory than the machine has free. */
export function lowMemoryWarning(
  { name, memberMiB }: Pick<Scenario, 'name' | 'memberMiB'>,
  description: Cluster['description'],
  freeBytes = process.availableMemory(),
): string | undefined {
  const isExternal = description.target === 'endpoints';
  if (memberMiB === undefined || isExternal || description.target === 'reference') return undefined;
  const { memberCount } = description;
  const neededBytes = memberMiB * memberCount * MIB;
  if (freeBytes >= neededBytes) return undefined;
  const [gib, free] = [neededBytes, freeBytes].map((bytes) => (bytes / 2 ** 30).toFixed(1));
  return (
    `${name} can make ${memberCount} etcd members use up to ${gib} GiB of memory, and ` +
    `${free} GiB was free: the system may have killed some members`
  );
}
