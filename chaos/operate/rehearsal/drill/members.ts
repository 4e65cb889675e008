/**
 * Restores a backup into three members, which know nothing of the real cluster.
 *
 * They listen on the loopback interface, and serve only a client with this run's certificate, so
 * other users of the machine cannot read the data. Their logs never leave this file unfiltered.
 */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';

import { isBefore } from '../../../../src/etcd/advice';
import type { WindowOptions } from '../../../../src/etcd/advice/logWindow';
import { GIB, MIB } from '../../../../src/base/helpers/sizes';
import type { VersionedBinary } from '../../../cluster/targets/processes/binaryVersions';
import type { DataLocation } from '../../../cluster/targets/clusterOptions';
import { withOverrides } from '../../../cluster/targets/clusterStart';
import { etcdProcess } from '../../../cluster/targets/processes/etcdProcess';
import { whyExited } from '../../../cluster/targets/logs/exitReason';
import { flagsOf } from '../../../cluster/targets/memberSetup';
import {
  TargetError,
  type Cluster,
  type RunningCluster,
  type UnexpectedExit,
} from '../../../cluster/targets/target';
import { MachineBusy } from '../../../time/clock';
import { readMetadata } from '../records';
import { restore } from '../../../cluster/restore';
import { secondsSince } from '../upgradeMembers';
import { digestOf, type Backup } from './backup';
import { publicReason, StepFailure } from './failures';

export interface MemberSettings {
  readonly etcd: VersionedBinary;
  readonly tool: VersionedBinary;
  readonly flags: readonly string[];
  /** A private directory for the data and the logs, which the caller removes. */
  readonly scratch: string;
  readonly signal: AbortSignal;
}

/** No backup has a key with this prefix, so the clients never read one. */
export const OWN_PREFIX = `crucible-drill/${randomUUID()}/`;
/** Before 3.6, etcd shortens its log only at a snapshot, by default after 100,000 writes. */
const SNAPSHOT_COUNT_MAX = 1_000;
/** The drill's own writes must not exceed the quota of a database that is nearly full. */
const HEADROOM_BYTES = 256 * MIB;

/** etcd adds flags in each release, so any value that could be a path or an address counts. */
export function reachesOutside(flag: string): boolean {
  return /[/:]|^[^=]*(?:tracing|proxy|address=.*\.)|-key=/.test(flag);
}

export function assertStaysLocal(flags: readonly string[]): void {
  const outward = flags.find(reachesOutside);
  if (outward === undefined) return;
  throw new TargetError(
    'notCapable',
    `remove ${outward.split('=')[0]} from --etcd-flags: ` +
      'a member with a copy of your data must use no other file or address',
  );
}

/** Returns the last value of a numeric flag. As in etcd, 0 stands for the default. */
function numberIn(flags: readonly string[], name: string, usual: number): number {
  const flag = flags.findLast((one) => RegExp(`^--?(?:experimental-)?${name}=`).test(one));
  return Number(flag?.split('=')[1]!.replaceAll('_', '')) || usual;
}

/** Returns undefined if the flags disable the quota. */
export function quotaOf(flags: readonly string[]): number | undefined {
  const bytes = numberIn(flags, 'quota-backend-bytes', 2 * GIB);
  return bytes < 0 ? undefined : bytes;
}

function snapshotCountOf(flags: readonly string[]): number {
  return Math.min(numberIn(flags, 'snapshot-count', Infinity), SNAPSHOT_COUNT_MAX);
}

/** Returns the flags that decide how many entries a real member keeps in memory. */
export function logFlagsOf(flags: readonly string[]): Omit<WindowOptions, 'version'> {
  return {
    snapshotCount: numberIn(flags, 'snapshot-count', 0) || undefined,
    catchUpEntries: numberIn(flags, 'snapshot-catchup-entries', 0) || undefined,
  };
}

/** Returns the number of writes after which the leader has surely discarded an entry. */
export function lagWritesOf(flags: readonly string[]): number {
  return numberIn(flags, 'snapshot-catchup-entries', 5_000) + snapshotCountOf(flags) + 500;
}

export class RestoredMembers {
  readonly target: Cluster;
  private toolSeconds = 0;
  private restoredMs = 0;

