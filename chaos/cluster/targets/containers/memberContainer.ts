/**
 * Runs one member as a container. As with processes, each operation resolves once its effect is
 * observable. Output is attached before the start, so none is lost or duplicated, and goes to a log
 * file that outlives the container.
 */
import { closeSync, openSync, writeSync } from 'node:fs';
import { constants } from 'node:os';
import type { Readable } from 'node:stream';

import { crashLogOf } from '../processes/memberProcess';
import type { FileContents } from '../memberSetup';
import { MemberUnit, STOP_LIMIT_MS } from '../memberUnit';
import type { MemberState } from '../target';
import { pollUntil, waitFor, withTimeout } from '../../../time/wait';
import { tryReadFile } from '../../../../src/base/runtime/systemFiles';
import { EngineMemory } from './engineMemory';
import { shadowedVariables } from './images';
import { imageMissing, type Pod } from './pod';
import { statusOf, type ContainerRuntime, type EngineContainer } from './runtime';
import { superviseLog } from '../logs/logFiles';

export interface MemberContainerOptions {
  readonly name: string;
  readonly image: string;
  /** Replaces the image's entry point. Default: the image's own. */
  readonly entrypoint?: readonly string[] | undefined;
  /** Arguments after the entry point. */
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
  readonly pod: Pod;
  /** Files to copy into the container before its first start, readable by any user. */
  readonly files: readonly { readonly source: string; readonly target: string }[];
  /** Configuration files to create before the first start, writable by any user. */
  readonly contents: FileContents;
  /** Directories to copy into the container before its first start, writable by any user. */
  readonly directories: readonly { readonly source: string; readonly target: string }[];
  /** File that stdout and stderr are appended to. */
  readonly logFile: string;
}

/** Timeout of one engine call. Creating a container can take seconds on a busy machine. */
const CALL_LIMIT_MS = 60_000;
const LAST_OUTPUT_MS = 250;

export class MemberContainer extends MemberUnit {
  /** The member's pid on this machine; undefined if the engine runs on another machine. */
  pid: number | undefined;
  declare engineMemory?: EngineMemory;
  /** The command of the containers that are created from now on. */
  command: readonly string[];
  private container: EngineContainer | undefined;
  private isClosed = false;
  private output: Readable | undefined;
  private readonly log: number;
  private readonly logSupervision: Disposable;

  constructor(
    private readonly runtime: ContainerRuntime,
    private readonly options: MemberContainerOptions,
  ) {
    super(options.name, options.logFile);
    this.log = openSync(options.logFile, 'a');
    this.logSupervision = superviseLog(options.logFile, () => this.survivedPanics?.poll());
    this.command = options.command;
  }

  /** Creates or restarts the container, and resolves once it is running. */
  async start(): Promise<void> {
    this.assertState('start', 'down');
    this.beginProcess();
    const { container } = this;
    await this.call('start', container ? this.startAgain(container) : this.create());
    this.state = 'running';
    this.watch(this.container!);
    const { Id, State } = await this.container!.inspect();
    if (this.state !== 'running' || this.isClosed) return;
    if (isProcessOf(State.Pid, Id)) this.pid = State.Pid;
    else this.engineMemory = new EngineMemory(this.container!);
  }

  /** Sends SIGKILL and resolves once the container has exited. */
  async kill(): Promise<void> {
    this.assertState('kill', 'running', 'paused');
    this.exitIsExpected = true;
    const wasPaused = this.state === 'paused';
    await this.call('kill', this.container!.kill({ signal: 'SIGKILL' }));
    // A frozen process receives the signal but does not die until it is thawed.
    if (wasPaused) await this.thaw();
    await this.untilDown('kill', CALL_LIMIT_MS);
  }

  /** Sends SIGTERM, and SIGKILL after the time limit. */
  async stop(limitMs = STOP_LIMIT_MS): Promise<void> {
    this.assertState('stop', 'running', 'paused');
    this.exitIsExpected = true;
    if (this.state === 'paused') await this.thaw();
    const t = Math.ceil(limitMs / 1_000);
    await this.call('stop', this.container!.stop({ t }));
    await this.untilDown('stop', limitMs + CALL_LIMIT_MS);
  }

  async pause(): Promise<void> {
    this.assertState('pause', 'running');
    await this.call('pause', freeze(this.container!));
    this.state = 'paused';
  }

  async resume(): Promise<void> {
    this.assertState('resume', 'paused');
    await this.call('resume', this.container!.unpause());
    this.state = 'running';
  }

  /** Limits the container's CPU share. `undefined` removes the limit. */
  async limitCpus(cpus: number | undefined): Promise<void> {
    if (this.state === 'down') return;
    const CpuPeriod = 100_000;
    const CpuQuota = cpus === undefined ? -1 : Math.max(1_000, Math.round(cpus * CpuPeriod));
    await this.call('limit', this.container!.update({ CpuPeriod, CpuQuota }));
  }

  /** Returns the size of the files that the container has written, if the engine reports it. */
  async writtenBytes(): Promise<number | undefined> {
    const request = this.container?.inspect({ size: true } as object);
    const details = await withTimeout(
      CALL_LIMIT_MS,
      `the size of ${this.name}`,
      Promise.resolve(request),
    );
    return (details as { readonly SizeRw?: number } | undefined)?.SizeRw;
  }

