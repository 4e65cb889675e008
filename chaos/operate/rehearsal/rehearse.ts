/** Rehearses an upgrade: restores the operator's snapshot into three members and upgrades them. */
import { closeSync, mkdirSync, openSync, statSync, writeSync } from 'node:fs';
import { join } from 'node:path';

import { counted } from '../../../src/base/helpers/words';
import { clientOf } from '../../cluster/targets/storeClient';
import { TargetError, type RunningCluster } from '../../cluster/targets/target';
import { etcdProcess } from '../../cluster/targets/processes/etcdProcess';
import { restoreFailure } from './startFailure';
import { planFor, type PlannedUpgrade, type RehearsalPlan } from './plan';
import { restore } from '../../cluster/restore';
import {
  quotaFor,
  READY_LIMIT_MS,
  secondsSince,
  upgradeMembers,
  type RehearsalStep,
  type RehearsalReporter,
} from './upgradeMembers';

export interface RehearseOptions extends RehearsalReporter {
  readonly snapshot: string;
  /** Binaries of etcd, the oldest first; each is upgraded to the next. */
  readonly binaries: readonly string[];
  /** The tool that restores snapshots. Default: found next to the binary or on PATH. */
  readonly etcdutl?: string;
  /** Directory for data, logs and intermediate snapshots. */
  readonly directory: string;
  /** Called before the first member is started. */
  readonly onPlan?: (plan: RehearsalPlan) => void;
}

const SNAPSHOT_LIMIT_MS = 600_000;

/** Runs the upgrades and reports each step. @throws TargetError if the rehearsal cannot start. */
export async function rehearse(options: RehearseOptions): Promise<void> {
  const plan = await planFor(options);
  options.onPlan?.(plan);
  let { snapshot } = options;
  for (const [hop, plannedUpgrade] of plan.upgrades.entries()) {
    if (options.signal.aborted) return;
    const directory = join(options.directory, `upgrade-${hop + 1}`);
    mkdirSync(directory, { recursive: true });
    const nextSnapshot = join(options.directory, `after-${hop + 1}.db`);
    const saveTo = hop + 1 === plan.upgrades.length ? undefined : nextSnapshot;
    const { hasAuthentication } = plan;
    const upgradeRun = { ...plannedUpgrade, snapshot, directory, saveTo, hasAuthentication };
    if (!(await upgrade(options, upgradeRun))) return;
    snapshot = nextSnapshot;
  }
}

interface UpgradeRun extends PlannedUpgrade {
  readonly snapshot: string;
  readonly directory: string;
  /** Where to save the snapshot that the next upgrade starts from. */
  readonly saveTo: string | undefined;
  readonly hasAuthentication: boolean;
}

/** Runs one rolling upgrade and returns whether all members recovered. */
async function upgrade(options: RehearseOptions, run: UpgradeRun): Promise<boolean> {
  const { signal, onStep, onProgress = () => undefined } = options;
  const startedMs = performance.now();
  onProgress(`restoring ${run.snapshot}`);
  const running = await startRestored(run, signal);
  if ('reason' in running) {
    const what = `3 members of etcd ${run.older.version} do not start with the restored data`;
    onStep({ what, seconds: secondsSince(startedMs), failure: running });
    return false;
  }
  await using cluster = running;
  const firstStep = (keys: number): RehearsalStep => {
    const what = `restored ${counted(keys, 'key')} into 3 members of etcd ${run.older.version}`;
    return { what, seconds: secondsSince(startedMs) };
  };
  const versions = cluster.versions!;
  const hasPassed = await upgradeMembers(cluster, { versions, firstStep }, options);
  if (hasPassed && run.saveTo !== undefined) await saveSnapshot(cluster, run.saveTo);
  return hasPassed;
}

/** Starts members on the restored data, or returns why they failed to start. */
async function startRestored(run: UpgradeRun, signal: AbortSignal) {
  const { older, newer, tool, directory, snapshot, hasAuthentication } = run;
  const quota = quotaFor(statSync(snapshot).size);
  let restoredCount = 0;
  const cluster = etcdProcess({
    binary: older.command,
    newer: newer.command,
    directory,
    readyLimitMs: READY_LIMIT_MS,
    upgraded: 0,
    partitions: false,
    argvExtra: ['--quota-backend-bytes', String(quota)],
    // A client certificate logs in as root without the password, which a snapshot does not hold.
    ...(hasAuthentication ? { certifiedUser: 'root' } : {}),
    fillData: async (location) => {
      await restore(tool!, snapshot, location);
      restoredCount++;
    },
  });
  try {
    return await cluster.start(signal);
  } catch (error) {
    if (signal.aborted || restoredCount < cluster.description.memberCount) throw error;
    return restoreFailure(error as Error);
  }
}

export async function saveSnapshot(cluster: RunningCluster, file: string): Promise<void> {
  using client = clientOf(cluster);
  const descriptor = openSync(file, 'w');
  try {
    const outcome = await client.snapshot({ timeoutMs: SNAPSHOT_LIMIT_MS }, (chunk) => {
      writeSync(descriptor, chunk);
    });
    if (outcome.type === 'ok') return;
    throw new TargetError('notReady', `cannot snapshot the upgraded members: ${outcome.error}`);
  } finally {
    closeSync(descriptor);
  }
}
