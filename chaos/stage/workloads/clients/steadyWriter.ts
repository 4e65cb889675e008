/** A client that writes continuously, to measure how long writes stall. */
import { ResponsiveTime } from '../../../time/clock';
import { pause } from '../../../time/wait';
import type { EtcdClient } from '../../../../src/etcd/client';

const WRITE_LIMIT_MS = 1_000;
const WRITE_PAUSE_MS = 5;

export class SteadyWriter {
  private readonly sinceSuccess = new ResponsiveTime();
  private longestMs = 0;
  writes = 0;
  private readonly stopping = new AbortController();
  private readonly writing: Promise<void>;

  constructor(
    private readonly client: EtcdClient,
    private readonly key: string,
  ) {
    this.writing = this.write();
  }

  /** Returns the longest time without a successful write since the previous call. */
  takeLongestMs(): number {
    const longest = Math.max(this.longestMs, this.sinceSuccess.elapsedMs);
    this.longestMs = 0;
    return longest;
  }

  async stop(): Promise<void> {
    this.stopping.abort();
    this.sinceSuccess[Symbol.dispose]();
    await this.writing;
  }

  /** Writes in a loop, moving to the next member after a failure, as real clients do. */
  private async write(): Promise<void> {
    let endpoint = 0;
    while (!this.stopping.signal.aborted) {
      const put = { key: this.key, value: String(this.writes) };
      const outcome = await this.client.put(put, { endpoint, timeoutMs: WRITE_LIMIT_MS });
      if (outcome.type === 'ok') {
        this.longestMs = Math.max(this.longestMs, this.sinceSuccess.elapsedMs);
        this.sinceSuccess.restart();
        this.writes++;
      } else {
        endpoint = (endpoint + 1) % this.client.endpoints.length;
      }
      await pause(WRITE_PAUSE_MS, this.stopping.signal);
    }
  }
}