  /** Removes the stopped container with all its data. `start` then creates a new one. */
  async discard(): Promise<void> {
    this.assertState('discard', 'down');
    const { container } = this;
    this.container = undefined;
    if (container) await this.call('remove', container.remove({ force: true, v: true }));
  }

  /** Closes the log. From now on, an exit of the container does not count as a crash. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.exitIsExpected = true;
    this.engineMemory?.stop();
    closeSync(this.log);
    this.logSupervision[Symbol.dispose]();
  }

  private async create(): Promise<void> {
    const { GenericContainer, Wait } = this.runtime.library;
    const { image, entrypoint, environment, labels, pod, files } = this.options;
    const { contents, directories } = this.options;
    const beforeStart = async (id: string): Promise<void> => {
      this.container = this.runtime.engine.getContainer(id);
      await this.attach(this.container);
    };
    const shadowedNames = await shadowedVariables(this.runtime, image, this.command);
    class HookedContainer extends GenericContainer {
      protected override beforeContainerCreated(): Promise<void> {
        // The engine unsets a variable that is listed without a value.
        this.createOpts.Env?.push(...shadowedNames.filter((name) => !(name in environment)));
        return Promise.resolve();
      }

      protected override containerCreated(id: string): Promise<void> {
        return beforeStart(id);
      }
    }
    const member = new HookedContainer(image)
      .withAutoCleanup(false)
      .withLabels(labels)
      .withNetworkMode(`container:${pod.container.id}`)
      .withEnvironment(environment)
      .withCopyFilesToContainer(files.map((file) => ({ ...file, mode: 0o644 })))
      .withCopyDirectoriesToContainer(directories.map((folder) => ({ ...folder, mode: 0o777 })))
      .withCopyContentToContainer(
        [...contents].map(([target, content]) => ({ target, content, mode: 0o666 })),
      )
      .withCommand([...this.command])
      .withWaitStrategy(Wait.forAll([]));
    if (entrypoint) member.withEntrypoint([...entrypoint]);
    try {
      await member.start();
    } catch (error) {
      if (!this.container && statusOf(error) === 404) {
        throw imageMissing(image, (error as Error).message);
      }
      throw error;
    }
  }

  private async startAgain(container: EngineContainer): Promise<void> {
    await this.attach(container);
    await container.start();
  }

  private async attach(container: EngineContainer): Promise<void> {
    const output: Readable = await this.runtime.client.container.attach(container);
    this.output = output.on('error', () => undefined);
    output.on('data', (chunk: Buffer | string) => {
      if (this.isClosed) return;
      writeSync(this.log, typeof chunk === 'string' ? Buffer.from(chunk) : chunk);
    });
  }

  /** Calls `onExit` when the container stops, for whatever reason. */
  private watch(container: EngineContainer): void {
    const ended = container.wait({ condition: 'not-running' }) as Promise<{ StatusCode: number }>;
    ended.then(
      async ({ StatusCode }) => {
        // The engine may report an exit before it has passed on the panic.
        const isLogged = (): boolean => this.exitIsExpected || !this.output?.readable;
        await pollUntil(isLogged, { limitMs: LAST_OUTPUT_MS });
        this.onExit(StatusCode);
      },
      // The container was removed, or the engine went away: the next call reports that.
      () => this.onExit(undefined),
    );
  }

  private onExit(status: number | undefined): void {
    this.state = 'down';
    this.pid = undefined;
    this.engineMemory?.stop();
    if (this.exitIsExpected) return;
    const signal = signalOf(status);
    const exitCode = signal === null ? (status ?? null) : null;
    const log = crashLogOf(this.options.logFile);
    this.unexpectedExits.push({ member: this.name, exitCode, signal, ...log });
  }

  private assertState(action: string, ...states: readonly MemberState[]): void {
    if (!states.includes(this.state)) throw this.wrongState(action);
  }

  private async call(action: string, work: Promise<unknown>): Promise<void> {
    await withTimeout(CALL_LIMIT_MS, `the engine to ${action} ${this.name}`, work);
  }

  /** Unpauses the container, unless the engine already has, as some versions do on a kill. */
  private async thaw(): Promise<void> {
    try {
      await this.call('resume', this.container!.unpause());
    } catch (error) {
      if (statusOf(error) === undefined) throw error;
    }
  }
}

/** Pauses with retries, since the engine gives up if threads do not freeze at once (moby#48205). */
export async function freeze(container: { pause(): Promise<unknown> }): Promise<void> {
  await waitFor(() => container.pause().then(() => true), {
    what: 'the container to be paused',
    limitMs: CALL_LIMIT_MS,
    isFinal: (error) => !String(error).includes('unable to freeze'),
  });
}

/** Shells and engines report death by a signal as 128 plus the signal number. */
function signalOf(status: number | undefined): string | null {
  if (status === undefined || status <= 128) return null;
  const names = Object.entries(constants.signals);
  return names.find(([, number]) => number === status - 128)?.[0] ?? null;
}

/** Whether a pid from the engine refers to the same process on this machine. */
function isProcessOf(pid: number, containerId: string): boolean {
  return pid > 0 && tryReadFile(`/proc/${pid}/cgroup`)?.includes(containerId) === true;
}
