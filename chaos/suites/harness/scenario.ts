/** A scenario is one long test, or a few related ones, that `crucible chaos` runs by name. */
import { findingOf, type FindingDetails, type Check } from '../../../models';
import { inconclusive, passed, failed, type CheckResult, type Evidence } from '../../../reports';
import type { EarlierDefects } from '../../plans/triage/earlier';
import type { ClusterTest } from '../../stage';

const LINES_MAX = 20;

/** A test of a scenario. It reports several checks, and its history goes into the report. */
export type LongTest = ClusterTest<readonly CheckResult[], EarlierDefects>;

export interface Scenario extends Pick<LongTest, 'name' | 'promise'> {
  /** The tests in run order. If the first cannot start its cluster, the rest are not run. */
  readonly tests: readonly LongTest[];
  /** Peak memory of one etcd member in this scenario; set only if it may exhaust a machine. */
  readonly memberMiB?: number;
  /** For a timed scenario: its part of the time, relative to the others. Default 1. */
  readonly weight?: number;
  /** Whether `--point` names one of its attempts. Set only if it consists of short attempts. */
  readonly isPoint?: (name: string) => boolean;
}

export function scenarioOf(first: LongTest, ...others: readonly LongTest[]): Scenario {
  return { name: first.name, promise: first.promise, tests: [first, ...others] };
}

/** A defect, with the lines of its counterexample if it has one. */
type Problem = FindingDetails & { readonly lines?: readonly string[] };

/** Returns a failure if there is a problem, and otherwise a pass unless `doubt` prevents it. */
export function decided(
  check: Check,
  evidence: Evidence,
  problem: Problem | false,
  doubt?: string | false,
): CheckResult {
  if (!problem) return doubt ? inconclusive(check, evidence, doubt) : passed(check, evidence);
  const { lines, ...details } = problem;
  const counterexample = lines && { title: details.observed, lines: lines.slice(0, LINES_MAX) };
  return failed(check, evidence, findingOf(check, details), counterexample);
}
