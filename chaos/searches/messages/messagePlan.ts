/**
 * Draws a plan of message faults from the seed.
 *
 * Uniformly random faults rarely reach the states in which Raft is subtle. So, like the simulator's
 * directed plans, a plan follows the protocol's own cycle, and draws every detail of it: messages
 * are disturbed, logs diverge, leadership changes, and old messages arrive late.
 */
import { MIB } from '../../../src/basics/sizes';
import { isRepeatable, messageKinds, type MessageKind } from '../../intercepted';
import type { Random } from '../../random';
import type { KillTrigger } from './network';

/** Clients read and write at all members, while some of their messages go wrong. */
export interface Disturbance {
  readonly action: 'hold' | 'drop' | 'repeat';
  readonly kinds: readonly MessageKind[];
  /** The share of those messages that are affected. */
  readonly share: number;
  readonly durationMs: number;
  readonly trigger: KillTrigger | undefined;
}

/** The leader takes writes that reach only some of its followers. */
export interface Divergence {
  /** The number of followers that receive them. */
  readonly reach: number;
  readonly valueSizes: readonly number[];
}

export interface Election {
  /**
   * Who may campaign: any follower, the follower that `Divergence` reaches first or last, the old
   * leader, or two rivals that cannot reach each other and whose requests are delivered in turn.
   */
  readonly candidates: 'followers' | 'ahead' | 'behind' | 'leader' | 'rivals';
  /** What happens to the old leader, unless it is a candidate. */
  readonly oldLeader: 'paused' | 'cut off' | 'voter';
  readonly trigger: KillTrigger | undefined;
}

/** One change of leadership, with what precedes and follows it. */
export interface Cycle {
  readonly disturbance: Disturbance | undefined;
  readonly divergence: Divergence | undefined;
  readonly election: Election;
  /** Whether the new leader can replicate before the next cycle begins. */
  readonly replicates: boolean;
  /** Whether the held messages for the old leader are shuffled before they arrive. */
  readonly shuffles: boolean;
}

/** Values above 1 MiB exceed the usual size limit of a message, and so are sent alone. */
const valueSizes = [48, Math.round(1.05 * MIB)];
const electionKinds: readonly MessageKind[] = ['vote', 'voteResponse', 'append'];
const trafficKinds = messageKinds.filter((kind) => !/vote/i.test(kind));

function drawTrigger(random: Random, kinds: readonly MessageKind[]): KillTrigger {
  // A vote or append response reports state that must survive a crash of its sender.
  const promises = kinds.filter((kind) => kind === 'voteResponse' || kind === 'appendResponse');
  if (random.chance(0.5)) return { kind: random.pick(promises), victim: 'from' };
  return { kind: random.pick(kinds), victim: random.pick(['from', 'to'] as const) };
}

function drawDisturbance(random: Random): Disturbance {
  const action = random.pick(['hold', 'hold', 'hold', 'drop', 'repeat'] as const);
  const possible = trafficKinds.filter((kind) => action !== 'repeat' || isRepeatable(kind));
  const isBroad = random.chance(0.6);
  return {
    action,
    kinds: isBroad ? possible : random.shuffled(possible).slice(0, 1 + random.integer(3)),
    share: random.pick(isBroad ? [0.3, 0.5] : [0.5, 1]),
    // Stores retry a lost request after about half a second.
    durationMs: 600 + random.integer(900),
    trigger: random.chance(0.15) ? drawTrigger(random, trafficKinds) : undefined,
  };
}

function drawElection(random: Random): Election {
  const candidates = random.weighted<Election['candidates']>([
    [3, 'followers'],
    [1, 'ahead'],
    [1.5, 'behind'],
    [1.5, 'leader'],
    [3, 'rivals'],
  ]);
  const hasTrigger = random.chance(candidates === 'rivals' ? 0.8 : 0.25);
  return {
    candidates,
    oldLeader: random.pick(['paused', 'paused', 'cut off', 'voter'] as const),
    trigger: hasTrigger ? drawTrigger(random, electionKinds) : undefined,
  };
}

function drawDivergence(random: Random, memberCount: number): Divergence {
  return {
    reach: random.integer(memberCount - 1),
    valueSizes: Array.from({ length: 1 + random.integer(2) }, () => random.pick(valueSizes)),
  };
}

export function drawMessagePlan(random: Random, memberCount: number): readonly Cycle[] {
  return Array.from({ length: 1 + random.integer(3) }, () => ({
    disturbance: random.chance(0.5) ? drawDisturbance(random) : undefined,
    divergence: random.chance(0.5) ? drawDivergence(random, memberCount) : undefined,
    election: drawElection(random),
    replicates: random.chance(0.8),
    shuffles: random.chance(0.25),
  }));
}
