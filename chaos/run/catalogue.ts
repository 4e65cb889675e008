/** Every test that `verify` and `chaos` can run, with its name and its usual amount of work. */
import { API_SERVER_TEST_NAME } from '../suites/apiserver/apiServerTest';
import { faults } from '../cluster/faults/faults';
import { chaosDefaults, OPERATIONS_MIN } from '../stage/options';
import { profiles, type ProfileName } from '../stage/workloads/profile';
import { scenarioOf, type Scenario } from '../suites/harness/scenario';
import { underFaults } from '../suites/harness/underFaults';
import { CASES_DEFAULT, EXPLORE } from '../suites/searches/explore/explore';
import { hasTag } from '../stage';
import { scenarios, situations } from '../suites/fixed';
import { quickMemory } from '../suites/fixed/resources/memory';
import { quickLag } from '../suites/fixed/snapshots/lag';
import { leakTest } from '../suites/leaks/tests';
import { API } from '../suites/table/results';
import { workloadNames, workloads } from '../stage/workloads';
import { REQUESTS, SIMULATION } from './kinds/searches';
import { SITUATIONS } from './kinds/situations';
import { WORKLOADS } from './kinds/workloads';

export const partNames = [SIMULATION, API, EXPLORE, REQUESTS, SITUATIONS, WORKLOADS];
/** This name selects the situations of the leak check. */
export const LEAKS = leakTest.name;
export const partDescriptions: Readonly<Record<string, string>> = {
  [SIMULATION]: "The reference store keeps Raft's invariants on a simulated network and disk",
  [API]: 'The conformance table: each call of the API works as documented, or is rejected',
  [EXPLORE]: 'Generated tests, which combine random requests, settings and faults',
  [REQUESTS]: 'Random requests get the responses that etcd should give, and crash no member',
  [SITUATIONS]: 'All short tests: each brings a cluster into one rare state',
  [WORKLOADS]: 'All workloads: clients work while members are killed, paused and partitioned',
  [LEAKS]: 'Repeated requests and faults leave no memory, goroutines or open files behind',
};
export const allWorkloadNames = [...workloadNames, API_SERVER_TEST_NAME];
export const situationNames = situations.map(({ name }) => name);
export const basicSituations = situations.filter((test) => hasTag(test, 'basic'));
export const scenarioNames = scenarios.map(({ name }) => name);
/** The tests of a full run of `verify`. */
export const verifyNames = [...partNames, LEAKS, ...allWorkloadNames, ...situationNames];
/** The tests of `verify --quick`, in the order in which they start. */
export const quickNames = [API, REQUESTS, EXPLORE, 'kill', 'memory', 'lag'];
export const testNames = [...new Set([...verifyNames, ...scenarioNames])];

/** The work is the same on every machine, and for every store. `operations` is for a workload. */
export const usualWork = { seeds: 25, cases: CASES_DEFAULT, sequences: 100, operations: 3_000 };
/**
 * The fixed requests, which find most crashes, cost more than these drawn ones. A slow plan can
 * take minutes to shrink, so that is left to a replay.
 */
export const quickWork = { cases: 5, sequences: 15, shrinkSeconds: 15 };
/** The time that the timed scenarios share if there is no deadline. */
export const TIMED_MINUTES = 5;

/** The three core scenarios, each with a small and fixed amount of work. */
export function quickScenarios(
  profile: ProfileName,
  clients: number = chaosDefaults.clients,
): readonly Scenario[] {
  const kill = scenarioOf({
    name: 'kill',
    promise: 'The history is linearizable, and no acknowledged write is lost when members die',
    needs: [],
    clusterOptions: { upgraded: 0, partitions: false },
    seconds: 15,
    tags: ['kubernetes', 'anySize'],
    run: (stage) =>
      underFaults(stage, {
        workload: workloads[profiles[profile].workloads[0]]!(),
        faults: [faults.kill('leader'), faults.kill('follower'), faults.kill('all')],
        operations: OPERATIONS_MIN,
        clients,
      }),
  });
  return [kill, quickLag, quickMemory];
}
