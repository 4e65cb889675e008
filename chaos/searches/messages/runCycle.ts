/**
 * Carries out one cycle of a message plan. No step has to succeed: if an election has no winner in
 * time, the cycle goes on, and only the checks afterwards decide.
 */
import { counted, listed } from '../../../src/basics/words';
import { resumePaused } from '../../faults/healing';
import type { Random } from '../../random';
import type { Testbed } from '../../plans/ledger/testbed';
import { SteeredElection } from './election';
import type { Cycle, Disturbance, Divergence, Election } from './messagePlan';
import type { Network } from './network';

export interface CycleContext {
  readonly testbed: Testbed;
  readonly network: Network;
  readonly random: Random;
}

interface Roles {
  readonly leader: string;
  /** The other members, in a random order. */
  readonly followers: readonly string[];
}

/** Time for requests and messages that are under way to be processed. */
const SETTLE_MS = 80;
const CLIENT_PAUSE_MS = 20;

async function disturb(context: CycleContext, disturbance: Disturbance): Promise<void> {
  const { testbed, network, random } = context;
  const { stage, ledger, endpoints } = testbed;
  const { action, kinds, share, durationMs, trigger } = disturbance;
  stage.note(`clients read and write; ${action} ${100 * share}% of ${listed(kinds)}`);
  const coin = random.stream(`disturbance ${random.fraction()}`);
  network.rule = ({ kind }) => (kinds.includes(kind) && coin.chance(share) ? action : 'pass');
  network.trigger = trigger;
  const stops = (['write', 'readNewest'] as const).map((request) =>
    ledger.startClients(endpoints, request, CLIENT_PAUSE_MS),
  );
  await stage.sleep(durationMs).finally(() => stops.forEach((stop) => stop()));
  network.rule = () => 'pass';
  network.trigger = undefined;
  await network.settled();
  await stage.sleep(SETTLE_MS);
}

async function diverge(
  { testbed, network }: CycleContext,
  { reach, valueSizes }: Divergence,
  { leader, followers }: Roles,
): Promise<void> {
  const { stage, ledger } = testbed;
  const reached = followers.slice(0, reach);
  const sizes = listed(valueSizes.map(String));
  stage.note(`${leader} gets writes of ${sizes} bytes, which reach ${listed(reached) || 'nobody'}`);
  network.rule = ({ kind, to }) => (kind === 'append' && !reached.includes(to) ? 'drop' : 'pass');
  for (const valueBytes of valueSizes)
    void ledger.write(stage.names.indexOf(leader), { valueBytes });
  await stage.sleep(2 * SETTLE_MS);
}

function candidatesOf({ candidates }: Election, roles: Roles, random: Random): readonly string[] {
  const { leader, followers } = roles;
  return {
    followers,
    ahead: followers.slice(0, 1),
    behind: followers.slice(-1),
    leader: [leader],
    rivals: random.shuffled([leader, ...followers]).slice(0, 2),
  }[candidates];
}

/** Holds the election, and returns the old leader if it was kept out of it. */
async function elect(
  { testbed, network, random }: CycleContext,
  election: Election,
  roles: Roles,
): Promise<string | undefined> {
  const { leader } = roles;
  const candidates = candidatesOf(election, roles, random);
  const areRivals = election.candidates === 'rivals';
  const isIncluded = candidates.includes(leader) || areRivals || election.oldLeader === 'voter';
  const excluded = isIncluded ? undefined : leader;
  if (excluded && election.oldLeader === 'paused') await testbed.stage.cluster.pause(excluded);
  network.trigger = election.trigger;
  await new SteeredElection(testbed, network, { candidates, areRivals, excluded }).run();
  return excluded;
}

/** Delivers late messages to a deposed leader that is still cut off, while its clients read. */
async function deliverLate(context: CycleContext, name: string, shuffles: boolean): Promise<void> {
  const { testbed, network, random } = context;
  const { stage, ledger } = testbed;
  const late = network.take(({ to }) => to === name);
  const stopReading = ledger.startClients([stage.names.indexOf(name)], 'readNewest');
  try {
    await resumePaused(stage.cluster, [name]);
    await stage.sleep(SETTLE_MS / 2);
    stage.note(`a client reads at ${name}, which gets ${counted(late.length, 'late message')}`);
    for (const message of shuffles ? random.shuffled(late) : late) network.deliver(message);
    await stage.sleep(SETTLE_MS);
  } finally {
    stopReading();
  }
}

export async function runCycle(context: CycleContext, cycle: Cycle): Promise<void> {
  const { testbed, network, random } = context;
  const { stage, ledger } = testbed;
  const currentLeader = (): string => network.wire.leader?.name ?? stage.names[0]!;
  if (cycle.disturbance) await disturb(context, cycle.disturbance);
  const leader = currentLeader();
  const roles = { leader, followers: random.shuffled(stage.names).filter((n) => n !== leader) };
  if (cycle.divergence) await diverge(context, cycle.divergence, roles);
  const excluded = await elect(context, cycle.election, roles);
  stage.note(`the newest leader is ${currentLeader()}, of term ${network.wire.leader?.term}`);
  if (cycle.replicates) {
    network.rule = ({ from, to }) => (from === excluded || to === excluded ? 'drop' : 'pass');
    const endpoint = stage.names.indexOf(currentLeader());
    if (currentLeader() !== excluded) await ledger.write(endpoint, { timeoutMs: 5 * SETTLE_MS });
  }
  network.trigger = undefined;
  await network.settled();
  if (excluded !== undefined) await deliverLate(context, excluded, cycle.shuffles);
}
