/**
 * fast-check checks the reference Raft KV against a linearizability model.
 *
 * Each case runs a real cluster's code on a simulated network, disk and clock, so it is fast and
 * deterministic, and a failure shrinks to the few operations and faults that cause it.
 *
 *   npm test -- linearizability.property
 *   PROPERTY_RUNS=10000 PROPERTY_SEED=random npm test -- linearizability.property
 */
import fc from 'fast-check';
import { linearizabilityMatchers, models, type LinearizabilityMatchers } from '../src';
import {
  addMarks,
  companionSeed,
  noMarks,
  shrunkError,
  simulate,
  swarmPlan,
  type MarkCounts,
  type SimOperation,
  type SimPlan,
} from '../src/simulator';
import { propertyRuns } from './setup/propertyRuns';

expect.extend(linearizabilityMatchers);
declare global {
  // oxlint-disable-next-line typescript/no-namespace
  namespace jest {
    interface Matchers<R, T> extends LinearizabilityMatchers<R> {}
  }
}

// The generator of `crucible simulate` turns a seed into one to five members, their settings, their
// network and disks, and faults: crashes, partitions, lost and late messages, membership changes.
// Many faults wait for a rare moment, such as an election or the transfer of a snapshot.
const seed = fc.nat().map(String);
const clusterWithFaults = fc.oneof(
  { weight: 7, arbitrary: seed.map((drawn) => swarmPlan(drawn)) },
  // A short run needs more than the usual share of snapshot installations and leadership transfers.
  { weight: 2, arbitrary: seed.map((drawn) => swarmPlan(drawn, { profile: 'installer' })) },
  { weight: 1, arbitrary: seed.map((drawn) => swarmPlan(companionSeed(drawn, 'transfer'))) },
);

/** Three keys make operations conflict. Of twenty clients, some go on while others are stuck. */
function operationOn({ members, options }: SimPlan): fc.Arbitrary<SimOperation> {
  return fc.record({
    atMs: fc.nat({ max: options.safetyMs }),
    client: fc.nat({ max: 19 }),
    kind: fc.constantFrom('read', 'read', 'write', 'write', 'write', 'cas', 'delete', 'compact'),
    key: fc.nat({ max: 2 }),
    member: fc.integer({ min: 1, max: members }),
  });
}

// fast-check draws the operations, up to the load that the simulator chose for these faults.
const plans: fc.Arbitrary<SimPlan> = clusterWithFaults.chain((plan) =>
  fc
    .array(operationOn(plan), { maxLength: plan.operations.length, size: 'max' })
    .map((operations) => ({ ...plan, operations })),
);

/** Throws if the plan fails. Otherwise it returns how often each notable state was reached. */
function check(plan: SimPlan): MarkCounts {
  const { history, violation, marks } = simulate(plan);
  // The simulator checks Raft's invariants, so it often sees a bug before any client does.
  if (violation) throw new Error(`${violation.details}\nExpected: ${violation.sentence}`);
  expect(history).toBeLinearizable(models.etcd());
  return marks;
}

test('the reference store is linearizable under faults of members, networks and disks', () => {
  let reached = noMarks();
  const property = fc.property(fc.noBias(plans), (plan) => {
    reached = addMarks(reached, check(plan));
  });
  // The simulator's shrinker needs seconds where that of fast-check would need minutes.
  const run = fc.check(property, { numRuns: Math.max(50, propertyRuns(300)), endOnFailure: true });
  if (run.failed) throw shrunkError(run.counterexample![0], check, `PROPERTY_SEED=${run.seed}`);
  expect(reached['snapshot installed']).toBeGreaterThan(0);
  expect(reached['restart from a snapshot']).toBeGreaterThan(0);
});
