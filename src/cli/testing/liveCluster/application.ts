/**
 * Simulates the application that owns a live cluster: 500 keys with history, some on renewed
 * leases, and a continuous writer that records the revision of each write.
 *
 * The keys include some that a careless test could mistake for its own: short names, names that
 * scenarios also use, and names that sort next to the prefix `crucible/`.
 */
import { setTimeout as pass } from 'node:timers/promises';

import { unwrap, type OwnerClient } from './ownerClient';

const KEY_COUNT = 500;
const WRITES_PER_KEY = 4;
const LEASE_COUNT = 10;
const KEYS_ON_LEASES = 50;
const LEASE_SECONDS = 30;
const RENEWAL_MS = 5_000;
const PUTS_EACH_TICK = 5;
const TICK_MS = 25;
/** Number of concurrent puts while the initial data is written. */
const PARALLEL_PUTS = 50;

const decoyKeys = [
  'a',
  'b',
  'c',
  'foo',
  'health',
  'key',
  'x',
  '/status/objects',
  '/registry/pods/default/web',
  'crucible',
  'crucible-backup/a',
  'crucible.',
  'crucible0',
  'crucibles/a',
];

const applicationKeys: readonly string[] = [
  ...decoyKeys,
  ...Array.from({ length: KEY_COUNT - decoyKeys.length }, (_, i) => `app/${i}`),
];

export interface AcknowledgedWrite {
  readonly key: string;
  readonly value: string;
  readonly revision: number;
}

export class Application {
  readonly keys: ReadonlySet<string> = new Set(applicationKeys);
  /** Acknowledged puts, in the order of their responses. */
  readonly writes: AcknowledgedWrite[] = [];
  /** Puts and lease renewals that were rejected or got no response, with the reason. */
  readonly failures: string[] = [];
  private readonly leases: string[] = [];
  private readonly pending = new Set<Promise<void>>();
  private count = 0;
  private isStopped = false;
  private writeLoop: Promise<unknown> = Promise.resolve();
  private renewal: NodeJS.Timeout | undefined;

  private constructor(private readonly client: OwnerClient) {}

  /** Writes the initial data and starts renewing the leases. */
  static async prepare(client: OwnerClient): Promise<Application> {
    const application = new Application(client);
    for (let i = 0; i < LEASE_COUNT; i += 1) {
      const granted = await client.etcd.leaseGrant({ ttlSeconds: LEASE_SECONDS }, client.at(i));
      application.leases.push(unwrap(granted, 'lease grant').lease);
    }
    application.renewal = setInterval(() => application.renewLeases(), RENEWAL_MS);
    for (let round = 0; round < WRITES_PER_KEY; round += 1) {
      for (let from = 0; from < KEY_COUNT; from += PARALLEL_PUTS) {
        const batch = applicationKeys.slice(from, from + PARALLEL_PUTS);
        await Promise.all(batch.map((key) => application.put(key)));
      }
    }
    return application;
  }

  /** Starts the writer: 200 puts per second, round-robin across the members. */
  start(): void {
    this.writeLoop = this.write();
  }

  /** Stops the writer and waits for its pending puts; leases are still renewed. */
  async stopWriting(): Promise<void> {
    this.isStopped = true;
    await this.writeLoop;
    await Promise.all(this.pending);
  }

  close(): void {
    this.isStopped = true;
    clearInterval(this.renewal);
  }

  private async write(): Promise<void> {
    const startMs = performance.now();
    for (let tick = 1; !this.isStopped; tick += 1) {
      for (let i = 0; i < PUTS_EACH_TICK; i += 1) {
        // 7 is coprime to the number of keys, so every key is written in turn.
        const put = this.put(applicationKeys[(this.count * 7) % KEY_COUNT]!);
        this.pending.add(put);
        void put.finally(() => this.pending.delete(put));
      }
      await pass(Math.max(0, startMs + tick * TICK_MS - performance.now()));
    }
  }

  private async put(key: string): Promise<void> {
    const n = (this.count += 1);
    const value = `value ${n} of ${key}`;
    const keyIndex = applicationKeys.indexOf(key);
    const isLeased = keyIndex >= KEY_COUNT - KEYS_ON_LEASES;
    const lease = isLeased ? { lease: this.leases[keyIndex % LEASE_COUNT]! } : {};
    const outcome = await this.client.etcd.put({ key, value, ...lease }, this.client.at(n));
    if (outcome.type === 'ok') this.writes.push({ key, value, revision: outcome.revision });
    else this.failures.push(`put ${key}: ${outcome.code}: ${outcome.error}`);
  }

  private renewLeases(): void {
    for (const [i, id] of this.leases.entries()) {
      void this.client.etcd.leaseKeepAlive(id, this.client.at(i)).then((outcome) => {
        if (this.renewal === undefined) return;
        if (outcome.type === 'ok' && outcome.value.ttlSeconds > 0) return;
        const reason =
          outcome.type === 'ok' ? 'it has expired' : `${outcome.code}: ${outcome.error}`;
        this.failures.push(`lease ${BigInt(id).toString(16)} was not renewed: ${reason}`);
      });
    }
  }
}
