/**
 * Hands connections to a gRPC server, and lets their clients cancel any number of calls.
 *
 * nghttp2 takes a thousand cancellations for an attack, and ends the connection. Ordinary clients
 * get there, as etcd's cancels a stream for each `KeepAliveOnce`. Like etcd, a member limits the
 * work in progress instead. grpc-js has no option for this, so we use one of its private fields.
 * Node 26.0 stalls the connection in spite of it, which is why the package requires 26.1.
 */
import type { Socket } from 'node:net';
import { ServerCredentials, type Server } from '@grpc/grpc-js';

interface ServerInternals {
  readonly commonServerOptions: object;
}

/** The highest value that Node's options take. */
const UNLIMITED = 2 ** 32 - 1;

/** Returns a function that makes the server take over a connection. */
export function connectionTakerOf(server: Server): (socket: Socket) => void {
  const { commonServerOptions } = server as unknown as ServerInternals;
  Object.assign(commonServerOptions, { streamResetBurst: UNLIMITED, streamResetRate: UNLIMITED });
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  return (socket) => injector.injectConnection(socket);
}
