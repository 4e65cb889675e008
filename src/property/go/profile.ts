/** Measures a node in a few fixed runs, so that plans fit its timing and what it supports. */

import { RECOVERY_MS_MIN } from '../progress';
import { RunTrace } from '../runTrace';
import { turnOfEventLoop } from '../settled';
import { StoreEnvironment } from '../storeEnvironment';
import { TestMistake } from '../testMistake';
import { GoCluster, type ClusterSetup } from './cluster';
import { limitsIn } from './limits';
import { responseOf, type Body } from './protocol';
import { Traffic, type IdleTraffic } from './traffic';

export interface NodeProfile {
  /** False if no write succeeded even without faults. The times are then only defaults. */
  readonly serves: boolean;
  /** The time from the start until the first write succeeds. */
  readonly startupMs: number;
  /** The time from the loss of the leader until a write succeeds. */
  readonly electionMs: number;
  /** False if no write succeeded after the loss of some node. */
  readonly failsOver: boolean;
  /** The messages of an idle cluster. */
  readonly idle: IdleTraffic;
  /** A file that a node saved, and read after a restart. */
  readonly readBack: string | undefined;
  /** Whether all nodes of an idle cluster report the same applied index. */
  readonly converges: boolean;
  readonly reportsRoles: boolean;
  /** Whether messages state their Raft promises. */
  readonly statesPromises: boolean;
  /** The optional requests that the node accepts. */
  readonly accepts: readonly string[];
  /** A failure during the measurement, which plans should then find and shrink. */
  readonly defect: string | undefined;
}

/** Plans never use this key, so the write can stay out of their histories. */
export const spareWrite: Body = { type: 'write', key: 99, value: 1 };
export const optionalRequests: readonly string[] = ['transfer', 'take_snapshot'];

/** A cluster gets ten times the usual time to start, while that costs at most so many events. */
const CHEAP_EVENTS_MAX = 20_000;
/** The events of one wait, beyond which plans would take minutes each. */
const EVENTS_MAX = 200_000;
/** Plans must be long compared with the latency of a message, even if there are no elections. */
const ELECTION_MS_MIN = 50;
const ELECTION_MS_DEFAULT = 1000;
const IDLE_PERIODS = 8;
const seeds = [1, 2, 3, 4, 5];
/** A node is tried with this many seeds before it counts as one that never serves. */
const HOPELESS_SEEDS = 2;

class Probe extends GoCluster {
  private eventCount = 0;

  constructor(
    setup: ClusterSetup,
    seed: number,
    private readonly signal: AbortSignal | undefined,
  ) {
    const network = { jitterMs: 0, links: 'unordered', timeoutMs: 0 } as const;
    const world = new StoreEnvironment({ ...network, seed, trace: new RunTrace(false) });
    const ignore = (): void => undefined;
    const view = { now: () => 0, mark: ignore, note: ignore, isTold: false };
    super({ ...setup, disk: undefined }, world, seed, view);
  }

  get hasEnded(): boolean {
    return this.world.defect !== undefined || this.world.isAbandoned;
  }

  async wait(ms: number): Promise<Traffic> {
    const { world } = this;
    // Ctrl-C is noticed only between two turns of the event loop.
    await turnOfEventLoop();
    this.signal?.throwIfAborted();
    this.traffic = new Traffic();
    let isOver = false;
    world.after(ms, () => (isOver = true));
    for (; !isOver && !this.hasEnded; this.eventCount++) world.run(world.time.next()!);
    return this.traffic;
  }

  /** Returns how long it takes until a write succeeds, if one does. */
  async timeToWrite(limitMs: number): Promise<number | undefined> {
    let isServed = false;
    let ms = 0;
    this.eventCount = 0;
    while (!isServed && ms < limitMs && !this.hasEnded) {
      if (ms >= RECOVERY_MS_MIN && this.eventCount > CHEAP_EVENTS_MAX) break;
      if (this.eventCount > EVENTS_MAX) {
        throw new TestMistake(
          `no write succeeded in ${ms} virtual ms, which took ${this.eventCount} timers and ` +
            `messages; the limit is ${EVENTS_MAX}. Let the node poll and send less often`,
        );
      }
      this.broadcast(spareWrite, (reply) => (isServed ||= !responseOf('write', reply).error));
      const pauseMs = 10 + (ms >> 3);
      await this.wait(pauseMs);
      ms += pauseMs;
    }
    return isServed ? ms : undefined;
  }

