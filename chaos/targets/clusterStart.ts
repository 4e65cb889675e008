/** Startup code shared by process and container clusters whose members take etcd's flags. */
import { counted, listed } from '../../src/basics/words';
import {
  membersAndHelpers,
  TargetError,
  TestMistake,
  type ClusterDescription,
  type MemberStatus,
  type StoreAccess,
  type LogTail,
} from '../target';
import { WaitTimeout, waitFor } from '../wait';
import { FIRST_CONTACT_MS, measureLatency } from './memberProbe';
import type { MemberUnit } from './memberUnit';
import type { CustomStoreOptions } from './customStore';
import type { PlacedMember, RunningMembers } from './runningMembers';

/** Options shared by process and container clusters. */
export interface StartedClusterOptions extends CustomStoreOptions {
  /** Short name for reports. */
  readonly target: string;
  /** More flags for every member, e.g. `--snapshot-count 100`. Default none. */
  readonly argvExtra?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  /** Number of members. Default 3. */
  readonly memberCount?: number;
  /** Directory for logs and process data. Default: a temporary one, removed at the end. */
  readonly directory?: string;
  /** Heartbeat interval. Default 100 ms, as in etcd. */
  readonly heartbeatMs?: number;
  /** Election timeout. Default 1000 ms, as in etcd. */
  readonly electionMs?: number;
  /** Enables client and peer TLS, with certificates generated for this run. Default false. */
  readonly tls?: boolean;
  /** Client credentials. Default: the store has no authentication. */
  readonly access?: Pick<StoreAccess, 'login' | 'rootLogin'>;
}

/** Most attempts to start, each with new ports because another process took one of them. */
export const START_ATTEMPTS_MAX = 5;

export interface MemberFlags {
  readonly name: string;
  readonly dataDirectory: string;
  readonly listenClient: string;
  readonly advertiseClient: string;
  readonly listenPeer: string;
  readonly advertisePeer: string;
  readonly initialCluster: string;
  /** `existing` for a member that joins a running cluster. */
  readonly state: 'new' | 'existing';
  readonly token: string;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly extraFlags: readonly string[];
}

export function timingsOf({
  heartbeatMs = 100,
  electionMs = 1_000,
}: StartedClusterOptions): Pick<MemberFlags, 'heartbeatMs' | 'electionMs'> {
  return { heartbeatMs, electionMs };
}

export function etcdFlags(flags: MemberFlags): readonly string[] {
  return [
    '--name',
    flags.name,
    '--data-dir',
    flags.dataDirectory,
    '--listen-client-urls',
    flags.listenClient,
    '--advertise-client-urls',
    flags.advertiseClient,
    '--listen-peer-urls',
    flags.listenPeer,
    '--initial-advertise-peer-urls',
    flags.advertisePeer,
    '--initial-cluster',
    flags.initialCluster,
    '--initial-cluster-state',
    flags.state,
    '--initial-cluster-token',
    flags.token,
    '--heartbeat-interval',
    String(flags.heartbeatMs),
    '--election-timeout',
    String(flags.electionMs),
    ...flags.extraFlags,
  ];
}

export function assertMemberCount(count: number): void {
  if (Number.isInteger(count) && count >= 1 && count <= 9) return;
  throw new TargetError('notReady', `a cluster has 1..9 members, not ${count}`);
}

export interface ReadyOptions {
  readonly limitMs: number;
  readonly signal: AbortSignal | undefined;
  /** Hint to add to the error if members report no leader. Default none. */
  readonly leaderHint?: string | undefined;
}

const STATUS_MS = 500;

/**
 * Waits until all members respond and know a leader, if any, and measures their latency. A timeout
 * names the members that are not ready.
 */
export async function untilReady<Unit extends MemberUnit>(
  running: RunningMembers<Unit, PlacedMember<Unit>>,
  { memberCount, target }: ClusterDescription,
  { limitMs, signal, leaderHint }: ReadyOptions,
): Promise<void> {
  let problems = '';
  const startMs = performance.now();
  const attempt = async (): Promise<true | undefined> => {
    running.assertNoneExited();
    const names = membersAndHelpers(running).map(({ name }) => name);
    // The timeout grows, since the store may be slow and its latency is not known yet.
    const timeoutMs = Math.min(FIRST_CONTACT_MS, STATUS_MS + performance.now() - startMs);
    const results = await Promise.allSettled(names.map((name) => running.status(name, timeoutMs)));
    const needsLeader = running.capabilities.has('leader');
    const memberNames = names.slice(0, memberCount);
    problems = [
      ...unresponsiveAmong(names, results),
      ...(needsLeader ? leaderlessAmong(memberNames, results, leaderHint) : []),
    ].join('; ');
    if (problems !== '') return undefined;
    if (needsLeader && (await running.leader(timeoutMs)) === undefined) {
      problems = 'no member reports that it is the leader';
      return undefined;
    }
    const { latency } = running.access;
    if (latency) latency.ms = await measureLatency(() => running.status(names[0]!, timeoutMs));
    return true;
  };
  const what = `${counted(memberCount, 'member')} of ${target} to be ready`;
  const isFinal = (error: unknown): boolean => error instanceof TargetError;
  try {
    await waitFor(attempt, { what, limitMs, intervalMs: 50, signal, isFinal });
  } catch (error) {
    if (!(error instanceof WaitTimeout) || problems === '') throw error;
    throw new WaitTimeout(`${what}: ${problems}`, limitMs, { cause: error.cause });
  }
}

type StatusResults = readonly PromiseSettledResult<MemberStatus>[];

function unresponsiveAmong(names: readonly string[], results: StatusResults): readonly string[] {
  return results.flatMap((result, i) => {
    if (result.status === 'fulfilled') return [];
    return [`${names[i]} is unresponsive (${(result.reason as Error).message})`];
  });
}

/** Returns a phrase such as `m1 and m3 respond but report no leader`. */
function leaderlessAmong(
  names: readonly string[],
  results: StatusResults,
  leaderHint: string | undefined,
): readonly string[] {
  const leaderless = names.filter((_, i) => {
    const result = results[i]!;
    return (
      result.status === 'fulfilled' && result.value.leaderId === 0n && !result.value.isFollower
    );
  });
  if (leaderless.length === 0) return [];
  const verbs = leaderless.length === 1 ? 'responds but reports' : 'respond but report';
  const hint = leaderHint === undefined ? '' : `: ${leaderHint}`;
  return [`${listed(leaderless)} ${verbs} no leader${hint}`];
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
