/** The simulator's optimizations (shared work, deferred disk writes) change no result. */
import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { simulate, swarmPlan, type SimPlan } from '../../src/simulator';
import { plan } from '../arbitraries/plans';

function expectSameRun(candidate: SimPlan): void {
  const [shared, unshared] = [true, false].map((sharesWork) =>
    simulate(candidate, { sharesApplyCache: sharesWork }),
  );
  expect(shared!.hash).toBe(unshared!.hash);
  expect(shared!.violation).toEqual(unshared!.violation);
  expect(shared!.marks).toEqual(unshared!.marks);
  expect(isDeepStrictEqual(shared!.history.operations, unshared!.history.operations)).toBe(true);
}

describe('a simulation in which members share computed results for speed', () => {
  it('is identical to the unoptimized simulation, under any faults', () => {
    fc.assert(fc.property(plan({ safetyMs: 1_000, operationsMax: 60 }), expectSameRun), {
      numRuns: 10,
    });
  });

  it.each(['installer', 'powerCut', 'hunter', 'uniform'] as const)(
    'is identical to the unoptimized simulation for the fault profile: %s',
    (profile) => expectSameRun(swarmPlan(`late ${profile}`, { profile })),
  );
});
