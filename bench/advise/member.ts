/** A single etcd member on loopback that can restart with other flags, and its resource use. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { storeClient } from '../../chaos';
import { cpuTimeMs } from '../../chaos/stage/gauges/cpuTime';
import { reservedPorts } from '../../chaos/testing/reservedPorts';
import { programEnvironment } from '../../chaos/cluster/targets/processes/programEnvironment';
import { numberIn, scrapeOf } from '../../src/etcd/advice';
import type { EtcdClient } from '../../src/etcd/client';
import type { TxnOperation } from '../../src/history';

const START_ATTEMPTS_MAX = 300;

export class Member implements AsyncDisposable {
  readonly client: EtcdClient;
  private readonly directory = mkdtempSync(join(tmpdir(), 'crucible-bench-'));
  private child: ChildProcess | undefined;

  private constructor(
    private readonly binary: string,
    readonly url: string,
    private readonly peerUrl: string,
  ) {
    this.client = storeClient([url], {});
  }

  static async start(binary: string, flags: readonly string[] = []): Promise<Member> {
    const [url, peerUrl] = (await reservedPorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const member = new Member(binary, url!, peerUrl!);
    await member.restart(flags);
    return member;
  }

  async restart(flags: readonly string[]): Promise<void> {
    await this.stop();
    const { url, peerUrl } = this;
    const addresses = [
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=default=${peerUrl}`,
    ];
    const args = [`--data-dir=${this.directory}`, ...addresses, ...flags];
    this.child = spawn(this.binary, args, { stdio: 'ignore', env: programEnvironment() });
    for (let attempt = 0; attempt < START_ATTEMPTS_MAX; attempt++) {
      await pause(200);
      const response = await fetch(`${url}/health`).catch(() => undefined);
      if (response?.ok) return this.client.reconnect(0);
    }
    throw new Error(`${this.binary} did not start`);
  }

  /** Writes the keys in one transaction, each with a value of the given size. */
  async write(entries: readonly (readonly [key: string, bytes: number])[]): Promise<void> {
    const success = entries.map(([key, bytes]): TxnOperation => {
      return { f: 'put', key, value: { value: 'x'.repeat(bytes) } };
    });
    const txn = { compare: [], success, failure: [] };
    const outcome = await this.client.txn(txn, { timeoutMs: 30_000 });
    if (outcome.type !== 'ok') throw new Error(outcome.error);
  }

  async metric(name: string): Promise<number> {
    const text = await (await fetch(`${this.url}/metrics`)).text();
    return numberIn(scrapeOf(text, 0), name) ?? NaN;
  }

  /** Runs `work`, and returns what the member spent meanwhile. */
  async costOf(work: () => Promise<unknown>) {
    const allocated = () => this.metric('go_memstats_alloc_bytes_total');
    const [bytes, cpuMs, startMs] = [await allocated(), this.cpuMs(), performance.now()];
    await work();
    return {
      memberCpuMs: Math.round(this.cpuMs() - cpuMs),
      seconds: Math.round((performance.now() - startMs) / 1_000),
      allocatedMiB: Math.round(((await allocated()) - bytes) / 2 ** 20),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.client.close();
    await this.stop();
    rmSync(this.directory, { recursive: true });
  }

  private cpuMs(): number {
    const cpuMs = cpuTimeMs(this.child!.pid);
    if (cpuMs === undefined) throw new Error('the CPU time of etcd cannot be read');
    return cpuMs;
  }

  private async stop(): Promise<void> {
    if (this.child?.kill()) await once(this.child, 'exit');
  }
}