  constructor(
    private readonly backup: Backup,
    private readonly settings: MemberSettings,
    private readonly readyLimitMs: number,
  ) {
    const { flags } = settings;
    const quota = quotaOf(flags);
    const ownFlags = flagsOf({
      'snapshot-count': snapshotCountOf(flags),
      'quota-backend-bytes': quota && Math.max(quota, backup.databaseBytes + HEADROOM_BYTES),
    });
    const cluster = etcdProcess({
      ...this.optionsIn('members'),
      argvExtra: [...flags, ...ownFlags],
      known: {
        ownStore: 'the leases of the backup and the steps change keys too',
        hash: 'the drill compares the keys, since a large database takes long to hash',
      },
      fillData: (location) => this.fill(location),
    });
    const start = (signal?: AbortSignal): Promise<RunningCluster> =>
      cluster.start(signal).then(
        (running) => this.confined(running),
        (error: Error) => this.explain(error),
      );
    const { description, capabilities, missing } = cluster;
    this.target = { description, capabilities, missing, start };
  }

  /** Real members restore at the same time on their own machines, so only the slowest counts. */
  get restoreSeconds(): number {
    return this.toolSeconds + secondsSince(this.restoredMs);
  }

  private optionsIn(folder: string) {
    const { etcd, scratch, flags } = this.settings;
    return {
      binary: etcd.command,
      directory: join(scratch, folder),
      argvExtra: flags,
      readyLimitMs: this.readyLimitMs,
      partitions: false,
      // If the backup has users, this also logs in without root's password.
      certifiedUser: 'root',
    };
  }

  private async fill(location: DataLocation): Promise<void> {
    const { etcd, tool, signal } = this.settings;
    signal.throwIfAborted();
    const startedMs = performance.now();
    await restore(tool, this.backup.snapshot, location).catch(({ cause }: Error) => {
      throw new StepFailure(`${tool.command} failed: ${publicReason(String(cause), tool.command)}`);
    });
    this.toolSeconds = Math.max(this.toolSeconds, secondsSince(startedMs));
    const database = join(location.dataDirectory, 'member/snap/db');
    // The data of the other members is later compared with that of the first.
    const isFirst = this.restoredMs === 0;
    const digest = isFirst ? await digestOf(database, signal).catch(() => undefined) : this.backup;
    if (digest?.checksum !== this.backup.checksum)
      throw new StepFailure(`the database that ${tool.command} wrote differs from the backup`);
    const ownUrls = location.initialCluster.split(/[=,]/);
    const storedUrls = readMetadata(database).members.flatMap(({ peerUrls }) => peerUrls);
    // etcd 3.4 never reads the members in its database, and its tool leaves the old ones there.
    if (!isBefore(etcd.version, 3, 5) && storedUrls.some((url) => !ownUrls.includes(url)))
      throw new StepFailure(`${tool.command} left the addresses of the real members in the copy`);
    this.restoredMs = performance.now();
  }

  private confined(running: RunningCluster): RunningCluster {
    const { etcd, signal } = this.settings;
    const filtered = new Map<UnexpectedExit, UnexpectedExit>();
    const filter = (exit: UnexpectedExit): UnexpectedExit => {
      if (!filtered.has(exit))
        filtered.set(exit, {
          ...exit,
          logTail: publicReason(exit.logTail, etcd.command),
          panic: undefined,
        });
      return filtered.get(exit)!;
    };
    return withOverrides(running, {
      part: { keyPrefix: `${OWN_PREFIX}load/`, leaseRoot: 0n, spent: signal },
      transcript: undefined,
      log: () => undefined,
      unexpectedExits: () => running.unexpectedExits().map(filter),
      survivedPanics: () => running.survivedPanics!().map(filter),
    });
  }

  /** A failed start is the backup's fault only if a member starts without the backup. */
  private async explain(error: Error): Promise<never> {
    if (!(error instanceof TargetError) || error.logs.length === 0) throw error;
    if (error.cause instanceof MachineBusy) throw error.cause;
    const { etcd, signal } = this.settings;
    const empty = etcdProcess({ ...this.optionsIn('empty'), memberCount: 1 });
    const started = await empty.start(signal).catch((cause: TargetError) => {
      const log = cause.logs?.[0]?.text ?? cause.message;
      const reason = /^(?:flag provided|invalid \w* ?value).*/m.exec(log)?.[0] ?? whyExited(log);
      throw new TargetError('notCapable', `etcd does not start even without data: ${reason}`);
    });
    await started[Symbol.asyncDispose]();
    const down = error.logs.find(({ state }) => state === 'down');
    throw new StepFailure(
      down === undefined
        ? `the members did not form a cluster within ${this.readyLimitMs / 1_000} s`
        : `${down.name} exited on the restored data: ${publicReason(down.text, etcd.command)}`,
    );
  }
}
