/**
 * Swarm testing (Groce et al., ISSTA 2012): a seed first draws *which fault kinds are off*, then
 * sizes and rates, then the schedule. Runs with fewer fault kinds explore those more deeply.
 */
import { MIB } from '../../base/helpers/sizes';
import { companionPlan } from './companions';
import { divergencePlan } from './divergencePlan';
import { triggeredFaultsPlan, splitMembershipPlan, leaderChangePlan } from './directedPlans';
import {
  membershipChanges,
  drawTimedRequests,
  drawTriggeredFault,
  drawOperations,
  drawTarget,
  SPARE_MEMBERS,
  type SwarmOptions,
  type SwarmProfile,
} from './randomPlan';
import { snapshotInstallPlan } from './installerPlan';
import {
  calmOptions,
  type MemberPlan,
  type Outsider,
  type SimPlan,
  type PlannedWatcher,
  type SimulationOptions,
} from '../plan/plan';
import { type SimFault, type SimFaultKind, type PartitionShape, durationOf } from '../plan/faults';
import { powerCutPlan } from './powerCutPlan';
import { priorityPlan } from './priorityPlan';
import { prng, type Prng } from '../plan/prng';
import { readerPlan } from './readerPlan';
import { parentSeedOf, varyPlan } from './variation';
import { withShortLog } from './windows';

/** Relative frequency of each fault kind in a schedule. */
const faultWeights: Readonly<Record<SimFaultKind, number>> = {
  crash: 4,
  kill: 1,
  partition: 4,
  pause: 2,
  hold: 2,
  hunt: 3,
  powerLoss: 1,
  disturb: 1,
  slowDisk: 1,
  diskError: 1,
  diskFull: 1,
  damage: 1,
  clock: 1,
  catch: 2,
  transfer: 2,
  interrupt: 2,
  membership: 3,
  ask: 2,
  latency: 2,
};

const swarmKinds = Object.keys(faultWeights) as SimFaultKind[];
const partitionShapes: readonly PartitionShape[] = [
  'split',
  'split',
  'outbound',
  'inbound',
  'bridge',
  'ring',
];
const diskOperations = ['append', 'sync', 'sync', 'create', 'rename', 'remove'] as const;
const caughtMessages = [
  'append',
  'append',
  'appendResponse',
  'vote',
  'voteResponse',
  'heartbeat',
  'snapshot',
] as const;
const outsiderLinks = ['down', 'cut', 'inbound', 'outbound', 'bridge'] as const;

interface TargetedProfile {
  /** Fraction of all seeds that use this profile. */
  readonly share: number;
  readonly plan: (seed: string, options: SwarmOptions) => SimPlan;
}

/** Plan generators that aim faults at rare states. All other seeds get uniformly random faults. */
const targetedProfiles: Readonly<Record<Exclude<SwarmProfile, 'uniform'>, TargetedProfile>> = {
  hunter: { share: 0.12, plan: triggeredFaultsPlan },
  secession: { share: 0.06, plan: splitMembershipPlan },
  succession: { share: 0.06, plan: leaderChangePlan },
  reader: { share: 0.08, plan: readerPlan },
  installer: { share: 0.1, plan: snapshotInstallPlan },
  powerCut: { share: 0.08, plan: powerCutPlan },
  priority: { share: 0.06, plan: priorityPlan },
  divergence: { share: 0.04, plan: divergencePlan },
};

/** Probability that a simulation ends by cutting a follower off from the leader, if it can. */
const CUT_OFF_SHARE = 0.3;
/** Probability that the leader is among the members that stay faulty while the rest recover. */
const FAULTY_LEADER_SHARE = 0.25;
/** Probability that recovery begins with the majority whose logs differ most. */
const DIVERGENT_SHARE = 0.1;
/** Probability that a simulation ends with a former leader campaigning, if it can. */
const FORMER_LEADER_SHARE = 0.2;

/** Returns the plan of a seed. The same seed and options always give the same plan. */
export function swarmPlan(seed: string, options: SwarmOptions = {}): SimPlan {
  const parentSeed = parentSeedOf(seed);
  if (parentSeed !== undefined) return varyPlan(swarmPlan(parentSeed, options), seed);
  const companion = companionPlan(seed, options);
  if (companion !== undefined) return companion;
  const plan = withWatchersAndOutsiders(drawPlan(seed, options));
  return withExtraLivenessChecks(withShortLog(plan, options));
}

