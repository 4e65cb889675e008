/** A range streamed during concurrent writes must return each key once, all at one revision. */
import { EventEmitter } from 'node:events';
import { Metadata } from '@grpc/grpc-js';
import fc from 'fast-check';
import type { KeyValue, RangeStreamResponse } from '../../src/api';
import { toWire } from '../../src/etcd/client/wire';
import { kvHandlers } from '../../src/reference/server/services/kvService';
import { SoloBackend } from '../../src/reference/server/services/testing/soloBackend';
import { assertTrue, assertSame } from '../checks/assertions';
import { propertyCheck, type ValueOf } from '../checks/check';
import { settlePromises } from '../checks/settle';
import { everything, putRequests } from '../kv/commands';
import { contextOf } from './unaryCalls';

const claim = {
  check: 'rangeStreams',
  sentence: 'A streamed range equals a unary range, despite concurrent writes.',
};
const RUNS = 5;
/** Target size of a streamed response. The first response always has ten keys. */
const PIECE_BYTES = 200;
const KEYS_MAX = 40;

const inputs = fc.record({
  keys: fc.integer({ min: 5, max: KEYS_MAX }),
  valueBytes: fc.constantFrom(1, 30, 300),
  limit: fc.constantFrom(0, 0, 3, 15, KEYS_MAX),
  /** One of these writes runs after each streamed response. */
  writes: fc.array(
    putRequests.map((request) => ({ ...request, ignoreValue: false, ignoreLease: false })),
    { minLength: 1, maxLength: 5 },
  ),
});

export const checkRangeStreams = propertyCheck(claim, inputs, run, RUNS);

function run({ keys, valueBytes, limit, writes }: ValueOf<typeof inputs>): void {
  const backend = new SoloBackend();
  const put = (key: string, value: Uint8Array): void => {
    const flags = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
    void backend.propose({ kind: 'put', request: { key, value, ...flags } });
    settlePromises();
  };
  for (let i = 0; i < keys; i++) put(`k${100 + i}`, new Uint8Array(valueBytes));
  const expected = backend.machine.range({ ...everything, limit });
  const call = new StreamCall(toWire.range('\0', { end: '\0', limit }), (piece) => {
    const { value } = writes[piece % writes.length]!;
    // Vary the key, so that writes land before, inside and after the keys streamed next.
    put(`k${100 + ((piece * 17) % KEYS_MAX)}x`, value);
  });
  const { rangeStream } = kvHandlers(contextOf(backend, () => PIECE_BYTES));
  (rangeStream as unknown as (call: StreamCall) => void)(call);
  settlePromises();
  assertTrue(call.isOver, 'the stream did not end');
  assertSame('the number of remaining listeners', call.listenerCount('close'), 0);
  const { pieces } = call;
  const actual = pieces.flatMap(({ kvs }) => kvs.map(textOf));
  assertSame(
    'the list of streamed keys',
    actual,
    expected.kvs.map(({ key, modRevision }) => `${key} ${modRevision}`),
  );
  const last = pieces.at(-1)!;
  assertSame('[count, more]', [last.count, last.more], [BigInt(expected.count), expected.more]);
  assertSame('the header revision', last.header?.revision, BigInt(keys + 1));
  assertTrue(
    pieces.slice(0, -1).every(({ header }) => header === undefined),
    'a streamed response other than the last one has a header',
  );
}

function textOf({ key, modRevision }: KeyValue): string {
  return `${key.toString('latin1')} ${modRevision}`;
}

class StreamCall extends EventEmitter {
  readonly metadata = new Metadata();
  readonly cancelled = false;
  readonly pieces: NonNullable<RangeStreamResponse['rangeResponse']>[] = [];
  isOver = false;

  constructor(
    readonly request: object,
    private readonly betweenResponses: (piece: number) => void,
  ) {
    super();
  }

  write({ rangeResponse }: RangeStreamResponse, sent: () => void): void {
    this.pieces.push(rangeResponse!);
    // Change the store asynchronously, while the handler waits for this response to be sent.
    queueMicrotask(() => {
      this.betweenResponses(this.pieces.length);
      sent();
    });
  }

  end(): void {
    this.isOver = true;
  }
}
