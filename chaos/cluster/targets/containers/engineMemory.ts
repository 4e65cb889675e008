/**
 * The anonymous memory of a container as its engine reports it. This is the only source when the
 * engine runs in a virtual machine, as on macOS, because our /proc does not show its processes.
 */
import { setTimeout as sleep } from 'node:timers/promises';

import type { EngineContainer } from './runtime';

const POLL_MS = 100;

/** Reads the memory cgroup's counters: `anon` in version 2, `rss` and `swap` in version 1. */
export function anonymousBytesIn(counters: object | undefined): number | undefined {
  const { anon, rss, swap = 0 } = (counters ?? {}) as Partial<Record<string, number>>;
  return anon ?? (rss === undefined ? undefined : rss + swap);
}

export class EngineMemory {
  /** The latest memory sample in bytes; undefined before the first one and after `stop`. */
  bytes: number | undefined;
  private isStopped = false;

  constructor(container: Pick<EngineContainer, 'stats'>) {
    void this.poll(container);
  }

  stop(): void {
    this.isStopped = true;
    this.bytes = undefined;
  }

  private async poll(container: Pick<EngineContainer, 'stats'>): Promise<void> {
    while (!this.isStopped) {
      // A failed request leaves a gap in the samples; it must not repeat an old reading.
      const stats = await container
        .stats({ stream: false, 'one-shot': true })
        .catch(() => undefined);
      if (this.isStopped) return;
      this.bytes = anonymousBytesIn(stats?.memory_stats?.stats);
      await sleep(POLL_MS, undefined, { ref: false });
    }
  }
}
