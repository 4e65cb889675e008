/** However a client's bytes are split, the scanner takes out exactly the resets over the limit. */
import fc from 'fast-check';
import { FrameType, PREFACE_BYTES } from './http2Frames';
import { ResetScanner } from './resetFilter';

function frame(type: number, streamId: number, payloadBytes: number): Buffer {
  // A payload that is full of the type of a reset must not be mistaken for one.
  const bytes = Buffer.alloc(9 + payloadBytes, FrameType.reset);
  bytes.writeUIntBE(payloadBytes, 0, 3);
  bytes[3] = type;
  bytes.writeUInt32BE(streamId, 5);
  return bytes;
}

const LAST_OPENED = 5;
const opening = Buffer.concat([
  Buffer.alloc(PREFACE_BYTES),
  frame(FrameType.headers, LAST_OPENED, 0),
  ...Array.from({ length: 900 }, () => frame(FrameType.reset, 1, 4)),
]);
const frames = fc.array(
  fc.record({
    type: fc.constantFrom(0, FrameType.reset, FrameType.ping),
    streamId: fc.nat(7),
    payloadBytes: fc.constantFrom(0, 4, 4, 20),
  }),
);

it('the scanner passes all frames but the later valid resets, which it reports in order', () => {
  fc.assert(
    fc.property(frames, fc.array(fc.integer({ min: 1, max: 30 })), (drawn, chunkSizes) => {
      let passed: Buffer = Buffer.alloc(0);
      const resets: [id: number, passedBytes: number][] = [];
      const scanner = new ResetScanner(
        (bytes) => (passed = Buffer.concat([passed, bytes])),
        (id) => resets.push([id, passed.length]),
      );
      let [sent, expected] = [Buffer.alloc(0), opening];
      const expectedResets: typeof resets = [];
      for (const { type, streamId, payloadBytes } of drawn) {
        const bytes = frame(type, streamId, payloadBytes);
        sent = Buffer.concat([sent, bytes]);
        const isValid = payloadBytes === 4 && streamId > 0 && streamId <= LAST_OPENED;
        if (type === FrameType.reset && isValid) expectedResets.push([streamId, expected.length]);
        else expected = Buffer.concat([expected, bytes]);
      }
      scanner.feed(opening);
      for (const size of [...chunkSizes, Infinity]) {
        scanner.feed(sent.subarray(0, size));
        sent = sent.subarray(size);
      }
      expect(passed.equals(expected)).toBe(true);
      expect(resets).toEqual(expectedResets);
    }),
  );
});
