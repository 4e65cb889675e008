/**
 * Runs a single-member etcd (by default from PATH) and its gRPC proxy for tests, on free ports and
 * in a temporary directory. It waits for etcd's readiness log line instead of polling, so tests do
 * not depend on the speed of the machine.
 */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { reservedPorts } from '../../../../chaos/testing/reservedPorts';
import { programEnvironment } from '../../../../chaos/cluster/targets/processes/programEnvironment';
import { statOf, tryListDirectory } from '../../../base/runtime/systemFiles';

/** Maximum time for a signal to take effect. */
const SIGNAL_LIMIT_MS = 10_000;

/** Returns the version of the etcd on PATH, such as `3.4.23`; undefined if there is none. */
export function etcdVersion(): string | undefined {
  const run = spawnSync('etcd', ['--version'], { encoding: 'utf8', env: programEnvironment() });
  return run.error === undefined ? /etcd Version: (\S+)/.exec(run.stdout)?.[1] : undefined;
}

/** Resolves when the process logs its readiness line to stderr; rejects if it exits first. */
function untilReady(child: ChildProcess, line: RegExp): Promise<void> {
  return new Promise((resolve, reject) => {
    let log = '';
    let isReady = false;
    child.stderr!.on('data', (chunk: Buffer) => {
      if (isReady) return;
      log += chunk.toString();
      if (!line.test(log)) return;
      isReady = true;
      resolve();
    });
    child.on('exit', (code) => {
      if (!isReady) reject(new Error(`etcd exited with code ${code}: ${log.slice(-2000)}`));
    });
    child.on('error', reject);
  });
}

/** Whether all threads of a process are stopped; true if /proc is not available. */
function isStopped(pid: number): boolean {
  return tryListDirectory(`/proc/${pid}/task`).every((thread) => {
    // A thread that has ended since it was listed has no state.
    const [state] = statOf(pid, thread);
    return state === undefined || /^[Tt]/.test(state);
  });
}

function killAndWait(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return Promise.resolve();
  return new Promise((resolve) => {
    child.once('exit', () => resolve());
    child.kill('SIGKILL');
  });
}

export class EtcdProcess {
  private child: ChildProcess | undefined;

  private constructor(
    readonly endpoint: string,
    private readonly directory: string,
    private readonly args: readonly string[],
    private readonly program: string,
  ) {}

  /** Starts a member. `extraArgs` are additional etcd flags; `program` is the binary's path. */
  static async start(extraArgs: readonly string[] = [], program = 'etcd'): Promise<EtcdProcess> {
    const [clientPort, peerPort] = await reservedPorts(2);
    const directory = mkdtempSync(join(tmpdir(), 'crucible-etcd-'));
    const clientUrl = `http://127.0.0.1:${clientPort}`;
    const peerUrl = `http://127.0.0.1:${peerPort}`;
    const args = [
      '--name',
      'm1',
      '--data-dir',
      join(directory, 'data'),
      '--listen-client-urls',
      clientUrl,
      '--advertise-client-urls',
      clientUrl,
      '--listen-peer-urls',
      peerUrl,
      '--initial-advertise-peer-urls',
      peerUrl,
      '--initial-cluster',
      `m1=${peerUrl}`,
      ...extraArgs,
    ];
    const etcd = new EtcdProcess(`127.0.0.1:${clientPort}`, directory, args, program);
    await etcd.run();
    return etcd;
  }

  /** Starts the process (again) and waits until it serves clients. */
  run(): Promise<void> {
    const child = spawn(this.program, this.args, {
      stdio: ['ignore', 'ignore', 'pipe'],
      env: programEnvironment(),
    });
    this.child = child;
    return untilReady(child, /serving (insecure )?client (requests|traffic)/);
  }

  /** Starts `etcd grpc-proxy` in front of this member. Disposing of the result stops it. */
  async proxy(): Promise<AsyncDisposable & { readonly endpoint: string }> {
    const [port] = await reservedPorts(1);
    const endpoint = `127.0.0.1:${port}`;
    const directory = ['--data-dir', join(this.directory, `proxy-${port}`)];
    const args = ['--endpoints', this.endpoint, '--listen-addr', endpoint, ...directory];
    const child = spawn(this.program, ['grpc-proxy', 'start', ...args], {
      stdio: ['ignore', 'ignore', 'pipe'],
      env: programEnvironment(),
    });
    await untilReady(child, /started gRPC proxy/);
    return { endpoint, [Symbol.asyncDispose]: () => killAndWait(child) };
  }

  /** Sends SIGKILL and waits for etcd to exit. */
  async kill(): Promise<void> {
    if (this.child !== undefined) await killAndWait(this.child);
  }

  /**
   * Sends SIGSTOP: the port stays open but nothing responds. On a busy machine a thread may still
   * respond after the signal, so this waits until the kernel reports all threads as stopped.
   */
  async pause(): Promise<void> {
    const pid = this.child?.pid;
    if (pid === undefined) throw new Error('etcd is not running');
    process.kill(pid, 'SIGSTOP');
    const deadline = performance.now() + SIGNAL_LIMIT_MS;
    while (!isStopped(pid)) {
      if (performance.now() > deadline) {
        throw new Error(`process ${pid} still runs ${SIGNAL_LIMIT_MS} ms after SIGSTOP`);
      }
      await sleep(1);
    }
  }

  resume(): void {
    this.child?.kill('SIGCONT');
  }

  /** Kills the process and removes its directory. */
  async close(): Promise<void> {
    await this.kill();
    rmSync(this.directory, { recursive: true, force: true });
  }
}
