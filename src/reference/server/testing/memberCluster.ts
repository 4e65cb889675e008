/** A cluster of real in-process members, on free loopback ports and in a test directory. */
import { join } from 'node:path';
import { inspect } from 'node:util';
import { PortReservation } from '../../../../chaos/cluster/targets/network/freePorts';
import { parseCluster } from '../config/clusterConfig';
import type { DriverOptions } from '../../member/driverOptions';
import { Logger } from '../config/logger';
import { Member } from '../assembly/member';
import type { MemberConfig } from '../assembly/memberConfig';

export class MemberCluster {
  readonly logLines: string[] = [];
  readonly running = new Map<string, Member>();
  /** A property test makes a cluster for each input, so each cluster frees its own ports. */
  private readonly ports = new PortReservation();

  private constructor(
    private readonly directory: string,
    private readonly scheme: 'http' | 'https',
    private readonly configs: Map<string, MemberConfig>,
    private readonly peerUrls: Map<string, string>,
  ) {}

  /** Configures the members n1, n2, ... without starting them. */
  static async make(
    directory: string,
    size: number,
    driver: Partial<DriverOptions> = {},
    scheme: 'http' | 'https' = 'http',
  ): Promise<MemberCluster> {
    const cluster = new MemberCluster(directory, scheme, new Map(), new Map());
    const ports = await cluster.ports.take(2 * size);
    const names = Array.from({ length: size }, (_, i) => `n${i + 1}`);
    names.forEach((name, i) => cluster.peerUrls.set(name, `${scheme}://127.0.0.1:${ports[i]}`));
    names.forEach((name, i) => cluster.configure(name, ports[i]!, ports[size + i]!, true, driver));
    return cluster;
  }

  /** Configures one more member that will join the running cluster. Returns its peer URL. */
  async extend(name: string, driver: Partial<DriverOptions> = {}): Promise<string> {
    const [peerPort, clientPort] = await this.ports.take(2);
    const peerUrl = `${this.scheme}://127.0.0.1:${peerPort}`;
    this.peerUrls.set(name, peerUrl);
    this.configure(name, peerPort!, clientPort!, false, driver);
    return peerUrl;
  }

  get urls(): string[] {
    return [...this.configs.values()].flatMap(({ clientUrls }) => clientUrls);
  }

  url(name: string): string {
    return this.config(name).clientUrls[0]!;
  }

  peerUrl(name: string): string {
    return this.peerUrls.get(name)!;
  }

  config(name: string): MemberConfig {
    return this.configs.get(name)!;
  }

  reconfigure(name: string, changes: Partial<MemberConfig>): void {
    this.configs.set(name, { ...this.config(name), ...changes });
  }

  member(name: string): Member {
    return this.running.get(name)!;
  }

  async start(...names: readonly string[]): Promise<void> {
    const logger = new Logger(
      'info',
      (line) => this.logLines.push(line),
      () => 0,
    );
    for (const name of names) this.running.set(name, await Member.start(this.config(name), logger));
  }

  async stop(...names: readonly string[]): Promise<void> {
    for (const name of names) {
      await this.running.get(name)?.close();
      this.running.delete(name);
    }
  }

  async stopAll(): Promise<void> {
    await this.stop(...this.running.keys());
  }

  /** Stops the members permanently, and frees their ports. */
  async close(): Promise<void> {
    await this.stopAll();
    this.ports[Symbol.dispose]();
  }

  private configure(
    name: string,
    peerPort: number,
    clientPort: number,
    newCluster: boolean,
    driver: Partial<DriverOptions>,
  ): void {
    const peerUrls = [...this.peerUrls].map(([member, url]) => `${member}=${url}`).join(',');
    const host = '127.0.0.1';
    this.configs.set(name, {
      cluster: parseCluster(name, peerUrls, 'test'),
      dataDir: join(this.directory, name),
      clientListen: [{ host, port: clientPort, tls: this.scheme === 'https' }],
      clientUrls: [`${this.scheme}://${host}:${clientPort}`],
      peerListen: [{ host, port: peerPort, tls: this.scheme === 'https' }],
      newCluster,
      strictReconfigCheck: false,
      maxRequestBytes: 1_572_864,
      maxTxnOps: 128,
      driver: { tickMs: 20, electionTicks: 10, ...driver },
    });
  }
}

/** How long a cluster may take to respond after an election or a restart. */
const RETRY_TIMEOUT_MS = 30_000;

/** Retries a request until it succeeds, for example across an election or a restart. */
export async function untilOk<T extends { readonly type: string }>(
  send: () => Promise<T>,
): Promise<Extract<T, { readonly type: 'ok' }>> {
  const deadline = performance.now() + RETRY_TIMEOUT_MS;
  for (;;) {
    const outcome = await send();
    if (outcome.type === 'ok') return outcome as Extract<T, { readonly type: 'ok' }>;
    if (performance.now() > deadline) {
      throw new Error(
        `no success within ${RETRY_TIMEOUT_MS} ms; last outcome: ${inspect(outcome)}`,
      );
    }
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}
