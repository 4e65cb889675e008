/** The command codec round-trips every command and handles corrupt input safely. */

import fc from 'fast-check';
import {
  CorruptData,
  decodeCommand,
  encodeCommand,
  type Envelope,
  type TxnRequest,
} from '../../src/reference/kv';
import { canonicalJson } from '../../models/oracle/canonicalJson';
import { commands } from './commands';

const envelopes: fc.Arbitrary<Envelope> = fc.record({
  origin: fc.oneof(fc.nat(), fc.maxSafeNat()),
  sequence: fc.oneof(fc.nat(), fc.maxSafeNat()),
  command: commands,
});

/** Returns the decoded envelope, or undefined for corrupt bytes. Other errors are rethrown. */
function tryDecode(bytes: Uint8Array): Envelope | undefined {
  try {
    return decodeCommand(bytes);
  } catch (error) {
    if (error instanceof CorruptData) return undefined;
    throw error;
  }
}

describe('the command codec', () => {
  test('decodes every encoded command to the original', () => {
    fc.assert(
      fc.property(envelopes, (envelope) => {
        expect(canonicalJson(decodeCommand(encodeCommand(envelope)))).toBe(canonicalJson(envelope));
      }),
      { numRuns: 1000 },
    );
  });

  test('encodes a decoded command to the same bytes', () => {
    fc.assert(
      fc.property(envelopes, (envelope) => {
        const bytes = encodeCommand(envelope);
        expect(encodeCommand(decodeCommand(bytes))).toEqual(bytes);
      }),
      { numRuns: 300 },
    );
  });

  test('rejects truncated commands and trailing bytes', () => {
    fc.assert(
      fc.property(envelopes, fc.nat(255), (envelope, extraByte) => {
        const bytes = encodeCommand(envelope);
        for (let length = 0; length < bytes.length; length++) {
          expect(tryDecode(bytes.subarray(0, length))).toBeUndefined();
        }
        expect(tryDecode(Uint8Array.from([...bytes, extraByte]))).toBeUndefined();
      }),
      { numRuns: 100 },
    );
  });

  test('decodes random bytes as a command or throws CorruptData', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), fc.nat(6), (noise, kind) => {
        tryDecode(noise);
        tryDecode(Uint8Array.from([1, 1, 1, kind, ...noise]));
      }),
      { numRuns: 3000 },
    );
  });

  test('decodes a command with a flipped bit or throws CorruptData', () => {
    fc.assert(
      fc.property(envelopes, fc.nat(), fc.nat(7), (envelope, offset, bit) => {
        const bytes = encodeCommand(envelope);
        bytes[offset % bytes.length]! ^= 1 << bit;
        tryDecode(bytes);
      }),
      { numRuns: 2000 },
    );
  });

  test('clamps a comparison operand to 2^52 - 1', () => {
    const request = {
      compare: [
        { target: 'version', result: 'less', key: 'a', rangeEnd: '', operand: 2 ** 63 },
      ] as const,
      success: [],
      failure: [],
    };
    const { command } = decodeCommand(
      encodeCommand({ origin: 1, sequence: 1, command: { kind: 'txn', request } }),
    );
    expect(canonicalJson(command)).toContain(`"operand": ${2 ** 52 - 1}`);
  });

  test('rejects too deeply nested transactions when encoding and decoding', () => {
    let request: TxnRequest = { compare: [], success: [], failure: [] };
    for (let i = 0; i < 300; i++) {
      request = { compare: [], success: [{ kind: 'txn', request }], failure: [] };
    }
    const command = { kind: 'txn', request } as const;
    expect(() => encodeCommand({ origin: 1, sequence: 1, command })).toThrow('nests deeper');
    // 100,000 nested transactions, each with one success operation.
    const nested = Array.from({ length: 100_000 }, () => [0, 1, 4]).flat();
    expect(() => decodeCommand(Uint8Array.from([1, 1, 1, 2, ...nested]))).toThrow('nests deeper');
  });
});