function drawPlan(seed: string, options: SwarmOptions): SimPlan {
  const random = prng(seed, 'swarm');
  const profile = options.profile ?? profileOf(random.unit());
  if (profile !== 'uniform') return targetedProfiles[profile].plan(seed, options);
  const members = options.members ?? random.pick([1, 2, 3, 3, 3, 3, 3, 4, 5, 5, 5, 5]);
  const randomOptions = drawOptions(random, options.leaseReads);
  const simulation = {
    ...randomOptions,
    safetyMs: options.safetyMs ?? randomOptions.safetyMs,
    network: { ...randomOptions.network, ...options.network },
    member: { ...randomOptions.member, ...drawLimits(prng(seed, 'limits')), ...options.member },
  };
  const faults = drawFaults(prng(seed, 'nemesis'), members, simulation.safetyMs, options);
  const hasChanges = faults.some(({ kind }) => kind === 'membership');
  return {
    seed,
    members,
    options: simulation,
    // Disk damage is limited to a minority of the members, so omit it if the membership changes.
    faults: hasChanges ? faults.filter(({ kind }) => kind !== 'damage') : faults,
    ...(hasChanges && { spares: SPARE_MEMBERS }),
    operations: drawOperations(prng(seed, 'workload'), members, simulation.safetyMs, options),
  };
}

/** Adds random watchers, and members that stay faulty during recovery. */
function withWatchersAndOutsiders(plan: SimPlan): SimPlan {
  const { seed, members, options, spares, faults } = plan;
  const watchers = drawWatchers(prng(seed, 'watching'), members, options.safetyMs);
  const random = prng(seed, 'outsiders');
  if (spares !== undefined) {
    return { ...plan, watchers, outsiders: drawLeaderLoss(random, members, faults) };
  }
  const outsiders = drawOutsiders(random, members, options);
  const isCutOff = members >= 3 && resistsDisruption(options) && random.chance(CUT_OFF_SHARE);
  return { ...plan, watchers, outsiders, ...(isCutOff && { estranged: true }) };
}

/** Adds harder liveness checks. They use their own random stream, to keep the rest of the plan. */
function withExtraLivenessChecks(plan: SimPlan): SimPlan {
  const random = prng(plan.seed, 'ends');
  const isDivergent = random.chance(DIVERGENT_SHARE);
  const hasFormerLeader = random.chance(FORMER_LEADER_SHARE);
  if (plan.members < 3 || plan.spares !== undefined) return plan;
  return {
    ...plan,
    ...(isDivergent && { core: 'divergent' }),
    ...(hasFormerLeader && resistsDisruption(plan.options) && { rival: true }),
  };
}

function profileOf(roll: number): SwarmProfile {
  let remainder = roll;
  for (const [profile, { share }] of Object.entries(targetedProfiles)) {
    if (remainder < share) return profile as SwarmProfile;
    remainder -= share;
  }
  return 'uniform';
}

/** Whether PreVote and CheckQuorum are on. Without them, a faulty member may disrupt forever. */
function resistsDisruption({ member }: SimulationOptions): boolean {
  return member.preVote !== false && member.checkQuorum !== false;
}

/** Describes a plan's configuration in one line: sizes, rates and fault kinds. */
export function describeSwarm(plan: SimPlan): string {
  const { network, disk, clock, member } = plan.options;
  const { outsiders = [] } = plan;
  const kinds = swarmKinds.filter((kind) => plan.faults.some((fault) => fault.kind === kind));
  return [
    `members=${plan.members}`,
    `loss=${network.lossPercent}%`,
    `dup=${network.duplicatePercent}%`,
    `slow=${network.slowPercent}%`,
    `order=${network.ordered ? 'kept' : 'free'}`,
    `sync=${disk.syncUsMin}-${disk.syncUsMax}us`,
    `drift=${clock.driftPercent}%`,
    `preVote=${member.preVote === false ? 'off' : 'on'}`,
    `reads=${member.leaseReads === true ? 'lease' : 'quorum'}`,
    `checkQuorum=${member.checkQuorum === false ? 'off' : 'on'}`,
    `snapshot=${member.snapshotEntries ?? 'default'}`,
    `message=${member.maxMessageBytes ?? 'default'}`,
    `faults=${plan.faults.length}(${kinds.join('+') || 'none'})`,
    `operations=${plan.operations.length + (plan.requests?.length ?? 0)}`,
    ...(plan.userRequests === undefined ? [] : [`userRequests=${plan.userRequests.length}`]),
    `watchers=${plan.watchers?.length ?? 0}`,
    `outsiders=${outsiders.map(describeOutsider).join('+') || 'none'}`,
    `core=${plan.core ?? 'planned'}`,
    `estranged=${plan.estranged === true ? 'yes' : 'no'}`,
  ].join(' ');
}

