/**
 * Tries an upgrade on the operator's own data before it is done for real: restores a snapshot into
 * three members, and upgrades those.
 */
import { closeSync, mkdirSync, openSync, statSync, writeSync } from 'node:fs';
import { join } from 'node:path';

import { counted } from '../../src/basics/words';
import { clientOf } from '../storeClient';
import { TargetError, type RunningCluster } from '../target';
import { etcdProcess } from '../targets/etcdProcess';
import { restoreFailure } from './startFailure';
import { planFor, type PlannedUpgrade, type RehearsalPlan } from './plan';
import { restore } from './restore';
import { quotaFor, readyLimitMs, since, upgradeMembers } from './upgradeMembers';
import type { RehearsalStep, Telling } from './upgradeMembers';

export interface RehearseOptions extends Telling {
  readonly snapshot: string;
  /** Binaries of etcd, the oldest first; each is upgraded to the next. */
  readonly binaries: readonly string[];
  /** What restores snapshots. Default: found beside the binary or on PATH. */
  readonly etcdutl?: string;
  /** For data, logs and snapshots on the way. */
  readonly directory: string;
  /** Told before the first member is started. */
  readonly onPlan?: (plan: RehearsalPlan) => void;
}

const snapshotLimitMs = 600_000;

/**
 * Resolves when all steps were told, the last of them perhaps with a failure; throws TargetError
 * when the rehearsal can't be done.
 */
export async function rehearse(options: RehearseOptions): Promise<void> {
  const plan = await planFor(options);
  options.onPlan?.(plan);
  let { snapshot } = options;
  for (const [hop, planned] of plan.upgrades.entries()) {
    if (options.signal.aborted) return;
    const directory = join(options.directory, `upgrade-${hop + 1}`);
    mkdirSync(directory, { recursive: true });
    const next = join(options.directory, `after-${hop + 1}.db`);
    const saveTo = hop + 1 === plan.upgrades.length ? undefined : next;
    const { hasAuthentication } = plan;
    const way = { ...planned, snapshot, directory, saveTo, hasAuthentication };
    if (!(await upgrade(options, way))) return;
    snapshot = next;
  }
}

interface Hop extends PlannedUpgrade {
  readonly snapshot: string;
  readonly directory: string;
  /** Where the upgraded members save the snapshot that the next upgrade begins with. */
  readonly saveTo: string | undefined;
  readonly hasAuthentication: boolean;
}

/** Whether all members came through. */
async function upgrade(options: RehearseOptions, way: Hop): Promise<boolean> {
  const { signal, onStep, onProgress = () => undefined } = options;
  const began = performance.now();
  onProgress(`restoring ${way.snapshot}`);
  const running = await restored(way, signal);
  if ('reason' in running) {
    const what = `3 members of etcd ${way.older.version} do not start with the restored data`;
    onStep({ what, seconds: since(began), failure: running });
    return false;
  }
  await using cluster = running;
  const first = (keys: number): RehearsalStep => {
    const what = `restored ${counted(keys, 'key')} into 3 members of etcd ${way.older.version}`;
    return { what, seconds: since(began) };
  };
  const hasHeld = await upgradeMembers(cluster, { versions: cluster.versions!, first }, options);
  if (hasHeld && way.saveTo !== undefined) await save(cluster, way.saveTo);
  return hasHeld;
}

/** The running members, or why they do not run with the restored data. */
async function restored(way: Hop, signal: AbortSignal) {
  const { older, newer, tool, directory, snapshot, hasAuthentication } = way;
  const quota = quotaFor(statSync(snapshot).size);
  let filled = 0;
  const cluster = etcdProcess({
    binary: older.command,
    newer: newer.command,
    directory,
    readyLimitMs,
    upgraded: 0,
    partitions: false,
    argvExtra: ['--quota-backend-bytes', String(quota)],
    // Its user root needs no password then, which no snapshot has.
    ...(hasAuthentication ? { certifiedUser: 'root' } : {}),
    fillData: async (place) => {
      await restore(tool!, snapshot, place);
      filled++;
    },
  });
  try {
    return await cluster.start(signal);
  } catch (error) {
    if (signal.aborted || filled < cluster.description.memberCount) throw error;
    return restoreFailure(error as Error);
  }
}

async function save(cluster: RunningCluster, file: string): Promise<void> {
  const client = clientOf(cluster);
  const descriptor = openSync(file, 'w');
  try {
    const outcome = await client.snapshot({ timeoutMs: snapshotLimitMs }, (piece) => {
      writeSync(descriptor, piece);
    });
    if (outcome.type === 'ok') return;
    throw new TargetError('notReady', `no snapshot of the upgraded members: ${outcome.error}`);
  } finally {
    closeSync(descriptor);
    client.close();
  }
}
