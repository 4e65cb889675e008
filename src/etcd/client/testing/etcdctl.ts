/** Runs etcdctl from PATH in tests, either to completion or in the background. */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { programEnvironment } from '../../../../chaos/cluster/targets/processes/programEnvironment';

export interface EtcdctlRun {
  /** The exit code; -1 if the process was killed by a signal. */
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export class Etcdctl {
  /** Endpoints are `host:port` or URLs. */
  constructor(readonly endpoints: readonly string[]) {}

  /** Runs a command to completion, with `stdin` as its entire input. */
  async run(args: readonly string[], stdin = ''): Promise<EtcdctlRun> {
    const command = this.start(args);
    command.end(stdin);
    return command.ended;
  }

  /** Returns a command's stdout; rejects with its stderr if it fails. */
  async stdoutOf(args: readonly string[], stdin = ''): Promise<string> {
    const run = await this.run(args, stdin);
    if (run.code !== 0) throw new Error(`etcdctl ${args.join(' ')}: ${run.stderr}`);
    return run.stdout;
  }

  start(args: readonly string[]): RunningEtcdctl {
    // A login counts as part of the dial, whose default of 2 s is too short for a busy machine.
    const timeouts = ['--dial-timeout', '20s', '--command-timeout', '20s'];
    const fullArgs = ['--endpoints', this.endpoints.join(','), ...timeouts, ...args];
    const env = programEnvironment({ ETCDCTL_API: '3' });
    return new RunningEtcdctl(spawn('etcdctl', fullArgs, { env }));
  }
}

export class RunningEtcdctl {
  readonly ended: Promise<EtcdctlRun>;
  private stdout = '';
  private stderr = '';
  private wake: () => void = () => undefined;
  private hasEnded = false;

  constructor(private readonly child: ChildProcessWithoutNullStreams) {
    child.stdout.on('data', (chunk: Buffer) => {
      this.stdout += chunk.toString();
      this.wake();
    });
    child.stderr.on('data', (chunk: Buffer) => (this.stderr += chunk.toString()));
    // Ignore errors from a command that exits without reading all of its input.
    child.stdin.on('error', () => undefined);
    this.ended = new Promise((resolve, reject) => {
      child.on('error', reject);
      child.on('close', (code) => {
        this.hasEnded = true;
        this.wake();
        resolve({ code: code ?? -1, stdout: this.stdout, stderr: this.stderr });
      });
    });
  }

  write(text: string): void {
    this.child.stdin.write(text);
  }

  end(text = ''): void {
    this.child.stdin.end(text);
  }

  /** Waits, without a timeout, until stdout matches the pattern, and returns all of stdout. */
  async until(pattern: RegExp): Promise<string> {
    while (!pattern.test(this.stdout)) {
      if (this.hasEnded) throw new Error(`no ${pattern} in: ${this.stdout}${this.stderr}`);
      await new Promise<void>((resolve) => (this.wake = resolve));
    }
    return this.stdout;
  }

  /** Kills the command and waits for it to exit. */
  async stop(): Promise<void> {
    this.child.kill('SIGKILL');
    await this.ended;
  }
}
