/** What clients and watches have seen of one range of keys. The replay needs nothing else. */
import type { OracleEvent } from '../../../../../models/oracle/naiveModel';
import { executedBy, type EtcdKeyValue, type RangeOutput } from '../../../../../src/history';
import { isOpaque, type Request, type RequestStep } from '../../../format/plan';
import { isTxnOperation } from '../../../format/requestShapes';
import type { Reply } from '../reply';
import { mayWrite } from '../expected';
import type { Exchange } from '../responses';

export interface Recorded extends Exchange {
  readonly member: string;
  /** The step of the plan that sent the request. Traffic has none. */
  readonly step?: RequestStep;
  /** Whether the sequential model has already compared the response. Default false. */
  readonly isCompared?: boolean;
  /** Whether a known defect gave the request an effect that no model predicts. Default false. */
  readonly hasUnknownEffect?: boolean;
}

export type Served = Recorded & { readonly reply: Extract<Reply, { type: 'served' }> };

export interface WatchBatch {
  /** The revision in the header of the response. */
  readonly revision: number;
  readonly events: readonly OracleEvent[];
  readonly atMs: number;
}

/** One watch of the whole range. After its stream has ended, another one goes on. */
export interface RecordedWatch {
  readonly member: string;
  /** The first revision whose events are due. */
  readonly start: number;
  readonly batches: WatchBatch[];
}

export interface Recording {
  /** The read that returns every key of the range. The range is empty at revision 1. */
  readonly allKeys: Request;
  readonly exchanges: readonly Recorded[];
  readonly watches: readonly RecordedWatch[];
  /** Whether requests that are not recorded may have changed the keys. Default false. */
  readonly hasOtherWriters?: boolean;
}

/** Returns what was known at some time, when the requests in flight still had no response. */
export function recordingAt(recording: Recording, nowMs: number): Recording {
  const pending: Reply = { type: 'lost', error: 'no response yet' };
  const exchanges = recording.exchanges
    .filter(({ startMs }) => startMs < nowMs)
    .map((one) => (one.endMs <= nowMs ? one : { ...one, reply: pending }));
  const watches = recording.watches.map((watch) => {
    return { ...watch, batches: watch.batches.filter(({ atMs }) => atMs <= nowMs) };
  });
  return { ...recording, exchanges, watches };
}

export function isKeyRequest(request: Request): boolean {
  return isTxnOperation(request) || request.f === 'rangeStream';
}

export function isServedKeyRequest(exchange: Recorded): exchange is Served {
  return exchange.reply.type === 'served' && isKeyRequest(exchange.request);
}

/** Whether a response says that its request took a revision of its own. */
export function hasWritten({ request, reply }: Served, isKubernetes: boolean): boolean {
  if (!isTxnOperation(request)) return false;
  // Kubernetes does not read how many keys were deleted, but its guard says that one existed.
  const isGuarded = isKubernetes && request.f === 'txn' && request.value.compare[0]?.value !== 0;
  const operation = { ...request, key: request.key, input: request.value, output: reply.value };
  return executedBy(operation).some(
    (one) => one.f === 'put' || (one.f === 'delete' && (isGuarded || one.result.deleted! > 0)),
  );
}

/** Whether a request may have changed keys at a revision that its response does not give. */
export function isIndeterminate({ request, reply, hasUnknownEffect }: Recorded): boolean {
  if (hasUnknownEffect || isOpaque(request)) return true;
  if (reply.type === 'void' || (reply.type === 'rejected' && reply.isCertain)) return false;
  if (request.f === 'leaseRevoke') return true;
  return isKeyRequest(request) && mayWrite(request) && reply.type !== 'served';
}

export function keysIn({ reply }: Served): readonly EtcdKeyValue[] {
  return (reply.value as RangeOutput).kvs;
}
