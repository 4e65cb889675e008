import * as fc from 'fast-check';
import { KVService, PutRequest, TxnRequest, WatchRequest, WatchService } from '../../../api';
import { request } from './testing/etcdRequests';
import { checkedRequests } from './wireCheck';

const kv = checkedRequests(KVService);
const watch = checkedRequests(WatchService);
const readTxn = (bytes: Buffer): unknown => kv['txn']!.requestDeserialize(bytes);
const readPut = (bytes: Buffer): unknown => kv['put']!.requestDeserialize(bytes);
const readWatch = (bytes: Buffer): unknown => watch['watch']!.requestDeserialize(bytes);

const encodedPut = Buffer.from(
  PutRequest.encode(PutRequest.create({ key: latin1('a'), value: latin1('x') })).finish(),
);

function latin1(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}

describe('requests that are checked for valid protobuf before decoding', () => {
  it('decode unchanged if they are well-formed', () => {
    fc.assert(
      fc.property(request, (make) => {
        const { call, request } = make(100n);
        fc.pre(call === 'txn');
        const bytes = Buffer.from(TxnRequest.encode(request).finish());
        expect(readTxn(bytes)).toEqual(TxnRequest.decode(bytes));
      }),
    );
  });

  it('may contain unknown fields and groups', () => {
    const group = [0xa3, 0x06, 0x08, 0x01, 0xa3, 0x06, 0xa4, 0x06, 0xa4, 0x06];
    const fixedFields = [0xa1, 0x06, 1, 2, 3, 4, 5, 6, 7, 8, 0xa5, 0x06, 1, 2, 3, 4];
    const bytes = Buffer.concat([Buffer.from([...group, ...fixedFields]), encodedPut]);
    expect(readPut(bytes)).toMatchObject({ key: latin1('a'), value: latin1('x') });
  });

  describe('malformed protobuf requests are rejected', () => {
    it.each([
      // A put in a transaction, truncated after the length of its value, then another operation.
      [
        'when a field extends past the end of its message',
        readTxn,
        [0x12, 0x07, 0x12, 0x05, 0x0a, 1, 0x61, 0x12, 4, 0x12, 0x02, 0x0a, 0x00],
        /^a 4-byte field at byte 9 extends past byte 9$/,
      ],
      [
        'when a watch extends past the end of its request',
        readWatch,
        [0x0a, 0x02, 0x0a, 0x01, 0x61],
        /^a 1-byte field at byte 4 extends past byte 4$/,
      ],
      ['when a field has the number 0', readPut, [0x00, ...encodedPut], /number 0/],
      ['when a group ends without a start', readPut, [0x0c, ...encodedPut], /wire type 4/],
      [
        'when a group has the wrong end tag',
        readPut,
        [0xa3, 0x06, 0xac, 0x06],
        /group 100 has end tag 101/,
      ],
      ['when a varint is truncated', readPut, [0x18, 0x80], /in the middle of a number/],
      ['when a varint is too long', readPut, [0x18, ...Array<number>(11).fill(0x80)], /too long/],
    ])('%s', (_, read, bytes, text) => {
      expect(() => read(Buffer.from(bytes))).toThrow(text);
    });

    it('when they are nested more than 100 levels deep', () => {
      let bytes = Buffer.alloc(0);
      for (let i = 0; i < 60; i++) {
        const inner = Buffer.concat([Buffer.from([0x22, ...length(bytes)]), bytes]);
        bytes = Buffer.concat([Buffer.from([0x12, ...length(inner)]), inner]);
      }
      expect(() => readTxn(bytes)).toThrow('nested more than 100 deep');
    });
  });

  it('need the check, because the generated decoder reads past the end of a nested message', () => {
    const bytes = Buffer.from([0x0a, 0x02, 0x0a, 0x01, 0x61]);
    expect(WatchRequest.decode(bytes).requestUnion).toMatchObject({ value: { key: latin1('a') } });
  });
});

function length(bytes: Buffer): number[] {
  const { length } = bytes;
  return length < 0x80 ? [length] : [(length & 0x7f) | 0x80, length >> 7];
}
