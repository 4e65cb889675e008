/** Faults that are each harmless must not stop the store when they keep recurring. */
import { findingKinds } from '../../../../models';
import type { RequestOutcome } from '../../../../src/etcd/client';
import {
  pass,
  Undecided,
  violation,
  watchMark,
  type Stage,
  type TestVerdict,
} from '../../../stage';
import { WORK_LIMIT_MS, stalls, STALL_SECONDS } from '../responsiveWait';
import { needsThreeMembers, type Situation } from '../../harness/situation';
import { withRequestedTtl } from '../leases/leasedKeys';
import { cutOff, untilServes } from '../snapshots/leftBehind';
import { Listener } from '../watches/listener';

/** A fault lasts a tenth of an election timeout, and a calm period follows it. */
const FAULT_MS = 100;
const CALM_MS = 250;
const FAULTS_MIN = 16;
const restartsAt = new Set([3, 9]);
const ROUNDS_MIN = 5;
const SHORT_SECONDS = 3;
const everyKey = { key: 'progress/', end: 'progress0' };

/** Injects small faults and runs clients, until each client has made progress under the faults. */
class Disturbance {
  faults = 0;
  /** The number of completed steps, which stops growing if a client is stuck. */
  steps = 0;
  /** What each client that has not finished is waiting for. */
  readonly pending = new Map<string, string>();
  readonly revisions: number[] = [];
  isOver = false;

  constructor(private readonly stage: Stage) {}

  /** Pauses members, resets their connections and cuts links. Also restarts one follower. */
  async inject(restarted: string): Promise<void> {
    const { stage } = this;
    const { cluster, names, random } = stage;
    for (; !this.isOver; this.faults += 1) {
      const [name, other] = random.shuffled(names) as [string, string];
      if (restartsAt.has(this.faults)) await stage.restart([restarted], 'kill');
      else if (this.faults % 3 === 0) await cluster.breakConnections(name);
      else if (this.faults % 3 === 1) {
        await cluster.pause(name);
        await stage.sleep(FAULT_MS);
        await cluster.resume(name);
      } else {
        await cluster.cut(name, other);
        await stage.sleep(FAULT_MS);
        await cluster.mendAll();
      }
      await stage.sleep(CALM_MS);
    }
  }

  /** Writes, reads and renews at one member, also after the first `FAULTS_MIN` faults. */
  async work(endpoint: number, lease: string): Promise<void> {
    const { stage } = this;
    const { client } = stage;
    const name = stage.names[endpoint]!;
    const key = everyKey.key + name;
    const options = { endpoint, timeoutMs: 2_000 };
    const step = async <T>(what: string, send: () => Promise<RequestOutcome<T>>) => {
      this.pending.set(name, `${what} at ${name}`);
      const outcome = await stage.retried(send, WORK_LIMIT_MS);
      this.steps += 1;
      return outcome;
    };
    for (let round = 1, isLast = false; !isLast; round += 1) {
      isLast = round >= ROUNDS_MIN && this.faults >= FAULTS_MIN;
      const put = await step('a write', () => client.put({ key, value: String(round) }, options));
      this.revisions.push(put.revision);
      await step('a linearizable read', () => client.range({ key }, options));
      await step('a lease renewal', () => client.leaseKeepAlive(lease, options));
      await stage.sleep(CALM_MS);
    }
    this.pending.delete(name);
  }

  /** Waits for the key of a lease that nobody renews to be deleted. */
  async awaitExpiry(key: string, endpoint: number): Promise<void> {
    const { stage } = this;
    this.pending.set(key, `the expiry of a lease of ${SHORT_SECONDS} s`);
    const send = () => stage.client.range({ key }, { endpoint });
    for (let term = 0; ; await stage.sleep(CALM_MS)) {
      const read = await stage.retried(send, WORK_LIMIT_MS);
      if (read.value.kvs.length === 0) break;
      // A new leader extends all leases, as etcd documents.
      if (read.raftTerm !== term) this.steps += 1;
      term = read.raftTerm;
    }
    this.pending.delete(key);
  }
}

