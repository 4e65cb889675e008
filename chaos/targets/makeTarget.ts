/** Creates the target that a command line or a test chose. */
import { join } from 'node:path';

import type { Cluster } from '../target';
import { clusterFromFile } from './clusterFile/clusterFile';
import { etcdContainers, imageContainers, referenceContainers } from './containerCluster';
import { probedEndpoints, type EndpointsOptions } from './endpoints';
import { etcdProcess, findBinary, type VersionedOptions } from './etcdProcess';
import { behindGrpcProxy } from './grpcProxy';
import type { DiskKind } from './processAbilities';
import type { Environment } from './programEnvironment';
import { referenceProcess } from './referenceProcess';
import { withUsers, type UserAccess } from './users';

export type MemberRuntime = 'process' | 'container';

/** Security options for members that run as processes. */
interface SecurityOptions {
  /** Whether members use TLS. Default false. */
  readonly tls?: boolean;
  /** Whether authentication is enabled and clients log in. Default false. */
  readonly auth?: boolean;
}

/** Settings of the members that a run starts. */
interface StartOptions {
  /** Variables for each member, in addition to those it inherits. Default none. */
  readonly environment?: Environment;
}

export type TargetChoice =
  | ({ readonly kind: 'reference'; readonly runtime: MemberRuntime } & SecurityOptions &
      StartOptions)
  | ({
      readonly kind: 'etcd';
      readonly runtime: MemberRuntime;
      readonly binary?: string;
      /** Another version, to which members are upgraded. */
      readonly newer?: string;
      /** Flags for each process. A test's own cluster options override them. */
      readonly flags?: readonly string[];
    } & SecurityOptions &
      StartOptions)
  | ({
      readonly kind: 'image';
      readonly image: string;
      /** Replaces the image's entry point and command. Default: the image's own. */
      readonly entrypoint?: readonly string[];
    } & StartOptions)
  | ({ readonly kind: 'cluster'; readonly file: string } & StartOptions)
  | ({ readonly kind: 'endpoints' } & EndpointsOptions);

/** The cluster options that a test requests. A target ignores those it does not support. */
export interface TargetOptions extends VersionedOptions {
  /** Number of members. Default 3. */
  readonly memberCount?: number;
  /** Applied entries between snapshots. Default: the store's own setting. */
  readonly snapshotCount?: number;
  /** Log entries kept for slow followers, if the target can configure that. */
  readonly catchUpEntries?: number;
  /** Storage quota. Default: the target's own, usually 2 GiB. */
  readonly quotaBytes?: number;
  /** Election timeout. Default 1000 ms. */
  readonly electionMs?: number;
  /** How many heartbeats fit into `electionMs`; at least 5. Default 10. */
  readonly electionTicks?: number;
  readonly disks?: DiskKind;
  /** Size of each member's own disk. Default 384 MiB. */
  readonly diskBytes?: number;
  readonly fakeClock?: boolean;
  /** Whether the members' file system calls can be intercepted. Default false. */
  readonly fileCalls?: boolean;
  /** Whether peer traffic passes through proxies for network faults. Default true on Linux. */
  readonly partitions?: boolean;
  /** Whether Raft messages can be intercepted. Default false. */
  readonly messages?: boolean;
  readonly tls?: boolean;
  /** Whether to hash passwords in about 1 ms instead of 60 ms. */
  readonly cheapHashes?: boolean;
  /** Whether a store written in Go may use more memory, to start with less CPU. Default false. */
  readonly cheapStarts?: boolean;
  /** Whether etcd accepts a new member within seconds of a restart. Default false. */
  readonly quickChanges?: boolean;
  /** With two versions, how many members start as the newer one. Default half of them. */
  readonly upgraded?: number;
  /** Whether clients reach the first member through etcd's gRPC proxy. Default false. */
  readonly grpcProxy?: boolean;
  /** More flags for each member, from the target's `flagChoices`. Default none. */
  readonly flags?: readonly string[];
}

/** Disables authentication, for tests that enable it themselves or do not need it. */
export function withoutUsers(choice: TargetChoice): TargetChoice {
  return 'auth' in choice ? { ...choice, auth: false } : choice;
}

