/** Peer messages must arrive unchanged, wherever the byte stream is split. */
import fc from 'fast-check';
import { assertSame } from '../checks/assertions';
import { concatBuffers, peerMessage } from '../storage/peerMessages';
import { crc32 } from '../../src/reference/storage/crc32';
import { decodePeerMessage, encodeFrame } from '../../src/reference/transport/codec';
import { FRAME_HEADER_BYTES, FrameParser } from '../../src/reference/transport/frames';
import type { PeerMessage } from '../../src/reference/transport/transport';
import { propertyCheck } from '../checks/check';

const claim = { check: 'wire', sentence: 'A message between members arrives as it was sent.' };
const RUNS = 10;

const inputs = fc.tuple(
  fc.array(peerMessage, { minLength: 1, maxLength: 4 }),
  fc.array(fc.integer({ min: 1, max: 400 }), { minLength: 1, maxLength: 4 }),
);

export const checkWire = propertyCheck(claim, inputs, ([sent, cuts]) => send(sent, cuts), RUNS);

function send(sent: readonly PeerMessage[], cuts: readonly number[]): void {
  const frames = sent.map((message) => concatBuffers(encodeFrame(message, crc32)));
  const stream = concatBuffers(frames);
  // Set the frame size limit to exactly the longest frame.
  const bytesMax = Math.max(...frames.map(({ length }) => length)) - FRAME_HEADER_BYTES;
  const parser = new FrameParser(bytesMax);
  const received: PeerMessage[] = [];
  for (let offset = 0, n = 0; offset < stream.length; n++) {
    const end = offset + cuts[n % cuts.length]!;
    parser.push(stream.subarray(offset, end), (frame) =>
      received.push(decodePeerMessage(new Uint8Array(frame))),
    );
    offset = end;
  }
  assertSame('the list of received messages', received, sent);
}
