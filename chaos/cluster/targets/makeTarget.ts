/** Creates the target that a command line or a test chose. */
import { join } from 'node:path';

import {
  noteCredentials,
  noteInheritedCredentials,
  noteSecret,
  noteVariables,
} from '../../../src/base/runtime/secrets';
import type { TlsOptions } from '../../../src/etcd/client';
import { withCoverage } from './counters/sampling';
import type { Cluster } from './target';
import { clusterFromFile } from './clusterFile/clusterFile';
import {
  etcdContainers,
  imageContainers,
  referenceContainers,
} from './containers/containerCluster';
import { probedEndpoints, type EndpointsOptions } from './live/endpoints';
import {
  etcdProcess,
  findBinary,
  type EtcdProcessOptions,
  type VersionedOptions,
} from './processes/etcdProcess';
import { withFlaws, type Flaw } from './flaws';
import { behindGrpcProxy } from './grpcProxy';
import { flagsOf } from './memberSetup';
import type { Environment } from './processes/programEnvironment';
import { referenceProcess } from './processes/referenceProcess';
import { profilingSetup, type Dialect } from './profiling';
import { withUsers } from './users';

export type MemberRuntime = 'process' | 'container';

/** Settings of the members that a run starts. */
interface StartOptions {
  /** Variables for each member, in addition to those it inherits. Default none. */
  readonly environment?: Environment;
  /** The folder that collects the coverage of a Go store. Default: it is not read. */
  readonly coverage?: string;
}

/** Settings of the reference store and of etcd. */
interface StoreChoice extends StartOptions {
  readonly runtime: MemberRuntime;
  /** Whether member processes use TLS. Default false. */
  readonly tls?: boolean;
  /** Whether authentication is enabled and clients log in. Default false. */
  readonly auth?: boolean;
}

export type TargetChoice = StoreKind & {
  /** What the clients of its clusters leave out. Default nothing. */
  readonly flaws?: readonly Flaw[];
};

type StoreKind =
  | ({ readonly kind: 'reference' } & StoreChoice)
  | ({
      readonly kind: 'etcd';
      readonly binary?: string;
      /** Another version, to which members are upgraded. */
      readonly newer?: string;
      /** Flags for each process. A test's own cluster options override them. */
      readonly flags?: readonly string[];
    } & StoreChoice)
  | ({
      readonly kind: 'image';
      readonly image: string;
      /** Replaces the image's entry point and command. Default: the image's own. */
      readonly entrypoint?: readonly string[];
    } & StartOptions)
  | ({
      readonly kind: 'cluster';
      readonly file: string;
      readonly clientTls?: TlsOptions;
    } & StartOptions)
  | ({ readonly kind: 'endpoints' } & EndpointsOptions);

type FaultOption = 'disks' | 'diskBytes' | 'fakeClock' | 'fileCalls' | 'partitions' | 'messages';
type TlsOption = 'tls' | 'certifiedUser' | 'authority';
type SharedOption =
  | FaultOption
  | TlsOption
  | 'memberCount'
  | 'electionMs'
  | 'cheapHashes'
  | 'fillData'
  | 'identity'
  | 'upgraded';

/** The cluster options that a test requests. A target ignores those it does not support. */
export interface TargetOptions extends VersionedOptions, Pick<EtcdProcessOptions, SharedOption> {
  /** Whether a cluster file gets one member, if its templates allow that. Default false. */
  readonly triesAlone?: boolean;
  /** Applied entries between snapshots. Default: the store's own setting. */
  readonly snapshotCount?: number;
  /** Log entries kept for slow followers, if the target can configure that. */
  readonly catchUpEntries?: number;
  /** Storage quota. Default: the target's own, usually 2 GiB. */
  readonly quotaBytes?: number;
  /** How many heartbeats fit into `electionMs`; at least 5. Default 10. */
  readonly electionTicks?: number;
  /** Whether a store written in Go may use more memory, to start with less CPU. Default false. */
  readonly cheapStarts?: boolean;
  /** Whether a Go store uses one core, which makes single requests cheaper. Default false. */
  readonly oneCore?: boolean;
  /** Whether etcd accepts a new member within seconds of a restart. Default false. */
  readonly quickChanges?: boolean;
  /** Whether clients reach the first member through etcd's gRPC proxy. Default false. */
  readonly grpcProxy?: boolean;
  /** Whether the members are set up for the leak check, which adds its own users. Default false. */
  readonly profiling?: boolean;
  /** More flags for each member, from the target's `flagChoices`. Default none. */
  readonly flags?: readonly string[];
}

/** Disables authentication, for tests that enable it themselves or do not need it. */
export function withoutUsers(choice: TargetChoice): TargetChoice {
  return 'auth' in choice ? { ...choice, auth: false } : choice;
}

const dialects: Readonly<Record<TargetChoice['kind'], Dialect>> = {
  reference: 'reference',
  etcd: 'etcd',
  image: 'etcd',
  cluster: 'own',
  endpoints: 'own',
};

