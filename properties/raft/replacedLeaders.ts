/**
 * A leader is deposed while responses to it are in flight, and is elected again later. Neither
 * reads nor commits may rely on acknowledgements from its earlier term.
 */
import fc from 'fast-check';
import { assertTrue } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';
import { RaftTestCluster } from './cluster';
import { raftActions, runActions } from './randomRun';

const claim = {
  check: 'replacedLeaders',
  sentence: 'A deposed leader never relies on acknowledgements from its earlier term.',
};
const RUNS = 15;

/** Weights of actions that advance pending work without a tick. */
const withoutTicks = { deliver: 2, ready: 1, persist: 1 };

const inputs = fc.record({
  options: fc.record({
    voters: fc.constantFrom(3, 5, 5),
    spares: fc.constant(0),
    preVote: fc.boolean(),
    checkQuorum: fc.boolean(),
    hasSmallLimits: fc.constant(false),
    fromSnapshot: fc.constant(false),
    leaseReads: fc.constant(false),
  }),
  readsBefore: fc.nat(2),
  readsAfter: fc.integer({ min: 1, max: 3 }),
  before: raftActions({ ...withoutTicks, propose: 1 }, 0, 60),
  after: raftActions(withoutTicks, 0, 80),
  partitioned: fc.constantFrom('leader', 'follower'),
  away: fc.nat(3),
});

type Input = ValueOf<typeof inputs>;

export const checkReplacedLeaders = propertyCheck(claim, inputs, run, RUNS);

function run(input: Input): void {
  const cluster = new RaftTestCluster(input.options);
  cluster.run(20);
  const oldLeader = leaderOf(cluster);
  for (let i = 0; i < input.readsBefore; i++) cluster.read(oldLeader - 1);
  runActions(cluster, input.before);
  if (input.partitioned === 'leader') readFromStaleLeader(cluster, oldLeader, input);
  else reelectOldLeader(cluster, oldLeader, input);
}

/** Sends reads to a partitioned old leader after a new election, then heals the partition. */
function readFromStaleLeader(
  cluster: RaftTestCluster,
  oldLeader: number,
  { readsAfter, after }: Input,
): void {
  cluster.isolate([oldLeader]);
  cluster.run(40);
  cluster.propose(leaderOf(cluster, oldLeader) - 1);
  cluster.run(1);
  for (let i = 0; i < readsAfter; i++) cluster.read(oldLeader - 1);
  cluster.ready(oldLeader - 1);
  cluster.isolate([]);
  runActions(cluster, after);
}

/** Replicates entries to one follower, isolates it, then deposes and reelects the old leader. */
function reelectOldLeader(
  cluster: RaftTestCluster,
  oldLeader: number,
  { away: at, readsAfter: entries }: Input,
): void {
  const followers = cluster.members.map(({ id }) => id).filter((id) => id !== oldLeader);
  const follower = followers[at % followers.length]!;
  cluster.isolate([oldLeader, follower]);
  for (let i = 0; i < entries; i++) cluster.propose(oldLeader - 1);
  cluster.run(1);
  cluster.isolate([follower], true);
  for (const id of followers) {
    if (id === follower) continue;
    cluster.campaign(id - 1);
    cluster.run(10);
    cluster.propose(oldLeader - 1);
    cluster.run(1);
  }
  cluster.campaign(oldLeader - 1);
  cluster.run(10);
}

function leaderOf({ members }: RaftTestCluster, except = 0): number {
  const leader = members.find(({ id, node }) => id !== except && node.role === 'leader');
  assertTrue(leader !== undefined, 'there is no leader');
  return leader.id;
}
