/** Runs scenarios in turn. An error in one never prevents the next; skipped ones are listed. */
import { join } from 'node:path';

import { inconclusive, skipped, requireEvidence, type CheckResult } from '../../reports';
import { sum } from '../../src/basics/lists';
import type { ChaosResult } from '../options';
import type { Job, Slot } from '../schedule/job';
import { Scheduler, type SchedulerOptions } from '../schedule/scheduler';
import {
  hasTag,
  notRunResult,
  runTest,
  stoppedResult,
  stopReasonOf,
  type RunTestOptions,
  type Stage,
} from '../stage';
import { memoryCap, REFERENCE_BYTES_MAX } from '../stage/memory';
import { TargetError, type Cluster } from '../target';
import type { LongTest, Scenario } from './scenario';
import { MIB } from '../../src/basics/sizes';

export interface RunScenariosOptions extends RunTestOptions {
  readonly scenarios: readonly Scenario[];
  readonly directory: string;
  /** Total duration of all tests with the tag `timed`, divided by their weights. Default 0. */
  readonly seconds?: number;
  /** The time from now until the run must have ended. Timed tests get what the others leave. */
  readonly deadlineSeconds?: number | undefined;
  /** Whether they are the steps of `verify --quick`, which all start at once. Default false. */
  readonly isQuick?: boolean;
  readonly onStatus?: SchedulerOptions['onProgress'];
  readonly onScenario?: (scenario: Scenario, results: readonly ChaosResult[]) => void;
}

/** Fraction of its usual duration that a fixed-length test takes in a short run. */
const SHORT_RUN_SHARE = 0.375;
/** Fixed-length tests run in their short form if they would take more of a deadline than this. */
const FIXED_SHARE_MAX = 0.6;
/** The share of a timed test's slot that is kept for reading back and checking a long history. */
const CHECK_SHARE = 0.05;
/** A timed scenario may need this long for its minimum of work. */
const TIMED_SECONDS_MIN = 60;

function isTimed({ tests }: Scenario): boolean {
  return hasTag(tests[0]!, 'timed');
}

/** The heaviest scenario gets the time that the others leave, but goes first if they leave none. */
function orderOf(scenarios: readonly Scenario[], deadlineSeconds: number): readonly string[] {
  const timed = scenarios.filter(isTimed);
  const isTight = deadlineSeconds < TIMED_SECONDS_MIN * timed.length;
  if (isTight) timed.sort(({ weight: a = 1 }, { weight: b = 1 }) => b - a);
  return [...new Set([...timed, ...scenarios])].map(({ name }) => name);
}

/** Runs the scenarios, one at a time, and returns the results of all their tests. */
export async function runScenarioList(
  options: RunScenariosOptions,
): Promise<readonly ChaosResult[]> {
  const { scenarios, deadlineSeconds = Infinity } = options;
  const parts = deadlineSeconds < Infinity ? orderOf(scenarios, deadlineSeconds) : undefined;
  const scheduler = new Scheduler({
    ...options,
    parts,
    isSerial: true,
    onProgress: options.onStatus,
  });
  const fixed = scenarios.filter((scenario) => !isTimed(scenario));
  const fixedSeconds = sum(fixed.flatMap(({ tests }) => tests.map(({ seconds }) => seconds)));
  const share = fixed.length === scenarios.length ? 1 : FIXED_SHARE_MAX;
  const mustShorten = options.isShort !== true && fixedSeconds > share * deadlineSeconds;
  const note = 'To meet --minutes, the scenarios with a fixed amount of data ran as with --quick.';
  const results = queueScenarios(scheduler, { ...options, ...(mustShorten && { isShort: true }) });
  await scheduler.run();
  return results().map((result, i) =>
    mustShorten && i === 0 ? { ...result, notes: [...result.notes, note] } : result,
  );
}

/** Queues a job for each scenario, and returns a function that gives all results, in order. */
export function queueScenarios(
  scheduler: Scheduler,
  options: RunScenariosOptions,
): () => readonly ChaosResult[] {
  const { scenarios, seed, isShort = false } = options;
  const hasDeadline = options.deadlineSeconds !== undefined;
  const weights = sum(scenarios.filter(isTimed).map(({ weight = 1 }) => weight));
  const results = new Map<Scenario, readonly ChaosResult[]>();
  let deadReason: string | undefined;
  const jobOf = (scenario: Scenario): Job => {
    const timedSeconds = ((options.seconds ?? 0) * (scenario.weight ?? 1)) / Math.max(1, weights);
    const usualSeconds = sum(scenario.tests.map(({ seconds }) => seconds));
    const fixedSeconds = usualSeconds * (isShort ? SHORT_RUN_SHARE : 1);
    const run = async ({ signal: stop, secondsLeft, report, ...slot }: Slot): Promise<void> => {
      if (deadReason !== undefined) return;
      const checkShare = hasTag(scenario.tests[0]!, 'search') ? 0 : CHECK_SHARE;
      const spare = Math.max(0, (1 - checkShare) * secondsLeft() - usualSeconds);
      const seconds = hasDeadline ? spare : timedSeconds;
      const settings = { ...options, ...slot, seconds, signal: stop, onProgress: report };
      results.set(scenario, await runScenario(scenario, settings, (text) => (deadReason = text)));
      options.onScenario?.(scenario, results.get(scenario)!);
    };
    const { name, weight } = scenario;
    // A part of a fixed scenario proves nothing, so no other one is stopped to make room for it.
    const isFirstSlice = options.isQuick === true;
    if (!isTimed(scenario))
      return { name, kind: 'fixed', part: name, isFirstSlice, seconds: fixedSeconds, run };
    const seconds = timedSeconds + usualSeconds;
    return {
      name,
      kind: 'generated',
      part: name,
      isFirstSlice: true,
      seconds,
      isElastic: true,
      weight,
      run,
    };
  };
  scheduler.add(...scenarios.map(jobOf));
  const notRun = ({ name, promise }: Scenario): ChaosResult => {
    const check = { id: 'played', title: promise };
    const result =
      deadReason === undefined ? scheduler.leftOutResult(check, name) : skipped(check, deadReason);
    return notRunResult({ name, seed }, undefined, result);
  };
  return () => scenarios.flatMap((scenario) => results.get(scenario) ?? notRun(scenario));
}

async function runScenario(
  scenario: Scenario,
  options: RunScenariosOptions,
  onDead: (reason: string) => void,
): Promise<readonly ChaosResult[]> {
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
    // External endpoints that do not respond would fail every later scenario the same way.
    const isNotReady = stop?.error instanceof TargetError && stop.error.code === 'notReady';
    if (isNotReady && target?.description.target === 'endpoints')
      onDead('the endpoints did not respond');
    if (stage === undefined) break;
  }
  return results;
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
