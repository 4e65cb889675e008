/** A private Redis server for a test, on a free loopback port. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';

import { reservedPorts } from '../../../../../chaos/testing/reservedPorts';

export function hasRedis(): boolean {
  return spawnSync('redis-server', ['--version']).status === 0;
}

export class RedisServer {
  private constructor(
    private readonly directory: string,
    readonly port: number,
    private child: ChildProcess,
  ) {}

  get url(): string {
    return `redis://127.0.0.1:${this.port}`;
  }

  static async start(directory: string): Promise<RedisServer> {
    const [port] = (await reservedPorts(1)) as [number];
    const server = new RedisServer(directory, port, spawnRedis(directory, port));
    await server.untilReady();
    return server;
  }

  async restart(): Promise<void> {
    await this.stop();
    this.child = spawnRedis(this.directory, this.port);
    await this.untilReady();
  }

  async stop(): Promise<void> {
    if (this.child.exitCode !== null) return;
    const exitEvent = once(this.child, 'exit');
    this.child.kill('SIGTERM');
    await exitEvent;
  }

  /** Sets `maxmemory`. If it is below the current usage, Redis rejects all writes. */
  limitMemory(bytes: number): void {
    this.command('config', 'set', 'maxmemory', String(bytes));
  }

  command(...args: readonly string[]): string {
    const { stdout } = spawnSync('redis-cli', ['-p', String(this.port), ...args]);
    return stdout.toString().trim();
  }

  private async untilReady(): Promise<void> {
    while (this.command('ping') !== 'PONG') await setTimeout(20);
  }
}

function spawnRedis(directory: string, port: number): ChildProcess {
  const storageArgs = ['--dir', directory, '--appendonly', 'yes', '--save', ''];
  const args = ['--port', String(port), '--bind', '127.0.0.1', ...storageArgs];
  return spawn('redis-server', args, { stdio: 'ignore' });
}
