/**
 * fast-check checks the reference Raft KV against a linearizability model.
 *
 * Each case runs a real cluster's code on a simulated network, disk and clock, so it is fast and
 * deterministic, and a failure shrinks to the few requests and faults that cause it.
 *
 *   npm test -- linearizability.property
 *   PROPERTY_RUNS=3000 PROPERTY_SEED=random npm test -- linearizability.property
 */
import fc from 'fast-check';
import { linearizabilityMatchers, models, type LinearizabilityMatchers } from '../src';
import { companionSeed, swarmPlan } from '../src/simulator';
import { withRequestsAndWatches } from './arbitraries/workloads';
import { forAllPlans } from './simulator/forAllPlans';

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
const clustersWithFaults = fc.oneof(
  { weight: 7, arbitrary: seed.map((drawn) => swarmPlan(drawn)) },
  // A short run needs more than the usual share of snapshot installations and leadership transfers.
  { weight: 2, arbitrary: seed.map((drawn) => swarmPlan(drawn, { profile: 'installer' })) },
  { weight: 1, arbitrary: seed.map((drawn) => swarmPlan(companionSeed(drawn, 'transfer'))) },
);

// fast-check adds the clients: reads, writes, nested transactions, compactions, leases and watches.
const plans = clustersWithFaults.chain(withRequestsAndWatches);

test('the reference store is linearizable under faults of members, networks and disks', () => {
  const reaches = ['snapshot installed', 'watch resumed', 'lease of a user expired'] as const;
  forAllPlans({ file: 'linearizability.property', plans, runs: 300, reaches }, (outcome) => {
    // The simulator checks Raft's invariants, each event of a watch, and the lifetime of leases.
    expect(outcome.violation).toBeUndefined();
    expect(outcome.history).toBeLinearizable(models.etcd());
  });
});
