/** Maps each `{ f, key, value }` request to its RPC and message, and converts the response. */
import { KVService, LeaseService } from '../../api';
import type { EtcdRequest, OutputOf } from '../../history';
import type { AnyResponse, CallSettings, Connection, Method } from './connection';
import { keepAliveOnce, streamedRange } from './streams';
import { toText } from './keys';
import type { RequestOutcome } from './outcome';
import { fromInt64, fromWire, toWire } from './wire';

/** An RPC with one request and one response, sent as a unary call or on a stream. */
export interface Rpc<Message, Response> {
  readonly path: string;
  send(to: Connection, message: Message, settings: CallSettings): Promise<RequestOutcome<Response>>;
}

export function unary<Message, Response extends AnyResponse>(
  method: Method<Message, Response>,
): Rpc<Message, Response> {
  return { path: method.path, send: (to, message, settings) => to.call(method, message, settings) };
}

const rangeStream = { path: KVService.rangeStream.path, send: streamedRange };
const keepAlive = { path: LeaseService.leaseKeepAlive.path, send: keepAliveOnce };

type Send<Result> = <Message, Response>(
  rpc: Rpc<Message, Response>,
  message: Message,
  outputOf: (response: Response) => OutputOf,
) => Result;

export function exchange<Result>(request: EtcdRequest, send: Send<Result>): Result {
  switch (request.f) {
    case 'range':
      return send(unary(KVService.range), toWire.range(request.key, request.value), fromWire.range);
    case 'rangeStream':
      return send(rangeStream, toWire.range(request.key, request.value), fromWire.range);
    case 'put':
      return send(unary(KVService.put), toWire.put(request.key, request.value), fromWire.put);
    case 'delete': {
      const message = toWire.delete(request.key, request.value);
      return send(unary(KVService.deleteRange), message, fromWire.delete);
    }
    case 'txn':
      return send(unary(KVService.txn), toWire.txn(request.value), fromWire.txn);
    case 'compact': {
      const { revision, physical = false } = request.value;
      return send(unary(KVService.compact), { revision: BigInt(revision), physical }, () => ({}));
    }
    case 'leaseGrant': {
      const { lease = 0, ttlSeconds } = request.value;
      const message = { ID: BigInt(lease), TTL: BigInt(ttlSeconds) };
      return send(unary(LeaseService.leaseGrant), message, ({ ID, TTL }) => ({
        lease: String(ID),
        ttlSeconds: fromInt64(TTL),
      }));
    }
    case 'leaseRevoke':
      return send(unary(LeaseService.leaseRevoke), { ID: BigInt(request.value.lease) }, () => ({}));
    case 'leaseKeepAlive':
      return send(keepAlive, { ID: BigInt(request.value.lease) }, ({ TTL }) => ({
        ttlSeconds: fromInt64(TTL),
      }));
    case 'leaseTimeToLive': {
      const { lease, keys = false } = request.value;
      return send(unary(LeaseService.leaseTimeToLive), { ID: BigInt(lease), keys }, (response) => ({
        ttlSeconds: fromInt64(response.TTL),
        grantedTtlSeconds: fromInt64(response.grantedTTL),
        ...((keys || response.keys.length > 0) && { keys: response.keys.map(toText) }),
      }));
    }
    case 'leaseLeases':
      return send(unary(LeaseService.leaseLeases), {}, ({ leases }) => ({
        leases: leases.map(({ ID }) => String(ID)),
      }));
  }
}
