/**
 * A persistent shell in a pod. Each `exec` takes about 100 ms, so partitioning five members with
 * one `exec` per link would take seconds; a line to an open shell takes a few milliseconds.
 */
import { PassThrough, type Duplex, type Readable, type Writable } from 'node:stream';

import { waitFor, withTimeout } from '../../../time/wait';
import type { Engine, EngineContainer } from './runtime';

const COMMAND_LIMIT_MS = 10_000;

/** docker-modem's API for splitting a stream that multiplexes stdout and stderr. */
interface Demuxer {
  demuxStream(stream: Duplex, stdout: NodeJS.WritableStream, stderr: NodeJS.WritableStream): void;
}

export class PodShell {
  private output = '';
  hasEnded = false;
  private sequence = 0;
  private lastCommand: Promise<unknown> = Promise.resolve();

  /** Wraps a shell's stdin (`stream`, which closes when it exits) and its merged `output`. */
  constructor(
    private readonly stream: Writable,
    output: Readable,
  ) {
    output.setEncoding('utf8').on('data', (text: string) => (this.output += text));
    for (const event of ['end', 'close', 'error']) stream.on(event, () => (this.hasEnded = true));
  }

  static async open(engine: Engine, container: EngineContainer): Promise<PodShell> {
    const exec = await container.exec({
      Cmd: ['sh'],
      AttachStdin: true,
      AttachStdout: true,
      AttachStderr: true,
    });
    const stream = await exec.start({ hijack: true, stdin: true });
    const output = new PassThrough();
    (engine.modem as Demuxer).demuxStream(stream, output, output);
    return new PodShell(stream, output);
  }

  /** Queues a command. Resolves with its output, or rejects with an error that includes it. */
  run(command: string, limitMs = COMMAND_LIMIT_MS): Promise<string> {
    const result = this.lastCommand.then(() => this.runNow(command, limitMs));
    this.lastCommand = result.catch(() => undefined);
    return result;
  }

  /** Whether a command succeeds. It fails without the program, kernel module or permission. */
  async succeeds(command: string): Promise<boolean> {
    return (await this.run(command).catch(() => undefined)) !== undefined;
  }

  close(): void {
    this.stream.destroy();
  }

  private async runNow(command: string, limitMs: number): Promise<string> {
    this.sequence += 1;
    const marker = `crucible-${this.sequence}=`;
    this.output = '';
    this.stream.write(`{ ${command}; } 2>&1; echo "${marker}$?"\n`);
    // Require the exit code after the marker, so that an echoed or partial marker does not match.
    const exitCode = (): string | undefined => {
      if (this.hasEnded) throw new Error(`the pod ended: ${this.output}`);
      return new RegExp(`${marker}(\\d+)\\n`).exec(this.output)?.[1];
    };
    const what = `"${command}" in a pod`;
    const isFinal = (): boolean => this.hasEnded;
    const status = await waitFor(exitCode, { what, limitMs, intervalMs: 1, isFinal });
    if (status !== '0') throw new Error(`${what}: exit code ${status}: ${this.output.trim()}`);
    return this.output.slice(0, this.output.indexOf(marker));
  }
}

/** Opens a shell in a pod, with a timeout. */
export function openShell(engine: Engine, container: EngineContainer): Promise<PodShell> {
  return withTimeout(COMMAND_LIMIT_MS, 'a shell in a pod', PodShell.open(engine, container));
}
