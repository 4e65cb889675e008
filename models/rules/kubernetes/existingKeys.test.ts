import * as fc from 'fast-check';
import { ExistingKeys } from '../../etcd/sortedKeys';
import type { LedgerChange } from './ledger';

const keys = ['a', 'b', 'c', 'd'];
const change = fc.record({
  key: fc.constantFrom(...keys),
  value: fc.constantFrom('1', null),
  rev: fc.nat({ max: 30 }),
  knownAt: fc.constant(0),
  isAcknowledged: fc.constant(true),
});

test('ExistingKeys lists the keys that existed just before a given revision', () => {
  const query = fc.record({ point: fc.nat({ max: 32 }), from: fc.constantFrom(...keys) });
  const changes = fc.uniqueArray(change, { selector: ({ key, rev }) => `${rev} ${key}` });
  fc.assert(
    fc.property(changes, fc.array(query), (generated, queries) => {
      const ordered: readonly LedgerChange[] = [...generated].sort((a, b) => a.rev - b.rev);
      const objects = new ExistingKeys(
        ordered,
        ({ rev }) => rev,
        ({ value }) => value !== null,
      );
      for (const { point, from } of queries) {
        const expected = keys.filter((key) => {
          const last = ordered.findLast((other) => other.key === key && other.rev < point);
          return key >= from && key < 'd' && last !== undefined && last.value !== null;
        });
        expect(objects.before(point, from, 'd')).toEqual(expected);
      }
    }),
  );
});
