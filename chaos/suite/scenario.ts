/** A scenario is one long test, or a few related ones, that `crucible chaos` runs by name. */
import type { CheckResult } from '../../reports';
import type { ClusterTest } from '../stage';

/** A test of a scenario. It reports several checks, and its history goes into the report. */
export type LongTest = ClusterTest<readonly CheckResult[]>;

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
