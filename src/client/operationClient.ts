/**
 * Performs history operations: translates a workload's `cas [1, 2]` to etcd requests, and returns
 * the completion event for the recorder.
 *
 * The vocabularies are `register` (read, write, cas), `kv` (get, put, append, delete), `etcd` (see
 * src/history/etcd.ts), `coordination` (leases and locks) and `kubernetes` (apiserver requests).
 * Rejected requests and failed reads are `fail`; a write with an unknown outcome is `info`.
 */
import type { RecordedCompletion, TxnInput } from '../history';
import { COMPACTION_KEY, expandValue, shortenValue } from '../kubernetes';
import { performCoordination } from './coordinationOperations';
import type { EtcdClient } from './etcdClient';
import { performEtcd } from './etcdOperations';
import { namespaceOf } from './keys';
import { performKv } from './kvOperations';
import type { OperationRequest } from './observers';
import type { OperationContext, OperationClientOptions } from './operation';
import { performRegister } from './registerOperations';

/**
 * Performs the etcd requests of the `src/kubernetes` clients. The history records short names in
 * place of the large values. Leases are granted but never renewed.
 */
function performKubernetes(
  performer: OperationContext,
  operation: OperationRequest,
): Promise<RecordedCompletion> {
  const { f, value } = operation;
  const { keyPrefix = '', revisionOffset, ownsStore } = performer.options;
  const isCompaction = f === 'txn' && (value as TxnInput).compare[0]?.key === COMPACTION_KEY;
  const prefix = isCompaction && ownsStore ? '' : keyPrefix;
  const { toStore, fromStore } = namespaceOf(prefix, revisionOffset);
  const namespace = {
    toStore: { ...toStore, value: expandValue },
    fromStore: { ...fromStore, value: shortenValue },
  };
  return performEtcd({ ...performer, options: { ...performer.options, namespace } }, operation);
}

/** One logical client of a workload: it performs one operation at a time at one endpoint. */
export class OperationClient {
  private readonly performer: OperationContext;

  constructor(client: EtcdClient, options: OperationClientOptions) {
    const namespace = namespaceOf(options.keyPrefix ?? '', options.revisionOffset);
    this.performer = {
      client,
      options: { ...options, namespace },
      done: (ok, completion) => {
        const member = options.memberName?.(ok.memberId);
        return {
          type: 'ok',
          // A response without a header has no revision, so do not record 0.
          ...(ok.revision === 0 ? {} : { rev: ok.revision }),
          ...completion,
          ...(member === undefined ? {} : { member }),
        };
      },
    };
  }

  /** Performs an operation. Rejects with `OperationError` if it is unknown or malformed. */
  async perform(operation: OperationRequest): Promise<RecordedCompletion> {
    switch (this.performer.options.vocabulary) {
      case 'register':
        return performRegister(this.performer, operation);
      case 'kv':
        return performKv(this.performer, operation);
      case 'etcd':
        return performEtcd(this.performer, operation);
      case 'coordination':
        return performCoordination(this.performer, operation);
      case 'kubernetes':
        return performKubernetes(this.performer, operation);
    }
  }
}
