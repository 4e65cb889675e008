/** Sends bulk writes, and samples each member's memory against the bytes written. */
import type { MemorySample } from '../../models/memory';
import { addTo } from '../../src/base/helpers/lists';
import { MIB } from '../../src/base/helpers/sizes';
import type { RequestOutcome } from '../../src/etcd/client';
import { Undecided } from '../time/errors';
import { memberMiB } from './gauges/memorySampler';
import type { Session } from './session';

// Cached because every access to a global is slow inside a user's Jest sandbox.
const { imul } = Math;
const RETRY_LIMIT_MS = 60_000;
/** Minimum number of writes between two calls of `until`, which may cost more than a write. */
const BATCH_SIZE = 50;
const COUNT_MAX_DEFAULT = 40_000;

export interface WriteOptions {
  /** Number of values to write (default 1), or with `until` their maximum (default 40,000). */
  readonly count?: number;
  /** Stops the writes when it returns true. Called between batches, which grow over time. */
  readonly until?: () => boolean | Promise<boolean>;
  /** Size of each value. Default 512. */
  readonly valueBytes?: number;
  /** Returns the key of the i-th write. Default: the same key for all writes. */
  readonly key?: (i: number) => string;
  /** Number of concurrent requests. Default 8. */
  readonly concurrency?: number;
  /** Members to send to. Default: all running members that are not under a fault. */
  readonly members?: readonly string[];
  /** Bytes written between two memory samples. Default 8 MiB. */
  readonly sampleBytes?: number;
  /** Bytes written between two compactions. Default: no compaction. */
  readonly compactBytes?: number;
}

/** Calls `work(i)` for each `i` below `count`, `concurrency` at a time, until the first error. */
export async function inParallel(
  count: number,
  concurrency: number,
  work: (i: number) => Promise<unknown>,
): Promise<void> {
  let nextIndex = 0;
  const worker = async (): Promise<void> => {
    while (nextIndex < count) await work(nextIndex++);
  };
  await Promise.all(Array.from({ length: concurrency }, worker)).finally(() => (nextIndex = count));
}

export class Writer {
  /** Payload bytes acknowledged. */
  writtenBytes = 0;
  writes = 0;
  /** Revision of the newest write. */
  revision = 0;
  private readonly curves = new Map<string, MemorySample[]>();
  private valueCount = 0;
  private roundRobin = 0;

  constructor(
    private readonly session: Session,
    private readonly faultedMembers: () => readonly string[],
  ) {}

  async write(options: WriteOptions): Promise<void> {
    const { until, count = until ? COUNT_MAX_DEFAULT : 1, valueBytes = 512, members } = options;
    const { concurrency = 8, sampleBytes = 8 * MIB, compactBytes = Infinity } = options;
    const { session } = this;
    let bytes = 0;
    const isDue = (intervalBytes: number): boolean => bytes % intervalBytes < valueBytes;
    const put = async (i: number): Promise<void> => {
      const key = session.storeKey(options.key?.(i) ?? 'key');
      const value = this.value(valueBytes);
      const request = (endpoint: number) => session.client.put({ key, value }, { endpoint });
      await this.send(valueBytes, request, members);
      bytes += valueBytes;
      if (isDue(sampleBytes)) this.sample();
      if (isDue(compactBytes)) await this.compact();
    };
    if (until === undefined) await inParallel(count, concurrency, put);
    else {
      for (let writeCount = 0; !(await until());) {
        if (writeCount >= count)
          throw new Undecided(`the condition is still false after ${writeCount} writes`);
        const batchSize = Math.max(BATCH_SIZE, concurrency, Math.floor(writeCount / 10));
        await inParallel(batchSize, concurrency, (i) => put(writeCount + i));
        writeCount += batchSize;
      }
    }
    this.sample();
  }

  /** Sends one write of `bytes` bytes, retrying on each member in turn until it is acknowledged. */
  async send(
    bytes: number,
    request: (endpoint: number) => Promise<RequestOutcome<unknown>>,
    members?: readonly string[],
  ): Promise<void> {
    const roundRobin = this.roundRobin++;
    const attempt = (i: number) => request(this.endpoint(roundRobin + i, members));
    const { revision } = await this.session.retried(attempt, RETRY_LIMIT_MS);
    this.revision = Math.max(this.revision, revision);
    this.writtenBytes += bytes;
    this.writes += 1;
  }

  /** Compacts all but the last ten revisions. */
  async compact(): Promise<void> {
    const revision = this.revision - 10;
    if (revision > 1)
      await this.session.client.compact({ revision }, { endpoint: this.endpoint(0) });
  }

  /** Returns a new random ASCII value of this size, which compresses by an eighth at most. */
  value(bytes: number): string {
    const words = new Int32Array((bytes + 3) >> 2);
    let state = (this.valueCount += 1) | 0;
    for (let i = 0; i < words.length; i += 1) {
      state = (imul(state, 1_664_525) + 1_013_904_223) | 0;
      words[i] = state & 0x7f_7f_7f_7f;
    }
    return Buffer.from(words.buffer).toString('latin1', 0, bytes);
  }

  /** Takes one sample of every member whose memory can be measured. */
  sample(): void {
    for (const member of this.session.cluster.members()) {
      const mib = memberMiB(member);
      if (mib === null) continue;
      addTo(this.curves, member.name, { writtenBytes: this.writtenBytes, anonBytes: mib * MIB });
    }
  }

  curve(member: string): readonly MemorySample[] {
    return this.curves.get(member) ?? [];
  }

  peakBytes(member: string): number {
    return this.curve(member).reduce((max, { anonBytes }) => Math.max(max, anonBytes), 0);
  }

  private endpoint(roundRobin: number, members?: readonly string[]): number {
    const { names, running } = this.session;
    const allowedNames = running.filter((name) => members?.includes(name) ?? true);
    const healthyNames = allowedNames.filter((name) => !this.faultedMembers().includes(name));
    const candidates = [healthyNames, allowedNames].find(({ length }) => length > 0) ?? names;
    return names.indexOf(candidates[roundRobin % candidates.length]!);
  }
}