function ownFlagsOf(choice: TargetChoice): readonly string[] {
  if (choice.kind === 'etcd') return choice.flags ?? [];
  return choice.kind === 'image' ? (choice.entrypoint ?? []) : [];
}

/** A worker process learns the secrets of its run only from the target. */
function noteSecretsOf(choice: TargetChoice): void {
  noteInheritedCredentials();
  noteCredentials(ownFlagsOf(choice));
  if (choice.kind !== 'endpoints') noteVariables(choice.environment);
  else if (choice.user) noteSecret({ name: choice.user.name, value: choice.user.password });
}

/** Creates the target, with its data and logs in `directory`. Throws if it is unavailable. */
export async function makeTarget(
  choice: TargetChoice,
  directory: string,
  options: TargetOptions = {},
  signal?: AbortSignal,
): Promise<Cluster> {
  noteSecretsOf(choice);
  const { flaws = [] } = choice;
  if (flaws.length > 0)
    return withFlaws(await makeTarget({ ...choice, flaws: [] }, directory, options, signal), flaws);
  if ('coverage' in choice) {
    const { coverage, ...plain } = choice;
    return withCoverage(await makeTarget(plain, directory, options, signal), coverage);
  }
  const hasUsers = 'auth' in choice && choice.auth === true && !options.profiling;
  if (hasUsers)
    return withUsers((access) => buildTarget(choice, directory, { ...options, access }, signal));
  const { grpcProxy = false, ...others } = options;
  const cluster = await buildTarget(choice, directory, others, signal);
  if (!grpcProxy || choice.kind !== 'etcd' || !cluster.capabilities.has('grpcProxy'))
    return cluster;
  return behindGrpcProxy(cluster, findBinary(choice.binary ?? 'etcd'));
}

async function buildTarget(
  choice: TargetChoice,
  directory: string,
  options: TargetOptions & Pick<EtcdProcessOptions, 'access'>,
  signal: AbortSignal | undefined,
): Promise<Cluster> {
  const { memberCount = 3, electionMs, electionTicks = 10, flags = [] } = options;
  // Use cheap password hashes with auth: clients log in again after restarts, which is slow.
  const { cheapHashes = options.access !== undefined, progressSeconds, leaseCheckpoints } = options;
  const heartbeatMs = electionMs && electionMs / electionTicks;
  const profiling = options.profiling
    ? profilingSetup(dialects[choice.kind], ownFlagsOf(choice), false)
    : undefined;
  const environment = {
    ...profiling?.environment,
    ...(options.cheapStarts && { GOGC: process.env['GOGC'] ?? '400' }),
    ...(options.oneCore && { GOMAXPROCS: '1' }),
    ...('environment' in choice && choice.environment),
  };
  // Do not pass `catchUpEntries` to etcd: it keeps 5,000, and had no flag for it up to 3.5.13.
  const { snapshotCount, quotaBytes, catchUpEntries } = options;
  const argvExtra = [
    ...flagsOf({ 'snapshot-count': snapshotCount, 'quota-backend-bytes': quotaBytes }),
    ...(options.quickChanges ? ['--strict-reconfig-check=false'] : []),
    ...flags,
    ...(profiling?.argv ?? []),
  ];
  if (choice.kind === 'reference') {
    const cost = cheapHashes ? 4 : undefined;
    argvExtra.push(
      ...flagsOf({ 'snapshot-catchup-entries': catchUpEntries, 'bcrypt-cost': cost }),
      ...(progressSeconds ? [`--watch-progress-notify-interval=${progressSeconds}s`] : []),
    );
  }
  const members = { memberCount, environment, electionMs, heartbeatMs, argvExtra };
  const common = { ...members, directory: join(directory, 'cluster') };
  const processes = { ...options, ...common, ...('tls' in choice && choice.tls && { tls: true }) };
  switch (choice.kind) {
    case 'reference':
      if (choice.runtime === 'container') return referenceContainers(common).probe(signal);
      return referenceProcess(processes);
    case 'etcd': {
      if (choice.runtime === 'container') return etcdContainers(common).probe(signal);
      // Repeat the timing flags after the user's flags, since the last value of a flag wins.
      const timings = { 'election-timeout': electionMs, 'heartbeat-interval': heartbeatMs };
      if (choice.flags) argvExtra.unshift(...choice.flags, ...flagsOf(timings));
      const binaries = { binary: choice.binary || undefined, newer: choice.newer || undefined };
      const byVersion = { progressSeconds, leaseCheckpoints };
      return etcdProcess({ ...processes, ...binaries, cheapHashes, byVersion });
    }
    case 'image': {
      const { image, entrypoint } = choice;
      return imageContainers(image, { ...common, entrypoint }).probe(signal);
    }
    case 'cluster':
      return clusterFromFile({ ...processes, file: choice.file, clientTls: choice.clientTls });
    case 'endpoints':
      return probedEndpoints(choice);
  }
}

/** Options with which a member retains fewer than a few hundred log entries. */
export const shortLog: TargetOptions = { snapshotCount: 50, catchUpEntries: 60 };
