/**
 * Starts programs through a small helper process. Node forks itself for each child, which blocks a
 * runner with a large heap for 10 to 30 ms, and a search starts thousands of members.
 *
 * Invariant: no program outlives the runner, even before its pid is known here, because the helper
 * kills them all when its channel closes.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { join } from 'node:path';

import { nodeArgs } from './reaper';

/** A program that gets its own process group. */
export interface Launch {
  readonly command: string;
  readonly argv: readonly string[];
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  /** The file that its output is appended to. Default: the output comes with its exit. */
  readonly logFile?: string;
}

/** The events `spawn`, `error` and `exit` of a child, with the fields that they set. */
export interface LaunchEvent extends Partial<
  Pick<Launched, 'pid' | 'exitCode' | 'signalCode' | 'output'>
> {
  readonly id: number;
  readonly type: 'spawn' | 'error' | 'exit';
}

/** The part of `ChildProcess` that a launched program has too. */
export interface Launched
  extends EventEmitter, Pick<ChildProcess, 'pid' | 'exitCode' | 'signalCode'> {
  readonly output?: string;
}

/** The helper costs as much as a few forks, so a process that starts few programs does without. */
const DIRECT_STARTS_MAX = 30;

const running = new Map<number, Launched>();
let helper: ChildProcess | undefined;
let startCount = 0;

/** Starts a program, or returns undefined if the caller should start it directly. */
export function tryLaunch(launch: Launch): Launched | undefined {
  const id = ++startCount;
  if (id <= DIRECT_STARTS_MAX) return undefined;
  helper ??= startHelper();
  if (!helper.connected) return undefined;
  running.set(id, Object.assign(new EventEmitter(), { exitCode: null, signalCode: null }));
  helper.channel?.ref();
  helper.send({ id, ...launch });
  return running.get(id);
}

function startHelper(): ChildProcess {
  const child = spawn(process.execPath, nodeArgs(join(__dirname, 'launcherMain')), {
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    // Ctrl-C must reach only the runner.
    detached: true,
  });
  child
    .on('message', receive)
    .on('error', () => undefined)
    .unref();
  // The CPU time of the members counts as that of the run only if this process reaps the helper.
  process.once('beforeExit', () => {
    child.ref();
    if (child.connected) child.disconnect();
  });
  return child.once('disconnect', () => {
    // Only the helper can report the exit of a member, so a crash would now go unnoticed.
    if (running.size > 0) throw new Error('the process that starts the members was killed');
  });
}

function receive({ id, type, ...fields }: LaunchEvent): void {
  const child = Object.assign(running.get(id)!, fields);
  if (type !== 'spawn') running.delete(id);
  if (running.size === 0) helper!.channel?.unref();
  if (type === 'error') child.emit(type, new Error(fields.output));
  else child.emit(type, child.exitCode, child.signalCode);
}
