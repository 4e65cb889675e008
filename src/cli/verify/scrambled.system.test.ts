/** Random responses must not crash any part of a live run; which checks fail is irrelevant. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { Random, reportOf, runChaos, workloadNames, workloads } from '../../../chaos';
import { checkRequests } from '../../../chaos/suites/searches/requests/requests';
import { endpoints } from '../../../chaos/cluster/targets/live/endpoints';
import { describeSearch } from '../../../properties/setup/describeSearch';
import { propertyRuns } from '../../../properties/setup/propertyRuns';
import { writeReports } from '../../../reports';
import { FaultyStore } from '../../../chaos/testing/faultyStores/faultyStore';
import { scrambled } from '../../../chaos/testing/faultyStores/scrambledStore';

// Every corrupted response is replayed several times, which takes minutes on a slow machine.
jest.setTimeout(1_200_000);

type Trial = (urls: readonly string[], seed: string, directory: string) => Promise<void>;

/** Runs `trial` on stores with random responses. Runs do not repeat exactly, so none is shrunk. */
async function forScrambledStores(runs: number, trial: Trial): Promise<void> {
  const property = fc.asyncProperty(fc.noBias(fc.nat()), async (seed) => {
    const random = new Random(String(seed));
    const store = await FaultyStore.start(scrambled(random, random.pick([0.05, 0.3])));
    const directory = mkdtempSync(join(tmpdir(), 'crucible-scrambled-'));
    try {
      await trial(store.urls, String(seed), directory);
    } finally {
      await store.close();
      rmSync(directory, { recursive: true, force: true });
    }
  });
  await fc.assert(property, { numRuns: propertyRuns(runs), endOnFailure: true });
}

describeSearch('with randomly corrupted responses', () => {
  it.each(workloadNames)('the %s workload survives', (name) =>
    forScrambledStores(1, async (urls, seed, directory) => {
      const result = await runChaos({
        target: endpoints({ urls, isOwn: true }),
        workload: { ...workloads[name]!(), restMs: 0 },
        faults: [],
        seconds: 1,
        clients: 4,
        healLimitMs: 1_000,
        checkLimitMs: 1_000,
        seed,
        directory,
      });
      writeReports(reportOf([result], { title: name, command: 'crucible verify' }), directory);
      expect(result.history.history.operations.length).toBeGreaterThan(0);
    }),
  );

  it('the request fuzzer does not crash', () =>
    forScrambledStores(3, async (urls, seed, directory) => {
      const results = await checkRequests({
        target: { kind: 'endpoints', urls, isOwn: true },
        amount: { count: 10 },
        findingsMax: 3,
        seed,
        directory,
        progress: { update: () => undefined, line: () => undefined },
        signal: new AbortController().signal,
      });
      // A random error need not recur in a replay, and its result is then inconclusive.
      expect(results[0]).toMatchObject({ id: 'requests', counterexample: {} });
      expect(results[0]!.verdict).not.toBe('ok');
    }));
});
