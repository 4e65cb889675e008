/**
 * Starts three real etcd members on 127.0.0.1, without using the code under test.
 *
 * Their plain-HTTP metrics count each request by method, which reveals calls that leave no trace in
 * the data, such as a defragmentation.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pass } from 'node:timers/promises';

import { reservedPorts } from '../../../../chaos/testing/reservedPorts';
import { programEnvironment } from '../../../../chaos/cluster/targets/processes/programEnvironment';

const MEMBER_COUNT = 3;
const READY_LIMIT_MS = 60_000;
const LOG_TAIL_CHARS = 2_000;

export interface MembersOptions {
  /** Path of the etcd binary. */
  readonly binary: string;
  /** Directory for data and logs; the caller removes it. */
  readonly directory: string;
  /** With `https`, `flags` must include the certificate flags. */
  readonly scheme?: 'http' | 'https';
  /** Further flags of each member. */
  readonly flags?: readonly string[];
}

/** A child process that is killed when this process exits, and whose log explains a crash. */
class Child {
  private readonly process: ChildProcess;
  private readonly onExit = (): void => void this.process.kill('SIGKILL');

  constructor(
    binary: string,
    args: readonly string[],
    private readonly log: string,
  ) {
    const output = openSync(log, 'a');
    this.process = spawn(binary, args, {
      stdio: ['ignore', output, output],
      env: programEnvironment(),
    });
    closeSync(output);
    // Without a listener, a spawn error would crash this process; `assertRuns` reports it.
    this.process.on('error', () => undefined);
    process.on('exit', this.onExit);
  }

  assertRuns(): void {
    const { pid, exitCode, signalCode } = this.process;
    if (pid !== undefined && exitCode === null && signalCode === null) return;
    const end = readFileSync(this.log, 'utf8').slice(-LOG_TAIL_CHARS);
    throw new Error(`etcd exited with ${exitCode ?? signalCode}: ${end}`);
  }

  async end(): Promise<void> {
    process.off('exit', this.onExit);
    const { pid, exitCode, signalCode } = this.process;
    if (pid === undefined || exitCode !== null || signalCode !== null) return;
    const ended = new Promise((resolve) => this.process.once('exit', resolve));
    this.process.kill('SIGKILL');
    await ended;
  }
}

/** Waits until the health endpoint reports that the member has a leader and serves requests. */
async function untilHealthy(child: Child, metricsUrl: string): Promise<void> {
  const deadline = performance.now() + READY_LIMIT_MS;
  for (;;) {
    child.assertRuns();
    try {
      const response = await fetch(`${metricsUrl}/health`);
      if (response.ok && (await response.text()).includes('true')) return;
    } catch {
      // The member is not listening yet.
    }
    if (performance.now() > deadline) {
      throw new Error(`${metricsUrl} was not healthy after ${READY_LIMIT_MS} ms`);
    }
    await pass(50);
  }
}

export class EtcdMembers implements AsyncDisposable {
  private readonly children: Child[] = [];

  private constructor(
    private readonly options: MembersOptions,
    /** The client URL of each member. */
    readonly urls: readonly string[],
    private readonly metricsUrls: readonly string[],
  ) {}

  static async start(options: MembersOptions): Promise<EtcdMembers> {
    const { binary, directory, scheme = 'http', flags = [] } = options;
    mkdirSync(directory, { recursive: true });
    const ports = await reservedPorts(3 * MEMBER_COUNT);
    const url = (port: number | undefined, protocol = 'http'): string =>
      `${protocol}://127.0.0.1:${port}`;
    const addresses = Array.from({ length: MEMBER_COUNT }, (_, i) => ({
      name: `m${i + 1}`,
      client: url(ports[3 * i], scheme),
      peer: url(ports[3 * i + 1]),
      metrics: url(ports[3 * i + 2]),
    }));
    const members = new EtcdMembers(
      options,
      addresses.map(({ client }) => client),
      addresses.map(({ metrics }) => metrics),
    );
    for (const { name, client, peer, metrics } of addresses) {
      const args = [
        '--name',
        name,
        '--data-dir',
        join(directory, name),
        '--logger',
        'zap',
        '--listen-client-urls',
        client,
        '--advertise-client-urls',
        client,
        '--listen-peer-urls',
        peer,
        '--initial-advertise-peer-urls',
        peer,
        '--initial-cluster',
        addresses.map((member) => `${member.name}=${member.peer}`).join(','),
        '--listen-metrics-urls',
        metrics,
        ...flags,
      ];
      members.children.push(new Child(binary, args, join(directory, `${name}.log`)));
    }
    try {
      for (const [i, { metrics }] of addresses.entries()) {
        await untilHealthy(members.children[i]!, metrics);
      }
    } catch (error) {
      await members[Symbol.asyncDispose]();
      throw error;
    }
    return members;
  }

  /** Starts etcd's gRPC proxy in front of all members, and returns its URL. */
  async startProxy(): Promise<string> {
    const { binary, directory } = this.options;
    const [port, metricsPort] = await reservedPorts(2);
    const address = `127.0.0.1:${port}`;
    const metrics = `http://127.0.0.1:${metricsPort}`;
    const endpoints = this.urls.map((url) => url.replace('http://', '')).join(',');
    const args = [
      'grpc-proxy',
      'start',
      '--endpoints',
      endpoints,
      '--listen-addr',
      address,
      '--advertise-client-url',
      address,
      '--metrics-addr',
      metrics,
      '--data-dir',
      join(directory, 'proxy'),
    ];
    const child = new Child(binary, args, join(directory, 'proxy.log'));
    this.children.push(child);
    await untilHealthy(child, metrics);
    return `http://${address}`;
  }

  /** Counts the client messages that the members received, by gRPC method. */
  async requestCounts(): Promise<ReadonlyMap<string, number>> {
    const counts = new Map<string, number>();
    const pattern = /^grpc_server_msg_received_total\{grpc_method="(\w+)".*\} (\S+)$/gm;
    for (const text of await this.metrics()) {
      for (const [, method, count] of text.matchAll(pattern)) {
        counts.set(method!, (counts.get(method!) ?? 0) + Number(count));
      }
    }
    if (!counts.has('Put')) throw new Error('the metrics of etcd count no requests');
    return counts;
  }

  /** Counts the open watches on all members; undefined if the version does not report them. */
  async watchCount(): Promise<number | undefined> {
    let sum: number | undefined;
    for (const text of await this.metrics()) {
      const count = /^etcd_debugging_mvcc_watcher_total (\S+)$/m.exec(text)?.[1];
      if (count !== undefined) sum = (sum ?? 0) + Number(count);
    }
    return sum;
  }

  private metrics(): Promise<readonly string[]> {
    return Promise.all(this.metricsUrls.map(async (url) => (await fetch(`${url}/metrics`)).text()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.children.map((child) => child.end()));
  }
}
