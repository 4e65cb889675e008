/** Notifies observers of each client request and its outcome, in the history format. */
import type { RecordedCompletion } from '../../history';
import { failedWrite, mapOutcome, type RequestOutcome } from './outcome';
import { plainMessage } from './wire';

/** A request, in the form of a history's invoke event. */
export interface OperationRequest {
  readonly f: string;
  readonly key?: string;
  readonly value?: unknown;
}

/**
 * Called with the endpoint index before a request is sent. The returned function is called once,
 * with the outcome. The request is an `EtcdRequest` after namespacing, a `watch` creation, or any
 * other RPC, such as `Cluster.MemberAdd`. `token` is the caller's token for this request.
 */
export type RequestObserver = (
  request: OperationRequest,
  endpoint: number,
  token?: string,
) => (completion: RecordedCompletion, outcome: RequestOutcome<unknown>) => void;

interface SendOptions {
  readonly endpoint?: number;
  readonly token?: string;
}

export type OnCompleted = (outcome: RequestOutcome<unknown>) => void;

/** Fields to omit. Observed requests end up in reports, which must not contain credentials. */
export const omittedFields = ['header', 'password', 'hashedPassword', 'token'];

export class Observers {
  private readonly observers = new Set<RequestObserver>();

  add(observer: RequestObserver): () => void {
    this.observers.add(observer);
    return () => void this.observers.delete(observer);
  }

  /** Notifies observers of a new request. `toValue` converts the response for the history. */
  invoke(
    request: OperationRequest,
    { endpoint = 0, token }: SendOptions = {},
    toValue?: (value: unknown) => unknown,
  ): OnCompleted | undefined {
    if (this.observers.size === 0) return undefined;
    const callbacks = [...this.observers].map((observer) => observer(request, endpoint, token));
    return (outcome) => {
      const converted = toValue === undefined ? outcome : mapOutcome(outcome, toValue);
      for (const complete of callbacks) complete(completionOf(converted), outcome);
    };
  }

  /** Like `invoke`, for a protobuf message. `path` is like `/etcdserverpb.Cluster/MemberAdd`. */
  invokeRpc(path: string, message: unknown, options?: SendOptions): OnCompleted | undefined {
    if (this.observers.size === 0) return undefined;
    const toPlain = (value: unknown): unknown => plainMessage(value, omittedFields);
    const f = path.slice(path.lastIndexOf('.') + 1).replace('/', '.');
    return this.invoke({ f, value: toPlain(message) }, options, toPlain);
  }
}

function completionOf(outcome: RequestOutcome<unknown>): RecordedCompletion {
  if (outcome.type !== 'ok') return failedWrite(outcome);
  const { value, revision } = outcome;
  return { type: 'ok', value, ...(revision !== 0 && { rev: revision }) };
}
