/** Options and context shared by all sets of workload operations (`register`, `kv`, ...). */
import {
  isReadOnly,
  type EtcdRequest,
  type OutputOf,
  type RecordedCompletion,
} from '../../history';
import type { EtcdClient, RequestOptions } from './etcdClient';
import type { OperationRequest } from './observers';
import { failedRead, failedWrite, type Ok } from './outcome';

export type Vocabulary = 'register' | 'kv' | 'etcd' | 'coordination' | 'kubernetes';

export interface OperationClientOptions extends RequestOptions {
  readonly vocabulary: Vocabulary;
  /** Prefix for every key, so that several runs can share a store. Default: none. */
  readonly keyPrefix?: string;
  /**
   * Whether the run is the store's only client. If so, the key shared by Kubernetes compactors is
   * not prefixed, because some stores recognize it by name. Default false.
   */
  readonly ownsStore?: boolean;
  /** Subtracted from revisions, so that a store with earlier writes looks new. Default 0. */
  readonly revisionOffset?: number;
  /** Returns the name to record for the responding member. Default: no name is recorded. */
  readonly memberName?: (memberId: bigint) => string | undefined;
}

/** Thrown for an unknown or malformed operation, which is a bug in the workload. */
export class OperationError extends Error {
  constructor(operation: OperationRequest, expected: string) {
    super(`${JSON.stringify(operation)}: ${expected}`);
    this.name = 'OperationError';
  }
}

type Response<Request extends EtcdRequest> = Ok<OutputOf<Request['f']>>;

/** Sends the requests of operations to one endpoint. */
export class Performer {
  constructor(
    readonly client: EtcdClient,
    readonly options: OperationClientOptions,
  ) {}

  /** Sends the request that decides an operation. `describe` interprets a successful response. */
  async complete<Request extends EtcdRequest>(
    request: Request,
    describe: (response: Response<Request>) => Partial<RecordedCompletion>,
  ): Promise<RecordedCompletion> {
    const outcome = await this.client.send(request, this.options);
    if (outcome.type !== 'ok')
      return isReadOnly(request) ? failedRead(outcome) : failedWrite(outcome);
    const member = this.options.memberName?.(outcome.memberId);
    return {
      type: 'ok',
      // A response without a header has no revision, so do not record 0.
      ...(outcome.revision !== 0 && { rev: outcome.revision }),
      ...describe(outcome),
      ...(member !== undefined && { member }),
    };
  }
}

export type Perform = (by: Performer, operation: OperationRequest) => Promise<RecordedCompletion>;

/** Whether a transaction failed because of its comparison, and was not rejected. */
export function isConflict({ type, error }: RecordedCompletion): boolean {
  return type === 'fail' && error === undefined;
}

export function keyOf(operation: OperationRequest): string {
  if (operation.key === undefined) throw new OperationError(operation, 'a key is missing');
  return operation.key;
}
