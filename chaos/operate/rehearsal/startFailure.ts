/** Detects and describes members that fail to restart during an upgrade rehearsal. */
import { statSync } from 'node:fs';
import { noteInheritedCredentials, withoutSecrets } from '../../../src/base/runtime/secrets';
import { unmaskedTail } from '../../cluster/targets/logs/logFiles';

import { untilAllFollowOneLeader } from '../../cluster/faults/fault';
import {
  TargetError,
  type RunningCluster,
  type UnexpectedExit,
} from '../../cluster/targets/target';
import { exitReason } from '../../cluster/targets/logs/exitReason';
import { waitFor, WaitTimeout } from '../../time/wait';

const LINES_FIRST = 2;
const LINES_LAST = 6;
const LOG_BYTES_MAX = 512 * 1_024;
const PROBE_MS = 50;

export interface StartFailure {
  /** etcd's own error message, if it logged one. */
  readonly reason: string | undefined;
  /** The first and the last lines that the member printed. */
  readonly log: readonly string[];
  /** Whether the member timed out rather than exited. A large or slow cluster may just be late. */
  readonly isLate: boolean;
}

export class StartError extends Error {
  override readonly name = 'StartError';

  constructor(
    message: string,
    readonly failure: StartFailure,
  ) {
    super(message);
  }
}

export const isStartError = (error: unknown): boolean => error instanceof StartError;

interface Restart {
  readonly name: string;
  readonly version: string;
  /** Size of the member's log before this start. */
  readonly logBytes: number;
  readonly limitMs: number;
  readonly signal: AbortSignal;
}

/** Waits until all members follow one leader and `isDone` is true, or throws StartError. */
export async function untilBack(
  cluster: RunningCluster,
  restart: Restart,
  isDone = () => Promise.resolve(true),
): Promise<void> {
  const { name, version, limitMs, signal } = restart;
  const attempt = async (): Promise<true | undefined> => {
    const [exit] = cluster.unexpectedExits();
    if (exit !== undefined) throw exitError(exit, cluster, restart);
    await untilAllFollowOneLeader(cluster, { limitMs: 0, signal });
    return (await isDone()) || undefined;
  };
  const what = `${name} to be back`;
  try {
    await waitFor(attempt, { what, limitMs, intervalMs: PROBE_MS, signal, isFinal: isStartError });
  } catch (error) {
    if (!(error instanceof WaitTimeout)) throw error;
    const log = shortened(logSince(cluster, restart));
    const message = `${name} runs as ${version}, but did not recover within ${limitMs / 1_000} s`;
    throw new StartError(message, { reason: undefined, log, isLate: true });
  }
}

/** Explains why restored members did not start, from the log tails in the cluster's `error`. */
export function restoreFailure(error: Error): StartFailure {
  const logs = error instanceof TargetError ? error.logs : [];
  const log = (logs.find(({ state }) => state === 'down') ?? logs[0])?.text ?? error.message;
  return { ...startFailureOf(log), isLate: error.cause instanceof WaitTimeout };
}

function exitError(exit: UnexpectedExit, cluster: RunningCluster, restart: Restart): StartError {
  const { name, version } = restart;
  const isRestartedMember = exit.member === name;
  const log = isRestartedMember ? logSince(cluster, restart) : exit.logTail;
  const message = isRestartedMember
    ? `${name} does not start as ${version}`
    : `${exit.member} exited when ${name} switched to ${version}`;
  return new StartError(message, startFailureOf(log));
}

export function startFailureOf(log: string): StartFailure {
  // The members may run in a sealed process, which has noted no secret yet.
  noteInheritedCredentials();
  const masked = withoutSecrets(log);
  return { reason: reasonIn(masked), log: shortened(masked), isLate: false };
}

function logSince(cluster: RunningCluster, { name, logBytes }: Restart): string {
  const file = cluster.log(name);
  if (file === undefined) return '';
  // One more byte includes the end of the line before, which is dropped as incomplete.
  return unmaskedTail(file, Math.min(statSync(file).size - logBytes + 1, LOG_BYTES_MAX));
}

/** Prefers the fatal log line's `error` field, as its message is just "discovery failed". */
function reasonIn(log: string): string | undefined {
  const lines = log.split('\n');
  const fatalLine = lines.findLast((line) => /"level":"(?:fatal|panic)"/.test(line)) ?? '';
  const error = /"error":("(?:[^"\\]|\\.)*")/.exec(fatalLine)?.[1];
  return error === undefined ? exitReason(log) : (JSON.parse(error) as string);
}

/** Keeps the first and last lines of a log, since etcd prints its errors at either end. */
function shortened(log: string): readonly string[] {
  const lines = log.trimEnd().split('\n');
  if (lines.length <= LINES_FIRST + LINES_LAST) return lines;
  return [...lines.slice(0, LINES_FIRST), '...', ...lines.slice(-LINES_LAST)];
}
