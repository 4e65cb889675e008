/**
 * Common to all vocabularies of operations: their options and the context to perform them.
 */
import type { RecordedCompletion } from '../history';
import type { EtcdClient, RequestOptions } from './etcdClient';
import type { OperationRequest } from './observers';
import type { Ok } from './outcome';

export type Vocabulary = 'register' | 'kv' | 'etcd' | 'coordination' | 'kubernetes';

export interface OperationClientOptions extends RequestOptions {
  readonly vocabulary: Vocabulary;
  /** Put before every key in the store, so that several runs can share one. Default none. */
  readonly keyPrefix?: string;
  /**
   * Whether the run is the only client of the store. Then the key that compactors of Kubernetes
   * share has its own name, whatever the prefix is: some stores know it by that. Default false.
   */
  readonly ownsStore?: boolean;
  /**
   * What the store's revisions are ahead of those in the history, so that a store that was used
   * before reads like an empty one. Default 0.
   */
  readonly revisionOffset?: number;
  /** The name of the member that answered, for the history. Default: none is recorded. */
  readonly memberName?: (memberId: bigint) => string | undefined;
}

/** An operation whose key or value is not of the vocabulary: a mistake of the workload. */
export class OperationError extends Error {
  constructor(operation: OperationRequest, expected: string) {
    super(`${JSON.stringify(operation)}: ${expected}`);
    this.name = 'OperationError';
  }
}

/** What the vocabularies need to perform an operation. */
export interface Performer {
  readonly client: EtcdClient;
  readonly options: OperationClientOptions;
  /** The completion of a request that the store carried out. */
  readonly done: (ok: Ok<unknown>, completion: Partial<RecordedCompletion>) => RecordedCompletion;
}

export function keyOf(operation: OperationRequest): string {
  if (operation.key === undefined) throw new OperationError(operation, 'a key is missing');
  return operation.key;
}
