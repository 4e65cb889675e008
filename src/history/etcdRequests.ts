/** Helpers to build and inspect etcd requests (`etcd.ts`). */
import type {
  Compare,
  CompareTarget,
  DeleteInput,
  EtcdKeyValue,
  EtcdOutput,
  EtcdRequest,
  OutputOf,
  PutInput,
  RangeInput,
  RequestOf,
  TxnInput,
  TxnOutput,
} from './etcd';
import type { Operation } from './types';

export const op = {
  range: (key: string, value: RangeInput = {}): RequestOf<'range'> => ({ f: 'range', key, value }),
  put(key: string, value: string, options?: Omit<PutInput, 'value'>): RequestOf<'put'> {
    return { f: 'put', key, value: { value, ...options } };
  },
  delete(key: string, value: DeleteInput = {}): RequestOf<'delete'> {
    return { f: 'delete', key, value };
  },
  txn({ compare = [], success = [], failure = [] }: Partial<TxnInput>): RequestOf<'txn'> {
    return { f: 'txn', value: { compare, success, failure } };
  },
  /** Builds a comparison. By default it tests a single key for equality. */
  compare: (
    key: string,
    target: CompareTarget,
    value: number | string,
    options?: Partial<Pick<Compare, 'end' | 'result'>>,
  ): Compare => ({ key, target, result: 'equal', value, ...options }),
};

/** Returns the operations in both branches of a txn, recursively; otherwise `[request]`. */
export function leavesOf(request: EtcdRequest): readonly Exclude<EtcdRequest, { f: 'txn' }>[] {
  if (request.f !== 'txn') return [request];
  return [...request.value.success, ...request.value.failure].flatMap(leavesOf);
}

/** A request with its response, which a faulty store may have omitted or malformed. */
type Executed = {
  [F in 'range' | 'put' | 'delete']: RequestOf<F> & { readonly result: Partial<OutputOf<F>> };
}['range' | 'put' | 'delete'];

/** Returns the ranges, puts and deletes that an operation ran, following the branches of txns. */
export function executedBy(
  { f, key = '', input, output }: Pick<Operation, 'f' | 'key' | 'input' | 'output'>,
  executed: Executed[] = [],
): readonly Executed[] {
  if (f === 'range' || f === 'put' || f === 'delete')
    executed.push({ f, key, value: input ?? {}, result: output ?? {} } as Executed);
  if (f !== 'txn') return executed;
  const { succeeded, results } = (output ?? {}) as Partial<TxnOutput>;
  const branch = (input as Partial<TxnInput> | null)?.[succeeded ? 'success' : 'failure'];
  branch?.forEach(({ f, key, value }, i) =>
    executedBy({ f, key, input: value, output: results?.[i] }, executed),
  );
  return executed;
}

/** Returns the revision that a range or a compaction asks for; 0 for none. */
export function requestedRevisionOf({ input }: Operation): number {
  return (input as RangeInput | null | undefined)?.revision ?? 0;
}

const readRequests = new Set(['range', 'rangeStream', 'leaseTimeToLive', 'leaseLeases']);

/** Whether the request writes nothing, in either branch of a transaction. */
export function isReadOnly(request: EtcdRequest): boolean {
  return leavesOf(request).every(({ f }) => readRequests.has(f));
}

/** Returns the key-value pairs of a transaction result; empty unless it is a range result. */
export function kvsOf(result: EtcdOutput | undefined): readonly EtcdKeyValue[] {
  return result !== undefined && 'kvs' in result ? result.kvs : [];
}