  /** Returns the time until the first write, if any. Throws if the node cannot run here at all. */
  async startUp(): Promise<number | undefined> {
    const ms = await this.timeToWrite(10 * RECOVERY_MS_MIN);
    if (ms !== undefined) return ms;
    const isReady = this.nodes.some((node) => node.isReady);
    const process =
      this.processes.find(({ exitCode }) => exitCode !== undefined) ?? this.processes[0]!;
    const errors = this.errors.map((sent) => sent?.latest);
    const advice = limitsIn([process.lastWords, ...errors].join('\n'), 'run');
    if (isReady && advice.length === 0) return this.hasEnded ? this.world.time.now : undefined;
    const problem = isReady
      ? `no write succeeded without faults; last error: ${errors.find(Boolean) ?? 'none'}`
      : `the node did not respond to "init" with "init_ok": ${this.whyNotReady(process)}`;
    throw new TestMistake([problem, process.lastWords, ...advice].filter(Boolean).join('\n'));
  }

  private whyNotReady({ exitCode, input, output, lastLine }: GoCluster['processes'][0]): string {
    if (exitCode !== undefined) return `it exited with code ${exitCode}`;
    if (input !== '') return 'it does not read its standard input';
    if (output !== '') return 'its output does not end with a newline';
    if (lastLine === undefined) return 'it printed nothing. If it buffers its output, flush that';
    const rule = `"dest" and "in_reply_to" must be the request's "src" and "msg_id"`;
    return `${rule}, but it printed ${lastLine}`;
  }

  /** Returns the node that reports leading the latest term, or else guesses the busiest sender. */
  leaderIn({ bySender, mostSent }: Traffic): number | undefined {
    const leaders = this.nodes.map(({ state }) => state).filter(({ isLeader }) => isLeader);
    const [latest] = leaders.sort((left, right) => right.term - left.term);
    return latest?.id ?? (mostSent > 0 ? bySender.indexOf(mostSent) : undefined);
  }

  /** Restarts every node with all of its files, and returns one that a node then reads. */
  async fileReadBack(waitMs: number): Promise<string | undefined> {
    for (const member of this.members) member.crash();
    for (const member of this.members) member.start();
    await this.wait(waitMs);
    // Some nodes read a file only when a client asks for its content.
    this.broadcast({ type: 'read', key: spareWrite['key'] });
    await this.wait(waitMs);
    return this.disks.find(({ readBack }) => readBack !== undefined)?.readBack;
  }
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1]!;
}

export async function measureNode(setup: ClusterSetup, signal?: AbortSignal): Promise<NodeProfile> {
  let defect: string | undefined;
  let failsOver = true;
  const timings: { seed: number; startupMs: number; electionMs: number }[] = [];
  for (const seed of seeds) {
    const probe = new Probe(setup, seed, signal);
    const startupMs = await probe.startUp();
    if (startupMs === undefined) {
      defect ??= `no write succeeded in ${probe.world.time.now} virtual ms without faults`;
      if (timings.length > 0 || seed < HOPELESS_SEEDS) continue;
      const nothing = {
        idle: Traffic.idleOf([]),
        readBack: undefined,
        converges: false,
        reportsRoles: false,
        statesPromises: false,
        failsOver: true,
        accepts: [],
      };
      return { ...nothing, serves: false, startupMs: 0, electionMs: ELECTION_MS_DEFAULT, defect };
    }
    const leader = probe.leaderIn(await probe.wait(startupMs + 2000));
    probe.members[leader ?? seed % setup.count]!.crash();
    const electionMs = await probe.timeToWrite(Math.max(10 * startupMs, RECOVERY_MS_MIN));
    defect ??= probe.world.defect;
    failsOver &&= electionMs !== undefined || probe.hasEnded;
    // The loss of a follower says nothing about the time of an election.
    const leastMs = leader === undefined ? startupMs : 0;
    timings.push({ seed, startupMs, electionMs: Math.max(leastMs, electionMs ?? startupMs) });
  }
  const electionMs = Math.max(ELECTION_MS_MIN, median(timings.map((one) => one.electionMs)));
  const started = async (): Promise<Probe> => {
    const probe = new Probe(setup, timings[0]!.seed, signal);
    await probe.startUp();
    return probe;
  };
  // A node may exit on a request that it does not know, so each one gets a cluster of its own.
  const accepts = new Set<string>();
  for (const type of optionalRequests) {
    const probe = await started();
    probe.broadcast({ type }, (reply) => reply.type === `${type}_ok` && accepts.add(type));
    await probe.wait(3 * electionMs);
  }
  const calm = await started();
  await calm.wait(3 * electionMs);
  const periods: Traffic[] = [];
  while (periods.length < IDLE_PERIODS) periods.push(await calm.wait(electionMs));
  return {
    serves: true,
    failsOver,
    startupMs: median(timings.map((one) => one.startupMs)),
    electionMs,
    idle: Traffic.idleOf(periods),
    converges: calm.lag === undefined,
    reportsRoles: calm.reportsRoles,
    statesPromises: calm.hasSentPromise,
    defect: defect ?? calm.world.defect,
    accepts: [...accepts],
    readBack: await calm.fileReadBack(3 * electionMs),
  };
}
