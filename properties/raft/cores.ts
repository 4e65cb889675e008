/**
 * Runs Raft cores whose messages, disks and state machines advance in any order, with membership
 * changes and disk writes that outlast elections. Once the faults stop, the cores must converge.
 */
import fc from 'fast-check';
import { membersOf } from '../../src/reference/raft';
import { assertTrue } from '../checks/assertions';
import { RaftTestCluster } from './cluster';
import {
  changingMembership,
  clusterOptions,
  fixedMembership,
  raftActions,
  runActions,
} from './randomRun';
import { propertyCheck, type ValueOf } from '../checks/check';

const claim = {
  check: 'cores',
  sentence: 'Raft nodes never violate safety, and converge once the faults stop.',
};
const RUNS = 4;
/** How often to try to converge. Without pre-vote, removed members can disrupt elections. */
const ATTEMPTS = 30;

const inputs = fc.boolean().chain((changes) => {
  const actions = changes ? raftActions(changingMembership) : raftActions(fixedMembership);
  return fc.record({ options: clusterOptions(changes), actions });
});

export const checkCores = propertyCheck(claim, inputs, run, RUNS);

function run({ options, actions }: ValueOf<typeof inputs>): void {
  const cluster = new RaftTestCluster(options);
  // Elect a leader first, so that membership changes can be proposed.
  cluster.run(12);
  runActions(cluster, actions);
  let problem: string | undefined = 'not checked yet';
  for (let i = 0; i < ATTEMPTS && problem !== undefined; i++) problem = convergenceProblem(cluster);
  assertTrue(problem === undefined, `${problem} after the faults stopped`);
  cluster.checkLogs();
}

/** Proposes an entry. Returns why the cluster has not converged, or undefined if it has. */
function convergenceProblem(cluster: RaftTestCluster): string | undefined {
  cluster.run(20);
  const { members } = cluster;
  const leader = members.map(({ node }) => node).find(({ role }) => role === 'leader');
  if (leader === undefined) return 'there is no leader';
  const outcome = leader.propose([Uint8Array.of(1)]);
  if (outcome !== 'accepted') return `a proposal to leader ${leader.id} returned ${outcome}`;
  cluster.run(10);
  const { commitIndex, lastIndex, conf } = leader;
  if (commitIndex < lastIndex) return `only ${commitIndex} of ${lastIndex} entries are committed`;
  const laggard = membersOf(conf).find((id) => members[id - 1]!.applied < lastIndex);
  if (laggard === undefined && leader.snapshotWanted) return 'a snapshot is requested needlessly';
  return laggard === undefined ? undefined : `node ${laggard} has not applied entry ${lastIndex}`;
}
