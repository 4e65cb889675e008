/**
 * Queries a peer before this member participates in the cluster. A joining member learns the
 * cluster and its own id this way, and a starting member compares its state with its peers'.
 */
import { FrameParser, frameHeader } from './frames';
import { encodeQuery, type PeerQuery } from './handshake';
import type { PeerEndpoint } from './peerEndpoint';
import { dialPeer, type PeerTls } from './peerSockets';

const RESPONSE_BYTES_MAX = 1024 * 1024;

/** Resolves with the response bytes. Rejects on a timeout, a socket error or an abort. */
export function queryPeer(
  query: PeerQuery,
  endpoint: PeerEndpoint,
  tls: PeerTls | undefined,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const request = encodeQuery(query);
    const socket = dialPeer(endpoint, tls, () => {
      socket.write(frameHeader(request.length));
      socket.write(request);
    });
    const fail = (reason: string): void => {
      socket.destroy();
      reject(new Error(reason));
    };
    const onAbort = (): void => fail('query canceled: other peers already responded');
    signal?.addEventListener('abort', onAbort);
    const parser = new FrameParser(RESPONSE_BYTES_MAX);
    socket.setTimeout(timeoutMs, () => fail(`no response within ${timeoutMs} ms`));
    socket.on('error', (error) => fail(error.message));
    socket.on('close', () => {
      signal?.removeEventListener('abort', onAbort);
      fail('the peer closed the connection');
    });
    socket.on('data', (chunk: Buffer) => {
      try {
        parser.push(chunk, (frame) => {
          resolve(frame.slice());
          socket.destroy();
        });
      } catch (error) {
        fail((error as Error).message);
      }
    });
  });
}