function describeOutsider({ member, link }: Outsider): string {
  return `${member === 'leader' ? member : `n${member}`}:${link}`;
}

function drawOptions(random: Prng, leaseReads = random.chance(0.2)): SimulationOptions {
  const coinFlip = (): boolean => random.chance(0.5);
  const hasSnapshots = coinFlip();
  const delayUsMax = random.pick([500, 1_000, 3_000, 10_000]);
  const syncUsMax = random.pick([200, 500, 2_000, 8_000]);
  return {
    ...calmOptions,
    valueBytes: random.pick([8, 16, 64, 512]),
    network: {
      delayUsMin: random.pick([50, 200, 500]),
      delayUsMax,
      lossPercent: coinFlip() ? 0 : random.pick([1, 3, 7, 15]),
      duplicatePercent: coinFlip() ? 0 : random.pick([1, 3, 10]),
      slowPercent: coinFlip() ? 0 : random.pick([1, 5]),
      slowMsMax: random.pick([20, 100, 600]),
      ordered: coinFlip(),
    },
    disk: { syncUsMin: Math.min(100, syncUsMax), syncUsMax },
    // With lease reads, drift little: a lease tolerates 10% in total, including clock faults.
    clock: { driftPercent: coinFlip() ? 0 : leaseReads ? 1 : random.pick([1, 5]) },
    member: {
      tickMs: 50,
      heartbeatTicks: 1,
      electionTicks: random.pick([5, 10]),
      preVote: random.chance(0.8),
      checkQuorum: leaseReads || random.chance(0.8),
      ...(leaseReads && { leaseReads }),
      ...(hasSnapshots && {
        snapshotEntries: random.pick([10, 50, 200]),
        catchUpEntries: random.pick([1, 10, 50]),
        snapshotChunkBytes: random.pick([256, 1024, 65536]),
        snapshotRetryMs: 100,
        snapshotStallMs: 1_000,
        snapshotHoldBytes: 4_096,
      }),
      maxMessageBytes: random.pick([1, 256, 65536, 1024 * 1024]),
      maxInflightMessages: random.pick([1, 4, 256]),
      applyBatchEntries: random.pick([1, 16, 256]),
      maxUncommittedBytes: random.pick([4_096, 1024 * 1024]),
      maxApplyingBytes: random.pick([64, 1024, 1024 * 1024]),
      requestTimeoutMs: 3_000,
    },
  };
}

function drawFaults(
  random: Prng,
  members: number,
  safetyMs: number,
  options: SwarmOptions,
): SimFault[] {
  const allowedKinds = options.faults ?? swarmKinds;
  const share = random.pick([0.1, 0.2, 0.4, 0.7]);
  const enabled = swarmKinds.filter((kind) => allowedKinds.includes(kind) && random.chance(share));
  if (enabled.length === 0) return [];
  const pool = enabled.flatMap((kind) => new Array<SimFaultKind>(faultWeights[kind]).fill(kind));
  const count = random.between(1, options.faultsMax ?? 16);
  const faults: SimFault[] = [];
  let endMs = 0;
  for (let i = 0; i < count; i++) {
    // Often start a fault as the previous one ends, because bugs hide in that transition.
    const isChained = endMs > 0 && endMs < safetyMs && random.chance(0.4);
    const atMs = isChained ? endMs : random.between(200, Math.max(200, safetyMs - 200));
    const fault = drawFault(random, random.pick(pool), members, atMs);
    faults.push(fault);
    endMs = atMs + durationOf(fault) + random.between(-20, 40);
  }
  return faults.sort((a, b) => a.atMs - b.atMs);
}

