/**
 * Builds client requests in the format of etcd histories. Every write has a unique value, so a read
 * identifies the write that it saw. A compare-and-swap uses the revision at which this client last
 * saw the key, as etcd users do, and reads the key if the comparison fails.
 */
import { op, type EtcdOutput, type RequestOf, type TxnOperation, type Write } from '../../history';
import { keyName } from './keyName';
import type { SimOperation } from './plan';

export type SimRequest = TxnOperation | Write | RequestOf<'leaseKeepAlive' | 'leaseTimeToLive'>;

/** The mod revision at which a client last saw each key; 0 if the key did not exist. */
export type SeenRevisions = Map<string, number>;

/** What a client knows when it builds a request. */
export interface ClientKnowledge {
  readonly seenRevisions: SeenRevisions;
  /** The highest store revision seen in any response. */
  readonly revision: number;
}

/** How many revisions back a historical read goes. */
const PAST_REVISIONS = 4;
/** How many revisions a compaction keeps. */
const KEPT_REVISIONS = 3;

/** Builds the request for a planned operation; `uniqueValue` is the value to write. */
export function plannedRequestOf(
  operation: SimOperation,
  uniqueValue: string,
  { seenRevisions, revision }: ClientKnowledge,
): SimRequest {
  const key = keyName(operation.key);
  const past = Math.max(1, revision - PAST_REVISIONS);
  switch (operation.kind) {
    case 'read':
      return op.range(key);
    case 'serializableRead':
      return op.range(key, { serializable: true });
    case 'pastRead':
      return op.range(key, { revision: past });
    case 'write':
      return op.put(key, uniqueValue);
    case 'delete':
      return op.delete(key);
    case 'cas': {
      const compare = [op.compare(key, 'mod', seenRevisions.get(key) ?? 0)];
      return op.txn({ compare, success: [op.put(key, uniqueValue)], failure: [op.range(key)] });
    }
    case 'pastTxn':
      // If the old revision is compacted, the whole transaction must fail, including the write.
      return op.txn({ success: [op.put(key, uniqueValue), op.range(key, { revision: past })] });
    case 'compact':
      return { f: 'compact', value: { revision: Math.max(1, revision - KEPT_REVISIONS) } };
  }
}

/** Returns a key's mod revision according to the response to a request for that key. */
export function modRevisionIn(output: EtcdOutput, revision: number): number {
  if ('kvs' in output) return output.kvs[0]?.mod ?? 0;
  if ('results' in output) return modRevisionIn(output.results[0] ?? {}, revision);
  return 'deleted' in output ? 0 : revision;
}
