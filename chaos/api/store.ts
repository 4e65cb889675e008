/** Options that select the store under test, and the target built from them. */
import { dirname, resolve } from 'node:path';

import type { MemberInfo } from '../cluster/targets/addresses';
import type { Cluster } from '../cluster/targets/target';
import {
  clusterFileNamed,
  clusterFromFile,
  readClusterFile,
} from '../cluster/targets/clusterFile/clusterFile';
import { ContainerCluster } from '../cluster/targets/containers/containerCluster';
import { REFERENCE_IMAGE } from '../cluster/targets/containers/images';
import { profilingSetup, type Dialect } from '../cluster/targets/profiling';
import { probedEndpoints } from '../cluster/targets/live/endpoints';
import { etcdProcess } from '../cluster/targets/processes/etcdProcess';
import type { CustomApi, HelperOptions } from '../cluster/targets/customStore';
import type { MemberCommand, MemberFiles } from '../cluster/targets/memberSetup';
import { ProcessCluster } from '../cluster/targets/processes/processCluster';
import { referenceProcess } from '../cluster/targets/processes/referenceProcess';
import {
  layoutNames,
  layoutOf,
  processCount,
  setupSchema,
  type PortLayout,
} from '../cluster/targets/setupSchema';
import { withUsers, type UserAccess } from '../cluster/targets/users';
import type { LiveHeap } from '../suites/leaks/meters';
import { checkOptions, type Schema } from '../cluster/targets/checkOptions';
import {
  noteCredentials,
  noteInheritedCredentials,
  noteVariables,
} from '../../src/base/runtime/secrets';

/** The store to test. Without `binary`, `image`, `command` or `cluster`: the reference store. */
export interface StoreOptions extends Partial<CustomApi>, PortLayout {
  /** Path or name of a program that takes etcd's flags. */
  readonly binary?: string;
  /**
   * Container image to run. It gets etcd's flags unless `command` is set.
   *
   * Testcontainers runs it, and may pull `busybox:1.36` to hold the members' network.
   */
  readonly image?: string;
  /** Replaces the entry point and command of `image`, as in `['etcd']`. */
  readonly entrypoint?: readonly string[];
  /**
   * Function that returns a member's command line, given its name, ports, peers and data directory.
   *
   * The program must stay in the foreground. Members must reach each other at `peers`, and
   * announce `advertised`. With `image`, the result is passed to the container's entry point.
   */
  readonly command?: MemberCommand;
  /** Function that returns a member's configuration files, as `{ path: text }`. Needs `command`. */
  readonly files?: MemberFiles;
  /** Function that runs once all members are ready, before a leader is awaited. It is retried. */
  readonly init?: (member: MemberInfo) => unknown;
  /** Kinds of processes that run beside the members and get no clients. Needs `command`. */
  readonly helpers?: Readonly<Record<string, HelperOptions>>;
  /** The store's name in messages and reports. Needs `command` or `image`. */
  readonly name?: string;
  /** Path or name of a cluster file, which describes how to start or reach the members. */
  readonly cluster?: string;
  /** Number of members, from 1 to 9. Default 3. */
  readonly members?: number;
  /** Extra command-line flags for each member. */
  readonly flags?: readonly (string | number)[];
  /**
   * Environment variables for each member. `ETCD_*` variables are not inherited.
   *
   * Neither are the settings of other known stores.
   */
  readonly environment?: Readonly<Record<string, string>>;
  /**
   * Election timeout, passed as an etcd flag. Default 500.
   *
   * The default is shorter than etcd's, so that clusters start quickly.
   */
  readonly electionMs?: number;
  /** Enables client and peer TLS with generated certificates. Default false. */
  readonly tls?: boolean;
  /** Enables etcd's authentication. Default false. */
  readonly users?: boolean;
  /** `'own'` gives each member its own disk. Required for disk faults. Default `'shared'`. */
  readonly disks?: 'shared' | 'own';
  /** Runs member processes under libfaketime, which `clockJump` needs. Default false. */
  readonly fakeClock?: boolean;
  /** Intercepts file system calls, for crash points and power failures. Default false. */
  readonly fileCalls?: boolean;
  /** Intercepts Raft messages, for `atMessage`. Default false. */
  readonly messages?: boolean;
  /**
   * Makes the members serve a heap profile and keep a short log, for `noLeaks`. Default: whether
   * the test's function names `noLeaks`.
   */
  readonly profiling?: boolean;
  /**
   * Function that makes a member collect its garbage, and returns its live bytes, for `noLeaks`.
   *
   * It may return `{ bytes, objects }`. Default: the member's profile at `/debug/pprof/heap`.
   */
  readonly liveHeap?: (member: MemberInfo) => number | LiveHeap | Promise<number | LiveHeap>;
  /** Time limit for the members to start. Default 30,000 (containers: 60,000). */
  readonly readyLimitMs?: number;
}

export const storeSchema: Schema<StoreOptions> = {
  binary: 'a string',
  image: 'a string',
  entrypoint: 'a list',
  command: 'a function',
  files: 'a function',
  init: 'a function',
  ...setupSchema,
  cluster: 'a string',
  flags: 'a list',
  environment: 'an object',
  ready: 'a function',
  leader: 'a function',
  electionMs: 'a positive integer',
  tls: 'a boolean',
  users: 'a boolean',
  disks: ['shared', 'own'],
  fakeClock: 'a boolean',
  fileCalls: 'a boolean',
  messages: 'a boolean',
  profiling: 'a boolean',
  liveHeap: 'a function',
  readyLimitMs: 'a positive integer',
};

const helperSchema: Schema<HelperOptions> = {
  count: processCount,
  command: 'a function',
  files: 'a function',
  ready: 'a function',
  image: 'a string',
};

