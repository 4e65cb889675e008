/**
 * The KV service. Reads are served from the local state; writes go through the log.
 *
 * A read is linearizable unless it is marked `serializable`: it waits until this member has applied
 * all entries committed before it arrived. Requests are validated in etcd's order before they are
 * proposed, so an invalid request costs no log entry.
 */
import type { UntypedServiceImplementation } from '@grpc/grpc-js';
import { KVService, type RangeRequest, type RangeStreamResponse } from '../../../api';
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
  unaryHandlers,
  type UnaryMethods,
} from './handler';
import type { ServiceContext } from './serviceContext';
import { checkKeys } from './logins';
import { proposeCommand } from './proposing';
import { sendRange } from './rangeStream';
import { serverStreaming } from './serverStreaming';
import { deleteRangeToWire, txnToWire } from './toWire';
import { decodePutRequest } from './wireReader';
import { RangeWriter } from './rangeWriter';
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
  return {
    ...unaryHandlers(context, methods, (name) => ({ onLearner: name === 'range' })),
    rangeStream: serverStreaming<RangeRequest, RangeStreamResponse>(context, (call, login) =>
      sendRange(context, call, login),
    ),
  };
}

const methods: UnaryMethods<typeof kvMethods> = {
  async range(context, wire, login, isWanted) {
    const { backend } = context;
    if (!wire.serializable && backend.isLearner) throw serviceRejections.learner();
    const request = rangeFromWire(wire);
    checkRange(request);
    if (!wire.serializable) await backend.linearizableRead();
    checkKeys(context, login, { kind: 'range', key: request.key, rangeEnd: request.rangeEnd });
    const writer = new RangeWriter(request.rangeEnd === '' ? undefined : context.bufferPool);
    const { revision, result } = await backend.view.range(request, { isWanted, sink: writer });
    writer.finish(encodedHeaderAt(context, revision), result);
    return writer;
  },

  async put(context, { message, bytes }, login) {
    const request = putFromWire(message);
    checkPut(request);
    const command = { kind: 'put', request } as const;
    const { result, revision } = await proposeCommand(context, command, bytes, login);
    return encodePutResponse(encodedHeaderAt(context, revision), result);
  },

  async deleteRange(context, { message, bytes }, login) {
    const request = deleteRangeFromWire(message);
    checkDeleteRange(request);
    const command = { kind: 'deleteRange', request } as const;
    const { result, revision } = await proposeCommand(context, command, bytes, login);
    return deleteRangeToWire(headerAt(context, revision), result);
  },

  async txn(context, { message, bytes }, login) {
    const { backend, limits } = context;
    const request = txnFromWire(message);
    checkTxn(request, limits.txnOpsMax);
    if (isReadOnlyTxn(request)) {
      if (!isSerializableTxn(message)) await backend.linearizableRead();
      checkKeys(context, login, { kind: 'readTxn', request });
      const { view } = backend;
      const { revision } = view;
      return txnToWire(headerAt(context, revision), view.readTxn(request), revision);
    }
    const command = { kind: 'txn', request } as const;
    const { result, revision, before } = await proposeCommand(context, command, bytes, login);
    return txnToWire(headerAt(context, revision), result, before);
  },

  async compact(context, wire, login) {
    const request = { revision: toNumber(wire.revision), physical: wire.physical };
    const { revision } = await proposeCommand(context, { kind: 'compact', request }, 0, login);
    return { header: headerAt(context, revision) };
  },
};
