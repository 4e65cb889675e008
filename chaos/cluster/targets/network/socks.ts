/** The server's side of a SOCKS5 handshake (RFC 1928), for ports of this machine only. */
import type { Socket } from 'node:net';

const VERSION = 5;
const CONNECT = 1;
const IPV4 = 1;
const HOST_NAME = 3;
const NO_AUTHENTICATION = Buffer.of(VERSION, 0);
const SUCCEEDED = 0;
const NOT_ALLOWED = 2;

/** Returns the length of the request at the start of `bytes`, as far as they reveal it. */
function requestLength(bytes: Buffer): number {
  if (bytes[3] === HOST_NAME) return 7 + (bytes[4] ?? 0);
  return bytes[3] === IPV4 ? 10 : 22;
}

/** Returns the port that a request asks for, unless it is on another machine. */
function localPortOf(request: Buffer): number | undefined {
  const isLocal =
    request[3] === HOST_NAME
      ? /^(?:localhost|127\.[\d.]+)$/.test(request.subarray(5, -2).toString())
      : request[3] === IPV4 && request[4] === 127;
  return request[1] === CONNECT && isLocal ? request.readUInt16BE(request.length - 2) : undefined;
}

/**
 * Reads which port a client wants, and passes its route to `onRoute` with the socket paused. The
 * request is rejected if there is no such route.
 */
export function acceptSocks<Route>(
  socket: Socket,
  routeTo: (port: number | undefined) => Route | undefined,
  onRoute: (route: Route) => void,
): void {
  let bytes = Buffer.alloc(0);
  let isGreeted = false;
  const abandon = (): void => void socket.destroy();
  const onData = (chunk: Buffer): void => {
    bytes = Buffer.concat([bytes, chunk]);
    if (!isGreeted) {
      if (bytes[0] !== VERSION) return abandon();
      if (bytes.length < 2 + (bytes[1] ?? 0)) return;
      bytes = bytes.subarray(2 + bytes[1]!);
      isGreeted = true;
      socket.write(NO_AUTHENTICATION);
    }
    const length = requestLength(bytes);
    if (bytes.length < length) return;
    socket.off('data', onData).pause();
    const route = routeTo(localPortOf(bytes.subarray(0, length)));
    const reply = Buffer.of(VERSION, route ? SUCCEEDED : NOT_ALLOWED, 0, IPV4, 0, 0, 0, 0, 0, 0);
    if (route === undefined) {
      socket.end(reply).resume();
      return;
    }
    socket.off('end', abandon).write(reply);
    socket.unshift(bytes.subarray(length));
    onRoute(route);
  };
  socket.on('data', onData).on('end', abandon).on('error', abandon).resume();
}
