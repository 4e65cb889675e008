/**
 * Streams a range in chunks, so that neither side has to hold the whole result.
 *
 * All chunks are read at one revision, by default that of the first chunk. The last chunk has the
 * count, `more` and the header, with the latest revision at the start of the stream. Compacting
 * that revision fails the stream, so a partial result never looks complete. The chunk size adapts
 * towards the request size limit.
 */
import type { ServerWritableStream } from '@grpc/grpc-js';
import type { Handles } from '../../../base/helpers/handles';
import type { RangeRequest as WireRange, RangeStreamResponse } from '../../../api';
import type { Login, RangeRequest, RevisionFilter } from '../../kv/types';
import { checkRange } from '../../kv/validate';
import { serviceRejections, Unimplemented } from '../errors';
import { rangeFromWire } from './fromWire';
import { headerAt } from './handler';
import type { ServiceContext } from './serviceContext';
import { checkKeys } from './logins';
import { writeAndFlush } from './serverStreaming';
import { rangeToWire } from './toWire';

type StreamCall = ServerWritableStream<WireRange, RangeStreamResponse>;

const FIRST_CHUNK_KEYS = 10;

export async function sendRange(
  context: ServiceContext,
  call: StreamCall,
  login: Login | undefined,
): Promise<void> {
  const { backend, limits } = context;
  const { request: wire } = call;
  if (!wire.serializable && backend.isLearner) throw serviceRejections.learner();
  const request = rangeFromWire(wire);
  checkRange(request);
  checkStreamable(request);
  if (!wire.serializable) await backend.linearizableRead();
  checkKeys(context, login, { kind: 'range', key: request.key, rangeEnd: request.rangeEnd });
  let { key, revision } = request;
  let keysLeft = request.limit > 0 ? request.limit : Infinity;
  let chunkKeys = FIRST_CHUNK_KEYS;
  let headerRevision: number | undefined;
  let sentKeys = 0;
  for (;;) {
    const limit = Math.min(chunkKeys, keysLeft);
    const isWanted = (): boolean => !call.cancelled;
    const chunk = await backend.view.range({ ...request, key, revision, limit }, { isWanted });
    const { kvs, more, count } = chunk.result;
    headerRevision ??= chunk.revision;
    if (revision <= 0) revision = headerRevision;
    keysLeft -= kvs.length;
    const isLast = !more || keysLeft <= 0 || request.countOnly;
    const fullResponse = rangeToWire(headerAt(context, headerRevision), chunk.result);
    const rangeResponse = isLast
      ? { ...fullResponse, count: BigInt(sentKeys + count) }
      : { ...fullResponse, header: undefined, more: false, count: 0n };
    const response = { rangeResponse };
    await writeAndFlush(call, response);
    if (isLast || call.cancelled) return;
    sentKeys += kvs.length;
    key = `${kvs.at(-1)!.key}\0`;
    const bytes = kvs.reduce((sum, { key: name, value }) => sum + name.length + value.length, 0);
    chunkKeys = nextChunkKeys(chunkKeys, bytes, limits.requestBytesMax);
  }
}

type Streamed = 'key' | 'rangeEnd' | 'limit' | 'revision' | 'keysOnly' | 'countOnly';
type Rejected = 'sortOrder' | 'sortTarget' | RevisionFilter;

/** Throws for a custom sort order or revision filters: chunks are read in key order only. */
function checkStreamable(request: Handles<RangeRequest, Streamed | Rejected>): void {
  const { sortOrder, sortTarget } = request;
  const isKeyOrder = sortOrder === 'none' || (sortOrder === 'ascend' && sortTarget === 'key');
  if (!isKeyOrder) throw new Unimplemented('RangeStream with a custom sort order');
  const revisionFilters = [
    request.minModRevision,
    request.maxModRevision,
    request.minCreateRevision,
    request.maxCreateRevision,
  ];
  if (revisionFilters.some((bound) => bound !== 0)) {
    throw new Unimplemented('RangeStream with revision filters');
  }
}

function nextChunkKeys(keys: number, bytes: number, targetBytes: number): number {
  if (bytes < targetBytes / 2) return keys * 2;
  return bytes > targetBytes * 2 ? Math.max(1, Math.floor(keys / 2)) : keys;
}
