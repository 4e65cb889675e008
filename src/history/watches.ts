/**
 * Recorded watches: each request with its responses, in arrival order.
 *
 * A watch has no single point at which it takes effect, so it is not checked for linearizability.
 * The rules in `models/rules` compare it with the store's full history.
 */

export type WatchFilter = 'noput' | 'nodelete';

export interface WatchRequest {
  readonly key: string;
  /** The range end. Absent: one key. "\0": all keys from `key` on. Otherwise [key, end). */
  readonly end?: string;
  /** The revision to start from; 0 or absent means from now on. */
  readonly revision?: number;
  readonly prevKv?: boolean;
  readonly progressNotify?: boolean;
  readonly filters?: readonly WatchFilter[];
}

/** The state of a key before an event. Fields that were not recorded are absent. */
export interface PreviousValue {
  readonly value: string;
  readonly mod?: number;
  readonly version?: number;
}

export interface WatchEvent {
  readonly type: 'put' | 'delete';
  readonly key: string;
  /** The value written by a put. */
  readonly value?: string;
  readonly rev: number;
  /** For a put, the key's version and (in `create`) its creation revision, if recorded. */
  readonly version?: number;
  readonly create?: number;
  /** Whether the put created the key; absent when not recorded. */
  readonly isCreate?: boolean;
  readonly prev?: PreviousValue;
}

export interface WatchResponse {
  readonly rev: number;
  readonly events: readonly WatchEvent[];
  /** A progress notification: all events up to the header's revision have been delivered. */
  readonly isProgress?: boolean;
  /** Whether more events of the same revision follow in the next response. */
  readonly isFragment?: boolean;
  /** Whether the watch ended. If it hit a compaction, `compacted` is the compact revision. */
  readonly isCanceled?: boolean;
  readonly compacted?: number;
  /** Arrival time in nanoseconds on the run's clock. */
  readonly time?: number;
  readonly error?: string;
}

export interface WatchLog {
  /** The watcher's name: a client and, if known, the number of its watch. */
  readonly name: string;
  readonly member?: string;
  /** Time at which the watch was requested, in nanoseconds. */
  readonly call?: number;
  /** When the client asked to cancel, in nanoseconds. Later events need not be delivered. */
  readonly cancelCall?: number;
  readonly request: WatchRequest;
  /** Header revision of the `created` response. Events after it must always be delivered. */
  readonly created?: number;
  readonly responses: readonly WatchResponse[];
}

/** Whether a key is in the requested range. */
export function covers(
  request: { readonly key: string; readonly end?: string | undefined },
  key: string,
): boolean {
  const { key: from, end } = request;
  if (end === undefined || end === '') return key === from;
  return key >= from && (end === '\0' || key < end);
}

/** Returns the range end that selects all keys with a prefix. */
export function prefixEnd(prefix: string): string {
  for (let i = prefix.length - 1; i >= 0; i--) {
    const code = prefix.charCodeAt(i);
    if (code < 0xffff) return prefix.slice(0, i) + String.fromCharCode(code + 1);
  }
  return '\0';
}
