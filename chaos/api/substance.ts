/**
 * A test without assertions of its own must inject the faults that it has, and check some data.
 * Otherwise it would pass on any store.
 */
import { faults as builtInFaults } from '../faults/faults';
import type { Fault } from '../faults/fault';
import type { Stage } from '../stage';
import { faultsOf } from './testedFaults';

export const OWN_ASSERTIONS_ADVICE =
  'If the test has assertions that its runner does not count, set { ownAssertions: true }.';

const runningTests = new Set<Substance>();

/** Notes a fault for the test that has made it. With several tests at once, that is unknown. */
export function noteFault(fault: Fault): Fault {
  if (runningTests.size === 1) for (const test of runningTests) test.madeFault ??= fault.name;
  return fault;
}

/** Factories for the built-in faults, such as `faults.kill('leader')`. */
export const faults = Object.fromEntries(
  Object.entries<(...args: never[]) => Fault>(builtInFaults).map(([name, make]) => [
    name,
    (...args: never[]) => noteFault(make(...args)),
  ]),
) as typeof builtInFaults;

export class Substance {
  hasOwnAssertions = false;
  /** The calls of `toHold`, which the runner counts as assertions too. */
  matcherCalls = 0;
  /** What `expect(cluster)` has found, if it was called. */
  clusterCheck: 'comparedData' | 'noData' | undefined;
  /** Whether it has written data as load. A test without any may be about recovery alone. */
  hasLoad = false;
  /** Whether the test waits for a condition of its own, or sweeps work of its own. */
  hasConditions = false;
  madeFault: string | undefined;
  /** The custom faults that were injected without any sign of an effect. */
  readonly idleFaults: string[] = [];

  /** Runs the body of a test. `count` returns the number of assertions that the runner has seen. */
  async observe(body: () => unknown, count: () => number): Promise<void> {
    const before = count();
    runningTests.add(this);
    try {
      await body();
    } finally {
      runningTests.delete(this);
      this.hasOwnAssertions ||= count() - before > this.matcherCalls;
    }
  }

  /** Says why a pass would prove nothing; undefined if it proves something. */
  findGap(stage: Stage, hasClients: boolean): string | undefined {
    const { madeFault, idleFaults, clusterCheck } = this;
    if (this.hasOwnAssertions) return undefined;
    const { length: faultCount } = faultsOf(stage);
    if (faultCount === 0 && madeFault !== undefined)
      return `the fault "${madeFault}" was never injected. Pass it to cluster.during()`;
    const hasErrors = (): boolean =>
      stage.histories().some(({ history }) => history.operations.some(({ error }) => error));
    if (faultCount > 0 && faultCount === idleFaults.length && !hasErrors()) {
      return (
        `the fault "${idleFaults[0]}" changed nothing that could be seen. If it does have an ` +
        'effect, confirm that with `hasStruck`'
      );
    }
    if (hasClients || clusterCheck === 'comparedData') return undefined;
    const advice = 'Start cluster.clients() before the faults, and pass them to toHold()';
    if (clusterCheck === 'noData')
      return `expect(cluster).toHold() compares no data on this store. ${advice}`;
    const isUnchecked = faultCount > 0 && this.hasLoad && !this.hasConditions;
    return isUnchecked ? `no data was checked. ${advice}` : undefined;
  }
}
