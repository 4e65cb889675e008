/**
 * Leadership transfers over slow links and with very late messages. A new or returning leader must
 * serve at once, and the old leader must not serve stale reads. A node that was partitioned, or
 * that hit its limit on uncommitted bytes, must recover by itself.
 */
import fc from 'fast-check';
import { emptyConf, MemoryLog, RaftNode, type Message } from '../../src/reference/raft';
import { assertTrue, assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';
import { seededRandom } from '../storage/testDisk';
import { RaftTestCluster } from './cluster';

const claim = {
  check: 'handovers',
  sentence: 'A new leader serves reads at once, and an isolated node campaigns at a limited rate.',
};
const RUNS = 4;
const ELECTION_TICKS = 10;
/** Limit on the steps of a leadership transfer, which takes a few round trips. */
const STEPS_MAX = 20;
/** Ticks to wait for a new leader: long enough for many elections. */
const WAIT_TICKS_MAX = 300;

const inputs = fc.record({
  seed: fc.nat(),
  voters: fc.constantFrom(3, 5),
  leaseReads: fc.boolean(),
  entries: fc.nat(4),
  /** Extra ticks before the transfer, to vary the phase of the leader's timers. */
  ticks: fc.nat(5),
});

type Input = ValueOf<typeof inputs>;

export const checkLeaderChanges = propertyCheck(claim, inputs, run, RUNS);

function run(input: Input): void {
  transferAndTransferBack(input);
  transferSlowly(input);
  deliverTimeoutNowLate(input);
  dropMessagesToLeader(input);
  campaignInIsolation(input);
  retryRejectedChange(input);
}

function transferAndTransferBack({ voters, leaseReads, entries }: Input): void {
  const cluster = clusterOf({ voters, leaseReads });
  cluster.run(20);
  const first = cluster.members.find(({ node }) => node.role === 'leader')!;
  const second = cluster.members.find((member) => member !== first)!;
  for (const successor of [second, first]) {
    const leader = cluster.members.find(({ node }) => node.role === 'leader')!;
    for (let i = 0; i < entries; i++) cluster.propose(leader.id - 1);
    leader.node.transferLeader(successor.id);
    // Stop as soon as the successor leads, so that the read precedes any commit in its term.
    for (let i = 0; i < STEPS_MAX && successor.node.role !== 'leader'; i++) cluster.step();
    assertTrue(successor.node.role === 'leader', `node ${successor.id} did not become leader`);
    readAt(cluster, successor.id, 'right after its election');
    cluster.run(2);
    if (!leaseReads) continue;
    assertTrue(successor.node.hasLease, `node ${successor.id} is leader but has no lease`);
  }
}

function clusterOf({ voters, leaseReads }: Pick<Input, 'voters' | 'leaseReads'>): RaftTestCluster {
  const options = { voters, spares: 0, preVote: true, checkQuorum: true, hasSmallLimits: false };
  return new RaftTestCluster({ ...options, fromSnapshot: false, leaseReads });
}

function leaderOf({ members }: RaftTestCluster): RaftTestCluster['members'][number] {
  const leaders = members.filter(({ node }) => node.role === 'leader');
  const newest = leaders.sort((a, b) => b.node.term - a.node.term)[0];
  assertTrue(newest !== undefined, 'there is no leader');
  return newest;
}

/** Transfers leadership to a lagging follower while each message takes one tick. */
function transferSlowly(input: Input): void {
  const cluster = clusterOf(input);
  cluster.run(20 + input.ticks);
  const leader = leaderOf(cluster);
  const successor = cluster.members.find((member) => member !== leader)!;
  for (let i = 0; i <= input.entries; i++) cluster.propose(leader.id - 1);
  leader.node.transferLeader(successor.id);
  for (let i = 0; i < STEPS_MAX && successor.node.role !== 'leader'; i++)
    cluster.tickWithSlowNetwork();
  assertTrue(successor.node.role === 'leader', `node ${successor.id} did not become leader`);
}

/** Delivers `timeoutNow` after the transfer timed out, while the old leader is partitioned. */
function deliverTimeoutNowLate(input: Input): void {
  const cluster = clusterOf({ ...input, leaseReads: true });
  cluster.run(20 + input.ticks);
  const old = leaderOf(cluster);
  const successor = cluster.members.find((member) => member !== old)!;
  old.node.transferLeader(successor.id);
  cluster.ready(old.id - 1);
  const timeoutNows = cluster.network.filter(({ type }) => type === 'timeoutNow');
  assertSame('the number of timeoutNow messages', timeoutNows.length, 1);
  cluster.network = cluster.network.filter((message) => !timeoutNows.includes(message));
  cluster.run(ELECTION_TICKS);
  assertTrue(old.node.role === 'leader', `node ${old.id} stepped down after a failed transfer`);
  cluster.isolate([old.id]);
  successor.node.step(timeoutNows[0]!);
  cluster.settle();
  cluster.propose(leaderOf(cluster).id - 1);
  cluster.settle();
  cluster.read(old.id - 1);
  cluster.settle();
}

/** A leader that can send but not receive must not prevent the others from electing a leader. */
function dropMessagesToLeader(input: Input): void {
  const cluster = clusterOf(input);
  cluster.run(20);
  cluster.dropsIncoming = leaderOf(cluster).id;
  const healthy = cluster.members.filter(({ id }) => id !== cluster.dropsIncoming);
  const hasLeader = (): boolean => healthy.some(({ node }) => node.role === 'leader');
  for (let i = 0; i < WAIT_TICKS_MAX && !hasLeader(); i++) cluster.run(1);
  assertTrue(
    hasLeader(),
    `no leader was elected, although only node ${cluster.dropsIncoming} is faulty`,
  );
}

/** Checks that a read is served without any tick. */
function readAt(cluster: RaftTestCluster, id: number, when: string): void {
  const { reads } = cluster.oracle;
  cluster.read(id - 1);
  cluster.settle();
  assertSame(`the number of reads on node ${id} ${when}`, cluster.oracle.reads - reads, 1);
}

/** An isolated node campaigns at most once per election timeout. */
function campaignInIsolation({ seed, voters }: Input): void {
  const conf = { ...emptyConf, voters: Array.from({ length: voters }, (_, i) => i + 1) };
  const node = standaloneNode(new MemoryLog(conf), seed);
  const ticks = 40 * ELECTION_TICKS;
  const sent: Message[] = [];
  for (let i = 0; i < ticks; i++) {
    node.tick();
    while (node.hasReady) sent.push(...node.ready().send);
  }
  const maxMessages = (ticks / ELECTION_TICKS + 1) * (voters - 1);
  assertTrue(
    sent.length <= maxMessages,
    `an isolated node campaigned too often: ${sent.length} messages in ${ticks} ticks`,
  );
}

/** A membership change that was rejected as too large must not block the next change. */
function retryRejectedChange({ seed }: Input): void {
  const log = new MemoryLog({ ...emptyConf, voters: [1] });
  const node = standaloneNode(log, seed);
  const settle = (): void => {
    while (node.hasReady) {
      const { persist, apply } = node.ready();
      if (persist?.hard !== undefined) log.setHardState(persist.hard);
      log.append(persist?.entries ?? []);
      for (const ack of persist?.acks ?? []) node.step(ack);
      if (apply !== undefined) node.step(apply.ack);
    }
  };
  node.campaign();
  settle();
  const change = {
    transition: 'auto' as const,
    changes: [{ type: 'addLearner' as const, id: 2 }],
    context: new Uint8Array(5),
  };
  assertSame('the large proposal', node.propose([new Uint8Array(100)]), 'accepted');
  assertSame('the oversized conf change', node.proposeChange(change), 'tooManyBytes');
  settle();
  assertSame('the retried conf change', node.proposeChange(change), 'accepted');
}

function standaloneNode(log: MemoryLog, seed: number): RaftNode {
  return new RaftNode({
    id: 1,
    log,
    applied: 0,
    preVote: true,
    maxUncommittedBytes: 50,
    electionTicks: ELECTION_TICKS,
    heartbeatTicks: 1,
    random: seededRandom(seed),
  });
}
