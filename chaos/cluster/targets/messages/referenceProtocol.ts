/**
 * A proxy for the peer protocol of the reference store. The sender dials, greets, and then writes
 * frames. Tests compare this decoder with the store's encoder in src/reference/transport.
 */
import type { Readable } from 'node:stream';

import type { MessageKind } from '../intercepted';
import { FrameSplitter, VarintReader, type MessageRouter, type WireMessage } from './frames';

const HEADER_BYTES = 4;
const frameFormat = {
  headerBytes: HEADER_BYTES,
  bodyBytes: (header: Buffer) => header.readUInt32LE(),
};
/** The magic number that follows the length of the first frame. */
const HELLO = Buffer.from('1PCR');
const HELLO_END = HEADER_BYTES + HELLO.length;
/** A frame continues with a checksum, the format's version, its kind and the message's type. */
const offsets = { version: 8, kind: 9, type: 10, flags: 11 };
const VERSION = 1;
const RAFT_KIND = 0;
const kindsByNumber: readonly (MessageKind | undefined)[] = [
  'propose',
  'append',
  'appendResponse',
  'vote',
  'voteResponse',
  'preVote',
  'preVoteResponse',
  'heartbeat',
  'heartbeatResponse',
  undefined,
  'readIndex',
  'readIndexResponse',
];
const REJECT_FLAG = 1 << 8;

/** Whether a connection that starts with these bytes carries this protocol. */
export function isReferenceGreeting(start: Buffer): boolean {
  return start.subarray(HEADER_BYTES, HELLO_END).equals(HELLO);
}

/** Decodes a frame. Returns undefined for pings and for everything else that always passes. */
export function decodeReferenceFrame(frame: Buffer): WireMessage | undefined {
  if (frame[offsets.version] !== VERSION || frame[offsets.kind] !== RAFT_KIND) return undefined;
  const kind = kindsByNumber[frame[offsets.type]!];
  if (kind === undefined) return undefined;
  const reader = new VarintReader(frame, offsets.flags);
  const flags = Number(reader.next());
  const optional = (bit: number): number => (flags & (1 << bit) ? Number(reader.next()) : 0);
  return {
    kind,
    from: reader.next(),
    to: reader.next(),
    term: optional(0),
    logTerm: optional(1),
    index: optional(2),
    commit: optional(3),
    isRejection: (flags & REJECT_FLAG) !== 0,
  };
}

/** Returns the filter for the bytes that the dialling member writes to `receiver`. */
export function referenceFilter(router: MessageRouter, receiver: Readable): FrameSplitter {
  let hasGreeted = false;
  const splitter: FrameSplitter = new FrameSplitter(frameFormat, (frame) => {
    const message = hasGreeted ? decodeReferenceFrame(frame) : undefined;
    if (message) return router.route(message, frame, () => splitter.forward(frame));
    splitter.forward(frame);
    if (hasGreeted) return;
    hasGreeted = true;
    const reader = new VarintReader(frame, HELLO_END);
    // Late messages must not be spent on an attempt to reach a member that is down.
    receiver.once('data', () => router.open(reader.next(), reader.next(), splitter));
  });
  return splitter;
}