const needCommand = ['files', 'helpers', ...layoutNames] as const;

type OptionName = keyof StoreOptions;

const conflicts: readonly (readonly [OptionName, readonly OptionName[], why: string])[] = [
  ['binary', ['image', 'command', 'cluster'], 'both options select the store to run'],
  [
    'cluster',
    ['image', 'command', 'members', 'flags', 'environment', 'electionMs', 'tls', 'readyLimitMs'],
    'the cluster file specifies how members are started',
  ],
  ['command', ['electionMs'], "a custom command does not get etcd's flags"],
  ['command', ['fakeClock'], 'a fake clock needs a fixed program; use a cluster file'],
  ['samePorts', ['messages'], 'the proxies for Raft messages need ports of their own'],
  ['ready', ['users'], "users are created through etcd's API"],
];

/** @throws TypeError if an option would have no effect in combination with the others. */
export function validateStoreOptions(store: StoreOptions): void {
  // An undefined store option is probably an unset variable; do not test the wrong store.
  const chosen = (['binary', 'image', 'command', 'cluster'] as const).filter((key) => key in store);
  if (chosen.length > 0 && chosen.every((key) => store[key] === undefined)) {
    throw new TypeError(
      `withCluster: "${chosen[0]}" is undefined; omit it to test the reference store`,
    );
  }
  for (const [key, excludedKeys, reason] of conflicts) {
    const conflict = store[key] && excludedKeys.find((key) => store[key]);
    if (conflict)
      throw new TypeError(`withCluster: "${conflict}" conflicts with "${key}": ${reason}`);
  }
  if (store.leader && !store.ready) throw new TypeError('withCluster: "leader" needs "ready"');
  if (store.entrypoint && !store.image)
    throw new TypeError('withCluster: "entrypoint" needs "image"');
  const orphan = needCommand.find((key) => store[key] && !store.command);
  const hint = store.cluster ? '; set it in the cluster file instead' : '';
  if (orphan) throw new TypeError(`withCluster: "${orphan}" needs "command"${hint}`);
  if (store.name && !store.command && !store.image)
    throw new TypeError(`withCluster: "name" needs "command" or "image"${hint}`);
  validateHelpers(store);
}

function validateHelpers({ helpers = {}, image }: StoreOptions): void {
  for (const [kind, helper] of Object.entries(helpers)) {
    const caller = `withCluster: helpers.${kind}`;
    checkOptions(caller, helper, helperSchema, ['command']);
    if (helper.image && !image)
      throw new TypeError(`${caller}: "image" needs members that run in containers too`);
  }
}

/** Builds the cluster. The members' data and logs go into `directory`. */
export async function buildTestTarget(
  store: StoreOptions,
  directory: string,
  signal: AbortSignal,
): Promise<Cluster> {
  const buildCluster = async (access?: UserAccess): Promise<Cluster> => {
    const { binary, image, command, cluster, name } = store;
    const options = { ...clusterOptions(store), directory, access };
    if (image !== undefined) {
      const target = name ?? `image:${image}`;
      return new ContainerCluster({ ...options, target, image }).probe(signal);
    }
    if (binary !== undefined) return etcdProcess({ ...options, binary });
    if (command)
      return new ProcessCluster({ ...options, target: name ?? 'custom', command: 'processes' });
    if (cluster === undefined) return referenceProcess(options);
    const file = clusterFileNamed(cluster);
    const document = readClusterFile(file);
    if (!('urls' in document)) return clusterFromFile({ ...options, file });
    if (store.ready ?? store.init ?? store.users) {
      throw new TypeError(
        `${file} describes a running store, so "ready", "init" and "users" cannot be used`,
      );
    }
    const { urls, commands, sidecars } = document;
    const control = { directory: dirname(resolve(file)), commands, sidecars };
    return probedEndpoints({ urls, control });
  };
  return store.users ? withUsers(buildCluster) : buildCluster();
}

export function dialectOf({ binary, image, command, cluster }: StoreOptions): Dialect {
  if (command ?? cluster) return 'own';
  return (binary ?? image ?? REFERENCE_IMAGE) === REFERENCE_IMAGE ? 'reference' : 'etcd';
}

function clusterOptions(store: StoreOptions) {
  noteInheritedCredentials();
  noteVariables(store.environment);
  const flags = store.flags?.map(String) ?? [];
  noteCredentials(flags);
  const profiling = store.profiling ? profilingSetup(dialectOf(store), flags, true) : undefined;
  const { electionMs = 500, disks = 'shared', fakeClock, fileCalls, ready, leader } = store;
  const noPowerReason = "power failures need the option `fileCalls: true` or `disks: 'own'`";
  const noDiskReason = "disk faults need the option `disks: 'own'`";
  return {
    memberCount: store.members ?? 3,
    argvExtra: [...flags, ...(profiling?.argv ?? [])],
    environment: { ...profiling?.environment, ...store.environment },
    entrypoint: store.entrypoint,
    memberCommand: store.command,
    files: store.files,
    init: store.init,
    helpers: store.helpers,
    ...layoutOf(store),
    api: ready && { ready, leader },
    electionMs,
    heartbeatMs: Math.ceil(electionMs / 10),
    tls: store.tls ?? false,
    disks: disks === 'shared' && fileCalls ? ('logged' as const) : disks,
    fakeClock,
    fileCalls,
    messages: store.messages,
    readyLimitMs: store.readyLimitMs,
    known: {
      ...(disks === 'shared' && { disk: noDiskReason, slowDisk: noDiskReason }),
      ...(disks === 'shared' && !fileCalls && { power: noPowerReason }),
      ...(!fakeClock && { clock: 'clock faults need the option `fakeClock: true`' }),
    },
  };
}
