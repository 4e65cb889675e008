/** The commands that are run against a live cluster, and how each is expected to exit. */
import { join } from 'node:path';
import { setTimeout as pass } from 'node:timers/promises';

import { exitCodes } from '../../../base/runtime/command/exitCodes';
import { CrucibleProcess } from './crucibleProcess';
import type { SideEffectCheck } from './sideEffects';
import { untilRunWrites } from './observer';
import type { OwnerClient } from './ownerClient';
import { LiveCluster } from './liveCluster';
import type { ClusterVariant } from './variants';
import { exitCheck } from './verdicts';

/** A command is killed after this time, so that a stuck command cannot fill the disk. */
const COMMAND_LIMIT_MS = 360_000;
/** Time allowed after Ctrl-C for healing faults, cleaning up, checking and reporting. */
const INTERRUPTED_LIMIT_MS = 60_000;

/** How long to wait after a kill: the next run cleans up only once the 30 s lease has expired. */
const LEASE_EXPIRY_MS = 40_000;

export interface LiveClusterCase {
  readonly title: string;
  readonly args: readonly string[];
  /** How the command is stopped; `kill` is followed by a new run. Default: it finishes. */
  readonly end?: 'interrupt' | 'kill';
  /** Seconds from the command's first write until the signal. */
  readonly afterSeconds?: number;
  /** Whether the case is quick enough for `--short`. */
  readonly isShort?: boolean;
}

const verify = ['verify', '--simulation-seconds', '0'];
const shortVerify = [...verify, '--request-seconds', '5', '--seconds', '20'];
const longVerify = [...verify, '--request-seconds', '12', '--seconds', '60'];
const chaos = ['chaos', '--all', '--short'];

export const liveClusterCases: readonly LiveClusterCase[] = [
  { title: 'verify', args: shortVerify, isShort: true },
  {
    title: 'verify, Ctrl-C during the workloads',
    args: longVerify,
    end: 'interrupt',
    afterSeconds: 16,
    isShort: true,
  },
  {
    title: 'verify, Ctrl-C during the requests',
    args: longVerify,
    end: 'interrupt',
    afterSeconds: 4,
  },
  { title: 'verify, killed and started again', args: longVerify, end: 'kill', afterSeconds: 16 },
  { title: 'chaos', args: chaos, isShort: true },
  { title: 'chaos, Ctrl-C', args: chaos, end: 'interrupt', afterSeconds: 6 },
  { title: 'chaos, killed and started again', args: chaos, end: 'kill', afterSeconds: 6 },
];

const nextRun = [...verify, '--request-seconds', '0', '--workload', 'register'];

/** Runs the case against the cluster, and returns the exit and side-effect checks. */
export async function runLiveClusterCase(
  testCase: LiveClusterCase,
  store: ClusterVariant,
  run: CaseEnvironment,
): Promise<readonly SideEffectCheck[]> {
  using cluster = await LiveCluster.start(store.members, store.client);
  const start = (args: readonly string[]): CrucibleProcess => {
    const out = ['--out', join(run.directory, 'runs'), '--json', '--seed', 'in-use'];
    return new CrucibleProcess([...args, ...store.args, ...out]);
  };
  const command = start(testCase.args);
  const exitChecks: SideEffectCheck[] = [];
  if (testCase.end === undefined) {
    await waitOrKill(command, COMMAND_LIMIT_MS);
    exitChecks.push(exitCheck(await command.ended, exitCodes.ok, run.version));
  } else {
    const hasExited = await exitsWithin(command, store.client, testCase.afterSeconds ?? 0);
    const name = 'the command was stopped mid-run';
    exitChecks.push({ name, problem: hasExited ? 'it had already exited' : undefined });
    if (testCase.end === 'interrupt') {
      exitChecks.push(await interrupted(command, run.version));
    } else {
      command.kill();
      await command.ended;
      await pass(LEASE_EXPIRY_MS);
      exitChecks.push(exitCheck(await start(nextRun).ended, exitCodes.ok, run.version));
    }
  }
  return [...exitChecks, ...(await cluster.checks())];
}

export interface CaseEnvironment {
  /** The etcd version. */
  readonly version: string;
  readonly directory: string;
}

/** Waits until `seconds` after the run's first write; returns true if the command exits first. */
async function exitsWithin(
  command: CrucibleProcess,
  client: OwnerClient,
  seconds: number,
): Promise<boolean> {
  const waiting = new AbortController();
  const delay = untilRunWrites(client, waiting.signal).then(() => pass(seconds * 1_000));
  const hasExited = await Promise.race([delay.then(() => false), command.ended.then(() => true)]);
  waiting.abort();
  return hasExited;
}

async function interrupted(command: CrucibleProcess, version: string): Promise<SideEffectCheck> {
  command.interrupt();
  await waitOrKill(command, INTERRUPTED_LIMIT_MS);
  return exitCheck(await command.ended, exitCodes.interrupted, version);
}

/** Waits for the command to exit, and kills it after `limitMs`. */
async function waitOrKill(command: CrucibleProcess, limitMs: number): Promise<void> {
  const timer = setTimeout(() => command.kill(), limitMs);
  await command.ended;
  clearTimeout(timer);
}
