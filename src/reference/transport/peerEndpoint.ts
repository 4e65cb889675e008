/** Peer addresses and their wire encoding. */
import type { NodeId } from '../raft/types';
import type { ByteReader } from '../bytes/byteReader';
import type { ByteWriter } from '../bytes/byteWriter';

export interface PeerEndpoint {
  readonly host: string;
  readonly port: number;
  /** Whether the endpoint is dialed with TLS. Default false. */
  readonly tls?: boolean | undefined;
}

export interface PeerAddress extends PeerEndpoint {
  readonly id: NodeId;
  /** Alternative endpoints. Successive dials rotate through all of them. */
  readonly others?: readonly PeerEndpoint[] | undefined;
}

/** Limit on an encoded endpoint list, which fits two maximal host names. The rest is omitted. */
const LIST_BYTES_MAX = 600;
/** Encoded size of an endpoint apart from its host: the host length, the port and a flag. */
const OVERHEAD_BYTES_MAX = 8;
const ENDPOINT_BYTES_MIN = 4;

/** Returns all endpoints of a peer in dialing order. */
export function endpointsOf(address: PeerAddress): readonly PeerEndpoint[] {
  return [address, ...(address.others ?? [])];
}

export function sameAddress(a: PeerAddress, b: PeerAddress): boolean {
  const serialize = (address: PeerAddress): string =>
    JSON.stringify(endpointsOf(address).map(({ host, port, tls = false }) => [host, port, tls]));
  return serialize(a) === serialize(b);
}

export function writeEndpoints(writer: ByteWriter, endpoints: readonly PeerEndpoint[]): void {
  let remaining = LIST_BYTES_MAX;
  const fitting = endpoints
    .map(({ host, port, tls = false }) => ({ name: new TextEncoder().encode(host), port, tls }))
    .filter(({ name }) => (remaining -= name.length + OVERHEAD_BYTES_MAX) >= 0);
  writer.varint(fitting.length);
  for (const { name, port, tls } of fitting) {
    writer.bytes(name);
    writer.varint(port);
    writer.byte(tls ? 1 : 0);
  }
}

/** Reads a list of endpoints and skips those that a socket would reject. Throws CorruptData. */
export function readEndpoints(reader: ByteReader): readonly PeerEndpoint[] {
  const endpoints = reader.list(() => {
    const host = new TextDecoder().decode(reader.view(reader.varint()));
    return { host, port: reader.varint(), tls: reader.flag() };
  }, ENDPOINT_BYTES_MIN);
  return endpoints.filter(({ host, port }) => {
    return /^[\w.:%-]+$/.test(host) && port >= 1 && port <= 65_535;
  });
}
