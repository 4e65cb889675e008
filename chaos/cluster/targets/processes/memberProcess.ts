/**
 * Runs one member as a child process that can be started, killed, stopped, paused and resumed.
 *
 * Each operation resolves once its effect is observable. Otherwise a fault would be recorded too
 * early, and legitimate responses would be blamed on the store. The child has its own process
 * group, so Ctrl-C reaches only the runner. Signals go to all of the member's processes, since the
 * child may be a wrapper script.
 */
import { spawn, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, writeFileSync } from 'node:fs';
import { resolve as resolvePath, sep, dirname } from 'node:path';
import type { Duplex } from 'node:stream';

import { withoutSecrets } from '../../../../src/base/runtime/secrets';
import type { Action, Program } from '../../transcript';
import { MachineLimit, TargetError, type UnexpectedExit } from '../target';
import { waitUntil } from '../../../time/wait';
import { lastLines, panicOf } from '../logs/exitReason';
import { gateEnvironment, type FileGate } from '../fileCalls/fileGate';
import { tryLaunch, type Launched } from './launcher';
import { superviseLog, unmaskedTail } from '../logs/logFiles';
import { chainFrom, familyOf, isProcessAlive, signalAll, signalFamily } from './processFamily';
import {
  forgetChild,
  MARKER_VARIABLE,
  forgetStart,
  rememberStart,
  rememberChild,
} from './processRegistry';
import type { FileContents } from '../memberSetup';
import { MemberUnit, quickPoll, STOP_LIMIT_MS } from '../memberUnit';
import { canSeeProcesses, processEntry, type ProcessEntry } from './processTable';
import { hasProc, tryListDirectory, statOf } from '../../../../src/base/runtime/systemFiles';
import { programEnvironment } from './programEnvironment';

export interface MemberProcessOptions extends Program {
  readonly name: string;
  /** A string that identifies this member's processes on the machine: its data directory. */
  readonly marker: string;
  /** File that stdout and stderr are appended to. */
  readonly logFile: string;
  /** The signal for a graceful stop. Default SIGTERM. */
  readonly stopSignal?: NodeJS.Signals;
  /** Configuration files, which are written before the first start. Default none. */
  readonly files?: FileContents;
  /** The gate that the member's file system calls go through. Default none. */
  readonly gate?: FileGate | undefined;
  /** Called before each start and each signal. */
  readonly onAction?: (action: Action) => void;
}

/** How long a signal may take to have an effect. */
const SIGNAL_LIMIT_MS = 5_000;
/** Time limit for exiting after SIGKILL, which can be slow on an overloaded machine. */
const KILL_LIMIT_MS = 30_000;
const KILL_AGAIN_MS = 50;
/** How often to poll a store whose wrapper script has exited. Without /proc, a poll runs `ps`. */
const EXIT_POLL_MS = hasProc() ? 50 : 500;

export class MemberProcess extends MemberUnit {
  /** The program of the next start, with its arguments and variables. */
  command: string;
  argv: readonly string[];
  environment: Program['environment'];
  private child: Launched | undefined;
  private starting: Promise<void> | undefined;
  private logSupervision: Disposable | undefined;

  /** Each file is written once, because a store may rewrite or delete it. */
  private unwrittenFiles: FileContents;

  constructor(private readonly options: MemberProcessOptions) {
    super(options.name, options.logFile);
    this.argv = options.argv;
    this.command = options.command;
    this.environment = options.environment;
    this.unwrittenFiles = options.files ?? new Map();
  }

  /** The pid of the store itself, which may be the child of a wrapper script. */
  get pid(): number | undefined {
    const first = this.first;
    return first === undefined ? undefined : chainFrom(first).at(-1);
  }

  /** Returns the pids of all of the member's processes, given those of the machine. */
  pids(all: readonly ProcessEntry[]): readonly number[] {
    return this.child?.pid === undefined ? [] : familyOf(this.child.pid, all);
  }

  /** Makes the next start write the configuration files of a wiped directory again. */
  restoreFilesIn(directory: string): void {
    const wiped = [...(this.options.files ?? [])].filter(([path]) =>
      path.startsWith(directory + sep),
    );
    this.unwrittenFiles = new Map([...this.unwrittenFiles, ...wiped]);
  }

  /** Starts the process. Resolves once it is running, which may be before it serves requests. */
  async start(): Promise<void> {
    if (this.child || this.starting) throw this.wrongState('start');
    this.starting = this.spawn().finally(() => (this.starting = undefined));
    await this.starting;
  }

