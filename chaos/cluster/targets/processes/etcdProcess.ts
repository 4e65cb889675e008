/** Runs etcd as child processes, from the binary on PATH or a given one. */
import { constants, statSync } from 'node:fs';
import { delimiter, isAbsolute, join, resolve } from 'node:path';

import { TargetError } from '../target';
import {
  acceptsFlag,
  assertMixable,
  versionOf,
  type VersionedBinary,
  type VersionPair,
} from './binaryVersions';
import type { ProcessClusterOptions } from '../clusterOptions';
import { ProcessCluster } from './processCluster';
import { canAccess } from '../../../../src/base/runtime/systemFiles';

export interface EtcdProcessOptions extends Omit<
  ProcessClusterOptions,
  'target' | 'command' | 'argvPrefix' | 'versions'
> {
  /** Path of the binary. Default: `etcd` on PATH. */
  readonly binary?: string | undefined;
  /** Path of another version, to which members can be upgraded. Default none. */
  readonly newer?: string | undefined;
  /** Options whose flags differ by etcd version. Default none. */
  readonly byVersion?: VersionedOptions;
  /** Whether to speed up logins with the lowest bcrypt cost (etcd only). Default false. */
  readonly cheapHashes?: boolean | undefined;
}

/** The full path of a program on PATH, or undefined. */
export function findOnPath(program: string): string | undefined {
  const directories = (process.env['PATH'] ?? '').split(delimiter).filter(Boolean);
  const paths = program.includes('/')
    ? [isAbsolute(program) ? program : resolve(program)]
    : directories.map((directory) => join(directory, program));
  return paths.find((path) => canAccess(path, constants.X_OK) && statSync(path).isFile());
}

export function findBinary(binary: string): string {
  const command = findOnPath(binary);
  if (command !== undefined) return command;
  throw new TargetError(
    'notFound',
    binary.includes('/')
      ? `there is no executable file ${binary}`
      : `there is no ${binary} on PATH: install etcd or give the path of its binary`,
  );
}

/** Resolves two binaries. @throws TargetError if one is missing or the versions cannot mix. */
export function versionsOf(binary: string, newer: string): VersionPair {
  const [from, to] = [findBinary(binary), findBinary(newer)].map((command): VersionedBinary => {
    return { command, version: versionOf(command) };
  }) as [VersionedBinary, VersionedBinary];
  assertMixable(from, to);
  // Give two builds of the same version distinct labels.
  const version = from.version === to.version ? `${to.version} (2)` : to.version;
  return { older: from, newer: { ...to, version } };
}

/** Returns the bcrypt flag only for etcd 3.4+, since other stores would reject it and not start. */
export function cheapHashFlags(command: string): readonly string[] {
  try {
    return /^3\.[0-3]\./.test(versionOf(command)) ? [] : ['--bcrypt-cost', '4'];
  } catch (error) {
    if (error instanceof TargetError) return [];
    throw error;
  }
}

/** Creates a cluster of etcd processes. @throws TargetError `notFound` without the binary. */
export function etcdProcess(options: EtcdProcessOptions = {}): ProcessCluster {
  const { binary = 'etcd', newer, byVersion = {}, cheapHashes, argvExtra = [], ...rest } = options;
  const command = findBinary(binary);
  const versions = newer === undefined ? {} : { versions: versionsOf(binary, newer) };
  const hasVersionedOptions = Object.values(byVersion).some((value) => value !== undefined);
  const versioned = hasVersionedOptions ? acceptedFlags(command, byVersion) : [];
  const bcrypt = cheapHashes === true ? cheapHashFlags(command) : [];
  const common = { target: 'etcd', command, argvExtra: [...argvExtra, ...bcrypt, ...versioned] };
  const known = {
    ...(rest.tls !== true && { grpcProxy: undefined }),
    recovery: newer === undefined ? undefined : 'disaster recovery is tested on one version only',
    ...rest.known,
  };
  return new ProcessCluster({ ...rest, ...versions, ...common, known });
}

/** Options whose etcd flags are `--experimental-*` up to 3.5 and were renamed in 3.6. */
export interface VersionedOptions {
  /** Interval of watch progress notifications. Default: etcd's, 10 minutes. */
  readonly progressSeconds?: number | undefined;
  /** Whether leaders checkpoint the remaining TTL of long leases in the log. Default false. */
  readonly leaseCheckpoints?: boolean | undefined;
}

/** The first releases of etcd 3.4, and older ones, cannot set the interval of progress. */
function acceptedFlags(command: string, options: VersionedOptions): readonly string[] {
  const version = versionOf(command);
  const lacksFlag =
    /^3\.[0-4]\./.test(version) &&
    !acceptsFlag(command, '--experimental-watch-progress-notify-interval=1s');
  return versionedFlags(version, lacksFlag ? { ...options, progressSeconds: undefined } : options);
}

/** Returns an etcd version's flags. If versions are mixed, pass the older: 3.6 takes old names. */
export function versionedFlags(
  version: string,
  { progressSeconds, leaseCheckpoints = false }: VersionedOptions,
): readonly string[] {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  const hasNewNames = major > 3 || minor >= 6;
  const prefix = hasNewNames ? '--' : '--experimental-';
  const checkpointFlag = hasNewNames
    ? '--feature-gates=LeaseCheckpoint=true'
    : '--experimental-enable-lease-checkpoint=true';
  return [
    ...(progressSeconds === undefined
      ? []
      : [`${prefix}watch-progress-notify-interval`, `${progressSeconds}s`]),
    ...(leaseCheckpoints ? [checkpointFlag] : []),
    // etcd 3.4 warns about this flag through zap, and panics if that is not its logger.
    ...(leaseCheckpoints && major === 3 && minor === 4 ? ['--logger=zap'] : []),
  ];
}