/** Creates the target, with its data and logs in `directory`. Throws if it is unavailable. */
export async function makeTarget(
  choice: TargetChoice,
  directory: string,
  options: TargetOptions = {},
  signal?: AbortSignal,
): Promise<Cluster> {
  const hasUsers = 'auth' in choice && choice.auth === true;
  if (hasUsers)
    return withUsers((access) => buildTarget(choice, directory, { ...options, access }, signal));
  const { grpcProxy = false, ...others } = options;
  const cluster = await buildTarget(choice, directory, others, signal);
  if (!grpcProxy || choice.kind !== 'etcd' || !cluster.capabilities.has('grpcProxy'))
    return cluster;
  return behindGrpcProxy(cluster, findBinary(choice.binary ?? 'etcd'));
}

interface MakeOptions extends TargetOptions {
  readonly access?: UserAccess;
}

function flags(...names: readonly (readonly [string, number | undefined])[]): string[] {
  return names.flatMap(([name, value]) => (value === undefined ? [] : [name, String(value)]));
}

async function buildTarget(
  choice: TargetChoice,
  directory: string,
  options: MakeOptions,
  signal: AbortSignal | undefined,
): Promise<Cluster> {
  const { memberCount = 3, electionMs, snapshotCount, catchUpEntries, ...otherOptions } = options;
  const { quotaBytes, progressSeconds, leaseCheckpoints, cheapHashes, ...rest } = otherOptions;
  const { flags: drawn = [], cheapStarts, quickChanges, electionTicks = 10, ...own } = rest;
  const hasTls = 'tls' in choice && choice.tls === true;
  const processOptions = hasTls ? { ...own, tls: true } : own;
  const timings =
    electionMs === undefined ? {} : { electionMs, heartbeatMs: electionMs / electionTicks };
  const environment = {
    ...(cheapStarts && { GOGC: process.env['GOGC'] ?? '400' }),
    ...('environment' in choice && choice.environment),
  };
  const common = { directory: join(directory, 'cluster'), memberCount, environment, ...timings };
  // Do not pass `catchUpEntries` to etcd: it keeps 5,000, and had no flag for it up to 3.5.13.
  const quotaFlag = ['--quota-backend-bytes', quotaBytes] as const;
  const optionFlags = flags(['--snapshot-count', snapshotCount], quotaFlag);
  if (quickChanges) optionFlags.push('--strict-reconfig-check=false');
  const etcd = { ...common, argvExtra: [...optionFlags, ...drawn] };
  const catchUpFlag = ['--snapshot-catchup-entries', catchUpEntries] as const;
  // Use cheap password hashes with auth: clients log in again after restarts, which is slow.
  const hashing = { cheapHashes: cheapHashes ?? options.access !== undefined };
  const costFlag = ['--bcrypt-cost', hashing.cheapHashes ? 4 : undefined] as const;
  const reference = { ...common, argvExtra: [...etcd.argvExtra, ...flags(catchUpFlag, costFlag)] };
  switch (choice.kind) {
    case 'reference':
      return choice.runtime === 'process'
        ? referenceProcess({ ...reference, ...processOptions })
        : referenceContainers(reference).probe(signal);
    case 'etcd': {
      if (choice.runtime === 'container') return etcdContainers(etcd).probe(signal);
      const { binary, newer } = choice;
      const binaries = { ...(binary && { binary }), ...(newer && { newer }) };
      const versionedOptions = { progressSeconds, leaseCheckpoints };
      // Repeat the timing flags after the user's flags, since the last value of a flag wins.
      const timingFlags = flags(
        ['--election-timeout', electionMs],
        ['--heartbeat-interval', electionMs && electionMs / electionTicks],
      );
      const userFlags = choice.flags === undefined ? [] : [...choice.flags, ...timingFlags];
      const argvExtra = [...userFlags, ...etcd.argvExtra];
      return etcdProcess({
        ...etcd,
        ...processOptions,
        ...binaries,
        ...hashing,
        byVersion: versionedOptions,
        argvExtra,
      });
    }
    case 'image':
      return imageContainers(choice.image, { ...etcd, entrypoint: choice.entrypoint }).probe(
        signal,
      );
    case 'cluster':
      return clusterFromFile({
        ...processOptions,
        file: choice.file,
        flags: drawn,
        directory: common.directory,
        environment,
      });
    case 'endpoints':
      return probedEndpoints(choice);
  }
}