  /** Resolves once no start is under way, so that `state` tells whether there is a process. */
  async untilStarted(): Promise<void> {
    await this.starting?.catch(() => undefined);
  }

  private async spawn(): Promise<void> {
    const { environment } = this;
    const { name, marker, logFile, gate, workingDirectory, template, variableTemplates } =
      this.options;
    const [command = '', ...argv] = [...(gate?.prefix() ?? []), this.command, ...this.argv];
    const program = {
      command: this.command,
      argv: this.argv,
      environment,
      workingDirectory,
      template,
      variableTemplates,
    };
    this.options.onAction?.({ type: 'start', program });
    if (workingDirectory !== undefined) mkdirSync(workingDirectory, { recursive: true });
    for (const [path, text] of this.unwrittenFiles) {
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      // Without a sync, a file in the data directory would be empty after a power failure.
      writeFileSync(path, Buffer.from(text), { flush: true });
    }
    this.unwrittenFiles = new Map();
    const log = openSync(logFile, 'a');
    this.beginProcess();
    try {
      const cwd = resolvePath(workingDirectory ?? '');
      const env = programEnvironment({
        ...(gate && gateEnvironment),
        ...environment,
        [MARKER_VARIABLE]: marker,
      });
      const startDirectly = (): Launched => {
        const stdio: StdioOptions = gate ? ['ignore', log, log, 'pipe'] : ['ignore', log, log];
        rememberStart(marker);
        const own = spawn(command, argv, { stdio, detached: true, cwd, env });
        gate?.attach(own.stdio[3] as Duplex);
        return own;
      };
      // A gate needs a pipe to this process.
      const launch = { command, argv, cwd, env, logFile: resolvePath(logFile) };
      const child = (gate ? undefined : tryLaunch(launch)) ?? startDirectly();
      await once(child, 'spawn').catch((cause: Error) => {
        throw new TargetError('notFound', `${name}: cannot run ${command}: ${cause.message}`);
      });
      this.child = child;
      this.state = 'running';
      rememberChild(child.pid!, marker);
      this.logSupervision = superviseLog(logFile, () => this.survivedPanics?.poll());
      child.once('exit', () => this.onExit(child));
      // If the process exited before the listener was added, 'exit' is never emitted.
      if ((child.exitCode ?? child.signalCode) !== null) this.onExit(child);
    } finally {
      forgetStart(marker);
      closeSync(log);
    }
  }

  /** Sends SIGKILL and resolves once the process has exited. */
  async kill(): Promise<void> {
    const child = this.childToSignal('kill', 'SIGKILL');
    this.exitIsExpected = true;
    await this.killFamily(child.pid!);
  }

  /** Sends the stop signal, and SIGKILL after the time limit. */
  async stop(limitMs = STOP_LIMIT_MS): Promise<void> {
    const { stopSignal = 'SIGTERM' } = this.options;
    const child = this.childToSignal('stop', stopSignal);
    this.exitIsExpected = true;
    if (this.state === 'paused') signalFamily(child.pid!, 'SIGCONT');
    // Signal the wrapper scripts and the store. The store stops its own child processes.
    const recipients = canSeeProcesses() ? chainFrom(this.first ?? child.pid!) : [-child.pid!];
    signalAll(recipients, stopSignal);
    await this.untilDown('stop', limitMs).catch(() => this.killFamily(child.pid!));
  }

  /** Sends SIGSTOP and resolves once the kernel reports the process as stopped. */
  async pause(): Promise<void> {
    const child = this.childToSignal('pause', 'SIGSTOP');
    const reason = pauseSkipReason();
    if (reason !== undefined) throw new MachineLimit(reason);
    if (this.options.gate) signalAll(this.withoutGate(child.pid!), 'SIGSTOP');
    else signalFamily(child.pid!, 'SIGSTOP');
    this.state = 'paused';
    await this.untilStopped(child.pid!, true);
  }

  /**
   * Resolves once all threads of a paused process have stopped. The process is reported as stopped
   * earlier, while a thread may still be finishing a system call such as fsync.
   */
  async untilIdle(): Promise<void> {
    const first = this.child?.pid;
    if (first === undefined) return;
    const isIdle = (pid: number): boolean =>
      tryListDirectory(`/proc/${pid}/task`).every((thread) => isStopped(pid, thread) ?? true);
    const what = `all threads of ${this.name} to stop`;
    await waitUntil(what, SIGNAL_LIMIT_MS, () => this.withoutGate(first).every(isIdle), quickPoll);
  }

