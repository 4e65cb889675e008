/** Handling of the first frames of an HTTP/2 connection must not depend on how they are split. */
import fc from 'fast-check';
import { Http2Opening } from '../../src/reference/server/services/http2Opening';
import { assertSame } from '../checks/assertions';
import { propertyCheck } from '../checks/check';

const claim = {
  check: 'openings',
  sentence: 'An HTTP/2 connection opens the same way however its first bytes are split.',
};
const RUNS = 10;
const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
const ACK = 1;
const END_HEADERS = 4;

/** Builds a frame: DATA and HEADERS on stream 1, all other types on stream 0. */
function frame(type: number, flags: number, payload: Uint8Array): Buffer {
  const head = Buffer.alloc(9);
  head.writeUIntBE(payload.length, 0, 3);
  head[3] = type;
  head[4] = flags;
  head[8] = type <= 1 ? 1 : 0;
  return Buffer.concat([head, payload]);
}

/** Builds a HEADERS frame with a literal `:authority` and an indexed `:method`. */
function request(authority: string): Buffer {
  const block = [Buffer.of(0x83, 0x41, authority.length), Buffer.from(authority)];
  return frame(1, END_HEADERS, Buffer.concat(block));
}

const frames = fc.oneof(
  fc.constant(frame(4, 0, Buffer.of(0, 3, 0, 0, 0, 100))),
  fc.constant(frame(4, ACK, Buffer.alloc(0))),
  fc.constant(frame(8, 0, Buffer.of(0, 0, 1, 0))),
  fc.uint8Array({ minLength: 8, maxLength: 8 }).map((payload) => frame(6, 0, payload)),
  fc.constantFrom('a', 'http://127.0.0.1:2379').map(request),
  fc.uint8Array({ maxLength: 30 }).map((payload) => frame(0, 0, payload)),
);

const inputs = fc.tuple(
  fc.array(frames, { minLength: 1, maxLength: 8 }),
  fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1, maxLength: 4 }),
);

export const checkOpenings = propertyCheck(claim, inputs, run, RUNS);

function run([list, cuts]: readonly [readonly Buffer[], readonly number[]]): void {
  const stream = Buffer.concat([preface, ...list]);
  assertSame('the output for split input', open(stream, cuts), open(stream, [stream.length]));
}

/** Returns the bytes sent to the client and all bytes passed on to the server. */
function open(stream: Buffer, cuts: readonly number[]) {
  const opening = new Http2Opening();
  const replies: Buffer[] = [];
  for (let offset = 0, n = 0; offset < stream.length; n++) {
    const end = offset + cuts[n % cuts.length]!;
    const { reply, handOver } = opening.feed(stream.subarray(offset, end));
    replies.push(reply);
    offset = end;
    if (handOver === undefined) continue;
    return {
      replies: Buffer.concat(replies),
      read: Buffer.concat([handOver, stream.subarray(offset)]),
    };
  }
  return { replies: Buffer.concat(replies), read: undefined };
}
