/** A raw keep-alive stream that carries many renewals, as the streams of etcd's own clients do. */
import type { ServiceError } from '@grpc/grpc-js';
import { LeaseService, type LeaseKeepAliveResponse } from '../api';
import type { CallSettings, Connection } from './connection';
import { BLOCKED_PREFIX, type RequestGate } from './requestGate';

export interface KeepAliveHandlers {
  /** Called for every response. The TTL is 0 if the lease does not exist. */
  onResponse(lease: string, ttlSeconds: number): void;
  /** Called at least once when the stream ends. */
  onEnd(error: string): void;
}

export interface KeepAliveStream {
  renew(lease: string): void;
  close(): void;
}

export function openKeepAliveStream(
  connection: Connection,
  { metadata }: CallSettings,
  handlers: KeepAliveHandlers,
  gate: RequestGate | undefined,
): KeepAliveStream {
  const { leaseKeepAlive } = LeaseService;
  const { stream } = connection.stream(leaseKeepAlive, { metadata });
  stream.on('data', ({ ID, TTL }: LeaseKeepAliveResponse) => {
    handlers.onResponse(String(ID), Number(TTL));
  });
  stream.on('error', (error: ServiceError) => handlers.onEnd(error.details));
  stream.on('end', () => handlers.onEnd('ended by the server'));
  return {
    renew: (lease) => {
      const request = { ID: BigInt(lease) };
      const refusal = gate?.admit(leaseKeepAlive.path, request).refusal;
      if (refusal === undefined) stream.write(request);
      else handlers.onEnd(`${BLOCKED_PREFIX}: ${refusal}`);
    },
    close: () => stream.cancel(),
  };
}
