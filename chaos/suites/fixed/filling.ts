/** Helpers that quickly create many keys. */
import { isUnsupported } from '../../../src/etcd/client';
import { op } from '../../../src/history';
import { inParallel, Unsupported, type Stage } from '../../stage';

export interface FillOptions {
  readonly prefix: string;
  readonly count: number;
  /** Size of each value. Default 1. */
  readonly valueBytes?: number;
  /** Index of the member to send to. Default 0. */
  readonly endpoint?: number;
}

/** Operations per transaction; etcd allows up to 128. */
const OPERATIONS_MAX = 100;
const BYTES_MAX = 1_000_000;
const CONCURRENCY = 8;

export function nthKey(prefix: string, i: number): string {
  return `${prefix}${String(i).padStart(6, '0')}`;
}

/** Puts `count` keys in batched transactions. @returns the newest revision. */
export async function fillKeys(
  stage: Stage,
  { prefix, count, valueBytes = 1, endpoint = 0 }: FillOptions,
): Promise<number> {
  const value = 'x'.repeat(valueBytes);
  const batchSize = Math.max(1, Math.min(OPERATIONS_MAX, Math.floor(BYTES_MAX / valueBytes)));
  const batches = Math.ceil(count / batchSize);
  let newestRevision = 0;
  await inParallel(batches, CONCURRENCY, async (n) => {
    const firstIndex = n * batchSize;
    const keys = Array.from({ length: Math.min(batchSize, count - firstIndex) }, (_, i) =>
      nthKey(prefix, firstIndex + i),
    );
    const success = keys.map((key) => op.put(key, value));
    const { revision } = await stage.retried(async () => {
      const outcome = await stage.client.txn({ success }, { endpoint });
      if (outcome.type === 'ok' || !isUnsupported(outcome)) return outcome;
      throw new Unsupported(`the store has no transactions with several puts: ${outcome.error}`);
    });
    newestRevision = Math.max(newestRevision, revision);
  });
  return newestRevision;
}
