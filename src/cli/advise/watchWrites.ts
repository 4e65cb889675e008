/** Observes the writes to a live cluster. The watch stops after a fixed number of bytes. */
import { NewKeys, WriteSample, type WriteSummary } from '../../etcd/advice';
import { REWRITTEN_VERSION_MIN } from '../../etcd/advice/keys';
import { LARGE_VALUE_BYTES } from '../../etcd/advice/retention';
import { FROM_KEY, type EtcdClient } from '../../etcd/client';

/** The smallest possible key. */
const FIRST_KEY = '\0';
const WATCH_BYTES_MAX = 64 * 2 ** 20;

export interface ObservedWrites {
  readonly summary: WriteSummary;
  readonly newKeys: NewKeys;
  /** Whether one of the writes replaced a large value that has often been replaced before. */
  readonly isRewriting: boolean;
  readonly error?: string;
}

/** Watches all keys until the time is up or `WATCH_BYTES_MAX` have been seen. */
export function watchWrites(client: EtcdClient, timeUp: Promise<unknown>): Promise<ObservedWrites> {
  const sample = new WriteSample();
  const newKeys = new NewKeys();
  const startMs = performance.now();
  let isRewriting = false;
  return new Promise((resolve) => {
    const finish = (endedEarly: boolean, error?: string): void => {
      const seconds = (performance.now() - startMs) / 1_000;
      const summary = sample.summary(seconds, endedEarly);
      resolve({ summary, newKeys, isRewriting, ...(error !== undefined && { error }) });
      stream.close();
    };
    const stream = client.watch({
      onResponse: ({ events, canceled, cancelReason }) => {
        if (canceled) finish(true, `cannot watch all keys: ${cancelReason}`);
        for (const { kv } of events) {
          if (kv === undefined) continue;
          const key = kv.key.toString('utf8');
          sample.add(key, kv.value.length, kv.modRevision);
          if (kv.version === 1n && kv.lease === 0n) newKeys.add(key, kv.value.length);
          isRewriting ||=
            kv.value.length >= LARGE_VALUE_BYTES && kv.version >= REWRITTEN_VERSION_MIN;
        }
        if (sample.bytes > WATCH_BYTES_MAX) finish(true);
      },
      onEnd: ({ error }) => finish(true, `cannot watch all keys: ${error}`),
    });
    stream.create({ key: FIRST_KEY, end: FROM_KEY, filters: ['nodelete'] });
    void timeUp.then(() => finish(false));
  });
}
