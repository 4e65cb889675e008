/**
 * The KV service. Reads are served from the local state; writes go through the log.
 *
 * A read is linearizable unless it is marked `serializable`: it waits until this member has applied
 * all entries committed before it arrived. Requests are validated in etcd's order before they are
 * proposed, so an invalid request costs no log entry.
 */
import type { UntypedServiceImplementation } from '@grpc/grpc-js';
import {
  KVService,
  type CompactionRequest,
  type CompactionResponse,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type PutRequest,
  type RangeRequest,
  type RangeStreamResponse,
  type TxnRequest,
  type TxnResponse,
} from '../../../api';
import type { Login } from '../../kv/types';
import { checkDeleteRange, checkPut, checkRange, checkTxn, isReadOnlyTxn } from '../../kv/validate';
import { serviceRejections } from '../errors';
import {
  deleteRangeFromWire,
  isSerializableTxn,
  putFromWire,
  rangeFromWire,
  toNumber,
  txnFromWire,
} from './fromWire';
import {
  withEncodedResponse,
  encodedHeaderAt,
  headerAt,
  sized,
  unaryHandler,
  type Sized,
} from './handler';
import type { ServiceContext } from './serviceContext';
import { checkKeys } from './logins';
import { proposeCommand } from './proposing';
import { sendRange } from './rangeStream';
import { serverStreaming } from './serverStreaming';
import { deleteRangeToWire, txnToWire } from './toWire';
import { decodePutRequest } from './wireReader';
import { ResponseBufferPool, RangeWriter } from './rangeWriter';
import { encodePutResponse } from './wireWriter';

/** KV method definitions: writes carry their request size; frequent responses are pre-encoded. */
export const kvMethods = {
  // gRPC copies the response bytes into a frame at once, so the buffer can be reused.
  range: { ...KVService.range, responseSerialize: (writer: RangeWriter) => writer.handOver() },
  rangeStream: KVService.rangeStream,
  put: withEncodedResponse(sized({ ...KVService.put, requestDeserialize: decodePutRequest })),
  deleteRange: sized(KVService.deleteRange),
  txn: sized(KVService.txn),
  compact: KVService.compact,
} as const;

export function kvHandlers(context: ServiceContext): UntypedServiceImplementation {
  const kv = new KvCalls(context);
  return {
    range: unaryHandler(
      context,
      (request: RangeRequest, isWanted, login) => kv.range(request, isWanted, login),
      {
        onLearner: true,
      },
    ),
    rangeStream: serverStreaming<RangeRequest, RangeStreamResponse>(context, (call, login) =>
      sendRange(context, call, login),
    ),
    put: unaryHandler(context, (request: Sized<PutRequest>, _, login) => kv.put(request, login)),
    deleteRange: unaryHandler(context, (request: Sized<DeleteRangeRequest>, _, login) =>
      kv.deleteRange(request, login),
    ),
    txn: unaryHandler(context, (request: Sized<TxnRequest>, _, login) => kv.txn(request, login)),
    compact: unaryHandler(context, (request: CompactionRequest, _, login) =>
      kv.compact(request, login),
    ),
  };
}

class KvCalls {
  private readonly bufferPool = new ResponseBufferPool();

  constructor(private readonly context: ServiceContext) {}

  async range(
    wire: RangeRequest,
    isWanted: () => boolean,
    login: Login | undefined,
  ): Promise<RangeWriter> {
    const { backend } = this.context;
    if (!wire.serializable && backend.isLearner) throw serviceRejections.learner();
    const request = rangeFromWire(wire);
    checkRange(request);
    if (!wire.serializable) await backend.linearizableRead();
    checkKeys(this.context, login, { kind: 'range', key: request.key, rangeEnd: request.rangeEnd });
    const writer = new RangeWriter(request.rangeEnd === '' ? undefined : this.bufferPool);
    const { revision, result } = await backend.view.range(request, { isWanted, sink: writer });
    writer.finish(encodedHeaderAt(this.context, revision), result);
    return writer;
  }

  async put({ message, bytes }: Sized<PutRequest>, login: Login | undefined): Promise<Buffer> {
    const request = putFromWire(message);
    checkPut(request);
    const command = { kind: 'put', request } as const;
    const { result, revision } = await proposeCommand(this.context, command, bytes, login);
    return encodePutResponse(encodedHeaderAt(this.context, revision), result);
  }

  async deleteRange(
    { message, bytes }: Sized<DeleteRangeRequest>,
    login: Login | undefined,
  ): Promise<DeleteRangeResponse> {
    const request = deleteRangeFromWire(message);
    checkDeleteRange(request);
    const command = { kind: 'deleteRange', request } as const;
    const { result, revision } = await proposeCommand(this.context, command, bytes, login);
    return deleteRangeToWire(headerAt(this.context, revision), result);
  }

  async txn({ message, bytes }: Sized<TxnRequest>, login: Login | undefined): Promise<TxnResponse> {
    const { backend, limits } = this.context;
    const request = txnFromWire(message);
    checkTxn(request, limits.txnOpsMax);
    if (isReadOnlyTxn(request)) {
      if (!isSerializableTxn(message)) await backend.linearizableRead();
      checkKeys(this.context, login, { kind: 'readTxn', request });
      const { view } = backend;
      const { revision } = view;
      return txnToWire(headerAt(this.context, revision), view.readTxn(request), revision);
    }
    const command = { kind: 'txn', request } as const;
    const { result, revision, before } = await proposeCommand(this.context, command, bytes, login);
    return txnToWire(headerAt(this.context, revision), result, before);
  }

  async compact(wire: CompactionRequest, login: Login | undefined): Promise<CompactionResponse> {
    const request = { revision: toNumber(wire.revision), physical: wire.physical };
    const { revision } = await proposeCommand(this.context, { kind: 'compact', request }, 0, login);
    return { header: headerAt(this.context, revision) };
  }
}
