/**
 * Notices a test that would pass on any store.
 *
 * Invariant: only a fault that was never injected fails a test. Everything else here is a guess,
 * because a runner does not count every kind of assertion, and so it only gives a warning.
 */
import { AsyncLocalStorage } from 'node:async_hooks';

import { faults as builtInFaults } from '../cluster/faults/faults';
import type { Fault } from '../cluster/faults/fault';
import type { Stage } from '../stage';
import { faultsOf } from './testedFaults';

const OWN_ASSERTIONS_ADVICE =
  'If the test has assertions that its runner does not count, set { ownAssertions: true }.';

const currentTest = new AsyncLocalStorage<VacuityCheck>();
const runningTests = new Set<VacuityCheck>();

export function warn(message: string): void {
  process.stderr.write(`warning: ${message}\n`);
}

/** Notes a fault for the test that has made it. That test may also call `inject` by itself. */
export function noteFault(fault: Fault): Fault {
  const test = currentTest.getStore();
  if (test === undefined) return fault;
  test.madeFault ??= fault.name;
  // Concurrent tests may share one count of assertions, which the start of each test resets.
  test.mayHaveAssertions ||= runningTests.size > 1;
  const inject: Fault['inject'] = (...args) => {
    test.hasUsedFault = true;
    return fault.inject(...args);
  };
  return { ...fault, inject };
}

/** Factories for the built-in faults, such as `faults.kill('leader')`. */
export const faults = Object.fromEntries(
  Object.entries<(...args: never[]) => Fault>(builtInFaults).map(([name, make]) => [
    name,
    (...args: never[]) => noteFault(make(...args)),
  ]),
) as typeof builtInFaults;

/** Notes a custom fault that was injected without any sign of an effect. */
export function noteIdleFault(name: string): void {
  currentTest.getStore()?.idleFaults.push(name);
}

export class VacuityCheck {
  hasOwnAssertions = false;
  /** Whether the runner may have missed assertions. An unused fault then only gives a warning. */
  mayHaveAssertions = false;
  /** The calls of `toHold`, which the runner counts as assertions too. */
  matcherCalls = 0;
  /** What `expect(cluster)` has found, if it was called. */
  clusterCheck: 'comparedData' | 'noData' | undefined;
  /** Whether it has written data as load. A test without any may be about recovery alone. */
  hasLoad = false;
  /** Whether the test waits for a condition of its own, or sweeps work of its own. */
  hasConditions = false;
  madeFault: string | undefined;
  /** Whether it has tried to inject a fault, even one that the store cannot have. */
  hasUsedFault = false;
  readonly idleFaults: string[] = [];

  /** Runs the body of a test. `count` returns the number of assertions that the runner has seen. */
  async observe(body: () => unknown, count: () => number): Promise<void> {
    const before = count();
    runningTests.add(this);
    try {
      await currentTest.run(this, body);
    } finally {
      runningTests.delete(this);
      this.hasOwnAssertions ||= count() - before > this.matcherCalls;
    }
  }

  /** Throws if a test without assertions made a fault and injected none. Warns of other gaps. */
  check(stage: Stage, hasClients: boolean): void {
    if (this.hasOwnAssertions) return;
    const { length: faultCount } = faultsOf(stage);
    if (faultCount === 0 && this.madeFault !== undefined && !this.hasUsedFault) {
      const problem = `the fault "${this.madeFault}" was never injected`;
      const message = `${problem}. Pass it to cluster.during().\n${OWN_ASSERTIONS_ADVICE}`;
      if (!this.mayHaveAssertions) throw new Error(message);
      warn(message);
    }
    const gap = this.guessGap(stage, faultCount, hasClients);
    if (gap !== undefined) warn(`the test may prove nothing: ${gap}.\n${OWN_ASSERTIONS_ADVICE}`);
  }

  private guessGap(stage: Stage, faultCount: number, hasClients: boolean): string | undefined {
    const { idleFaults, clusterCheck } = this;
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
