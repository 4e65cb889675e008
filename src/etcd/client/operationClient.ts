/**
 * Performs history operations: translates a workload's `cas [1, 2]` to etcd requests, and returns
 * the completion event for the recorder.
 *
 * The vocabularies are `register` (read, write, cas), `kv` (get, put, append, delete), `etcd` (see
 * src/history/etcd.ts), `coordination` (leases and locks) and `kubernetes` (apiserver requests).
 * Rejected requests and failed reads are `fail`; a write with an unknown outcome is `info`.
 */
import type { EtcdRequest, RecordedCompletion, TxnInput } from '../../history';
import { COMPACTION_KEY, expandValue, shortenValue } from '../kubernetes';
import { lockOperations } from './coordinationOperations';
import type { EtcdClient } from './etcdClient';
import { namespaceOf } from './keys';
import { performKv } from './kvOperations';
import type { OperationRequest } from './observers';
import {
  keyOf,
  OperationError,
  Performer,
  type OperationClientOptions,
  type Perform,
  type Vocabulary,
} from './operation';
import { performRegister } from './registerOperations';

const performEtcd: Perform = (by, operation) =>
  by.complete(requestOf(operation), ({ value }) => ({ value }));

/**
 * Performs the etcd requests of the `src/etcd/kubernetes` clients. The history records short names
 * in place of the large values. Leases are granted but never renewed.
 */
const performKubernetes: Perform = ({ client, options }, operation) => {
  const { f, value } = operation;
  const { keyPrefix = '', revisionOffset, ownsStore } = options;
  const isCompaction = f === 'txn' && (value as TxnInput).compare[0]?.key === COMPACTION_KEY;
  const prefix = isCompaction && ownsStore ? '' : keyPrefix;
  const { toStore, fromStore } = namespaceOf(prefix, revisionOffset);
  const namespace = {
    toStore: { ...toStore, value: expandValue },
    fromStore: { ...fromStore, value: shortenValue },
  };
  return performEtcd(new Performer(client, { ...options, namespace }), operation);
};

const vocabularies: Readonly<Record<Vocabulary, Perform>> = {
  register: performRegister,
  kv: performKv,
  etcd: performEtcd,
  coordination: (by, operation) => (lockOperations.get(operation.f) ?? performEtcd)(by, operation),
  kubernetes: performKubernetes,
};

/** One logical client of a workload: it performs one operation at a time at one endpoint. */
export class OperationClient {
  private readonly performer: Performer;

  constructor(client: EtcdClient, options: OperationClientOptions) {
    const namespace = namespaceOf(options.keyPrefix ?? '', options.revisionOffset);
    this.performer = new Performer(client, { ...options, namespace });
  }

  /** Performs an operation. Rejects with `OperationError` if it is unknown or malformed. */
  async perform(operation: OperationRequest): Promise<RecordedCompletion> {
    return vocabularies[this.performer.options.vocabulary](this.performer, operation);
  }
}

/** Converts an operation to an etcd request. The fields of its value are not validated. */
function requestOf(operation: OperationRequest): EtcdRequest {
  const { f } = operation;
  const input = (fallback?: object): object => {
    const value = operation.value ?? fallback;
    if (typeof value === 'object') return value;
    throw new OperationError(operation, 'the value must be an object');
  };
  switch (f) {
    case 'range':
    case 'rangeStream':
    case 'delete':
      return { f, key: keyOf(operation), value: input({}) };
    case 'put':
      return { f, key: keyOf(operation), value: input() } as EtcdRequest;
    case 'txn':
    case 'compact':
    case 'leaseGrant':
    case 'leaseKeepAlive':
    case 'leaseTimeToLive':
    case 'leaseRevoke':
      return { f, value: input() } as EtcdRequest;
    default:
      throw new OperationError(
        operation,
        'expected range, rangeStream, put, delete, txn, compact or a lease request',
      );
  }
}
