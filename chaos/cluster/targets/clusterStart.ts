/** Startup code shared by process and container clusters whose members take etcd's flags. */
import { mkdir, mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { counted, listed, plural } from '../../../src/base/helpers/words';
import type { Address } from './addresses';
import { waitForService } from '../../time/service';
import {
  allNames,
  isTargetError,
  TargetError,
  TestMistake,
  type Capability,
  type Cluster,
  type ClusterDescription,
  type LogTail,
  type RunningCluster,
} from './target';
import { WaitTimeout } from '../../time/wait';
import type { Abilities } from './abilities';
import type { StartedClusterOptions } from './clusterOptions';
import type { HelperOptions } from './customStore';
import { leaveRevisionZero } from './firstRevision';
import { measureLatency } from './memberProbe';
import {
  buildMemberCommand,
  flagsOf,
  rolesOf,
  type MemberLocation,
  type MemberSetup,
  type Role,
} from './memberSetup';
import type { RunningMembers, StartWait } from './runningMembers';
import type { ClusterTlsFiles } from './tlsFiles';
import { noteCredentials } from '../../../src/base/runtime/secrets';

/** Most attempts to start, each with new ports because another process took one of them. */
export const START_ATTEMPTS_MAX = 5;

/** What all members of one cluster are started with. */
export interface ClusterLayout {
  readonly directory: string;
  /** The members, followed by the helpers. */
  readonly locations: readonly MemberLocation[];
  readonly token: string;
  readonly tls: ClusterTlsFiles | undefined;
}

interface EtcdMember extends Pick<MemberSetup, 'name' | 'dataDirectory' | 'clientUrl' | 'peerUrl'> {
  readonly advertised: Pick<Address, 'url'>;
  /** Default: `clientUrl`, on which it listens. */
  readonly advertisedClientUrl?: string;
  readonly peers: readonly Address[];
}

/** Builds a member's flags. `joins` lists the running cluster to join; omit it for a new one. */
export function etcdFlags(
  member: EtcdMember,
  { heartbeatMs = 100, electionMs = 1_000, argvExtra = [] }: Partial<StartedClusterOptions>,
  { token, tls }: Pick<ClusterLayout, 'token' | 'tls'>,
  joins?: string,
): readonly string[] {
  const flags = flagsOf({
    name: member.name,
    'data-dir': member.dataDirectory,
    'listen-client-urls': member.clientUrl,
    'advertise-client-urls': member.advertisedClientUrl ?? member.clientUrl,
    'listen-peer-urls': member.peerUrl,
    'initial-advertise-peer-urls': member.advertised.url,
    'initial-cluster': joins ?? member.peers.map(({ name, url }) => `${name}=${url}`).join(','),
    'initial-cluster-state': joins === undefined ? 'new' : 'existing',
    'initial-cluster-token': token,
    'heartbeat-interval': heartbeatMs,
    'election-timeout': electionMs,
  });
  return [...flags, ...argvExtra, ...(tls?.flags ?? [])];
}

type CustomProgram = Partial<HelperOptions> & { readonly words: readonly string[] };

export abstract class StartedCluster<Options extends StartedClusterOptions> implements Cluster {
  readonly description: ClusterDescription;
  readonly capabilities: ReadonlySet<Capability>;
  readonly missing: ReadonlyMap<Capability, string>;
  readonly machineLacks: ReadonlySet<Capability> | undefined;
  protected readonly roles: readonly Role[];
  /** Whether the cluster's directory is removed with it. */
  protected readonly isTemporary: boolean;

  constructor(
    readonly options: Options,
    runtime: Pick<ClusterDescription, 'how' | 'isInContainers'>,
    abilities: Abilities,
  ) {
    const { target, memberCount = 3, api } = options;
    if (!Number.isInteger(memberCount) || memberCount < 1 || memberCount > 9)
      throw new TargetError('notReady', `a cluster has 1..9 members, not ${memberCount}`);
    this.description = { target, ...runtime, memberCount, ...(api && { hasOwnApi: true }) };
    this.capabilities = abilities.capabilities;
    this.missing = abilities.missing;
    this.machineLacks = abilities.machineLacks;
    this.roles = rolesOf(memberCount, options.helpers);
    this.isTemporary = options.directory === undefined;
  }

  abstract start(signal?: AbortSignal): Promise<RunningCluster>;

  protected async makeDirectory(temporaryPrefix: string): Promise<string> {
    const { directory } = this.options;
    if (directory === undefined) return mkdtemp(join(tmpdir(), temporaryPrefix));
    await mkdir(resolve(directory), { recursive: true });
    return resolve(directory);
  }

  /** Returns what the user has specified for a member or helper: its command, files and so on. */
  protected customProgram(role: Role, setup: MemberSetup): CustomProgram | undefined {
    const { memberCommand, files, helpers, argvExtra = [] } = this.options;
    if (memberCommand === undefined) return undefined;
    const helper = role.helper === undefined ? undefined : helpers?.[role.helper];
    const words = buildMemberCommand(helper?.command ?? memberCommand, setup);
    noteCredentials(words);
    return helper
      ? { ...helper, words }
      : { ...(files && { files }), words: [...words, ...argvExtra] };
  }
}

/** Adds a step to the start of a cluster, which is removed again if that step fails. */
export function afterStart(
  cluster: Cluster,
  step: (running: RunningCluster, signal: AbortSignal | undefined) => Promise<RunningCluster>,
): Cluster {
  const start = async (signal?: AbortSignal): Promise<RunningCluster> => {
    const running = await cluster.start(signal);
    try {
      return await step(running, signal);
    } catch (error) {
      await running[Symbol.asyncDispose]();
      throw error;
    }
  };
  return { ...cluster, start };
}

export function withOverrides(
  running: RunningCluster,
  overrides: Partial<RunningCluster>,
): RunningCluster {
  return new Proxy(running, {
    get: (_, name): unknown =>
      Reflect.get(Object.hasOwn(overrides, name) ? overrides : running, name),
  });
}

const STATUS_MS = 500;

/**
 * Waits until all members respond and know a leader, if any, and measures their latency. A timeout
 * names the members that are not ready.
 */
export async function untilReady(
  running: RunningMembers,
  { limitMs, signal }: StartWait,
  leaderHint?: string,
): Promise<void> {
  const { memberCount, target, hasOwnApi } = running.description;
  signal?.throwIfAborted();
  // The members are probed together, since they are ready only if they know a leader at one time.
  const probe = async (
    names: readonly string[],
    timeoutMs: number,
  ): Promise<string | undefined> => {
    running.assertNoneExited();
    const needsLeader = running.capabilities.has('leader');
    const statuses = await Promise.all(
      names.map((name) =>
        running
          .status(name, timeoutMs)
          .catch((error: Error) => `${name} is unresponsive (${error.message})`),
      ),
    );
    for (const [i, name] of names.entries())
      if (typeof statuses[i] === 'string') running.assertNotStuck(name);
    const phrases = statuses.filter((status) => typeof status === 'string');
    const leaderless = names.slice(0, memberCount).filter((_, i) => {
      const status = statuses[i]!;
      return typeof status !== 'string' && status.leaderId === 0n && !status.isFollower;
    });
    if (needsLeader && leaderless.length > 0) {
      const verbs = plural(leaderless.length, 'responds but reports', 'respond but report');
      const hint = leaderHint === undefined ? '' : `: ${leaderHint}`;
      phrases.push(`${listed(leaderless)} ${verbs} no leader${hint}`);
    }
    if (phrases.length > 0) return phrases.join('; ');
    try {
      if (needsLeader && (await running.leader(timeoutMs)) === undefined)
        return 'no member reports that it is the leader';
      const { latency } = running.access;
      if (latency) latency.ms = await measureLatency(() => running.status(names[0]!, timeoutMs));
      const isAtZero = statuses.every((one) => typeof one !== 'string' && one.revision === 0n);
      if (isAtZero && !hasOwnApi) await leaveRevisionZero(running);
      return undefined;
    } catch (error) {
      if (isTargetError(error)) throw error;
      return (error as Error).message;
    }
  };
  const options = { limitMs, intervalMs: 50, signal, firstTimeoutMs: STATUS_MS };
  const [problem] = await waitForService([allNames(running)], probe, options);
  const what = `${counted(memberCount, 'member')} of ${target} to be ready`;
  if (problem !== undefined) throw new WaitTimeout(`${what}: ${problem}`, limitMs);
}

/** Builds the error for a failed start. `logs` holds the members' last log lines. */
export function startError(
  error: unknown,
  signal: AbortSignal | undefined,
  logs: readonly LogTail[] = [],
): Error {
  if (signal?.aborted) return new TargetError('aborted', 'aborted while the cluster started');
  if (error instanceof TestMistake) return error;
  if (error instanceof TargetError && error.code === 'notFound') return error;
  const quotes = logs.map(
    ({ name, state, logFile, text }) =>
      `--- ${name} (${state}), end of ${logFile}:\n${text || '(nothing)'}`,
  );
  const message = [(error as Error).message, ...quotes].filter(Boolean).join('\n');
  return Object.assign(new TargetError('notReady', message, { cause: error }), { logs });
}
