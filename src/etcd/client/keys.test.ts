/** Tests lossless conversion between bytes and strings, and namespacing of keys and revisions. */
import fc from 'fast-check';
import { op, mapFields } from '../../history';
import { namespaceOf, toBuffer, toText } from './keys';

it('toText and toBuffer round-trip any bytes, also through JSON', () => {
  const piece = fc.oneof(
    fc.uint8Array({ maxLength: 4 }),
    fc.string({ unit: 'binary', maxLength: 2 }).map((text) => Buffer.from(text)),
    fc.constantFrom(Buffer.from('\u{10080}'), Buffer.of(0xed, 0xb3, 0xbf)),
  );
  fc.assert(
    fc.property(fc.array(piece), (pieces) => {
      const bytes = Buffer.concat(pieces);
      expect(toBuffer(JSON.parse(JSON.stringify(toText(bytes))) as string)).toEqual(bytes);
    }),
    { numRuns: 1_000 },
  );
});

it('toText escapes only the bytes that are not valid UTF-8', () => {
  expect(toText(Buffer.of(0x61, 0xc3, 0xa4, 0xff, 0xc3))).toBe('aä\udcff\udcc3');
});

it('a key namespace rewrites only keys, range ends and revisions, also in nested txns', () => {
  const request = (key: string, end: string, revision: number) =>
    op.txn({
      compare: [
        op.compare(key, 'mod', revision),
        op.compare(key, 'create', 0),
        op.compare(key, 'version', 2),
        op.compare(key, 'value', 'a', { end }),
      ],
      success: [op.txn({ failure: [op.range(key, { end, limit: 2, minModRevision: revision })] })],
      failure: [op.put(key, 'a', { lease: '2' }), op.delete(key, { end: '' })],
    });
  const { toStore, fromStore } = namespaceOf('p/', 10);
  expect(mapFields(request('a', '\0', 2), toStore)).toEqual(request('p/a', 'p0', 12));
  const response = (key: string, mod: number) => ({
    results: [{ prevKv: { key, value: 'p/a', mod, create: mod, version: 12 } }],
  });
  expect(mapFields(response('p/a', 12), fromStore)).toEqual(response('a', 2));
  expect(mapFields(response('foreign', 12), fromStore)).toEqual(response('foreign', 2));
});
