/** Property tests for a Go program that speaks Maelstrom's `lin-kv` protocol. */

import fc from 'fast-check';

import { register } from '../../../models';
import { counted } from '../../base/helpers/words';
import type { PropertyUnderTest } from '../cases';
import { LEADER_CHANGE_MARK } from '../clusterEvents';
import type { Reached } from '../evidence';
import { NoEvidence } from '../failure';
import type { BuiltInFault, Faults } from '../faults';
import { check, NO_LEADER_CHANGE, nodeDefaults, propertyOf } from '../linearizable';
import { checkGoOptionNames } from '../optionNames';
import type { GoNodeOptions as ExportedOptions } from '../exportedOptions';
import type { GoNodeOptions } from '../options';
import { goGlue, noCampaignText } from '../raftGlue';
import type { OnLongRun } from '../runLoop';
import { ABANDONED_MARK, type StartStore } from '../runPlan';
import { TestMistake } from '../testMistake';
import { ModelOperations } from '../vocabulary';
import { checkNames } from './checks';
import { GoCluster, NO_CAMPAIGN_MARK } from './cluster';
import { goroutineStall } from './goroutineStall';
import { optionalRequests } from './profile';
import { goClustersOf, prepareNode, variantsOf, type MeasuredNode } from './drawnNodes';
import { progressOf } from '../progress';
import { isArbitrary } from '../arbitrary';
import { recoveryMsOf, subjectOf } from './subject';

/** How a command follows and steers the search. */
export type Steering = Pick<PropertyUnderTest<unknown>, 'mayRun' | 'sweep'> & {
  readonly onLongRun?: OnLongRun;
};

export const PLANS_DEFAULT = 1000;
/** Shrinking to the end takes thousands of runs, of which the first few hundred gain the most. */
const SHRINK_RUNS_MAX = 400;
const BURST_CLIENTS_MAX = 32;
/** Drawn clusters are measured on other threads, from which only marks come back. */
const MEASURED_DEFECT_MARK = 'a cluster failed while it was measured';
const GUESSED_LEADER =
  'No node reports its "role", so the leader is guessed, and faults may be too short.';

/**
 * Tests a Go node under faults in virtual time. `path` is a main package's folder or a `.wasm`.
 *
 * @throws PropertyFailure or NoEvidence, as `linearizable` does.
 */
export async function checkGoNode(path: string, options: ExportedOptions = {}): Promise<void> {
  checkGoOptionNames(options);
  const node = await prepareNode(path, options);
  console.log(decisionsOf(node, options).join('\n'));
  const caveats = caveatsOf(await checkMeasuredNode(node, options));
  if (caveats.length > 0) console.warn(caveats.join('\n'));
}

/** Whether plans crash the nodes. A node that ignores its files does not claim to survive that. */
export function crashes({ profile }: MeasuredNode, { faults = {} }: GoNodeOptions): boolean {
  return faults['crash'] ?? profile.readBack !== undefined;
}

/** Says why failover cannot be checked, if it cannot. */
function failoverObstacle(node: MeasuredNode, options: GoNodeOptions): string | undefined {
  const { partition, outage } = options.faults ?? {};
  if (node.count < 3) return 'it needs three nodes or more';
  const hasNoFault = outage === false || (partition === false && !crashes(node, options));
  return hasNoFault ? 'it needs the fault "outage", and "partition" or "crash"' : undefined;
}

/** Returns the checks that the plans make. */
export function checksMade(node: MeasuredNode, options: GoNodeOptions): readonly string[] {
  const obstacle = node.checks.failover ? failoverObstacle(node, options) : undefined;
  if (obstacle !== undefined && options.checks?.['failover'] === true)
    throw new TestMistake(`failover cannot be checked: ${obstacle}`);
  return checkNames.filter((name) => node.checks[name] && (name !== 'failover' || !obstacle));
}

