/** Tests that the stored form of a record loses nothing, although it states only differences. */
import fc from 'fast-check';

import { keyOf, type StoredRecord } from '../facts';
import { parseRecord } from './read';
import { recordText } from './write';

const allForms: string[] = ['', 'a', 'b', 'c'];
const longText = fc.constantFrom('x'.repeat(130), 'y'.repeat(130), '1', '');
const manyFields = Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`f${i}`, 'v']));
const seen = fc
  .tuple(
    fc.record(
      {
        outcome: fc.constantFrom('served', 'denied'),
        a: longText,
        'header.revision': fc.constantFrom('6', '7'),
      },
      { requiredKeys: [], noNullPrototype: true },
    ),
    fc.constantFrom({}, {}, {}, {}, manyFields),
  )
  .map(([few, many]) => ({ ...few, ...many }));

/** Some settings get all forms, as most do in a real record. */
const block = fc
  .record({
    subject: fc.constantFrom('Put', 'Range'),
    conditions: fc.subarray(['for root', 'at a follower']),
    forms: fc.oneof(fc.constant(allForms), fc.subarray(allForms)),
    responses: fc.array(seen, { minLength: 1, maxLength: 3 }),
  })
  .map(({ forms, responses, ...place }) =>
    forms.map((form, i) => ({ ...place, form, seen: responses[i % responses.length]! })),
  );

const records = fc.array(fc.array(block, { maxLength: 6 }), { maxLength: 4 }).map(
  (parts): StoredRecord =>
    new Map(
      parts.map((blocks, i) => [
        `part ${i}`,
        {
          signatures: [],
          failure: undefined,
          facts: new Map(blocks.flat().map((one) => [keyOf(one), one])),
        },
      ]),
    ),
);

it('a record is read as it was written', () => {
  fc.assert(
    fc.property(records, (record) => {
      expect(parseRecord(recordText(record))).toEqual(record);
    }),
    { numRuns: 400 },
  );
});

it('a value that many settings share stands on one line', () => {
  const facts = [[], ['for root'], ['at a follower']].map((conditions) => ({
    subject: 'Status',
    conditions,
    seen: { outcome: 'served', version: '3.7.5' },
  }));
  const part = { signatures: [], facts: new Map(facts.map((one) => [keyOf(one), one])) };
  expect(recordText(new Map([['calls', part]])).match(/3\.7\.5/g)).toHaveLength(1);
});
