/** Creates the target that a command line or a test chose. */
import { join } from 'node:path';

import type { Cluster } from '../target';
import { clusterFromFile } from './clusterFile/clusterFile';
import { etcdContainers, imageContainers, referenceContainers } from './containerCluster';
import { probedEndpoints, type EndpointsOptions } from './endpoints';
import { etcdProcess } from './etcdProcess';
import type { DiskKind } from './processAbilities';
import type { Environment } from './programEnvironment';
import { referenceProcess } from './referenceProcess';
import { withUsers, type UserAccess } from './users';
import type { WishesByVersion } from './wishedFlags';

export type Runtime = 'process' | 'container';

/** Of members that are processes. */
interface Guarded {
  /** Members have TLS. Default false. */
  readonly tls?: boolean;
  /** Members have users, and clients log in. Default false. */
  readonly auth?: boolean;
}

/** Settings of the members that a run starts. */
interface Started {
  /** Variables for each member, in addition to those it inherits. Default none. */
  readonly environment?: Environment;
}

export type TargetChoice =
  | ({ readonly kind: 'reference'; readonly runtime: Runtime } & Guarded & Started)
  | ({
      readonly kind: 'etcd';
      readonly runtime: Runtime;
      readonly binary?: string;
      /** Another version, to which members are upgraded. */
      readonly newer?: string;
      /** For each process; where a test wishes for another value, that counts. */
      readonly flags?: readonly string[];
    } & Guarded &
      Started)
  | ({
      readonly kind: 'image';
      readonly image: string;
      /** Replaces the image's entry point and command. Default: the image's own. */
      readonly entrypoint?: readonly string[];
    } & Started)
  | ({ readonly kind: 'cluster'; readonly file: string } & Started)
  | ({ readonly kind: 'endpoints' } & EndpointsOptions);

/** What a scenario wants of its cluster; a target that cannot give it leaves it out. */
export interface ClusterWishes extends WishesByVersion {
  /** Default 3. */
  readonly memberCount?: number;
  /** Applied entries between snapshots. Default the target's own. */
  readonly snapshotCount?: number;
  /** Entries kept for slow followers, where the target has a choice. */
  readonly catchUpEntries?: number;
  /** Largest state. Default the target's own, 2 GiB in most. */
  readonly quotaBytes?: number;
  /** Heartbeats come ten times as often. Default 1000 ms. */
  readonly electionMs?: number;
  readonly disks?: DiskKind;
  readonly fakeClock?: boolean;
  readonly tls?: boolean;
  /** Passwords are hashed in a millisecond, not in sixty. */
  readonly cheapHashes?: boolean;
  /** Members that are upgraded already, where there are two versions. Default half of them. */
  readonly upgraded?: number;
}

/** The same target for what switches authentication on by itself, or needs none. */
export function withoutUsers(choice: TargetChoice): TargetChoice {
  return 'auth' in choice ? { ...choice, auth: false } : choice;
}

/**
 * A new cluster of that kind; `directory` gets its data and its members' logs.
 * @throws TargetError when it cannot be had, e.g. containers without Docker.
 */
export async function makeTarget(
  choice: TargetChoice,
  directory: string,
  wishes: ClusterWishes = {},
  signal?: AbortSignal,
): Promise<Cluster> {
  const hasUsers = 'auth' in choice && choice.auth === true;
  if (hasUsers)
    return withUsers((access) => make(choice, directory, { ...wishes, access }, signal));
  return make(choice, directory, wishes, signal);
}

interface MakeWishes extends ClusterWishes {
  readonly access?: UserAccess;
}

async function make(
  choice: TargetChoice,
  directory: string,
  wishes: MakeWishes,
  signal: AbortSignal | undefined,
): Promise<Cluster> {
  const { memberCount = 3, electionMs, snapshotCount, catchUpEntries, ...others } = wishes;
  const { quotaBytes, progressSeconds, leaseCheckpoints, cheapHashes, ...own } = others;
  const isGuarded = 'tls' in choice && choice.tls === true;
  const ofProcesses = isGuarded ? { ...own, tls: true } : own;
  const flags = (...names: readonly (readonly [string, number | undefined])[]): string[] =>
    names.flatMap(([name, value]) => (value === undefined ? [] : [name, String(value)]));
  const timings = electionMs === undefined ? {} : { electionMs, heartbeatMs: electionMs / 10 };
  const environment = ('environment' in choice && choice.environment) || {};
  const common = { directory: join(directory, 'cluster'), memberCount, environment, ...timings };
  // etcd keeps 5000 entries, and up to 3.5.13 there was no flag for that.
  const quota = ['--quota-backend-bytes', quotaBytes] as const;
  const etcd = { ...common, argvExtra: flags(['--snapshot-count', snapshotCount], quota) };
  const catchUp = ['--snapshot-catchup-entries', catchUpEntries] as const;
  const ours = { ...common, argvExtra: [...etcd.argvExtra, ...flags(catchUp)] };
  switch (choice.kind) {
    case 'reference':
      return choice.runtime === 'process'
        ? referenceProcess({ ...ours, ...ofProcesses })
        : referenceContainers(ours).probe(signal);
    case 'etcd': {
      if (choice.runtime === 'container') return etcdContainers(etcd).probe(signal);
      const { binary, newer } = choice;
      const binaries = { ...(binary && { binary }), ...(newer && { newer }) };
      const byVersion = { progressSeconds, leaseCheckpoints };
      // Members that restart forget all logins, and a busy machine hashes for seconds.
      const hashing = { cheapHashes: cheapHashes ?? wishes.access !== undefined };
      // Of a flag that is given twice the last one counts.
      const timed = flags(
        ['--election-timeout', electionMs],
        ['--heartbeat-interval', electionMs && electionMs / 10],
      );
      const given = choice.flags === undefined ? [] : [...choice.flags, ...timed];
      const argvExtra = [...given, ...etcd.argvExtra];
      return etcdProcess({
        ...etcd,
        ...ofProcesses,
        ...binaries,
        ...hashing,
        byVersion,
        argvExtra,
      });
    }
    case 'image':
      return imageContainers(choice.image, { ...etcd, entrypoint: choice.entrypoint }).probe(
        signal,
      );
    case 'cluster':
      return clusterFromFile({
        ...ofProcesses,
        file: choice.file,
        directory: common.directory,
        environment,
      });
    case 'endpoints':
      return probedEndpoints(choice);
  }
}
