/** Runs a rolling upgrade under writes, with one downgrade, and compares the data afterwards. */
import { statSync } from 'node:fs';

import type { EtcdClient } from '../../../src/etcd/client';
import { SteadyWriter } from '../../stage/workloads/clients/steadyWriter';
import { clientOf } from '../../cluster/targets/storeClient';
import type { MemberVersions, RunningCluster } from '../../cluster/targets/target';
import {
  contentsOf,
  differences,
  leaseEnds,
  votersAmong,
  type ScanOptions,
  type Baseline,
} from './contents';
import { StartError, untilBack, type StartFailure } from './startFailure';

export interface RehearsalStep {
  /** Description of the step, such as `m1 to 3.5.36`. */
  readonly what: string;
  readonly seconds: number;
  /** Name of the member that this step restarted. */
  readonly member?: string;
  /** Longest interval without a successful write; undefined if no client was writing. */
  readonly pauseSeconds?: number;
  /** Differences from the restored data; empty if there are none. */
  readonly differences?: readonly string[];
  /** Names of the members for which no data directory was given, and which started empty. */
  readonly standIns?: readonly string[];
  /** Set if members did not come back, which ends the rehearsal. */
  readonly failure?: StartFailure;
}

export interface RehearsalReporter {
  readonly signal: AbortSignal;
  readonly onStep: (step: RehearsalStep) => void;
  readonly onProgress?: (what: string) => void;
}

interface Upgrade {
  readonly versions: MemberVersions;
  /** Builds the first step of the report, given the number of keys in the initial scan. */
  readonly firstStep: (keys: number) => RehearsalStep;
  /** Whether the store is out of space, so that no client writes. Default false. */
  readonly isFull?: boolean;
  /** An extra condition for the last member to count as recovered. Default none. */
  readonly isUpgraded?: () => Promise<boolean>;
}

/** Prefix of the keys that the rehearsal's own client writes. */
const OWN_PREFIX = 'crucible/rehearsal/';
export const READY_LIMIT_MS = 120_000;

export const quotaFor = (databaseBytes: number): number => Math.max(2 * 2 ** 30, 2 * databaseBytes);

/** Upgrades the members and returns whether all of them came back. */
export async function upgradeMembers(
  cluster: RunningCluster,
  upgrade: Upgrade,
  reporter: RehearsalReporter,
): Promise<boolean> {
  const { signal, onStep, onProgress } = reporter;
  using client = clientOf(cluster, { timeoutMs: 5_000 });
  const names = cluster.members().map(({ name }) => name);
  let writer: SteadyWriter | undefined;
  try {
    const scanOptions = { excludedPrefix: OWN_PREFIX, signal };
    onProgress?.('reading all keys of each member');
    const before = await baselineOf(client, names, scanOptions);
    const initialDifferences = await compare(client, before, scanOptions);
    onStep({ ...upgrade.firstStep(before.contents.keys), differences: initialDifferences });
    if (upgrade.isFull !== true) writer = new SteadyWriter(client, `${OWN_PREFIX}writes`);
    if (!(await replaceAll(cluster, upgrade, writer, reporter))) return false;
    await writer?.stop();
    const compareStartMs = performance.now();
    onProgress?.('reading all keys of each member');
    const problems = await compare(client, before, scanOptions);
    const summary = `compared all keys, leases and members on etcd ${upgrade.versions.newer}`;
    onStep({ what: summary, seconds: secondsSince(compareStartMs), differences: problems });
    return true;
  } finally {
    await writer?.stop();
  }
}

/** Restarts each member as its new version, and returns whether all came back. */
async function replaceAll(
  cluster: RunningCluster,
  { versions, isUpgraded }: Upgrade,
  writer: SteadyWriter | undefined,
  { signal, onStep, onProgress }: RehearsalReporter,
): Promise<boolean> {
  const restarts = restartsOf(cluster, versions);
  for (const restart of restarts) {
    const { name, to } = restart;
    if (signal.aborted) return false;
    onProgress?.(`${name} becomes ${to}`);
    const startedMs = performance.now();
    writer?.takeLongestMs();
    const logBytes = statSync(cluster.log(name)!).size;
    const expected = { name, version: to, logBytes, limitMs: READY_LIMIT_MS, signal };
    try {
      // Skip the restart if a member has already crashed; `untilBack` then reports the crash.
      if (cluster.unexpectedExits().length === 0) {
        await cluster.stop(name);
        versions.choose(name, to);
        expected.logBytes = statSync(cluster.log(name)!).size;
        await cluster.start(name);
      }
      await untilBack(cluster, expected);
      const writePause = writer && { pauseSeconds: writer.takeLongestMs() / 1_000 };
      const step = {
        what: `${name} is ${to} now`,
        seconds: secondsSince(startedMs),
        member: name,
        ...writePause,
      };
      if (restart === restarts.at(-1) && isUpgraded) await untilBack(cluster, expected, isUpgraded);
      onStep(step);
    } catch (error) {
      if (!(error instanceof StartError)) throw error;
      onStep({ what: error.message, seconds: secondsSince(startedMs), failure: error.failure });
      return false;
    }
  }
  return true;
}

/** Lists the restarts in order. The first member is also downgraded once, to test a rollback. */
function restartsOf(cluster: RunningCluster, { older, newer }: MemberVersions) {
  const [firstStep, ...others] = cluster.members().map(({ name }) => name);
  const firstVersions = others.length === 0 ? [newer] : [newer, older, newer];
  const restarts = firstVersions.map((to) => ({ name: firstStep!, to }));
  return [...restarts, ...others.map((name) => ({ name, to: newer }))];
}

export interface ClusterBaseline extends Baseline {
  readonly voters: readonly number[];
  readonly names: readonly string[];
}

export async function baselineOf(
  client: EtcdClient,
  names: readonly string[],
  scanOptions: ScanOptions,
): Promise<ClusterBaseline> {
  const voters = await votersAmong(client, scanOptions.signal);
  const contents = await contentsOf(client, voters[0]!, scanOptions);
  const expiries = await leaseEnds(client, contents, scanOptions.signal, voters[0]);
  return { contents, leaseEnds: expiries, voters, names };
}

/** Lists how each member differs from the baseline. For a learner, only the role is compared. */
export async function compare(
  client: EtcdClient,
  before: ClusterBaseline,
  scanOptions: ScanOptions,
): Promise<readonly string[]> {
  const problems: string[] = [];
  const voters = await votersAmong(client, scanOptions.signal);
  for (const [endpoint, name] of before.names.entries()) {
    const isVoter = voters.includes(endpoint);
    if (isVoter !== before.voters.includes(endpoint)) {
      problems.push(`${name}: changed from ${isVoter ? 'learner to voter' : 'voter to learner'}`);
    }
    if (!isVoter) continue;
    const now = await contentsOf(client, endpoint, scanOptions);
    problems.push(...differences(before, now, performance.now()).map((line) => `${name}: ${line}`));
  }
  return problems;
}

export function secondsSince(startedMs: number): number {
  return (performance.now() - startedMs) / 1_000;
}