function crashDecision(node: MeasuredNode, options: GoNodeOptions): string {
  const { readBack } = node.profile;
  const { crash, tornWrites } = options.faults ?? {};
  if (tornWrites === true && !crashes(node, options))
    return 'Nodes crash only while they write, as you asked.';
  if (crash !== undefined) return `Crashes are ${crash ? 'on' : 'off'}, as you asked.`;
  if (readBack !== undefined) return `Crashes are on: after a restart, the node reads ${readBack}.`;
  const reason = 'after a restart, the node reads nothing that it saved';
  return `Crashes are off: ${reason}. To crash it anyway, turn on the fault "crash".`;
}

/** Says what was measured or decided for the user. */
export function decisionsOf(node: MeasuredNode, options: GoNodeOptions): readonly string[] {
  const { serves, electionMs, defect, reportsRoles, statesPromises } = node.profile;
  if (!serves) return [`The node does not serve: ${defect}.`];
  const lines = [`An election takes ${electionMs} ms.`, crashDecision(node, options)];
  if (!reportsRoles) lines.push(GUESSED_LEADER);
  else if (!statesPromises)
    lines.push('Votes and acknowledgements are not checked: no message has a "raft_promise".');
  const obstacle = node.checks.failover && failoverObstacle(node, options);
  if (obstacle) lines.push(`Failover is not checked: ${obstacle}.`);
  if (!node.program.canStall) lines.push('No goroutine is stalled: the program has no symbols.');
  return lines;
}

/** Says what plans that passed did not show. */
export function caveatsOf({ marks }: Reached): readonly string[] {
  const abandoned = marks[ABANDONED_MARK];
  return [
    ...(LEADER_CHANGE_MARK in marks ? [] : [NO_LEADER_CHANGE]),
    ...(NO_CAMPAIGN_MARK in marks ? [noCampaignText(goGlue)] : []),
    ...(abandoned ? [`${counted(abandoned, 'plan')} ended early, at a check that is off.`] : []),
  ];
}

function faultsOf(
  { profile, program, count }: MeasuredNode,
  options: GoNodeOptions,
): Faults<GoCluster> {
  const own: Record<string, Faults<GoCluster>[string]> = {};
  for (const type of profile.accepts) own[type] = (cluster) => cluster.broadcast({ type });
  if (program.canStall) own['stall'] = goroutineStall(count);
  const faults = { ...own };
  for (const [name, isOn] of Object.entries(options.faults ?? {})) {
    if (name !== 'stall' && !optionalRequests.includes(name)) faults[name] = isOn;
    else if (!isOn) delete faults[name];
    else if (name === 'stall' && !(name in own))
      throw new TestMistake('the fault "stall" needs a program that was built without -ldflags=-s');
    else if (!(name in own) && profile.serves)
      throw new TestMistake(`the node did not respond to "${name}" with "${name}_ok"`);
  }
  return faults;
}

/** Puts plans first that show what the measurement has met, so that even a short run fails. */
function suspicionsOf(
  { profile, count }: MeasuredNode,
  options: GoNodeOptions,
  checksFailover: boolean,
): GoNodeOptions {
  const operations = [{ f: 'write', argument: '1' }];
  const plan = { operations, ...(isArbitrary(options.count) && { cluster: { count } }) };
  if (!profile.serves) return { examples: [plan], numRuns: 1, shrinks: false };
  if (profile.failsOver || !checksFailover) return {};
  const how = options.faults?.['partition'] === false ? 'crashed' : 'cut off';
  const outages = Array.from({ length: count }, (_, id) => ({
    ...plan,
    faults: [{ fault: 'outage', at: profile.electionMs, argument: { how, members: [id] } }],
  }));
  return { examples: [...outages, ...(options.examples ?? [])] };
}

