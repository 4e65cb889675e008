/**
 * The listening socket of the client port, which serves gRPC and plain HTTP as in etcd.
 *
 * Only HTTP/2 connections start with `PRI * HTTP/2.0`, so the first bytes decide which server gets
 * the socket. Those bytes are put back for that server to read (for HTTP/2, after `Http2Opening`
 * has rewritten them). `close` destroys every connection that has not been handed over.
 */
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { emptySettings, Http2Opening } from './http2Opening';

export interface ClientPortHandlers {
  /** Takes over a connection that speaks HTTP/2. */
  readonly grpc: (socket: Socket) => void;
  /** Takes over a connection that does not speak HTTP/2. */
  readonly http: (socket: Socket) => void;
}

export interface ListenAddress {
  readonly host: string;
  /** The port to listen on; 0 selects any free port. */
  readonly port: number;
}

/** Certificates as PEM. */
export interface ClientTls {
  readonly cert: Buffer;
  readonly key: Buffer;
  /** The CA of client certificates. */
  readonly ca?: Buffer | undefined;
  /** Requires clients to present a certificate signed by `ca`. Default false. */
  readonly clientCertAuth?: boolean | undefined;
}

const http2Preface = Buffer.from('PRI * HTTP/2.0');
/** A new connection that sends nothing for this long is closed. */
const FIRST_BYTES_TIMEOUT_MS = 10_000;
/** Idle time before TCP keep-alive probes a connection that has not sent a request yet. */
const KEEP_ALIVE_MS = 60_000;

export class ClientPort {
  private readonly pendingSockets = new Set<Socket>();

  private constructor(
    private readonly server: Server,
    private readonly handlers: ClientPortHandlers,
    private readonly firstBytesMs: number,
  ) {}

  /** Listens on `address`. Rejects with a descriptive error if it cannot be bound. */
  static async listen(
    address: ListenAddress,
    handlers: ClientPortHandlers,
    tls?: ClientTls,
    firstBytesMs = FIRST_BYTES_TIMEOUT_MS,
  ): Promise<ClientPort> {
    const server = tls === undefined ? createServer({ noDelay: true }) : tlsServer(tls);
    const port = new ClientPort(server, handlers, firstBytesMs);
    const event = tls === undefined ? 'connection' : 'secureConnection';
    server.on(event, (socket: Socket) => port.accept(socket));
    await listenOn(server, address);
    return port;
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  /** Stops accepting connections. */
  close(): void {
    this.server.close();
    for (const socket of this.pendingSockets) socket.destroy();
  }

  private accept(socket: Socket): void {
    let firstBytes: Buffer = Buffer.alloc(0);
    const stopReading = this.read(socket, (bytes) => {
      firstBytes = Buffer.concat([firstBytes, bytes]);
      const length = Math.min(firstBytes.length, http2Preface.length);
      const isPreface = firstBytes.subarray(0, length).equals(http2Preface.subarray(0, length));
      if (isPreface && length < http2Preface.length) return;
      stopReading();
      if (isPreface) this.awaitFirstRequest(socket, firstBytes);
      else this.handOver(socket, firstBytes, this.handlers.http);
    });
    socket.setTimeout(this.firstBytesMs);
  }

  /** Waits for the first request without a timeout; TCP keep-alive detects dead clients. */
  private awaitFirstRequest(socket: Socket, firstBytes: Buffer): void {
    const opening = new Http2Opening();
    socket.setKeepAlive(true, KEEP_ALIVE_MS);
    socket.write(emptySettings);
    const feed = (bytes: Buffer): void => {
      const { reply, handOver } = opening.feed(bytes);
      if (reply.length > 0) socket.write(reply);
      if (handOver === undefined) return;
      stopReading();
      this.handOver(socket, handOver, this.handlers.grpc);
    };
    const stopReading = this.read(socket, feed);
    feed(firstBytes);
  }

  private handOver(socket: Socket, bytes: Buffer, handler: (socket: Socket) => void): void {
    socket.unshift(bytes);
    handler(socket);
  }

  /** Passes received bytes to `onData` until the returned function is called or the socket ends. */
  private read(socket: Socket, onData: (bytes: Buffer) => void): () => void {
    const onReadable = (): void => {
      const bytes = socket.read() as Buffer | null;
      if (bytes !== null) onData(bytes);
    };
    const destroy = (): void => {
      socket.destroy();
    };
    // A listener that stayed would keep `onData`, and all that it has buffered, until the close.
    const stopReading = (): void => {
      this.pendingSockets.delete(socket);
      socket
        .off('close', stopReading)
        .off('readable', onReadable)
        .off('end', destroy)
        .off('error', destroy)
        .off('timeout', destroy);
      socket.setTimeout(0);
    };
    this.pendingSockets.add(socket);
    socket
      .on('readable', onReadable)
      .on('end', destroy)
      .on('error', destroy)
      .on('timeout', destroy)
      .on('close', stopReading);
    return stopReading;
  }
}

function tlsServer({ cert, key, ca, clientCertAuth = false }: ClientTls): Server {
  const verifyOptions = { requestCert: clientCertAuth, rejectUnauthorized: clientCertAuth };
  const ALPNProtocols = ['h2', 'http/1.1'];
  return createTlsServer({ cert, key, ca, ...verifyOptions, ALPNProtocols, noDelay: true });
}

/** Listens, or rejects with an error that names the address and the reason. */
export function listenOn(server: Server, { host, port }: ListenAddress): Promise<void> {
  return new Promise((resolve, reject) => {
    const onError = (error: NodeJS.ErrnoException): void => {
      const address = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
      reject(new Error(`cannot listen on ${address}: ${reasonOf(error)}`));
    };
    server.once('error', onError);
    server.listen(port, host, () => {
      server.off('error', onError);
      resolve();
    });
  });
}

function reasonOf(error: NodeJS.ErrnoException): string {
  if (error.code === 'EADDRINUSE') return 'the port is in use (EADDRINUSE)';
  if (error.code === 'EACCES') return 'permission denied (EACCES)';
  return error.message;
}
