/** Plans an upgrade rehearsal and collects its warnings before any member is started. */
import { isBefore } from '../../../src/etcd/advice';
import { TargetError } from '../../cluster/targets/target';
import {
  numbersOf,
  versionOf,
  type VersionedBinary,
  type VersionPair,
} from '../../cluster/targets/processes/binaryVersions';
import { findOnPath, versionsOf } from '../../cluster/targets/processes/etcdProcess';
import type { DataCopy } from './dataCopy';
import { readMetadata, type EtcdMetadata } from './records';
import { restoreToolFor } from '../../cluster/restore';
import { checkSnapshot } from './snapshotFile';
import { warningsFor, type RehearsalWarning } from './warnings';

export interface PlannedUpgrade extends VersionPair {
  /** The tool that restores the initial snapshot. Not needed for data directories. */
  readonly tool?: VersionedBinary;
}

export interface RehearsalPlan {
  readonly upgrades: readonly PlannedUpgrade[];
  readonly warnings: readonly RehearsalWarning[];
  readonly hasAuthentication: boolean;
  readonly databaseBytes: number;
  /** Cluster id in hex. Unknown for a snapshot. */
  readonly clusterId?: string;
}

interface PlanOptions {
  readonly snapshot: string;
  readonly binaries: readonly string[];
  readonly etcdutl?: string | undefined;
}

/** Plans a rehearsal from a snapshot. @throws TargetError if it is damaged or versions clash. */
export async function planFor(options: PlanOptions): Promise<RehearsalPlan> {
  const { snapshot, binaries, etcdutl } = options;
  const pairs = planUpgrades(binaries);
  const databaseBytes = await checkSnapshot(snapshot);
  const records = readMetadata(snapshot);
  assertSameVersion(snapshot, records, pairs[0]!.older.version);
  const upgrades = pairs.map((pair) => ({ ...pair, tool: restoreToolFor(pair.older, etcdutl) }));
  const warnings = warningsFor(upgradePath(pairs), records);
  return { upgrades, hasAuthentication: records.hasAuthentication, databaseBytes, warnings };
}

/** Plans a rehearsal from data directories. @throws TargetError if they are unusable or mixed. */
export function planForData(
  upgrades: readonly PlannedUpgrade[],
  copies: readonly DataCopy[],
  sources: readonly string[],
): RehearsalPlan {
  const { clusterId } = copies[0]!;
  for (const [i, { member, records, clusterId: copyId }] of copies.entries()) {
    const reject = (problem: string) => new TargetError('notCapable', `${sources[i]} ${problem}`);
    if (copyId !== clusterId)
      throw reject(`is from cluster ${copyId}, but ${sources[0]} is from ${clusterId}`);
    const twin = copies.findIndex((copy) => copy.member.id === member.id);
    if (twin < i) throw reject(`and ${sources[twin]} are both from member ${member.name}`);
    assertSameVersion(sources[i]!, records, upgrades[0]!.older.version);
    if (records.alarms.includes('CORRUPT')) {
      throw reject('has a CORRUPT alarm, so it serves no keys: see "crucible advise"');
    }
    // Reject peers on Unix sockets, since a network namespace cannot isolate them.
    const socketUrl = records.members
      .flatMap(({ peerUrls }) => peerUrls)
      .find((url) => !/^https?:/.test(url));
    if (socketUrl)
      throw reject(
        `has the peer URL ${socketUrl}; only http and https can be isolated from the real cluster`,
      );
  }
  const allWarnings = copies.flatMap(({ records }) => warningsFor(upgradePath(upgrades), records));
  return {
    upgrades,
    clusterId,
    warnings: [...new Map(allWarnings.map((copy) => [copy.what, copy])).values()],
    hasAuthentication: copies.some(({ records }) => records.hasAuthentication),
    databaseBytes: Math.max(...copies.map(({ databaseBytes }) => databaseBytes)),
  };
}

/** Pairs each binary with the next. @throws TargetError if etcd forbids one of these upgrades. */
export function planUpgrades(binaries: readonly string[]): readonly PlannedUpgrade[] {
  assertOneAtATime(binaries);
  return binaries.slice(1).map((to, i) => versionsOf(binaries[i]!, to));
}

/** Returns all versions on the upgrade path, oldest first. */
export function upgradePath(upgrades: readonly PlannedUpgrade[]): readonly string[] {
  return [upgrades[0]!.older.version, ...upgrades.map(({ newer }) => newer.version)];
}

/** Throws for a downgrade, or an upgrade that skips a minor version. Ignores missing binaries. */
function assertOneAtATime(binaries: readonly string[]): void {
  const versions = binaries.flatMap((binary) => findOnPath(binary) ?? []).map(versionOf);
  for (const [i, to] of versions.slice(1).entries()) {
    const from = versions[i]!;
    if (isBefore(to, ...numbersOf(from))) {
      const order = '--from is the current version, and --to lists newer ones in order';
      throw new TargetError('notCapable', `etcd ${from} to ${to} is a downgrade: ${order}`);
    }
    const [first, last] = [from, to].map((version) => Number(version.split('.')[1]));
    if (!isBefore(from, 4, 0) || !isBefore(to, 4, 0) || last! - first! < 2) continue;
    const skipped = Array.from({ length: last! - first! - 1 }, (_, k) => `3.${first! + k + 1}`);
    throw new TargetError(
      'notCapable',
      `etcd ${from} to ${to} takes ${last! - first!} upgrades, one per minor version: ` +
        `list etcd ${skipped.join(', then ')} before it, as in --to etcd:PATH,PATH`,
    );
  }
}

/** Throws unless the data is from the `--from` version, as another upgrade would be rehearsed. */
export function assertSameVersion(snapshot: string, { version }: EtcdMetadata, from: string): void {
  const [major, minor] = (version ?? from).split('.').map(Number);
  if (!isBefore(from, major!, minor!) && isBefore(from, major!, minor! + 1)) return;
  throw new TargetError(
    'notCapable',
    `${snapshot} was taken from an etcd ${version} cluster, but --from is ${from}: ` +
      `pass etcd ${version} as --from, or take a new snapshot of the cluster`,
  );
}
