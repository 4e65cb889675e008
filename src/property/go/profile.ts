/** Measures a node in a few fixed runs, so that plans fit its timing and what it supports. */

import { RunTrace } from '../runTrace';
import { StoreEnvironment } from '../storeEnvironment';
import { TestMistake } from '../testMistake';
import { GoCluster, type ClusterSetup } from './cluster';
import { limitsIn } from './program';
import { responseOf, type Body } from './protocol';
import { Traffic } from './traffic';

export interface NodeProfile {
  /** The time from the start until the first write succeeds. */
  readonly startupMs: number;
  /** The time from the loss of the leader until a write succeeds. */
  readonly electionMs: number;
  /** The messages of an idle cluster, in periods of `electionMs`. */
  readonly idle: readonly Traffic[];
  readonly hasDisk: boolean;
  /** Whether all nodes of an idle cluster report the same applied index. */
  readonly converges: boolean;
  /** The optional requests that the node accepts. */
  readonly accepts: readonly string[];
  /** A failure during the measurement, which plans should then find and shrink. */
  readonly defect: string | undefined;
}

/** Plans never use this key, so the write can stay out of their histories. */
export const spareWrite: Body = { type: 'write', key: 99, value: 1 };
export const optionalRequests: readonly string[] = ['transfer', 'take_snapshot'];

const WAIT_MS_MAX = 300_000;
/** Plans must be long compared with the latency of a message, even if there are no elections. */
const ELECTION_MS_MIN = 50;
const IDLE_PERIODS = 8;
const seeds = [1, 2, 3, 4, 5];

class Probe extends GoCluster {
  lastError = 'no response';

  constructor(setup: ClusterSetup, seed: number) {
    const network = { jitterMs: 0, links: 'unordered', timeoutMs: 0 } as const;
    const world = new StoreEnvironment({ ...network, seed, trace: new RunTrace(false) });
    const ignore = (): void => undefined;
    super(setup, world, seed, { now: () => 0, mark: ignore, note: ignore, isTold: false });
  }

  wait(ms: number): Traffic {
    const { world } = this;
    this.traffic = new Traffic();
    let isOver = false;
    world.after(ms, () => (isOver = true));
    while (!isOver && world.defect === undefined) world.run(world.time.next()!);
    return this.traffic;
  }

  /** Returns how long it takes until a write succeeds, if one ever does. */
  timeToWrite(limitMs: number): number | undefined {
    let isServed = false;
    let ms = 0;
    while (!isServed && ms < limitMs && this.world.defect === undefined) {
      this.broadcast(spareWrite, (reply) => {
        const { error } = responseOf('write', reply);
        if (error === undefined) isServed = true;
        else this.lastError = error;
      });
      const pauseMs = 10 + (ms >> 3);
      this.wait(pauseMs);
      ms += pauseMs;
    }
    return isServed ? ms : undefined;
  }

  /** Returns the time until the first write. Throws if the node cannot run here at all. */
  startUp(): number {
    const ms = this.timeToWrite(WAIT_MS_MAX);
    if (ms !== undefined) return ms;
    const { defect } = this.world;
    const log = defect ?? this.nodes[0]!.process.lastWords;
    const advice = limitsIn(`${log} ${this.lastError}`);
    const isReady = this.nodes.some((node) => node.isReady);
    if (isReady && defect !== undefined && advice.length === 0) return this.world.time.now;
    const problem = isReady
      ? `no write succeeded in ${this.world.time.now} virtual ms without faults: ${this.lastError}`
      : 'the node did not respond to "init" with a line of type "init_ok"';
    const general = 'A node must speak Maelstrom on its standard streams, and cannot use sockets.';
    throw new TestMistake([problem, log, advice[0] ?? general].filter(Boolean).join('\n'));
  }
}

/** A node may exit on a request that it does not know, so each one gets a cluster of its own. */
function accepts(setup: ClusterSetup, type: string, waitMs: number): boolean {
  const probe = new Probe(setup, 1);
  let isAccepted = false;
  probe.startUp();
  probe.broadcast({ type }, (reply) => (isAccepted ||= reply.type === `${type}_ok`));
  probe.wait(waitMs);
  return isAccepted;
}

export function measureNode(setup: ClusterSetup): NodeProfile {
  let defect: string | undefined;
  const timings = seeds.map((seed) => {
    const probe = new Probe(setup, seed);
    const startupMs = probe.startUp();
    const { bySender, mostSent } = probe.wait(startupMs + 2000);
    // A leader sends more messages than any of its followers.
    probe.members[Math.max(0, bySender.indexOf(mostSent))]!.crash();
    const electionMs = probe.timeToWrite(Math.max(10 * startupMs, 30_000)) ?? startupMs;
    defect ??= probe.world.defect;
    return { startupMs, electionMs };
  });
  const median = (name: 'startupMs' | 'electionMs'): number =>
    timings.map((timing) => timing[name]).sort((a, b) => a - b)[seeds.length >> 1]!;
  const electionMs = Math.max(ELECTION_MS_MIN, median('electionMs'));
  const calm = new Probe(setup, 1);
  calm.startUp();
  calm.wait(3 * electionMs);
  return {
    startupMs: median('startupMs'),
    electionMs,
    idle: Array.from({ length: IDLE_PERIODS }, () => calm.wait(electionMs)),
    hasDisk: calm.nodes.some(({ process: { files } }) => files.hasWritten && files.expectsData),
    converges: calm.lag === undefined,
    defect: defect ?? calm.world.defect,
    accepts: optionalRequests.filter((type) => accepts(setup, type, 3 * electionMs)),
  };
}