  /** Sends SIGCONT and resolves once the process is running again. */
  async resume(): Promise<void> {
    const child = this.childToSignal('resume', 'SIGCONT');
    if (this.state !== 'paused') throw this.wrongState('resume');
    signalFamily(child.pid!, 'SIGCONT');
    this.state = 'running';
    await this.untilStopped(child.pid!, false);
  }

  /** Returns the end of the log; empty if nothing was printed. */
  logTail(): string {
    return endOfLog(this.options.logFile);
  }

  /** The pid of the child or, if a wrapper script has exited, of its oldest descendant. */
  private get first(): number | undefined {
    const { child } = this;
    if (child?.pid === undefined) return undefined;
    const hasEnded = child.exitCode !== null || child.signalCode !== null;
    return hasEnded ? familyOf(child.pid)[0] : child.pid;
  }

  /**
   * The member's processes without its gate, which gets no signal. It must respond to a thread
   * before that can pause, and must reap the store, whose zombie could keep a lock file valid.
   */
  private withoutGate(first: number): readonly number[] {
    return familyOf(first).filter((pid) => pid !== first || this.options.gate === undefined);
  }

  private async killFamily(first: number): Promise<void> {
    const { gate, name } = this.options;
    const killStore = (): void => signalAll(this.withoutGate(first), 'SIGKILL');
    const family = gate ? [] : signalFamily(first, 'SIGKILL');
    if (gate) killStore();
    // The gate exits after its last descendant, which may have been forked only now.
    const repetition = gate && setInterval(killStore, KILL_AGAIN_MS);
    const isGone = (): boolean => this.child === undefined && !family.some(isProcessAlive);
    const exit = waitUntil(`${name} to exit after SIGKILL`, KILL_LIMIT_MS, isGone, quickPoll);
    await exit.finally(() => clearInterval(repetition));
  }

  private childToSignal(action: string, signal: NodeJS.Signals): Launched {
    if (!this.child) throw this.wrongState(action);
    this.options.onAction?.({ type: 'signal', signal });
    return this.child;
  }

  private onExit(child: Launched): void {
    if (this.child !== child) return;
    // A wrapper script may exit before the store that it started.
    if (familyOf(child.pid!).length > 0) {
      setTimeout(() => this.onExit(child), EXIT_POLL_MS).unref();
      return;
    }
    forgetChild(child.pid!);
    this.options.gate?.detach();
    this.logSupervision?.[Symbol.dispose]();
    this.child = undefined;
    this.state = 'down';
    if (this.exitIsExpected) return;
    const { exitCode, signalCode: signal } = child;
    this.unexpectedExits.push({
      member: this.name,
      exitCode,
      signal,
      ...crashLogOf(this.options.logFile),
    });
  }

  /**
   * Waits until all of a member's processes are paused (or all resumed). Repeats the signal as
   * needed, because a new process may have missed it and `runuser` can pause itself again.
   */
  private async untilStopped(first: number, pausing: boolean): Promise<void> {
    const isSettled = (): boolean => {
      const stragglers = this.withoutGate(first).filter(
        (pid) => (isStopped(pid) ?? pausing) !== pausing,
      );
      signalAll(stragglers, pausing ? 'SIGSTOP' : 'SIGCONT');
      return stragglers.length === 0;
    };
    const what = `${this.name} to ${pausing ? 'pause' : 'resume'}`;
    await waitUntil(what, SIGNAL_LIMIT_MS, isSettled, quickPoll);
  }
}

/** Returns why pausing is unsupported: confirming a pause needs the process table. */
export function pauseSkipReason(): string | undefined {
  return canSeeProcesses() ? undefined : 'a pause cannot be confirmed without /proc or ps';
}

/** Whether the kernel reports a process or one of its threads as stopped; undefined if unknown. */
export function isStopped(pid: number, thread?: string): boolean | undefined {
  const state = thread === undefined ? processEntry(pid)?.state : statOf(pid, thread)[0];
  return state === undefined ? undefined : /^[Tt]/.test(state);
}

/** Returns the end of a log, or the lines around a panic further up. It is not masked. */
export function endOfLog(file: string): string {
  return lastLines(unmaskedTail(file));
}

/** Reads the log of a process that has just exited, since a later start may add another panic. */
export function crashLogOf(file: string): Pick<UnexpectedExit, 'logTail' | 'panic'> {
  const log = unmaskedTail(file);
  return { logTail: lastLines(log), panic: panicOf(log) };
}

/** The last `bytesMax` bytes of a file, in whole lines and masked; empty when it is missing. */
export function fileTail(file: string, bytesMax: number): string {
  return withoutSecrets(unmaskedTail(file, bytesMax));
}
