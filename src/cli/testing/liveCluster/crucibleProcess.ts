/** Runs the built CLI in its own process group, so that Ctrl-C also reaches its children. */
import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';

const PROGRAM = join(__dirname, '../../../../dist/src/cli/main.js');

export interface CliExit {
  /** The exit code; undefined if a signal killed the process. */
  readonly code: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

export class CrucibleProcess {
  readonly ended: Promise<CliExit>;
  private readonly child: ChildProcess;
  private readonly onExit = (): void => this.signalGroup('SIGKILL');

  constructor(args: readonly string[]) {
    const stdio = ['ignore', 'pipe', 'pipe'] as const;
    this.child = spawn(process.execPath, [PROGRAM, ...args], { detached: true, stdio: [...stdio] });
    process.on('exit', this.onExit);
    let stdout = '';
    let stderr = '';
    this.child.stdout!.on('data', (chunk: Buffer) => (stdout += chunk.toString()));
    this.child.stderr!.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
    this.ended = new Promise((resolve, reject) => {
      this.child.once('error', reject);
      this.child.once('close', (code) => {
        process.off('exit', this.onExit);
        resolve({ code: code ?? undefined, stdout, stderr });
      });
    });
  }

  /** Simulates Ctrl-C. */
  interrupt(): void {
    this.signalGroup('SIGINT');
  }

  kill(): void {
    this.signalGroup('SIGKILL');
  }

  private signalGroup(signal: NodeJS.Signals): void {
    const { pid, exitCode, signalCode } = this.child;
    if (pid === undefined || exitCode !== null || signalCode !== null) return;
    try {
      process.kill(-pid, signal);
    } catch {
      // Ignore the error: the process exited before the signal was sent.
    }
  }
}
