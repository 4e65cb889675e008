/**
 * Hands connections to a gRPC server, and lets their clients cancel any number of calls.
 *
 * nghttp2 takes a thousand cancellations for an attack, and ends the connection. Ordinary clients
 * get there, as etcd's cancels a stream for each `KeepAliveOnce`. Like etcd, a member limits the
 * work in progress instead. grpc-js has no option for this, so we use two of its private fields.
 */
import type { Http2Server, ServerHttp2Session, ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { ServerCredentials, type Server } from '@grpc/grpc-js';
import { withoutResets } from './resetFilter';

interface ServerInternals {
  readonly commonServerOptions: object;
  readonly http2Servers: ReadonlyMap<Http2Server, unknown>;
}

/** The highest value that Node's options take. */
const UNLIMITED = 2 ** 32 - 1;

function hasResetOptions(): boolean {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  return major > 22 || (major === 22 && minor >= 10);
}

/** Returns a function that makes the server take over a connection. */
export function connectionTakerOf(server: Server): (socket: Socket) => void {
  const { commonServerOptions, http2Servers } = server as unknown as ServerInternals;
  Object.assign(commonServerOptions, { streamResetBurst: UNLIMITED, streamResetRate: UNLIMITED });
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  if (hasResetOptions()) return (socket) => injector.injectConnection(socket);
  const [http2Server] = http2Servers.keys();
  return (socket) => {
    const streams = new OpenStreams();
    // The session is created at once, so this listener gets the one of this socket.
    http2Server!.once('session', (session) => streams.follow(session));
    injector.injectConnection(withoutResets(socket, (id) => streams.cancel(id)));
  };
}

/** The streams of one session by their ids. */
class OpenStreams {
  private readonly streams = new Map<number, ServerHttp2Stream>();
  /** The streams whose reset has overtaken their request, which still waits in a buffer. */
  private readonly canceledEarly = new Set<number>();
  private lastId = 0;

  follow(session: ServerHttp2Session): void {
    session.on('stream', (stream) => {
      const id = stream.id!;
      this.lastId = id;
      if (this.canceledEarly.has(id)) stream.destroy();
      else
        this.streams.set(
          id,
          stream.once('close', () => this.streams.delete(id)),
        );
      for (const early of this.canceledEarly) if (early <= id) this.canceledEarly.delete(early);
    });
  }

  cancel(id: number): void {
    if (id > this.lastId) this.canceledEarly.add(id);
    else this.streams.get(id)?.destroy();
  }
}