function startOf(node: MeasuredNode): StartStore<GoCluster> {
  const { idle, startupMs, statesPromises, defect } = node.profile;
  return (world, plan, run) => {
    if (defect !== undefined) run.mark(MEASURED_DEFECT_MARK);
    const cluster = new GoCluster(node, world, plan.seed, run, idle.heartbeats, statesPromises);
    const subject = subjectOf(cluster, node.profile, plan);
    // A fault at time 0 targets the first election. Other plans begin when there is a leader.
    const isEarly = plan.faults.some(({ at }) => at === 0);
    let isStarted = false;
    world.after(isEarly ? 0 : startupMs, () => (isStarted = true));
    return () => (isStarted ? subject : undefined);
  };
}

/** Returns the test of a node. Threads that build it from the same arguments run plans alike. */
export function goProperty(
  node: MeasuredNode,
  options: GoNodeOptions,
  { onLongRun, ...search }: Steering,
): PropertyUnderTest<unknown> {
  const { profile, checks } = node;
  const { electionMs, statesPromises } = profile;
  const variantOf = variantsOf(node);
  const faultsOn: BuiltInFault[] = nodeDefaults.faultsOn.filter((fault) => fault !== 'crash');
  if (crashes(node, options)) faultsOn.push('crash', 'tornWrites');
  if (options.faults?.['partition'] !== false) faultsOn.push('oneWayPartition');
  const failover = checksMade(node, options).includes('failover');
  const key = fc.constantFrom('1', '2');
  const property = {
    links: 'unordered' as const,
    ...options,
    ...suspicionsOf(node, options, failover),
    model: register(),
    operations: { read: key, write: key, cas: key },
    faults: faultsOf(node, options),
    failover,
    progress: checks.progress,
    eventuallyMs: recoveryMsOf(profile),
    // Go's timers take at least 1 ms and storms of messages are detected, so every run ends.
    eventsMax: Infinity,
  };
  const times = { heldMs: 4 * electionMs, gapMs: electionMs, jitterMs: electionMs >> 2 };
  return propertyOf(property, new ModelOperations('register', 0), {
    start: startOf(node),
    clusters: goClustersOf(options),
    adaptTo: async (cluster) => {
      const variant = await variantOf(cluster);
      const { timeoutMs = 2 * variant.profile.electionMs } = options;
      const limits = { ...property, eventuallyMs: recoveryMsOf(variant.profile) };
      return { start: startOf(variant), timeoutMs, progress: progressOf(limits, timeoutMs, true) };
    },
    sizes: { ...nodeDefaults.sizes, ...times, burst: BURST_CLIENTS_MAX },
    timeoutMs: 2 * electionMs,
    numRuns: PLANS_DEFAULT,
    faultsOn: [...faultsOn, 'clockJump'],
    nodes: node.count,
    mustProgress: true,
    routines: profile.accepts.filter((type) => options.faults?.[type] !== false),
    optionalFaults: options.faults?.['stall'] === true ? [] : ['stall'],
    sentinel: { f: 'write', argument: '3' },
    hasGoroutines: true,
    statesPromises,
    onLongRun,
    search: { ...search, isMeasured: true, ignoresHistories: !checks.linearizable },
  }) as PropertyUnderTest<unknown>;
}

export async function checkMeasuredNode(
  node: MeasuredNode,
  options: GoNodeOptions,
  steering: Steering = { mayRun: (_, shrinkRuns) => shrinkRuns <= SHRINK_RUNS_MAX },
): Promise<Reached> {
  const property = goProperty(node, options, steering);
  await check(property);
  const { defect } = node.profile;
  const { reached } = property.evidence;
  if (options.path !== undefined) return reached;
  if (defect !== undefined)
    throw new NoEvidence(`no plan failed, but while it was measured, ${defect}`);
  if (MEASURED_DEFECT_MARK in reached.marks) {
    const advice = 'To see the cause, run with fixed values in place of the drawn ones';
    throw new NoEvidence(`no plan failed, but ${MEASURED_DEFECT_MARK}. ${advice}`);
  }
  return reached;
}
