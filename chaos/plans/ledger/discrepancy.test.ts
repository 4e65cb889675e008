import fc from 'fast-check';

import type { EtcdKeyValue } from '../../../src/history';
import { findDiscrepancy, type MemberRead } from './discrepancy';
import { valueOf, type LedgerWrite } from './ledger';

function writeAt(i: number, isAcknowledged = true): LedgerWrite {
  const acknowledgement = { revision: 10 + i, member: 'm1' };
  const key = `/registry/ledger/0/${i}`;
  return { key, valueBytes: 20, ...(isAcknowledged && { acknowledgement }) };
}

function stored(i: number, changes: Partial<EtcdKeyValue> = {}): EtcdKeyValue {
  return { key: writeAt(i).key, value: valueOf(writeAt(i)), mod: 10 + i, version: 1, ...changes };
}

function readsOf(...members: readonly (readonly EtcdKeyValue[])[]): readonly MemberRead[] {
  return members.map((kvs, i) => {
    return { member: `m${i + 1}`, kvs: new Map(kvs.map((kv) => [kv.key, kv])) };
  });
}

const writes = [writeAt(0), writeAt(1, false), writeAt(2)];
const all = [stored(0), stored(1), stored(2)];
const twice = [stored(0), stored(1), stored(2, { mod: 13, version: 2 })];

it.each<[string, readonly (readonly EtcdKeyValue[])[], string]>([
  ['every member lacks the newest write', [all.slice(0, 2), all.slice(0, 2)], 'lost:newest'],
  ['later writes fill the gap', [[stored(1, { mod: 10 }), stored(2, { mod: 11 })]], 'lost:skipped'],
  ['one member lacks a write', [all, all.slice(1)], 'diverged:skipped'],
  ['one lacks an old write without a response', [all, [all[0]!, all[2]!]], 'diverged:skipped'],
  ['one member applied a write twice', [all, twice], 'diverged:reapplied'],
  ['all applied a write twice', [twice, twice], 'doubled:reapplied'],
  ['one has another revision', [all, all.with(2, stored(2, { mod: 13 }))], 'diverged:revisions'],
  ['all have another revision', [all.with(2, stored(2, { mod: 13 }))], 'renumbered'],
  ['a value has changed', [all, all.with(0, stored(0, { value: '0/0.x' }))], 'invented'],
  ['a key has changed', [all, all.with(0, stored(0, { key: '/registry/ledger/0/x' }))], 'invented'],
])('names the defect when %s', (_, members, signature) => {
  expect(findDiscrepancy(writes, readsOf(...members))?.finding.signature).toBe(signature);
});

it('accepts a correct store, also if writes without a response land between the reads', () => {
  const fates = fc.array(fc.constantFrom('acknowledged', 'applied', 'dropped'));
  const lateCounts = fc.array(fc.nat(3), { minLength: 1, maxLength: 5 });
  fc.assert(
    fc.property(fates, lateCounts, (outcomes, counts) => {
      const { length } = outcomes;
      const sent = [...outcomes, 'late', 'late', 'late'].map((fate, i) =>
        writeAt(i, fate === 'acknowledged'),
      );
      const applied = outcomes.flatMap((fate, i) => (fate === 'dropped' ? [] : [stored(i)]));
      const late = (count: number) => Array.from({ length: count }, (_, i) => stored(length + i));
      const reads = readsOf(...counts.map((count) => [...applied, ...late(count)]));
      expect(findDiscrepancy(sent, reads)).toBeUndefined();
    }),
  );
});