async function runUnderSmallFaults(stage: Stage): Promise<TestVerdict> {
  const { client, cluster, names } = stage;
  const { leader, followers } = await stage.roles();
  const grant = async (ttlSeconds: number) =>
    withRequestedTtl((await stage.done(client.leaseGrant({ ttlSeconds }))).value, ttlSeconds).lease;
  const lease = await grant(600);
  const expiring = { key: 'expiring', value: '1', lease: await grant(SHORT_SECONDS) };
  const { revision } = await stage.done(client.put(expiring));
  using atLeader = new Listener(stage, leader);
  using atFollower = new Listener(stage, followers[0]);
  for (const { stream } of [atLeader, atFollower]) stream.create({ ...everyKey, revision });
  const run = new Disturbance(stage);
  const faults = run.inject(names[followers[1]!]!);
  const clients = [...names.keys()].map((endpoint) => run.work(endpoint, lease));
  const work = Promise.all([...clients, run.awaitExpiry(expiring.key, leader)]);
  const ping = async (): Promise<boolean> => (await cluster.leader()) !== undefined;
  const isStalled = await stalls(stage, Promise.race([work, faults]), {
    count: () => run.steps,
    ping,
  }).finally(() => (run.isOver = true));
  await faults;
  if (isStalled) {
    const actual = `no progress for ${STALL_SECONDS} s: ${[...run.pending.values()].join(', ')}`;
    return violation(actual, 'progress between the faults, since the cluster has a leader');
  }
  for (const listener of [atLeader, atFollower]) {
    const failure = await listener.failureAfter(run.revisions);
    if (failure) return { ...failure, step: watchMark(), kind: findingKinds.missed };
  }
  return pass({ faults: run.faults, writes: run.revisions.length });
}

export const progressUnderSmallFaults: Situation = {
  name: 'progress-under-small-faults',
  promise: 'Requests, watches and lease expiry make progress while short faults keep recurring',
  failureTitle: 'The store made no progress while short faults kept recurring',
  category: 'outage',
  trigger: 'fault',
  needs: ['kill', 'pause', 'partition', 'reset', 'leader', 'ownStore'],
  skipReason: needsThreeMembers,
  seconds: 10,
  run: runUnderSmallFaults,
};

const ELECTION_MS = 700;
/** A follower's randomized election timeout is below twice the configured one. */
const ABSENCE_MS = 3 * ELECTION_MS;
/** Load can cause an election at any time, but hardly at each return and never in between. */
const RETURNS = 3;

/** Partitions a follower and heals that. Returns whether an election followed the return. */
async function returnDeposesLeader(stage: Stage): Promise<boolean> {
  const { cluster, names, random } = stage;
  await stage.untilHealed();
  const follower = random.pick((await stage.roles()).followers);
  const others = names.filter((_, endpoint) => endpoint !== follower);
  const term = await stage.highest('raftTerm', others);
  await cutOff(stage, follower);
  await stage.sleep(ABSENCE_MS);
  const hasLostLeader = async () => (await cluster.status(names[follower]!)).leaderId === 0n;
  await stage.until(`${names[follower]} to lose its leader`, hasLostLeader);
  const termAtReturn = await stage.highest('raftTerm', others);
  await cluster.mendAll();
  await untilServes(stage, follower);
  const termAfter = await stage.highest('raftTerm');
  stage.note(`term ${termAtReturn} before the return, and ${termAfter} after it`);
  if (termAfter === termAtReturn) return false;
  if (termAtReturn === term) return true;
  throw new Undecided('the leader also changed during the partition');
}

export const flappingFollower: Situation = {
  name: 'follower-that-keeps-returning',
  promise: 'A follower that returns from short partitions does not depose a healthy leader',
  failureTitle: 'A follower forced an election each time it returned from a short partition',
  category: 'outage',
  effect: 'One unreliable link interrupts all writes and extends all leases. Enable pre-vote.',
  trigger: 'fault',
  needs: ['partition', 'leader', 'ownStore'],
  skipReason: needsThreeMembers,
  clusterOptions: { electionMs: ELECTION_MS },
  seconds: 11,
  run: async (stage) => {
    const { revision } = await stage.retried(() => stage.client.put({ key: 'a', value: '1' }));
    for (let returns = 1; returns <= RETURNS; returns += 1) {
      if (await returnDeposesLeader(stage)) continue;
      return pass({ returns, revision });
    }
    return violation(`an election after each of ${RETURNS} returns`, 'no election');
  },
};
