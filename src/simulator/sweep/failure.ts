/** Shrinks, saves and describes failed simulations. They are saved as JSON, to be replayed. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { counted } from '../../base/helpers/words';
import {
  describeRequests,
  describeSwarm,
  renderColumns,
  shrinkPlan,
  simulate,
  timelineOf,
  type SimOutcome,
  type SimPlan,
  type SimViolation,
} from '..';
import { encodeHistory } from '../../history';
import { UsageError } from '../../base/runtime/command/usageError';
import { failurePage } from './failurePage';
import { judgeHistory } from './judge';
import { regressionTest } from './regressionTest';
import { triage } from './triage';
import type { StoredFailure } from './storedFailure';

export type { StoredFailure };

/** Checks that are decided only at the end of a run, whatever time their violation reports. */
const finalChecks = new Set(['linearizability', 'determinism', 'liveness', 'stableLeader']);

const PARTLY_SHRUNK = 'shrinking reached its limit, so the failure may not need all of these steps';

export interface MinimizeLimits {
  /** Time limit for shrinking. Default: none. */
  readonly budgetMs?: number;
  readonly runsMax?: number;
  readonly signal?: AbortSignal;
}

/** Shrinks a failing plan within the limits, as long as the same invariant fails. */
export function minimize(
  plan: SimPlan,
  violation: SimViolation,
  limits: MinimizeLimits,
): StoredFailure {
  const { budgetMs = Infinity, runsMax, signal } = limits;
  const startMs = performance.now();
  // If the failure came during the faults, shrinking can skip recovery and the history check.
  const isEarly =
    violation.timeMs <= plan.options.safetyMs && !finalChecks.has(violation.invariant);
  const options = { judge: judgeHistory, safetyOnly: isEarly };
  const {
    plan: shrunk,
    runs,
    complete,
  } = shrinkPlan(plan, {
    fails: (candidate) => simulate(candidate, options).violation?.invariant === violation.invariant,
    ...(isEarly && { failedAtMs: violation.timeMs }),
    ...(runsMax !== undefined && { runsMax }),
    shouldContinue: () => performance.now() - startMs < budgetMs && signal?.aborted !== true,
  });
  const outcome = simulate(shrunk, { judge: judgeHistory });
  const shrunkViolation = outcome.violation ?? violation;
  return {
    format: 'crucible-failure',
    version: 1,
    plan: shrunk,
    violation: shrunkViolation,
    hash: outcome.hash,
    events: outcome.events,
    triage: triage(shrunk, shrunkViolation, outcome),
    original: { faults: plan.faults.length, operations: describeRequests(plan).length },
    shrinkRuns: runs,
    shrinkMs: Math.round(performance.now() - startMs),
    ...(!complete && { isShrunkPartly: true }),
  };
}

/** Writes a failure's replay file, test, report, history and log. Returns the replay's path. */
export function saveFailure(failure: StoredFailure, directory: string): string {
  mkdirSync(directory, { recursive: true });
  const path = join(directory, 'replay.json');
  writeFileSync(path, `${JSON.stringify(failure, undefined, 2)}\n`);
  const options = { judge: judgeHistory, recordsMax: 20_000, messagesMax: 2_000 };
  const outcome = simulate(failure.plan, options);
  writeFileSync(join(directory, 'failure.test.ts'), regressionTest(failure));
  writeFileSync(join(directory, 'failure.html'), failurePage(failure, outcome));
  writeFileSync(join(directory, 'history.jsonl'), [...encodeHistory(outcome.history)].join(''));
  writeFileSync(join(directory, 'log.txt'), `${renderRunLog(failure.plan, outcome, 10_000)}\n`);
  return path;
}

export function loadFailure(path: string): StoredFailure {
  let value: unknown;
  try {
    value = JSON.parse(readFileSync(path, 'utf8'));
  } catch (error) {
    throw new UsageError(`${path} cannot be read: ${(error as Error).message}`);
  }
  const { format, version, plan, violation } = (value ?? {}) as Partial<StoredFailure>;
  const isValid =
    typeof plan?.members === 'number' &&
    typeof plan.options === 'object' &&
    Array.isArray(plan.faults) &&
    Array.isArray(plan.operations) &&
    typeof violation?.invariant === 'string';
  if (format !== 'crucible-failure' || version !== 1 || !isValid) {
    throw new UsageError(`${path} is not a failure file of crucible simulate (version 1)`);
  }
  return value as StoredFailure;
}

export function renderRunLog(plan: SimPlan, outcome: SimOutcome, linesMax: number): string {
  return renderColumns(outcome.records(), plan.members + (plan.spares ?? 0), linesMax);
}

/** Summarizes a failure for a user: the violated invariant, and the steps that lead to it. */
export function describeFailure(failure: StoredFailure): string {
  const { plan, violation, original } = failure;
  const seconds = (violation.timeMs / 1000).toFixed(3);
  return [
    `FAIL  ${violation.invariant}  seed=${plan.seed}  t=${seconds} s  event ${violation.event}`,
    `  expected: ${violation.sentence}`,
    `  actual:   ${violation.details.split('\n').join('\n            ')}`,
    ...(failure.triage ?? '')
      .split('\n')
      .filter(Boolean)
      .map((line) => `  ${line}`),
    `swarm: ${describeSwarm(plan)}`,
    `shrunk: ${counted(plan.faults.length, 'fault')}, ` +
      `${counted(describeRequests(plan).length, 'operation')}, ` +
      `${failure.events} events (from ${original.faults} faults, ` +
      `${original.operations} operations; ${failure.shrinkRuns} runs, ` +
      `${(failure.shrinkMs / 1000).toFixed(1)} s)`,
    ...(failure.isShrunkPartly === true ? [PARTLY_SHRUNK] : []),
    ...timelineOf(plan, violation.timeMs),
  ].join('\n');
}
