/**
 * Runs the steps `traffic`, `diverge` and `elect`. None has to succeed: if an election has no
 * winner in time, the plan goes on, and only the checks afterwards decide.
 */
import { counted, listed } from '../../../../src/base/helpers/words';
import { resumePaused } from '../../../cluster/faults/healing';
import type { Random } from '../../../time/random';
import { faultsAtMessages } from '../../format/faultShapes';
import type { Step, StepOf } from '../../format/plan';
import type { StepOutcome } from '../outcome';
import type { Testbed } from '../testbed';
import { SteeredElection } from './election';
import { Network } from './network';

interface Context {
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

async function disturb(context: Context, step: StepOf<'traffic'>): Promise<void> {
  const { testbed, network, random } = context;
  const { stage, ledger, endpoints } = testbed;
  const { fault, percent = 100, ms, trigger } = step;
  const action = fault === undefined ? 'pass' : faultsAtMessages[fault.f].action;
  const { kinds = [] } = fault ?? {};
  stage.note(`clients read and write${fault ? `; ${action} ${percent}% of ${listed(kinds)}` : ''}`);
  const coin = random.stream(`disturbance ${random.fraction()}`);
  network.rule = ({ kind }) =>
    kinds.includes(kind) && coin.chance(percent / 100) ? action : 'pass';
  network.trigger = trigger;
  const stops = (['write', 'readNewest'] as const).map((request) =>
    ledger.startClients(endpoints, request, CLIENT_PAUSE_MS),
  );
  // The outcome of these requests is unknown until it arrives, so nothing waits for them.
  testbed.past?.extend(coin.pick(endpoints)).catch(() => undefined);
  await stage.sleep(ms).finally(() => stops.forEach((stop) => stop()));
  network.rule = () => 'pass';
  network.trigger = undefined;
  await network.settled();
  await stage.sleep(SETTLE_MS);
}

async function diverge(
  { testbed, network }: Context,
  { reach, valueSizes }: StepOf<'diverge'>,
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

function candidatesOf(
  { candidates }: StepOf<'elect'>,
  roles: Roles,
  random: Random,
): readonly string[] {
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
  { testbed, network, random }: Context,
  election: StepOf<'elect'>,
  roles: Roles,
): Promise<string | undefined> {
  const { leader } = roles;
  const candidates = candidatesOf(election, roles, random);
  const areRivals = election.candidates === 'rivals';
  const isIncluded = candidates.includes(leader) || areRivals || !election.oldLeader;
  const excluded = isIncluded ? undefined : leader;
  if (excluded && election.oldLeader === 'paused') await testbed.stage.cluster.pause(excluded);
  network.trigger = election.trigger;
  await new SteeredElection(testbed, network, { candidates, areRivals, excluded }).run();
  return excluded;
}

/** Delivers late messages to a deposed leader that is still cut off, while its clients read. */
async function deliverLate(context: Context, name: string, shuffles: boolean): Promise<void> {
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

async function changeLeader(
  context: Context,
  election: StepOf<'elect'>,
  roles: Roles,
): Promise<void> {
  const { testbed, network } = context;
  const { stage, ledger } = testbed;
  const excluded = await elect(context, election, roles);
  stage.note(`the newest leader is ${leaderOf(context)}, of term ${network.wire.leader?.term}`);
  if (election.replicates) {
    network.rule = ({ from, to }) => (from === excluded || to === excluded ? 'drop' : 'pass');
    const endpoint = stage.names.indexOf(leaderOf(context));
    if (leaderOf(context) !== excluded) await ledger.write(endpoint, { timeoutMs: 5 * SETTLE_MS });
  }
  network.trigger = undefined;
  await network.settled();
  if (excluded !== undefined) await deliverLate(context, excluded, election.shuffles === true);
}

function leaderOf({ testbed, network }: Context): string {
  return network.wire.leader?.name ?? testbed.stage.names[0]!;
}

function rolesOf(context: Context): Roles {
  const leader = leaderOf(context);
  const others = context.testbed.stage.names.filter((name) => name !== leader);
  return { leader, followers: context.random.shuffled(others) };
}

async function runSteps(context: Context, steps: readonly Step[]): Promise<void> {
  const { testbed, network } = context;
  /** An election must know which followers the divergence before it has reached. */
  let diverged: Roles | undefined;
  try {
    for (const step of steps) {
      if (step.f === 'traffic') await disturb(context, step);
      if (step.f === 'elect') await changeLeader(context, step, diverged ?? rolesOf(context));
      diverged = step.f === 'diverge' ? rolesOf(context) : undefined;
      if (step.f === 'diverge') await diverge(context, step, diverged!);
      if (network.wire.violation ?? testbed.ledger.missed) break;
    }
  } finally {
    network.trigger = undefined;
    network.rule = () => 'pass';
    testbed.stage.note('all messages pass again, the held ones too');
    for (const message of network.take()) network.deliver(message);
    await network.settled();
  }
}

const networks = new WeakMap<Testbed, Network>();

export async function runMessages(testbed: Testbed, steps: readonly Step[]): Promise<StepOutcome> {
  testbed.stage.require(['messages', 'kill', 'pause', 'leader']);
  const network = networks.get(testbed) ?? (await Network.open(testbed));
  networks.set(testbed, network);
  network.disturbedCount = 0;
  const context = { testbed, network, random: testbed.stage.random };
  const defect = await testbed.checkAfter(() => runSteps(context, steps));
  const counts = { 'disturbed messages': network.disturbedCount };
  // A broken rule is the cause of whatever else the check may have found.
  return { fault: 'faults at Raft messages', counts, defect: network.wire.violation ?? defect };
}
