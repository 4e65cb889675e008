/** Runs the tests of a comparison again, silently and with the same seed. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';

import type { PropertyResult } from '../../../reports';
import type { Side, Pair } from '../../plans/triage/sides';
import { ConcurrencyLimiter } from '../../time/schedule/limiter';
import type { Machine } from '../../time/machine';
import type { Build } from '../build';
import { runTests, silence, type Settings, type Test } from '../test';

/** Returns the results of the rerun with this number. All failures of a test share its reruns. */
export type Rerun = (side: Side, test: Test, number: number) => Promise<readonly PropertyResult[]>;

export function rerunner(builds: Pair<Build>, given: Settings, machine: Machine): Rerun {
  const reruns = new Map<string, ReturnType<Rerun>>();
  // Tests of each size have a queue of their own, so that a long one does not delay the short ones.
  const queues = new Map<number, ConcurrencyLimiter>();
  return (side, test, number) => {
    const { name, rerunsAtOnce = 1 } = test;
    const directory = join(given.directory, `run-${reruns.size + 1}`);
    const run = async (): ReturnType<Rerun> => {
      const settings = { ...given, directory, earlier: undefined, onTarget: undefined };
      const session = { build: builds[side], settings, machine, progress: silence };
      const [tested] = await runTests({ tests: [test] }, session);
      rmSync(directory, { recursive: true, force: true });
      // A test that was stopped proves nothing.
      return given.signal.aborted ? [] : tested!.results;
    };
    if (!queues.has(rerunsAtOnce))
      queues.set(rerunsAtOnce, new ConcurrencyLimiter(machine, rerunsAtOnce));
    const key = [side, name, number].join();
    if (!reruns.has(key)) reruns.set(key, queues.get(rerunsAtOnce)!.take(run));
    return reruns.get(key)!;
  };
}
