/**
 * The requests of the Kubernetes apiserver, in the history format (src/history/etcd.ts). It uses
 * nothing else: no version compares, no sorting and no writes outside a transaction.
 */
import { op, type RecordedCompletion, type RequestOf, type TxnOutput } from '../../history';

/** The releases whose requests the profile sends. A test compares each with its recording. */
export const KUBERNETES_VERSIONS: readonly string[] = ['1.36', '1.37', '1.38'];

/** A request, in the form that workloads pass to a client. */
export interface KubernetesRequest {
  readonly f: 'txn' | 'range' | 'rangeStream' | 'leaseGrant' | 'compact';
  readonly key?: string;
  readonly value?: unknown;
}

/** A client whose next request depends on the responses that it has observed. */
export interface KubernetesClient {
  next(): KubernetesRequest;
  observe(request: KubernetesRequest, completion: RecordedCompletion): void;
}

/** Creates an object if it does not exist. A conflict returns no data. */
export function create(key: string, value: string, lease?: string): RequestOf<'txn'> {
  const success = [op.put(key, value, lease === undefined ? {} : { lease })];
  return op.txn({ compare: [op.compare(key, 'mod', 0)], success });
}

/** Updates an object if its mod revision is unchanged. A conflict returns the current object. */
export function update(
  key: string,
  modRevision: number,
  value: string,
  lease?: string,
): RequestOf<'txn'> {
  return guardedWrite(modRevision, op.put(key, value, lease === undefined ? {} : { lease }));
}

export function remove(key: string, modRevision: number): RequestOf<'txn'> {
  return guardedWrite(modRevision, op.delete(key));
}

function guardedWrite(modRevision: number, write: RequestOf<'put' | 'delete'>): RequestOf<'txn'> {
  const compare = [op.compare(write.key, 'mod', modRevision)];
  return op.txn({ compare, success: [write], failure: [op.range(write.key)] });
}

/** Returns a write as the watch cache of 1.38 sends it. The cache has the current object. */
export function withoutRead(write: RequestOf<'txn'>): RequestOf<'txn'> {
  return op.txn({ ...write.value, failure: [] });
}

export function get(key: string, revision = 0): RequestOf<'range'> {
  return { f: 'range', key, value: { limit: 1, ...(revision > 0 ? { revision } : {}) } };
}

/** Returns a transaction's output; undefined unless it completed with `ok`. */
export function txnOutputOf({ type, value }: RecordedCompletion): TxnOutput | undefined {
  return type === 'ok' ? (value as TxnOutput) : undefined;
}

export function isCompacted({ type, error = '' }: RecordedCompletion): boolean {
  return type === 'fail' && error.includes('compacted');
}

export function isUnimplemented({ error = '' }: RecordedCompletion): boolean {
  return error.startsWith('unimplemented');
}
