/** A member's watch on its own state. Create it synchronously after a read to miss no event. */
import type { Key } from '../../kv/types';
import { type KvWatchRequest, type KvWatchResponse, defaultWatch } from '../../kv/watch/watch';
import type { KvWatchStream } from '../../kv/watch/watchStream';
import type { WatchBackend } from './backend';

export interface WatchedRange {
  readonly key: Key;
  readonly rangeEnd: Key;
}

export class InternalWatch {
  private readonly stream: KvWatchStream;
  private wake: () => void = () => undefined;

  constructor(
    watches: WatchBackend,
    ranges: readonly WatchedRange[],
    private readonly signal: AbortSignal,
    filters: Partial<KvWatchRequest> = {},
  ) {
    this.stream = watches.open(() => this.wake());
    signal.addEventListener('abort', this.onAbort);
    for (const range of ranges) this.stream.create({ ...defaultWatch, ...filters, ...range });
  }

  /** Returns the next events, or none if they were compacted. Rejects when the signal aborts. */
  async next(): Promise<Pick<KvWatchResponse, 'events' | 'revision'>> {
    for (;;) {
      this.signal.throwIfAborted();
      const response = this.stream.take();
      if (response === undefined) await new Promise<void>((resolve) => (this.wake = resolve));
      else if (response.events.length > 0 || response.canceled) return response;
    }
  }

  close(): void {
    this.signal.removeEventListener('abort', this.onAbort);
    this.stream.close();
  }

  private readonly onAbort = (): void => this.wake();
}
