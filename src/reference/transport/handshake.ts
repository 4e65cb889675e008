/**
 * The peer handshake. The dialing member sends its id, the expected peer id, the cluster id and its
 * addresses; the peer accepts, or rejects it with a reason. This keeps two clusters with mixed-up
 * addresses from ever exchanging Raft messages.
 */
import type { NodeId } from '../raft/types';
import { ByteReader, CorruptData } from '../bytes/byteReader';
import { ByteWriter } from '../bytes/byteWriter';
import { readEndpoints, writeEndpoints, type PeerEndpoint } from './peerEndpoint';

const HELLO_MAGIC = 0x52435031;
/** Maximum size of a handshake request or response. */
export const HANDSHAKE_BYTES_MAX = 1024;
const CLUSTER_ID_BYTES_MAX = 256;
/** Limit on the length of a rejection reason, which leaves enough room for the voter ids. */
const REASON_BYTES_MAX = 512;
/** Magic numbers of the queries that a non-member sends instead of a handshake request. */
const QUERY_MAGIC = 0x52435051;
const HASH_QUERY_MAGIC = 0x52435048;
/** The rejection reason sent to a removed member. Member ids are never reused. */
export const REMOVED_REASON = 'this member was removed from the cluster';

/** The reason why a handshake is rejected. */
export interface HandshakeRejection {
  readonly reason: string;
  /** The current voters if the rejected member was removed; otherwise empty. */
  readonly voters: readonly NodeId[];
}

export interface Hello {
  readonly clusterId: string;
  readonly from: NodeId;
  readonly to: NodeId;
  /** Addresses at which a receiver that does not know the sender can dial back. May be empty. */
  readonly endpoints: readonly PeerEndpoint[];
}

export function encodeHello(hello: Hello): Uint8Array {
  const id = new TextEncoder().encode(hello.clusterId);
  if (id.length > CLUSTER_ID_BYTES_MAX) {
    throw new RangeError(`cluster id too long: ${id.length} > ${CLUSTER_ID_BYTES_MAX} bytes`);
  }
  const writer = new ByteWriter();
  writer.uint32(HELLO_MAGIC);
  writer.varint(hello.from);
  writer.varint(hello.to);
  writer.bytes(id);
  writeEndpoints(writer, hello.endpoints);
  return writer.finish();
}

export type PeerQuery =
  /** Requests the member list. */
  | { readonly kind: 'members' }
  /** Requests the hash of the keys at a revision. */
  | { readonly kind: 'hashKv'; readonly revision: number };

export function encodeQuery(query: PeerQuery): Uint8Array {
  const writer = new ByteWriter();
  if (query.kind === 'members') writer.uint32(QUERY_MAGIC);
  else {
    writer.uint32(HASH_QUERY_MAGIC);
    writer.varint(query.revision);
  }
  return writer.finish();
}

/** Decodes a query; undefined if the frame is not one. Throws CorruptData if it is truncated. */
export function decodeQuery(frame: Uint8Array): PeerQuery | undefined {
  if (frame.length < 4) return undefined;
  const reader = new ByteReader(frame);
  const magic = reader.uint32();
  if (magic === QUERY_MAGIC && frame.length === 4) return { kind: 'members' };
  if (magic !== HASH_QUERY_MAGIC) return undefined;
  const query = { kind: 'hashKv', revision: reader.varint() } as const;
  reader.finish();
  return query;
}

/** Decodes a handshake request. Throws CorruptData for malformed input. */
export function decodeHello(frame: Uint8Array): Hello {
  const reader = new ByteReader(frame);
  if (reader.uint32() !== HELLO_MAGIC) throw new CorruptData('not a peer handshake');
  const from = reader.varint();
  const to = reader.varint();
  const clusterId = new TextDecoder().decode(reader.view(reader.varint()));
  const endpoints = readEndpoints(reader);
  reader.finish();
  return { clusterId, from, to, endpoints };
}

/** Encodes the handshake response. An undefined `rejection` accepts the connection. */
export function encodeHelloReply(rejection: HandshakeRejection | undefined): Uint8Array {
  const { reason, voters } = rejection ?? { reason: '', voters: [] };
  const text = new TextEncoder().encode(reason).subarray(0, REASON_BYTES_MAX);
  const writer = new ByteWriter();
  writer.uint32(HELLO_MAGIC);
  writer.bytes(text);
  if (rejection !== undefined) writer.varint(voters.length);
  for (const id of voters) writer.varint(id);
  return writer.finish();
}

/** Decodes a handshake response: the rejection, or undefined if accepted. Throws CorruptData. */
export function decodeHelloReply(frame: Uint8Array): HandshakeRejection | undefined {
  const reader = new ByteReader(frame);
  if (reader.uint32() !== HELLO_MAGIC) throw new CorruptData('invalid handshake response');
  const reason = new TextDecoder().decode(reader.view(reader.varint()));
  const isAccepted = reason === '';
  const voters: NodeId[] = [];
  for (let left = isAccepted ? 0 : reader.varint(); left > 0; left--) voters.push(reader.varint());
  reader.finish();
  return isAccepted ? undefined : { reason, voters };
}

/** Returns why this member rejects a handshake request, or undefined to accept it. */
export function rejectionOf(
  hello: Hello,
  self: { clusterId: string; id: NodeId; removed: ReadonlyMap<NodeId, readonly NodeId[]> },
): HandshakeRejection | undefined {
  const reject = (reason: string): HandshakeRejection => ({ reason, voters: [] });
  if (hello.clusterId !== self.clusterId) {
    return reject(`this is cluster ${self.clusterId}, not ${hello.clusterId}`);
  }
  if (hello.to !== self.id) return reject(`this is member ${self.id}, not ${hello.to}`);
  const voters = self.removed.get(hello.from);
  if (voters !== undefined) return { reason: REMOVED_REASON, voters };
  if (hello.from === self.id) return reject(`member ${hello.from} cannot connect to itself`);
  return undefined;
}
