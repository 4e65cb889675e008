/** Encodes watch responses. Recent events are cached, so fan-out encodes each event only once. */
import type { KeyValue, KvEvent } from '../../kv/types';
import type { KvWatchResponse } from '../../kv/watch/watch';
import { encodeWatchEvent, WireWriter } from './wireWriter';

/** Size limit of the event cache; enough for any single revision that is worth caching. */
const CACHE_BYTES_MAX = 1024 * 1024;

export class WatchWriter {
  /** The events without a previous value that were encoded in this turn of the event loop. */
  private readonly cache = new Map<KeyValue, Buffer>();
  private cachedBytes = 0;

  encode(header: Buffer, response: KvWatchResponse): Buffer {
    const events = response.events.map((event) => this.event(event));
    const bytes = events.reduce((sum, event) => sum + event.length + 12, header.length + 64);
    const writer = new WireWriter(bytes + response.cancelReason.length);
    writer.message(1, header);
    writer.bigint(2, response.watchId);
    writer.flag(3, response.created);
    writer.flag(4, response.canceled);
    writer.number(5, response.compactRevision);
    writer.latin1(6, response.cancelReason);
    writer.flag(7, response.fragment);
    for (const event of events) writer.message(11, event);
    return writer.finish();
  }

  private event(event: KvEvent): Buffer {
    // Few watches request the previous value, so such events are not cached.
    if (event.prevKv !== undefined) return encodeWatchEvent(event);
    const cached = this.cache.get(event.kv);
    if (cached !== undefined) return cached;
    const encoded = encodeWatchEvent(event);
    if (this.cachedBytes + encoded.length > CACHE_BYTES_MAX) return encoded;
    // A small event pins a whole slab of Node's buffer pool, so it must not stay for long.
    if (this.cache.size === 0) setImmediate(() => this.clear());
    this.cache.set(event.kv, encoded);
    this.cachedBytes += encoded.length;
    return encoded;
  }

  private clear(): void {
    this.cache.clear();
    this.cachedBytes = 0;
  }
}
