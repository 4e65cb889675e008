/** Property tests for a Go program that speaks Maelstrom's `lin-kv` protocol. */

import fc from 'fast-check';

import { register } from '../../../models';
import { NoEvidence } from '../failure';
import type { BuiltInFault, Faults } from '../faults';
import { check, nodeDefaults } from '../linearizable';
import { checkGoOptionNames } from '../optionNames';
import type { GoNodeOptions } from '../options';
import type { StartStore } from '../runPlan';
import { TestMistake } from '../testMistake';
import { ModelOperations } from '../vocabulary';
import { GoCluster, type ClusterSetup } from './cluster';
import { measureNode, optionalRequests, type NodeProfile } from './profile';
import { loadProgram } from './program';
import { recoveryMsOf, subjectOf } from './subject';

type MeasuredNode = ClusterSetup & { readonly profile: NodeProfile };

export const PLANS_DEFAULT = 1000;
/** Shrinking to the end takes thousands of runs, of which the first few hundred gain the most. */
const SHRINK_RUNS_MAX = 400;
/** With a pointer for each variable, this fits into the space that Go reserves. */
const ENV_BYTES_MAX = 2000;
const COUNT_MAX = 9;

/**
 * Tests a Go node under faults in virtual time. `path` is a main package's folder or a `.wasm`.
 *
 * @throws PropertyFailure or NoEvidence, as `linearizable` does.
 */
export async function checkGoNode(path: string, options: GoNodeOptions = {}): Promise<void> {
  checkGoOptionNames(options);
  await checkMeasuredNode(await prepareNode(path, options), options);
}

export async function prepareNode(path: string, options: GoNodeOptions): Promise<MeasuredNode> {
  const { count = 3, env = {} } = options;
  if (!Number.isInteger(count) || count < 1 || count > COUNT_MAX)
    throw new TestMistake(`a cluster must have 1 to ${COUNT_MAX} Go nodes, got ${count}`);
  const environment = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  const bytes = Buffer.byteLength(environment.join(' '));
  if (bytes > ENV_BYTES_MAX)
    throw new TestMistake(`the environment has ${bytes} bytes; the limit is ${ENV_BYTES_MAX}`);
  const setup = { module: await loadProgram(path), count, environment };
  return { ...setup, profile: measureNode(setup) };
}

function faultsOf({ accepts }: NodeProfile, chosen: GoNodeOptions['faults']): Faults<GoCluster> {
  const flags = { ...Object.fromEntries(accepts.map((type) => [type, true])), ...chosen };
  const faults: Record<string, Faults<GoCluster>[string]> = {};
  for (const [type, isOn] of Object.entries(flags)) {
    if (!optionalRequests.includes(type)) faults[type] = isOn;
    else if (isOn && accepts.includes(type)) faults[type] = (nodes) => nodes.broadcast({ type });
    else if (isOn) throw new TestMistake(`the node did not respond to "${type}" with "${type}_ok"`);
  }
  return faults;
}

export async function checkMeasuredNode(
  node: MeasuredNode,
  options: GoNodeOptions,
  mayRun = (_: number, shrinkRuns: number): boolean => shrinkRuns <= SHRINK_RUNS_MAX,
): Promise<void> {
  const { profile } = node;
  const { electionMs, startupMs, hasDisk, defect } = profile;
  const start: StartStore<GoCluster> = (world, plan, run) => {
    const subject = subjectOf(new GoCluster(node, world, plan.seed, run), profile, plan);
    // A fault at time 0 targets the first election. Other plans begin when there is a leader.
    let isStarted = false;
    world.after(plan.faults.some(({ at }) => at === 0) ? 0 : startupMs, () => (isStarted = true));
    return () => (isStarted ? subject : undefined);
  };
  const faultsOn: BuiltInFault[] = nodeDefaults.faultsOn.filter((f) => hasDisk || f !== 'crash');
  if (options.faults?.['partition'] !== false) faultsOn.push('oneWayPartition');
  const key = fc.constantFrom('1', '2');
  const property = {
    links: 'unordered' as const,
    ...options,
    model: register(),
    operations: { read: key, write: key, cas: key },
    faults: faultsOf(profile, options.faults),
    progress: true,
    eventuallyMs: recoveryMsOf(profile),
    // Go's timers take at least 1 ms and storms of messages are detected, so every run ends.
    eventsMax: Infinity,
  };
  const times = { heldMs: 4 * electionMs, gapMs: electionMs, jitterMs: electionMs >> 2 };
  await check(property, new ModelOperations('register', 0), {
    start,
    sizes: { ...nodeDefaults.sizes, ...times },
    timeoutMs: 2 * electionMs,
    numRuns: PLANS_DEFAULT,
    faultsOn: [...faultsOn, 'clockJump'],
    nodes: node.count,
    mustProgress: true,
    routines: profile.accepts.filter((type) => options.faults?.[type] !== false),
    search: { mayRun, isMeasured: true },
  });
  if (defect !== undefined)
    throw new NoEvidence(`no plan failed, but while it was measured, ${defect}`);
}
