/**
 * Draws the steps of a plan of message faults from the seed.
 *
 * Uniformly random faults rarely reach the states in which Raft is subtle. So, like the simulator's
 * directed plans, a plan follows the protocol's own cycle, and draws every detail of it: messages
 * are disturbed, logs diverge, leadership changes, and old messages arrive late.
 */
import { MIB } from '../../../../src/base/helpers/sizes';
import { isRepeatable, messageKinds, type MessageKind } from '../../../cluster/targets/intercepted';
import type { KillAtMessage } from '../../../plans/format/faultShapes';
import type { Step, StepOf } from '../../../plans/format/plan';
import type { Random } from '../../../time/random';

/** Values above 1 MiB exceed the usual size limit of a message, and so are sent alone. */
const valueSizes = [48, Math.round(1.05 * MIB)];
const electionKinds: readonly MessageKind[] = ['vote', 'voteResponse', 'append'];
const trafficKinds = messageKinds.filter((kind) => !/vote/i.test(kind));

function drawTrigger(random: Random, kinds: readonly MessageKind[]): KillAtMessage {
  // A vote or append response reports state that must survive a crash of its sender.
  const promises = kinds.filter((kind) => kind === 'voteResponse' || kind === 'appendResponse');
  if (random.chance(0.5)) return { kinds: [random.pick(promises)], f: 'killSender' };
  return { kinds: [random.pick(kinds)], f: random.pick(['killSender', 'killReceiver'] as const) };
}

function drawTraffic(random: Random): Step {
  const f = random.pick([
    'holdMessages',
    'holdMessages',
    'holdMessages',
    'dropMessages',
    'repeatMessages',
  ] as const);
  const possible = trafficKinds.filter((kind) => f !== 'repeatMessages' || isRepeatable(kind));
  const isBroad = random.chance(0.6);
  const kinds = isBroad ? possible : random.shuffled(possible).slice(0, 1 + random.integer(3));
  return {
    f: 'traffic',
    fault: { f, kinds },
    percent: random.pick(isBroad ? [30, 50] : [50, 100]),
    // Stores retry a lost request after about half a second.
    ms: 600 + random.integer(900),
    ...(random.chance(0.15) && { trigger: drawTrigger(random, trafficKinds) }),
  };
}

function drawElection(random: Random): Step {
  const candidates = random.weighted<StepOf<'elect'>['candidates']>([
    [3, 'followers'],
    [1, 'ahead'],
    [1.5, 'behind'],
    [1.5, 'leader'],
    [3, 'rivals'],
  ]);
  const hasTrigger = random.chance(candidates === 'rivals' ? 0.8 : 0.25);
  const oldLeader = random.pick(['paused', 'paused', 'isolated', undefined] as const);
  return {
    f: 'elect',
    candidates,
    ...(oldLeader && { oldLeader }),
    ...(hasTrigger && { trigger: drawTrigger(random, electionKinds) }),
    replicates: random.chance(0.8),
    ...(random.chance(0.25) && { shuffles: true }),
  };
}

function drawDivergence(random: Random, memberCount: number): Step {
  return {
    f: 'diverge',
    reach: random.integer(memberCount - 1),
    valueSizes: Array.from({ length: 1 + random.integer(2) }, () => random.pick(valueSizes)),
  };
}

export function drawMessageSteps(random: Random, memberCount: number): readonly Step[] {
  return Array.from({ length: 1 + random.integer(3) }, () => [
    ...(random.chance(0.5) ? [drawTraffic(random)] : []),
    ...(random.chance(0.5) ? [drawDivergence(random, memberCount)] : []),
    drawElection(random),
  ]).flat();
}
