import { checkDurability } from './durability';
import { operation } from './testing';

const write = (input: number, times: [number, number], rev: number) =>
  operation('write', times, { key: 'k', input, rev });
const deletion = (times: [number, number]) =>
  operation('delete', times, { key: 'k', output: { deleted: 1 }, rev: 2 });

it.each([
  ['an earlier write', write(68, [1, 2], 2), 68, 2, undefined],
  ['an earlier deletion', deletion([1, 2]), null, 0, undefined],
  ['a concurrent write with the same revision', write(68, [4, 5], 3), 68, 3, 'wrongRevisions'],
  ['a later write with a lower revision', write(68, [7, 8], 2), 68, 2, 'wrongRevisions'],
  ['a later deletion with a lower revision', deletion([7, 8]), null, 0, 'wrongRevisions'],
  ['the write itself with a lower revision', write(68, [1, 2], 2), 71, 2, 'wrongRevisions'],
])('a final read of %s is a loss only if real time says so', (_, other, output, mod, kind) => {
  const read = operation('read', [9, 10], { key: 'k', output, rev: 3, mod });
  const operations = [write(71, [3, 6], 3), other, read];
  const { violation } = checkDurability({ operations, finalReads: [read], keys: ['k'] });
  expect(violation!.kind?.kind).toBe(kind);
});
