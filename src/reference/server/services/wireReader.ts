/**
 * Decodes put requests without copying: the key and value are views of the message, since the value
 * is copied into the log anyway. A property test checks that results and errors match the generated
 * decoder, which copies every bytes field.
 */
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { PutRequest } from '../../../api';
import { bufferOf } from './toWire';

/** Protobuf tags (field number and wire type) of the PutRequest fields. */
const Tag = {
  key: 10,
  value: 18,
  lease: 24,
  prevKv: 32,
  ignoreValue: 40,
  ignoreLease: 48,
} as const;
const END_GROUP = 4;

export function decodePutRequest(message: Uint8Array): PutRequest {
  const reader = new BinaryReader(message);
  const request = PutRequest.create();
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    switch (tag) {
      case Tag.key:
        request.key = bufferOf(reader.bytes());
        break;
      case Tag.value:
        request.value = bufferOf(reader.bytes());
        break;
      case Tag.lease:
        request.lease = reader.int64() as bigint;
        break;
      case Tag.prevKv:
        request.prevKv = reader.bool();
        break;
      case Tag.ignoreValue:
        request.ignoreValue = reader.bool();
        break;
      case Tag.ignoreLease:
        request.ignoreLease = reader.bool();
        break;
      default:
        if ((tag & 7) === END_GROUP || tag === 0) return request;
        reader.skip(tag & 7);
    }
  }
  return request;
}
