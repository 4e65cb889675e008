/** Runs `crucible serve` as a single-member process, on free ports and in its own directory. */
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EtcdClient } from '../../../etcd/client';
import { reservedPorts } from '../../../../chaos/testing/reservedPorts';

const PROGRAM = join(__dirname, '../../../../dist/src/cli/main.js');
/** The unit of `ulimit -f`. */
const BLOCK_BYTES = 512;

export interface ServeLimits {
  /** Maximum size of any file that the process writes. Default: no limit. */
  readonly fileBytesMax?: number;
  /** Extra environment variables for the process. */
  readonly environment?: Readonly<Record<string, string>>;
}

export class ServedMember {
  readonly client: EtcdClient;
  /** Log output of the current or most recent process. */
  output = '';
  /** The exit code of the running process, or of the last one; null after a signal. */
  exitCode: Promise<number | null> = Promise.resolve(null);
  private child: ChildProcess | undefined;

  private constructor(
    private readonly directory: string,
    private readonly flags: readonly string[],
    readonly clientUrl: string,
  ) {
    this.client = new EtcdClient({ endpoints: [clientUrl], timeoutMs: 10_000 });
  }

  static async make(...extraFlags: readonly string[]): Promise<ServedMember> {
    const directory = mkdtempSync(join(tmpdir(), 'crucible-served-'));
    const [clientPort, peerPort] = await reservedPorts(2);
    const clientUrl = `http://127.0.0.1:${clientPort}`;
    const peerUrl = `http://127.0.0.1:${peerPort}`;
    const flags = [
      '--name',
      'n1',
      '--data-dir',
      join(directory, 'n1'),
      '--initial-cluster',
      `n1=${peerUrl}`,
      '--listen-peer-urls',
      peerUrl,
      '--listen-client-urls',
      clientUrl,
      '--heartbeat-interval',
      '20',
      '--election-timeout',
      '200',
      ...extraFlags,
    ];
    return new ServedMember(directory, flags, clientUrl);
  }

  start({ fileBytesMax, environment = {} }: ServeLimits = {}): void {
    const limit = fileBytesMax === undefined ? '' : `ulimit -f ${fileBytesMax / BLOCK_BYTES}; `;
    const command = `${limit}exec "$0" "$@"`;
    const program = [process.execPath, PROGRAM, 'serve', ...this.flags];
    const child = spawn('sh', ['-c', command, ...program], {
      stdio: ['ignore', 'ignore', 'pipe'],
      env: { ...process.env, ...environment },
    });
    this.child = child;
    this.output = '';
    child.stderr.on('data', (chunk: Buffer) => (this.output += chunk.toString()));
    this.exitCode = new Promise((resolve) => child.on('exit', resolve));
  }

  /** Returns the anonymous memory of the process; 0 if the system does not report it. */
  anonymousBytes(): number {
    const status = readFileSync(`/proc/${this.child!.pid}/status`, 'utf8');
    return Number(/RssAnon:\s+(\d+) kB/.exec(status)?.[1] ?? 0) * 1024;
  }

  async close(): Promise<void> {
    this.client.close();
    this.child?.kill('SIGKILL');
    await this.exitCode;
    rmSync(this.directory, { recursive: true });
  }
}