function drawFault(random: Prng, kind: SimFaultKind, members: number, atMs: number): SimFault {
  const target = drawTarget(random, members);
  const forMs = random.between(50, random.pick([500, 2_000, 4_000]));
  switch (kind) {
    case 'crash':
    case 'kill':
      return { kind, atMs, target, downMs: forMs };
    case 'powerLoss':
      return { kind, atMs, downMs: forMs };
    case 'pause':
      return { kind, atMs, target, forMs };
    case 'partition': {
      const size = random.between(1, Math.max(1, members >> 1));
      const group = Array.from({ length: size }, () => drawTarget(random, members));
      // The partition lasts long enough for the others to elect another leader.
      const longMs = random.between(300, 3_000);
      return { kind, atMs, shape: random.pick(partitionShapes), group, forMs: longMs };
    }
    case 'hold':
      return { kind, atMs, target, direction: random.pick(['from', 'to', 'both']), forMs };
    case 'disturb': {
      const lossPercent = random.pick([5, 20, 50]);
      return { kind, atMs, lossPercent, duplicatePercent: random.pick([0, 5, 30]), forMs };
    }
    case 'latency':
      return { kind, atMs, target, delayMs: random.pick([10, 100, 600]), forMs };
    case 'slowDisk':
      return { kind, atMs, target, syncMs: random.pick([10, 50, 300]), forMs };
    case 'hunt':
      return drawTriggeredFault(random, atMs, forMs);
    case 'ask':
      return drawTimedRequests(random, atMs, forMs);
    case 'diskError':
      return { kind, atMs, target, operation: random.pick(diskOperations), downMs: forMs };
    case 'diskFull':
      return { kind, atMs, target, freeBytes: random.pick([0, 100, 2_000]), forMs };
    case 'damage': {
      const how = random.pick(['flip', 'misdirect'] as const);
      return { kind, atMs, target, how, place: random.unit(), downMs: forMs };
    }
    case 'clock': {
      // Leader leases tolerate 10% drift, and two members may drift in opposite directions.
      const ratePercent = random.pick([0, 3, -3]);
      const jumpMs = random.pick([-60_000, -500, 500, 3_600_000]);
      return { kind, atMs, target, ratePercent, jumpMs, strobeMs: random.pick([0, 20]), forMs };
    }
    case 'catch':
      return {
        kind,
        atMs,
        target,
        message: random.pick(caughtMessages),
        count: random.pick([1, 1, 2, 5]),
        ...(random.chance(0.3) && { copy: true }),
        forMs,
      };
    case 'transfer':
      return { kind, atMs, target: random.between(1, members), forMs: 0 };
    case 'membership': {
      const change = random.pick(membershipChanges);
      return { kind, atMs, change, target, asked: random.between(1, members), forMs: 0 };
    }
    case 'interrupt':
      return { kind, atMs, chunks: random.pick([0, 1, 3]), downMs: forMs, forMs: 3_000 };
  }
}

function drawWatchers(random: Prng, members: number, safetyMs: number): PlannedWatcher[] {
  const count = random.pick([0, 0, 1, 2, 4]);
  return Array.from({ length: count }, () => ({
    atMs: random.below(Math.max(1, safetyMs >> 1)),
    member: random.between(1, members),
    ...(random.chance(0.5) && { key: random.below(3) }),
    from: random.pick(['now', 'first', 'future'] as const),
    takeMs: random.pick([0, 0, 20, 200]),
    reconnectMs: random.pick([0, 300, 1_500]),
  }));
}

/** Draws whether the leader stays down during healing, if enough voters would remain. */
function drawLeaderLoss(random: Prng, members: number, faults: readonly SimFault[]): Outsider[] {
  const removals = faults.filter(mayRemove).length;
  if (members - removals < 3 || random.chance(0.5)) return [];
  return [{ member: 'leader', link: 'down' }];
}

function mayRemove(fault: SimFault): boolean {
  if (fault.kind === 'hunt') return fault.action === 'change';
  return fault.kind === 'membership' && fault.change === 'remove';
}

/** Picks a minority that stays faulty during recovery, and cannot form a second majority. */
function drawOutsiders(random: Prng, members: number, options: SimulationOptions): Outsider[] {
  if (members < 3 || random.chance(0.6)) return [];
  const count = random.between(1, (members - 1) >> 1);
  const ids = Array.from({ length: members }, (_, i) => i + 1);
  let bridgesLeft = members >= 5 ? 1 : 0;
  const includesLeader = resistsDisruption(options) && random.chance(FAULTY_LEADER_SHARE);
  return Array.from({ length: count }, (_, i): Outsider => {
    if (includesLeader && i === 0) {
      return { member: 'leader', link: random.pick(['outbound', 'inbound', 'cut'] as const) };
    }
    const member = ids.splice(random.below(ids.length), 1)[0]!;
    let link = resistsDisruption(options)
      ? random.pick(outsiderLinks)
      : random.pick(['down', 'cut'] as const);
    if (link === 'bridge' && bridgesLeft-- <= 0) link = 'cut';
    return { member, link };
  });
}

/**
 * In half of the seeds, lowers the limits that a short run never reaches: request timeouts, queue
 * length and bytes in flight. A separate random stream leaves the rest of the plan as is.
 */
function drawLimits(random: Prng): Partial<MemberPlan> {
  if (random.chance(0.5)) return {};
  return {
    // Clients time out after 2 s, so pick member timeouts both below and above that.
    requestTimeoutMs: random.pick([400, 1_000, 3_000]),
    readRetryMs: random.pick([100, 500]),
    waitingRequestsMax: random.pick([4, 10_000]),
    maxInflightBytes: random.pick([100, 4_096, 8 * MIB]),
  };
}
